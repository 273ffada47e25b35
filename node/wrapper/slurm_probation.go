package wrapper

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// CrashFinder returns the lines that suggest a crash at the end of some output files, by their hashes.
type CrashFinder func(paths ...string) map[string]string

// WithHarmlessLines returns the launcher with the hashes of the errors that its Slurm job is known to survive.
// The caller saves its sizing.
func (l *Launcher) WithHarmlessLines(hashes []string) (*Launcher, error) {
	site := l.job.Site
	if site.sizing == nil {
		return l, nil
	}
	site.sizing = new(*site.sizing)
	site.sizing.HarmlessLines = hashes
	return l.At(site)
}

// addDigests completes the report of a searched Slurm job with what decides whether its size has passed its probation.
func (j *Job) addDigests(a *attempt, end ending) {
	c, onSlurm := a.command.(*slurmCommand)
	if !onSlurm || end.onSlurm == nil || c.site.sizing == nil {
		return
	}
	a.report.ScriptDigest = c.probationDigest()
	if j.FindCrash == nil || j.trusted() || end.result != karasuv1.RunResult_RUN_RESULT_SUCCEEDED {
		return
	}
	lines := j.FindCrash(end.onSlurm.OutputFiles()...)
	for _, hash := range c.site.sizing.HarmlessLines {
		delete(lines, hash)
	}
	if hashes := slices.Sorted(maps.Keys(lines)); len(hashes) > 0 {
		a.report.CrashDigest = digest(strings.Join(hashes, " "))
		j.Note("warning: the job succeeded, but printed: %s", lines[hashes[0]])
	}
}

// probationDigest changes with the script's commands, and with the resources that may be the only sign of a larger input.
func (c *slurmCommand) probationDigest() string {
	return digest(fmt.Sprint(c.scriptDigest(), c.own.TimeLimitSeconds(), c.own.Memory()))
}

// scriptDigest changes with the commands of the job's script.
func (c *slurmCommand) scriptDigest() string { return digest(fmt.Sprintf("%q", c.own.ScriptLines())) }

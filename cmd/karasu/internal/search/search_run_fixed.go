package search

import (
	"cmp"
	"os"

	"github.com/karasu-project/karasu/cmd/karasu/internal/batch"
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/wrapper"
)

// inspectSizes checks a batch script against the unit of its sizes, before any trial.
func (c searchRunCmd) inspectSizes(a *cmdutil.App, launcher *wrapper.Launcher) error {
	seemsFixed := warnOfFixedSizes(a, launcher)
	if study := c.short.study; study != nil {
		if study.StepGrows && (launcher.VariesPartition() || launcher.CountsDifferentGPUs()) {
			return cmdutil.Usagef("--step-grows cannot compare partitions, whose nodes may have different numbers of workers; study one at a time")
		}
		study.OwnSize = cmp.Or(study.OwnSize, launcher.Own.ScaleOut, 1)
		study.SeemsFixed = seemsFixed
	}
	return nil
}

// warnOfFixedSizes stops nothing, since a line may be meant as it is. Nor is only a trial's copy corrected,
// because production would then keep the fixed size.
func warnOfFixedSizes(a *cmdutil.App, launcher *wrapper.Launcher) (hasWarned bool) {
	job, script := readJob(a, launcher)
	if job == nil {
		return false
	}
	unit, _ := launcher.Unit()
	ignoresNodes := unit == "node" && job.HasGPUsOfOneNode()
	if ignoresNodes {
		a.Note("warning: sizes count nodes, but the script seems to use only the GPUs of one; to vary those, press Ctrl-C and repeat the command with %s --restart",
			batch.FlagsForGPUsOfOneNode(script))
		unit = "gpu"
	}
	if launcher.VariesThreads() {
		unit = batch.TasksAndThreads
	}
	fixed := job.FixedSizes(unit)
	var lines []string
	for _, f := range fixed {
		line := f.Quote
		if f.Advice != "" {
			line += " (" + f.Advice + ")"
		}
		lines = append(lines, line)
	}
	warnOf(a, "these lines seem to fix the job's size, so other sizes may crash or gain nothing", lines)
	if patch := batch.Patch(fixed); patch != "" {
		a.Note("to take the size from Slurm, press Ctrl-C, run the following, and repeat the command with --restart:\n%s", patch)
	}
	return ignoresNodes || len(fixed) > 0
}

// readJob returns nil unless the command submits a batch script.
func readJob(a *cmdutil.App, launcher *wrapper.Launcher) (*batch.Job, wrapper.BatchScript) {
	script, noScript := launcher.BatchScript()
	folder, noFolder := os.Getwd()
	if noScript != nil || noFolder != nil {
		return nil, script
	}
	return batch.Read(script, folder, a.Getenv), script
}

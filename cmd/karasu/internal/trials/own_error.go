package trials

import (
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/batch"
	"github.com/karasu-project/karasu/node/wrapper"
)

// showOwnError quotes the program of a batch job that has failed, since its output is not on the terminal.
// A short trial that ran out of space says nothing about its size, and further copies would endanger production.
func (r *Runner) showOwnError(t *trial) {
	if !t.IsSlurmJob || t.ending.Kind != wrapper.Failed && !t.mayHideCrash() {
		return
	}
	message := batch.OwnError(r.logsOf(t)...)
	if message == "" {
		return
	}
	r.Note("%s: the job printed: %s", t.Configuration, message)
	lacksSpace := strings.Contains(message, "quota exceeded") || strings.Contains(message, "No space left")
	if t.Short != nil && lacksSpace {
		t.ending.Kind, t.ending.Note = wrapper.Unmeasured, "the disk or your quota is full; free some space, or use --copy-dir"
	}
}

// logsOf returns the files with the output of a trial that is not settled yet. Spark prints the errors from which it has
// recovered, and its exit code and event log show the others, so its output is not read.
func (r *Runner) logsOf(t *trial) []string {
	switch {
	case t.Short != nil:
		return t.Short.Logs()
	case t.IsSlurmJob:
		return t.ending.OutputFiles()
	case r.Launcher.Spark:
		return nil
	}
	return []string{t.ErrorsFile()}
}

// mayHideCrash reports whether a short trial ended by itself without a speed. A last line or a pipe to tee hides a program's exit code.
func (t *trial) mayHideCrash() bool {
	return t.ending.Kind == speedless && t.Short.HasOutput() && !t.Short.WasCut()
}

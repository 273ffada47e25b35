package trials

import (
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/batch"
	"github.com/karasu-project/karasu/node/wrapper"
)

// showOwnError quotes the program of a batch job that has failed, since its output is not on the terminal.
// A short trial that ran out of space says nothing about its size, and further copies would endanger production.
func (r *Runner) showOwnError(t *trial) {
	if t.ending.Kind != wrapper.Failed && !t.mayHideCrash() {
		return
	}
	message := batch.OwnError(t.logs()...)
	if message == "" {
		return
	}
	r.Note("%s: the job printed: %s", t.Configuration, message)
	lacksSpace := strings.Contains(message, "quota exceeded") || strings.Contains(message, "No space left")
	if t.Short != nil && lacksSpace {
		t.ending.Kind, t.ending.Note = wrapper.Unmeasured, "the disk or your quota is full; free some space, or use --copy-dir"
	}
}

// logs returns the paths of a Slurm job's output.
func (t *trial) logs() []string {
	if t.Short != nil {
		return t.Short.Logs()
	}
	return t.ending.OutputFiles()
}

// mayHideCrash reports whether a short trial ended by itself without a speed. A last line or a pipe to tee hides a program's exit code.
func (t *trial) mayHideCrash() bool {
	return t.ending.Kind == speedless && t.Short.HasOutput() && !t.Short.WasCut()
}

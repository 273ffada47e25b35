package wrapper

import (
	"io"
	"os"
	"strings"
)

const (
	// abortVariable names the file in which a trial's command can state why no further trial may start.
	abortVariable = "KARASU_ABORT_FILE"
	// maxAbortBytes is enough for a few sentences.
	maxAbortBytes = 1024
)

// AbortReason returns what the trial's command has written to [abortVariable], or "". Unlike an exit code, that
// leaves the job's result intact, and also reaches Karasu from a command that it has stopped.
func (t *Trial) AbortReason() string {
	f, err := os.Open(t.path(abortFile))
	if err != nil { // most commands write none
		return ""
	}
	defer func() { _ = f.Close() }()                        // it is only read
	text, _ := io.ReadAll(io.LimitReader(f, maxAbortBytes)) // a part of the reason is enough
	return strings.TrimSpace(string(text))
}

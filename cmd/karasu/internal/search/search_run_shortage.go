package search

import (
	"bytes"
	"fmt"

	"github.com/karasu-project/karasu/cmd/karasu/internal/trials"
	"github.com/karasu-project/karasu/node/report"
)

// printShortage names the machines that a search did not get, and those that it may not have given back.
func (c searchRunCmd) printShortage(w *bytes.Buffer, r trials.Result) {
	if len(r.Lacking) > 0 {
		fmt.Fprintf(w, "The trials could not get %s. To try again, %s later.\n", report.Listed(r.Lacking), c.repeatAdvice())
	}
	if len(r.Killed) > 0 {
		fmt.Fprintf(w, "Warning: %s.\n", describeKilled(r.Killed))
	}
}

func describeKilled(sizes []string) string {
	return fmt.Sprintf("the command had to be killed on %s, so those machines may still be rented; check that with your provider", report.Listed(sizes))
}

package search

import (
	"bytes"
	"fmt"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// undo takes the last reported run of a search back.
func (c searchReportCmd) undo(a *cmdutil.App) error {
	statesOutcome := c.Failed || c.OutOfMemory || c.Timeout
	describesRun := c.Config.MachineType != "" || c.Runtime != nil || c.Input != 0 || c.Repeat
	if statesOutcome || describesRun {
		return cmdutil.Usagef("--undo deletes the last reported run; use it with --job only")
	}
	res, err := cmdutil.Call(a, cmdutil.Daemon.UndoReport, &karasuv1.UndoReportRequest{Job: c.Job})
	if err != nil {
		return err
	}
	s := res.GetState()
	return c.Show(a, res, func(w *bytes.Buffer) {
		r := res.GetRun()
		fmt.Fprintf(w, "Undone: run %d, %s, %s", len(s.GetSteps())+1, report.Configuration(r.GetConfiguration()), report.Outcome(r.GetOutcome()))
		if t := r.GetRuntimeSeconds(); t > 0 {
			fmt.Fprintf(w, " after %s", report.Seconds(t))
		}
		fmt.Fprint(w, ". It was also deleted from your runs.\n\n")
		report.PrintReservations(w, s)
		report.PrintSuggestion(w, c.Job, s.GetNext(), report.StandingOf(s).Explained(c.Explain))
	})
}

// surprising is how many times a runtime must be outside the predicted interval to be
// taken for a slip of the pen.
const surprising = 10

// noteSurprise says that a reported runtime is far from what was expected. The run
// is recorded all the same.
func noteSurprise(a *cmdutil.App, job string, expected *karasuv1.Prediction, took float64) {
	low, high := expected.GetRuntimeLowSeconds(), expected.GetRuntimeHighSeconds()
	if took <= 0 || low <= 0 || took <= surprising*high && took >= low/surprising {
		return
	}
	a.Note("%s is far outside the %s to %s that were expected (80%%); it is recorded; to correct a mistake: karasu search report --job %s --undo",
		report.Seconds(took), report.Seconds(low), report.Seconds(high), terminal.ShellWord(job))
}

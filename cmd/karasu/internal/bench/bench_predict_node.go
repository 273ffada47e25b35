package bench

import (
	"bytes"
	"fmt"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/consortium"
	"github.com/karasu-project/karasu/node/report"
)

const forecastLegend = `
SIZE      where the untried size lies relative to the job's runs, by its vCPUs
ALONE     mean absolute error of log runtime, times 100; JOINED is the same with peers' summaries of the other jobs
LINE      the error of a straight line in log vCPUs through the job's runs
COVERAGE  share of the measurements within the 80% intervals, in percent; ± is one standard error over the jobs
`

// scoreNode measures and prints a real node's forecasts.
func (c benchPredictCmd) scoreNode(a *cmdutil.App) error {
	if len(c.Models)+len(c.Protocols) > 0 {
		return cmdutil.Usagef("--models and --protocols require --data DIR")
	}
	if c.Contexts < 0 {
		return cmdutil.Usagef("--contexts must be 0 or more: %d", c.Contexts)
	}
	table, err := newJobsTable(a, c.TableFlags, c.Catalog, "--runs", c.Runs)
	if err != nil {
		return err
	}
	rows, err := consortium.Forecasts{Table: table, Jobs: c.Contexts, Seed: c.Seed, Progress: cmdutil.Progress(a, "jobs")}.Run(a.Ctx)
	if err != nil {
		return err
	}
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, map[string]any{"seed": c.Seed, "forecasts": rows})
	}
	return a.Print(func(w *bytes.Buffer) {
		t := report.NewTable(">OWN RUNS", "SIZE", ">ALONE", ">COVERAGE", ">JOINED", ">COVERAGE", ">LINE")
		for _, r := range rows {
			t.Add(fmt.Sprint(r.OwnRuns), r.Where, percent(r.Alone), percent(r.HeldAlone), percent(r.Joined), percent(r.HeldJoined), percent(r.Baseline))
		}
		t.Print(w, "")
		w.WriteString(forecastLegend)
	})
}

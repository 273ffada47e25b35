package bench

import (
	"bytes"
	"fmt"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/consortium"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/search/replay"
)

type benchFirstAnswerCmd struct {
	Runs []string `help:"Run table (CSV); repeat it for a table in several files." placeholder:"FILE" type:"path" sep:"none" required:""`
	cmdutil.TableFlags
	Catalog  []string `help:"Catalog file that extends the built-in one; repeatable." placeholder:"FILE" type:"path" sep:"none"`
	Supports []string `help:"Also measure with peers' jobs from this other run table; repeatable." placeholder:"FILE" type:"path" sep:"none"`
	Rounds   int      `help:"How often the peers' jobs and their sizes are drawn." default:"8"`
	Seed     uint64   `help:"Seed of those draws." default:"1"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (benchFirstAnswerCmd) Help() string {
	return `A new node on loopback asks karasu recommend about jobs that it has never run: alone, and after
peers have published other jobs of the table. Two rules that need only a price list are the baselines.
They assume that twice the vCPUs save 38% of the runtime, and one also requires 4 GiB per vCPU. Peers have
measured 8 random sizes without mistakes, so the figures are not comparable with those of bench joining.

Examples:

  karasu bench first-answer --runs scout.csv
  karasu bench first-answer --runs runs.csv --catalog catalog.csv --supports scout.csv --json`
}

const firstAnswerLegend = `
EXCESS  cost over that of the cheapest size, at most 200%; a failed or late run counts as 200%
GAIN    the same jobs' excess alone minus EXCESS, in percentage points ± one standard error
The last three columns are for a target that half of the sizes meet.
`

// Run measures and prints the table.
func (c benchFirstAnswerCmd) Run(a *cmdutil.App) (err error) {
	if c.Rounds < 1 {
		return cmdutil.Usagef("--rounds must be 1 or more: %d", c.Rounds)
	}
	b := consortium.FirstAnswers{Rounds: c.Rounds, Seed: c.Seed, Progress: cmdutil.Progress(a, "networks")}
	if b.Table, err = newJobsTable(a, c.TableFlags, c.Catalog, "--runs", c.Runs); err != nil {
		return err
	}
	if len(c.Supports) > 0 {
		if b.Foreign, err = newJobsTable(a, c.TableFlags, c.Catalog, "--supports", c.Supports); err != nil {
			return err
		}
	}
	ctx, doubts := consortium.CountDoubts(a.Ctx)
	rows, err := b.Run(ctx)
	if err != nil {
		return err
	}
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, map[string]any{"seed": c.Seed, "rows": rows, "doubts": doubts})
	}
	return a.Print(func(w *bytes.Buffer) {
		t := report.NewTable("FIRST ANSWER", ">JOBS", ">EXCESS", ">FAILED", ">GAIN", ">EXCESS", ">MISSED", ">GAIN")
		for _, r := range rows {
			cells := []string{r.Arm, fmt.Sprint(r.Jobs)}
			for _, x := range []consortium.Answers{r.Cheapest, r.Target} {
				cells = append(cells, fmt.Sprintf("%.0f%%", 100*x.Excess), fmt.Sprintf("%.0f%%", 100*x.Missed), fmt.Sprintf("%+.0f ± %.0f", 100*x.Gain.Mean, 100*x.Gain.SE))
			}
			t.Add(cells...)
		}
		t.Print(w, "")
		w.WriteString(firstAnswerLegend)
		printDoubts(w, doubts)
	})
}

// newJobsTable reads the files that a flag names as jobs that a newcomer can ask about.
func newJobsTable(a *cmdutil.App, options cmdutil.TableFlags, catalogs []string, flag string, paths []string) (*consortium.Table, error) {
	known, err := loadCatalog(catalogs)
	if err != nil {
		return nil, err
	}
	var runs []model.Run
	for _, path := range paths {
		read, err := options.ReadWith(a, known, flag, path)
		if err != nil {
			return nil, err
		}
		runs = append(runs, read...)
	}
	runs, omitted := consortium.AsNewJobs(runs)
	if omitted > 0 {
		a.Note("%s: ignoring %s that completed on fewer than two sizes", flag, report.Counted(omitted, "workload"))
	}
	candidates, err := replay.Candidates(known, runs)
	if err != nil {
		return nil, err
	}
	table, err := consortium.NewTable(runs, candidates)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	return table, nil
}

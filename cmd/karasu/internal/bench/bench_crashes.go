package bench

import (
	"bytes"
	"fmt"
	"slices"

	"gonum.org/v1/gonum/stat"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/consortium"
	"github.com/karasu-project/karasu/node/report"
)

type benchCrashesCmd struct {
	Runs []string `help:"Run table (CSV); repeat it for a table in several files." placeholder:"FILE" type:"path" sep:"none" required:""`
	cmdutil.TableFlags
	Catalog   []string           `help:"Catalog file that extends the built-in one; repeatable." placeholder:"FILE" type:"path" sep:"none"`
	Crashes   []consortium.Crash `help:"The sizes that crash, and when." enum:"none,small-early,small-late,large-early,large-late" default:"none,small-early,small-late,large-early,large-late" placeholder:"NAMES"`
	Stoppable bool               `help:"Stop the trials that have lost."`
	Rounds    int                `help:"How often each job is searched for each row." default:"2"`
	Seed      uint64             `help:"Seed of the draws." default:"1"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (benchCrashesCmd) Help() string {
	return `A node on loopback searches each job, with a working baseline and without one. On some sizes, the job ends
with exit code 0 before its work is done.

Example:
  karasu bench crashes --runs scout.csv --crashes none,small-early`
}

const crashesLegend = `
WITNESS   searches with a trial that checks whether equally fast sizes have done the job's work
MISLED    searches whose best size crashes
CRASHING  searches after which karasu run starts the job on a size that crashes
NO SIZE   searches after which it does not start the job
EXCESS    what a sound job then costs beyond its best size, on average; a late run costs one run more
`

// Run measures and prints the table.
func (c benchCrashesCmd) Run(a *cmdutil.App) error {
	const maxRounds = 1000
	if c.Rounds < 1 || c.Rounds > maxRounds {
		return cmdutil.Usagef("--rounds must be between 1 and %d: %d", maxRounds, c.Rounds)
	}
	table, err := newJobsTable(a, c.TableFlags, c.Catalog, "--runs", c.Runs)
	if err != nil {
		return err
	}
	rows, err := consortium.Crashes{
		Table: table, Kinds: slices.Compact(c.Crashes), Rounds: c.Rounds, Seed: c.Seed, StopsLosers: c.Stoppable, Progress: cmdutil.Progress(a, "jobs"),
	}.Run(a.Ctx)
	if err != nil {
		return err
	}
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, map[string]any{"seed": c.Seed, "rows": rows})
	}
	return a.Print(func(w *bytes.Buffer) {
		t := report.NewTable("CRASH", "BASELINE", ">SEARCHES", ">TRIALS", ">WITNESS", ">IN DOUBT", ">MISLED", ">CRASHING", ">NO SIZE", ">EXCESS")
		for _, r := range rows {
			excess := report.Unknown
			if len(r.Excess) > 0 {
				excess = fmt.Sprintf("%.1f%%", 100*stat.Mean(r.Excess, nil))
			}
			t.Add(string(r.Crash), map[bool]string{false: "no", true: "yes"}[r.Baseline], fmt.Sprint(r.Searches), fmt.Sprintf("%.1f", float64(r.Trials)/float64(r.Searches)),
				fmt.Sprint(r.Witnesses), fmt.Sprint(r.InDoubt), fmt.Sprint(r.Misled), fmt.Sprint(r.Crashing), fmt.Sprint(r.NoSize), excess)
		}
		t.Print(w, "")
		w.WriteString(crashesLegend)
	})
}

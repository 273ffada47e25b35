package bench

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/consortium"
	"github.com/karasu-project/karasu/optimizer/search/replay"
)

type benchConsortiumCmd struct {
	Runs string `help:"Run table (CSV)." placeholder:"FILE" type:"path" required:""`
	cmdutil.TableFlags
	Catalog   []string `help:"Catalog file that extends the built-in one; repeatable." placeholder:"FILE" type:"path" sep:"none"`
	Scenarios []string `help:"Scenarios to run." enum:"default,target,varied,labelled" default:"default,target,varied,labelled" placeholder:"NAMES"`
	Jobs      int      `help:"Jobs per scenario, rounded up to a multiple of the table's workloads." default:"54"`
	Seed      uint64   `help:"Seed of the starting sizes and the noise." default:"1"`
	Solo      bool     `help:"Run only without peers."`
	Traces    bool     `help:"Include every run of every job; implies --json."`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (benchConsortiumCmd) Help() string {
	return `Four organisations tune the table's workloads for 30 runs on temporary nodes on loopback, with
the calls that karasu run makes: first alone, then with what the other three published.
Each scenario adds one setting: default (none), target (1.25 times the starting runtime),
varied (the machine type may change), labelled (the true framework and algorithm).

Examples:

  karasu bench consortium --runs scout.csv
  karasu bench consortium --runs runs.csv --catalog catalog.csv --scenarios default --solo --json`
}

const consortiumLegend = `
oracle  saving of the best measured size within the deadline
saved   cost saved, trials and failures included
missed  runs that failed or missed the deadline
worse   jobs that cost over 5% more than not tuning
gain    saved joined minus saved alone, in percentage points ± one standard error
`

// Run measures and prints the table.
func (c benchConsortiumCmd) Run(a *cmdutil.App) error {
	scenarios := slices.DeleteFunc(consortium.Scenarios(), func(s consortium.Scenario) bool { return !slices.Contains(c.Scenarios, s.Name) })
	switch {
	case c.Jobs < 1:
		return cmdutil.Usagef("--jobs must be 1 or more: %d", c.Jobs)
	case len(scenarios) == 0:
		return cmdutil.Usagef("--scenarios must name at least one scenario")
	}
	var read replay.Config
	if err := (replayFlags{Runs: c.Runs, TableFlags: c.TableFlags, Catalog: c.Catalog}).readTables(a, &read); err != nil {
		return err
	}
	table, err := consortium.NewTable(read.Runs, read.Candidates)
	if err != nil {
		return fmt.Errorf("%s: %w", c.Runs, err)
	}
	ctx, doubts := consortium.CountDoubts(a.Ctx)
	results, err := consortium.Benchmark{
		Table: table, Scenarios: scenarios, Jobs: c.Jobs, Seed: c.Seed, AloneOnly: c.Solo, Progress: cmdutil.Progress(a, "runs"),
	}.Run(ctx)
	if err != nil {
		return err
	}
	for i := 0; i < len(results) && !c.Traces; i++ {
		results[i].Traces = nil
	}
	if c.JSON || c.Traces {
		return cmdutil.WriteJSON(a.Stdout, map[string]any{"seed": c.Seed, "scenarios": results, "doubts": doubts})
	}
	return a.Print(func(w *bytes.Buffer) {
		w.WriteString("scenario  jobs  runs  arm     oracle   saved  missed   worse  gain\n")
		for _, r := range results {
			for _, h := range r.Horizons {
				row := func(name string, arm *consortium.Arm, gain string) {
					fmt.Fprintf(w, "%-8s%6d%6d  %-6s%7.1f%%%7.1f%%%7.1f%%%7.1f%%%s\n", r.Scenario, r.Jobs, h.Runs, name, 100*r.Oracle, 100*arm.Saved, 100*arm.Missed, 100*arm.Worse, gain)
				}
				if row("alone", h.Alone, ""); h.Joined != nil {
					row("joined", h.Joined, fmt.Sprintf("  %+.1f ± %.1f", 100*h.Gain.Mean, 100*h.Gain.SE))
				}
			}
		}
		w.WriteString(consortiumLegend)
		printDoubts(w, doubts)
	})
}

package bench

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/chart"
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/search/replay"
)

type benchSearchCmd struct {
	replayFlags
	methodsFlag `set:"methods=evidence"`
	Objective   string `help:"What to minimise: cost, runtime, energy or carbon." default:"cost"`
	Share       string `help:"What peers publish of a workload: summaries, or models only." enum:"summaries,models" default:"summaries"`
	Export      string `help:"Write the search problems to a file for external methods, and exit." placeholder:"FILE" type:"path" xor:"output"`
	SVG         string `name:"svg" help:"Also plot the mean ratio by run, one line per method and scenario." placeholder:"FILE" type:"path" xor:"output"`
	Details     bool   `help:"With --json, add the ratios and seconds of every search."`
}

// Help implements kong's interface for examples.
func (benchSearchCmd) Help() string {
	return `Searches every workload that completed on at least five sizes, at five runtime
targets and with noisy observations. A scenario sets what peers provide. Unless it says
otherwise, a related job is one search of at most ten runs.

Scenarios (default: all of these):

  solo         no peers
  A3, A-all    three, or all, related jobs of the same framework and algorithm on other data
  A-full       the whole history of every such workload
  B3, C3       three jobs with only the same framework, or with nothing in common
  real1, full  one search, or the whole history, of every other workload
  hard1        real1 without the same framework and algorithm
  A3-adv30, real1-adv30   30% of the related jobs permuted or inverted
  mis30, mis100           A3 with 30% or all of the related jobs mislabelled

Research questions of the Karasu paper:

  RQ1   RQ1-1, -5, -9: that many searches of the same workload at other targets
  RQ2   RQ2-A1, -A3, -A5, and likewise B and C: that many related jobs; with the suffix -cut,
        they have 3 to 10 runs
  RQ3   RQ3-solo-cost, RQ3-solo-energy, RQ3-A3-cost, RQ3-A3-energy: a Pareto search for
        cost and energy, scored by one of them; bench pareto measures the fronts

Examples:

  karasu bench search --runs scout.csv
  karasu bench search --runs runs.csv --catalog catalog.csv --supports scout.csv
  karasu bench search --runs history.csv --methods evidence,karasu --scenarios solo,A3 --json
  karasu bench search --runs history.csv --map node_count=nodes --infrastructure aws-ec2 --framework spark
  karasu bench search --runs scout.csv --methods evidence,karasu --scenarios solo,RQ1,RQ2,RQ3 --svg rq.svg
  karasu bench search --runs scout.csv --scenarios solo,A3 --objective energy`
}

// Run replays and prints the table.
func (c benchSearchCmd) Run(a *cmdutil.App) error {
	switch {
	case c.Details && !c.JSON:
		return cmdutil.Usagef("--details requires --json")
	case !search.Objective(c.Objective).Valid():
		return cmdutil.Usagef("--objective must be cost, runtime, energy, carbon or core-hours: %q", c.Objective)
	case c.Export != "" && c.Supports != "":
		return cmdutil.Usagef("--export cannot be combined with --supports")
	case c.Share == "models" && (c.Export != "" || c.Runtimes == "absolute"):
		return cmdutil.Usagef("--share models cannot be combined with --export or --runtimes absolute")
	case c.SVG != "":
		if err := cmdutil.CanWrite("--svg", c.SVG); err != nil {
			return err
		}
	case c.Export != "":
		if err := cmdutil.CanWrite("--export", c.Export); err != nil {
			return err
		}
	}
	config, err := c.config(a, c.Methods)
	if err != nil {
		return err
	}
	config.Objective, config.Details, config.ModelsOnly = search.Objective(c.Objective), c.Details, c.Share == "models"
	if c.Export != "" {
		return c.export(a, config)
	}
	report, err := replay.Run(a.Ctx, config)
	if err != nil {
		return unknownValue(err)
	}
	if err := c.print(a, report); err != nil {
		return err
	}
	if c.SVG == "" {
		return nil
	}
	// Last, so that a file that cannot be written does not lose the figures.
	return chart.WriteBenchSVG(c.SVG, report)
}

func (c benchSearchCmd) print(a *cmdutil.App, report *replay.Report) error {
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, report)
	}
	if err := a.PrintAligned(report.WriteTable); err != nil {
		return err
	}
	_, err := fmt.Fprint(a.Screen(), benchLegend, alone(report), savings(report))
	return err
}

// benchLegend explains the columns of the table.
const benchLegend = `
supports mean number of related jobs per search
n=1..10  best valid objective so far over the optimum, mean after n runs (3 without a valid run)
found@3  share of searches with a valid run among the first three
AUC      mean of (that ratio - 1) over n = 1..10: lower is better; ± is between seed sets
to 10%   runs until within 10% of the best (11: never)
spent    objective summed over ten runs, in units of the best
stop, at runs and ratio where the stop rule ends the search
worst    largest AUC of one workload above its own solo search
`

// alone names the scenarios in which no search knew anything of others: the table has
// no other workload of the kind, and what they show is nobody's knowledge.
func alone(r *replay.Report) string {
	var names []string
	for i := range r.Rows {
		if row := &r.Rows[i]; r.Alone(row) != nil && row.Supports == 0 && !slices.Contains(names, row.Scenario) {
			names = append(names, row.Scenario)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("\nThe table has no matching workloads for these scenarios, so they equal solo: %s.\n", report.Listed(names))
}

// savings says in words what knowing others saved.
func savings(r *replay.Report) string {
	var b strings.Builder
	for i := range r.Rows {
		row := &r.Rows[i]
		solo := r.Alone(row)
		if solo == nil || row.Supports == 0 {
			continue
		}
		fmt.Fprintf(&b, "\n%s, %s: within 10%% of the best after %.1f runs instead of %.1f; ten runs cost %.1f times the best instead of %.1f.",
			row.Method, row.Scenario, row.RunsTo10Pct, solo.RunsTo10Pct, last(row.Spent), last(solo.Spent))
	}
	if b.Len() > 0 {
		b.WriteByte('\n')
	}
	return b.String()
}

func last(v []float64) float64 { return v[len(v)-1] }

func (c benchSearchCmd) export(a *cmdutil.App, config replay.Config) error {
	spelt, err := replay.Spell(a.Ctx, config)
	if err != nil {
		return err
	}
	raw, err := json.Marshal(spelt)
	if err != nil {
		return fmt.Errorf("--export: %w", err)
	}
	if err := os.WriteFile(c.Export, raw, 0o644); err != nil { //nolint:gosec // public measurements
		return fmt.Errorf("--export: %w", err)
	}
	_, err = fmt.Fprintf(a.Screen(), "Wrote %d searches to %s.\n", len(spelt.Searches), c.Export)
	return err
}

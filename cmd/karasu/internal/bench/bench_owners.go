package bench

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/consortium"
	"github.com/karasu-project/karasu/node/report"
)

type benchOwnersCmd struct {
	Runs          string             `help:"Table (CSV) of several organisations' scaling studies." placeholder:"FILE" type:"path" required:""`
	NoInputs      bool               `help:"Ignore the table's input sizes."`
	Slack         float64            `help:"How far a deadline lies above the runtime of a measured size, as a fraction." default:"0.2"`
	Programs      bool               `help:"Also print the results of each program."`
	Efficiency    cmdutil.Efficiency `help:"Replay scaling studies for this parallel efficiency instead, such as 70%." placeholder:"SHARE"`
	AllCandidates bool               `help:"Also offer a study the sizes beyond the end of its curve, where the job gets no faster."`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (benchOwnersCmd) Help() string {
	return `Each organisation publishes its studies on a node of its own. Each in turn then imports the others' record
files, and is asked for first answers, forecasts and sizes that meet a deadline, which is 20% above the
runtime of one measured size. The baselines are linear scaling, and the peers' median speed-up for each
doubling of the vCPUs.

The table has the columns ` + strings.Join(consortium.OwnersColumns, ", ") + `.
It may also have gpus, input_bytes and framework, which defaults to mpi.

Examples:
  karasu bench owners --runs owners.csv
  karasu bench owners --runs owners.csv --no-inputs --programs
  karasu bench owners --runs owners.csv --efficiency 70%`
}

const ownersLegend = `
Figures are in percent, ± one standard error over the jobs. GAIN is ALONE minus JOINED.
excess  cost over that of the cheapest size in time, at most 200%; a late run counts as 200%
error   absolute error of the log runtime
LINEAR  assumes linear scaling; for a first answer it takes the smallest size, as the price list does
MEDIAN  takes the peers' median speed-up for each doubling of the vCPUs
`

// Run measures and prints the table.
func (c benchOwnersCmd) Run(a *cmdutil.App) error {
	if isValid := c.Slack >= 0 && c.Slack <= 10; !isValid {
		return cmdutil.Usagef("--slack must be between 0 and 10: %g", c.Slack)
	}
	if c.Efficiency > 0 && c.Programs {
		return cmdutil.Usagef("--programs cannot be combined with --efficiency")
	}
	if c.AllCandidates && c.Efficiency == 0 {
		return cmdutil.Usagef("--all-candidates needs --efficiency")
	}
	table, err := readOwners("--runs", c.Runs, !c.NoInputs)
	if err != nil {
		return err
	}
	owners := consortium.Owners{Table: table, Slack: c.Slack, AllCandidates: c.AllCandidates, Progress: cmdutil.Progress(a, "nodes")}
	if c.Efficiency > 0 {
		return c.runStudies(a, owners)
	}
	ctx, doubts := consortium.CountDoubts(a.Ctx)
	rows, err := owners.Run(ctx)
	if err != nil {
		return err
	}
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, map[string]any{"rows": rows, "doubts": doubts})
	}
	return a.Print(func(w *bytes.Buffer) {
		c.print(w, rows)
		printDoubts(w, doubts)
	})
}

func readOwners(flag, path string, withInputs bool) (table *consortium.OwnersTable, err error) {
	err = readTable(flag, path, func(in io.Reader) (err error) {
		table, err = consortium.ReadOwners(in, withInputs)
		return err
	})
	return table, err
}

func (c benchOwnersCmd) print(w *bytes.Buffer, rows []consortium.OwnersRow) {
	t := report.NewTable("PROGRAM", "MEASURE", ">JOBS", ">OWNERS", ">ALONE", ">JOINED", ">GAIN", ">LINEAR", ">MEDIAN")
	for _, r := range rows {
		if r.Program == "" || c.Programs {
			t.Add(report.Clean(cmp.Or(r.Program, "all")), string(r.Measure), fmt.Sprint(r.Jobs), fmt.Sprint(r.Owners),
				percent(r.Alone), percent(r.Joined), percent(r.Gain), optionalPercent(r.Linear), optionalPercent(r.PeersMedian))
		}
	}
	t.Print(w, "")
	w.WriteString(ownersLegend)
}

func optionalPercent(g *consortium.Gain) string {
	if g == nil {
		return report.Unknown
	}
	return percent(*g)
}

const studiesLegend = `
NEAR N    answers after N trials that are within a factor of two of the right size, in percent
WASTEFUL  answers without a trial that are less than 50% efficient, in percent
FOUND     studies that measured the right size, in percent
SPENT     core hours of a study, in runs on the smallest size; MAX is the most expensive study
X ALONE   the largest ratio of a study's core hours to those of the same study alone
`

func (c benchOwnersCmd) runStudies(a *cmdutil.App, owners consortium.Owners) error {
	ctx, doubts := consortium.CountDoubts(a.Ctx)
	rows, err := owners.RunStudies(ctx, float64(c.Efficiency))
	if err != nil {
		return err
	}
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, map[string]any{"studies": rows, "doubts": doubts})
	}
	withError := func(g *consortium.Gain) string { return fmt.Sprintf("%.2f ± %.2f", g.Mean, g.SE) }
	t := report.NewTable("POLICY", ">JOBS", ">NEAR 0", ">NEAR 1", ">NEAR 2", ">WASTEFUL", ">FOUND", ">TRIALS", ">SPENT", ">MAX", ">X ALONE")
	for _, r := range rows {
		cells := []string{r.Policy, fmt.Sprint(r.Jobs)}
		for _, share := range append(r.Near[:], r.Wasteful, r.Found) {
			cells = append(cells, optionalPercent(share))
		}
		if r.Trials == nil {
			cells = append(cells, report.Unknown, report.Unknown, report.Unknown, report.Unknown)
		} else {
			cells = append(cells, withError(r.Trials), withError(r.Spent), fmt.Sprintf("%.1f", r.MaxSpent), fmt.Sprintf("%.1f", r.MaxOverAlone))
		}
		t.Add(cells...)
	}
	return a.Print(func(w *bytes.Buffer) {
		t.Print(w, "")
		w.WriteString(studiesLegend)
		printDoubts(w, doubts)
	})
}

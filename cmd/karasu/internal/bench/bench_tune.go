package bench

import (
	"fmt"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/optimizer/search/replay"
)

type benchTuneCmd struct {
	replayFlags
	InputSpread float64 `help:"Vary the input size from run to run by up to this fraction, such as 0.3." placeholder:"FRACTION"`
	StartWithin float64 `help:"Start only from sizes within this fraction of the optimum, such as 0.2." placeholder:"FRACTION"`
}

// Help implements kong's interface for examples.
func (benchTuneCmd) Help() string {
	return `Each episode starts a workload on a random size with 5 past runs and a deadline of
1.25 times its runtime. Guarded tuning then chooses 30 runs, all of which are paid for.
The default scenarios are solo and real1 (one short search of every other workload).

Examples:

  karasu bench tune --runs scout.csv
  karasu bench tune --runs runs.csv --catalog catalog.csv --input-spread 0.3 --json`
}

const tuneLegend = `
saved   cost saved over the 30 runs, trials and failures included
final   saving of the size that tuning ended on
oracle  saving of the best size within the deadline
missed  runs that failed or missed the deadline
worse   episodes that cost over 5% more than not tuning
`

// Run replays and prints the table.
func (c benchTuneCmd) Run(a *cmdutil.App) error {
	switch {
	case !(c.InputSpread >= 0 && c.InputSpread < 1):
		return cmdutil.Usagef("--input-spread must be at least 0 and below 1: %g", c.InputSpread)
	case !(c.StartWithin >= 0):
		return cmdutil.Usagef("--start-within must not be negative: %g", c.StartWithin)
	}
	config, err := c.config(a, nil)
	if err != nil {
		return err
	}
	report, err := replay.RunTuning(a.Ctx, replay.TuneConfig{Config: config, InputSpread: c.InputSpread, StartWithin: c.StartWithin}) //nolint:staticcheck // this command is deprecated too
	if err != nil {
		return unknownValue(err)
	}
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, report)
	}
	if err := a.PrintAligned(report.WriteTable); err != nil {
		return err
	}
	_, err = fmt.Fprint(a.Screen(), tuneLegend)
	return err
}

package bench

import (
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/search/replay"
)

type benchParetoCmd struct {
	replayFlags
	methodsFlag `set:"methods=evidence,random"`
	Objectives  []cmdutil.Goals `help:"Sets of objectives to search for, separated by semicolons." sep:";" default:"cost,runtime;cost,energy" placeholder:"LISTS"`
	NoTarget    bool            `help:"Search without runtime targets."`
	Details     bool            `help:"With --json, add the hypervolumes and seconds of every search."`
	Region      string          `help:"Region whose grid sets the carbon intensity. Default: by infrastructure." placeholder:"NAME"`
}

// Help implements kong's interface for examples.
func (benchParetoCmd) Help() string {
	return `Reports the hypervolume of the valid runs so far as a fraction of that of all valid
configurations. Objectives are on a log scale; the reference point is 10% beyond the worst values.

Examples:

  karasu bench pareto --runs scout.csv
  karasu bench pareto --runs history.csv --objectives 'cost,runtime;cost,carbon,runtime' --json`
}

// Run replays and prints the table.
func (c benchParetoCmd) Run(a *cmdutil.App) error {
	if c.Details && !c.JSON {
		return cmdutil.Usagef("--details requires --json")
	}
	config, err := c.config(a, c.Methods)
	if err != nil {
		return err
	}
	config.Details = c.Details
	pareto := replay.ParetoConfig{Config: config, NoTarget: c.NoTarget}
	for _, g := range c.Objectives {
		objectives, err := search.ParseObjectives(string(g))
		if err != nil {
			return err
		}
		if len(objectives) < 2 {
			return cmdutil.Usagef("--objectives: a Pareto front needs two or three objectives, separated by commas: %q", g)
		}
		pareto.Objectives = append(pareto.Objectives, objectives)
	}
	if c.Region != "" {
		for _, infrastructure := range infrastructures(config.Runs) {
			region, err := catalog.LookupRegion(infrastructure, c.Region)
			if err != nil {
				return cmdutil.Usagef("--region: %w", err)
			}
			for i := range config.Candidates {
				config.Candidates[i].GramsPerKWh = region.GramsPerKWh
			}
		}
	}
	report, err := replay.RunPareto(a.Ctx, pareto)
	if err != nil {
		return unknownValue(err)
	}
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, report)
	}
	return a.PrintAligned(report.WriteTable)
}

// infrastructures of a table's runs, in their order.
func infrastructures(runs []model.Run) []string {
	var out []string
	for _, r := range runs {
		if !slices.Contains(out, r.Workload.Infrastructure) {
			out = append(out, r.Workload.Infrastructure)
		}
	}
	return out
}

type benchCalibrationCmd struct {
	replayFlags
	methodsFlag `set:"methods=evidence"`
}

// Help implements kong's interface for examples.
func (benchCalibrationCmd) Help() string {
	return `Compares the stated probability of meeting the runtime target with the observed frequency,
in five bins. The public tables err in opposite directions, so no single recalibration fixes them.

Example:

  karasu bench calibration --runs scout.csv`
}

// Run replays and prints the table.
func (c benchCalibrationCmd) Run(a *cmdutil.App) error {
	config, err := c.config(a, c.Methods)
	if err != nil {
		return err
	}
	report, err := replay.RunCalibration(a.Ctx, config)
	if err != nil {
		return unknownValue(err)
	}
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, report)
	}
	return a.PrintAligned(report.WriteTable)
}

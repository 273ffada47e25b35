package search

import (
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// An edit of a Slurm job's ranks or threads may change what its sizes mean, so its search cannot continue as after other
// edits. The command restarts it instead. Unlike --restart, it keeps the search's settings and what counts towards a stated limit.

// findOtherLayout reports whether the job's trials had other ranks or threads than the command.
func (c searchRunCmd) findOtherLayout(a *cmdutil.App, launcher *wrapper.Launcher) (bool, error) {
	if c.Restart {
		return false, nil
	}
	searched, _ := c.logbook.Searched() // an error recurs if the sizing is needed
	hasOtherRanks := launcher.HasOtherRanksThan(searched)
	if !hasOtherRanks && !launcher.HasOtherUnitThan(searched) {
		return false, nil
	}
	existing, err := c.existingSearch(a)
	if err != nil || report.IsRemeasuring(existing) {
		return false, err
	}
	if existing == nil { // a new search uses the job's runs only if they have its machine type
		return hasOtherRanks, nil
	}
	return !isUntried(existing), nil
}

// settingsForOtherLayout returns the goal and the sizes of a search, with the machine types that the command states.
func (c searchRunCmd) settingsForOtherLayout(existing *karasuv1.SearchState) *karasuv1.SearchSettings {
	settings := c.restated(existing.GetSettings(), existing)
	settings.MachineTypes, settings.Configurations = c.asked.GetMachineTypes(), c.asked.GetConfigurations()
	settings.ScaleOuts = c.listedSizes(existing.GetSettings())
	return settings
}

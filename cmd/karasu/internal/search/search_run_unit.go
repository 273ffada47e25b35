package search

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/newjob"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// unit is "" unless the user has chosen one.
func (c searchRunCmd) unit() string { return strings.TrimPrefix(c.Unit, "auto") }

// count returns the launcher of a Slurm job with the unit of its sizes. A job with runs keeps its unit and machine type.
func (c searchRunCmd) count(a *cmdutil.App, launcher *wrapper.Launcher) (*wrapper.Launcher, error) {
	if !launcher.Slurm {
		if c.unit() != "" {
			return nil, cmdutil.Usagef("--unit needs a job of sbatch, srun or salloc")
		}
		return launcher, nil
	}
	machineTypes, sizes := dimensions(c.asked)
	want := wrapper.Counting{Unit: c.unit(), MachineTypes: machineTypes, ListsTypes: len(machineTypes) > 0, ListsNodes: len(sizes) > 0}
	resumes, err := c.listsSearchedTypes(a, machineTypes)
	if err != nil {
		return nil, err
	}
	want.KeepsNames = resumes || len(c.asked.GetConfigurations()) > 0
	if len(machineTypes) == 0 && !c.Restart {
		sizing, err := c.logbook.Searched()
		if err != nil {
			return nil, err
		}
		wasSized := sizing.IsKnown()
		searched, err := launcher.At(sizing.On(launcher.Site()))
		if err != nil {
			return nil, cmdutil.Usagef("%w", err)
		}
		if want.MachineTypes, err = c.settledTypes(a, launcher, searched, wasSized); err != nil {
			return nil, err
		}
		continuesComparison := len(want.MachineTypes) > 0 && searched.ComparedTypes() != nil
		if unit, _ := searched.Unit(); wasSized && (hasOwnType(want.MachineTypes, searched) || continuesComparison) {
			if want.Unit != "" && want.Unit != unit {
				return nil, cmdutil.Usagef("the job's search has the unit %s; to start again with another, add --restart", unit)
			}
			return searched, nil
		}
	}
	if searched, _ := c.logbook.Searched(); c.hasOtherLayout { // it has been read before
		want = searched.KeepUnit(want)
	}
	if job, _ := readJob(a, launcher); job != nil {
		want.HasGPUsOfOneNode = job.HasGPUsOfOneNode()
	}
	if launcher, err = launcher.Counting(want); err != nil {
		return nil, cmdutil.Usagef("%w", err)
	}
	if compared := launcher.ComparedTypes(); compared != nil && !want.KeepsNames {
		c.asked.MachineTypes = compared // they name the job's unit on each of the listed nodes
	}
	return newjob.WithNodeType(a, launcher)
}

func hasOwnType(machineTypes []string, launcher *wrapper.Launcher) bool {
	return len(machineTypes) == 1 && strings.EqualFold(machineTypes[0], launcher.Own.MachineType)
}

// settledTypes returns the machine types of the job's search, or else that of its latest run if the command
// would run on it. A search whose machine type was only a guess settles nothing until it has a trial.
func (c searchRunCmd) settledTypes(a *cmdutil.App, unsized, searched *wrapper.Launcher, wasSized bool) ([]string, error) {
	existing, err := c.existingSearch(a)
	if err != nil {
		return nil, err
	}
	if existing != nil {
		machineTypes, _ := dimensions(existing.GetSettings())
		if wasGuessed := wasSized && searched.Provisional(); wasGuessed && isUntried(existing) {
			return nil, nil
		}
		return machineTypes, nil
	}
	latest, err := newjob.LatestRun(a, c.Job)
	if err != nil || latest == nil || newjob.IsOnStandIn(latest) || c.unit() != "" {
		return nil, err
	}
	ranOn := []string{latest.GetConfiguration().GetMachineType()}
	node, _ := catalog.ParsePart(ranOn[0])
	continuesSearch := hasOwnType(ranOn, searched) && node.Node == unsized.Own.MachineType
	ranOnOwnNodes := hasOwnType(ranOn, unsized) && (latest.GetConfiguration().GetScaleOut() > 1 || !unsized.CountsWithinProcess())
	if continuesSearch || ranOnOwnNodes {
		return ranOn, nil
	}
	return nil, nil
}

func isUntried(s *karasuv1.SearchState) bool { return len(s.GetSteps())+len(s.GetClaims()) == 0 }

// move is [trials.Options.Move] for a search that began with some settings.
func (c searchRunCmd) move(a *cmdutil.App, launcher *wrapper.Launcher, begun *karasuv1.SearchSettings) (*wrapper.Launcher, error) {
	launcher, err := newjob.WithNodeType(a, launcher)
	if err != nil {
		return nil, err
	}
	if machineTypes, _ := dimensions(begun); !hasOwnType(machineTypes, launcher) {
		if _, err := c.startOnOwnType(a, launcher, begun); err != nil {
			return nil, err
		}
	}
	state, err := c.existingSearch(a)
	if err != nil {
		return nil, err
	}
	return launcher, c.saveFirstSizing(a, launcher, state)
}

// startOnOwnType replaces a search without runs by one that has the same goal, and the launcher's machine type.
func (c searchRunCmd) startOnOwnType(a *cmdutil.App, launcher *wrapper.Launcher, begun *karasuv1.SearchSettings) (*karasuv1.SearchState, error) {
	settings := proto.CloneOf(begun)
	settings.MachineTypes, settings.Configurations, settings.ScaleOuts = nil, nil, c.listedSizes(begun)
	if err := newjob.Complete(a, settings, launcher); err != nil {
		return nil, err
	}
	return c.replaceSearch(a, settings)
}

// listedSizes returns those of the command, or else those that the user listed for an earlier search.
func (c searchRunCmd) listedSizes(earlier *karasuv1.SearchSettings) []uint32 {
	if len(c.asked.GetScaleOuts()) > 0 || earlier.GetScaleOutsAssumed() {
		return c.asked.GetScaleOuts()
	}
	return earlier.GetScaleOuts()
}

// noteUnit says what the sizes count, with the command of the next one.
func (c searchRunCmd) noteUnit(a *cmdutil.App, launcher *wrapper.Launcher, state *karasuv1.SearchState) {
	_, plural := launcher.Unit()
	text := "a size counts " + plural + " (--unit)"
	if next := state.GetNext().GetPrediction().GetConfiguration(); next != nil {
		text += fmt.Sprintf("; %s is: %s", report.Configuration(next), shellLine(launcher.Command(next)))
	}
	if !c.isBrief(a) {
		oneLineNotes(a)("%s", text)
	}
	if launcher.HoldsNodes() {
		counted := "core hours count only those, but your site may charge for the nodes"
		if report.UnitOfSearch(state) == report.InBillingHours {
			counted = "Slurm bills the whole nodes"
		}
		a.Note("the job gets exclusive nodes, so its program must limit itself to the requested %s; %s", plural, counted)
	}
}

package ingest

import (
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/newjob"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// storedUnits tells the reader of a table what the sizes of stored jobs count, so that their new runs count the same.
type storedUnits struct {
	a        *cmdutil.App
	machines *machineCheck
	// isDryRun is true if no stored runs may be read.
	isDryRun bool
	byJob    map[string]storedUnit
}

// storedUnit is the zero value for a job without runs, or if the token cannot read them.
type storedUnit struct{ infrastructure, machineType string }

func unitOf(run *karasuv1.Run) storedUnit {
	return storedUnit{run.GetWorkload().GetInfrastructure(), run.GetConfiguration().GetMachineType()}
}

// countsGPUs reports whether a unit is one GPU of some model, or a part of a node with GPUs.
func (u storedUnit) countsGPUs() bool {
	part, _ := catalog.ParsePart(u.machineType) // any other name gives the zero value
	return part.GPUs > 0 || catalog.IsStandInForGPU(u.infrastructure, u.machineType)
}

func (s *storedUnits) machineType(job string) string { return s.of(job).machineType }

func (s *storedUnits) isStandIn(job string) bool {
	unit := s.of(job)
	return catalog.IsStandIn(unit.infrastructure, unit.machineType)
}

func (s *storedUnits) of(job string) storedUnit {
	unit, isKnown := s.byJob[job]
	if !isKnown && !s.isDryRun && job != "" {
		unit = s.read(job)
		s.byJob[job] = unit
	}
	return unit
}

// read returns the unit of a job's latest run. But once one dump has made a job count its GPUs, the others
// follow, even those with later runs.
func (s *storedUnits) read(job string) storedUnit {
	run, _ := newjob.LatestRun(s.a, job) // storing the table reports a daemon that does not answer
	latest := unitOf(run)
	isUnlabelled := latest.infrastructure == model.Unlabelled
	hasGPUNodes := !isUnlabelled && s.machines.nodeSize(latest.infrastructure, catalog.NodeOf(latest.machineType)).GPUs > 0
	if mayHideGPUs := isUnlabelled && catalog.IsUnit(latest.machineType) || hasGPUNodes && !latest.countsGPUs(); !mayHideGPUs {
		return latest
	}
	for _, other := range s.recent(job) {
		if other.infrastructure == latest.infrastructure && other.countsGPUs() {
			return other
		}
	}
	return latest
}

// recentRuns returns a job's latest runs, from the oldest. Storing the table reports a daemon that does not answer.
func (s *storedUnits) recentRuns(job string) []*karasuv1.Run {
	const maxRuns = 1000
	page, _ := cmdutil.Call(s.a, cmdutil.Daemon.ListRuns, &karasuv1.ListRunsRequest{Job: job, Limit: maxRuns})
	return page.GetRuns()
}

// recent returns their units, from the newest.
func (s *storedUnits) recent(job string) (units []storedUnit) {
	for _, run := range slices.Backward(s.recentRuns(job)) {
		units = append(units, unitOf(run))
	}
	return units
}

func (s *storedUnits) machineTypes(job string) (names []string) {
	for _, unit := range s.recent(job) {
		names = append(names, unit.machineType)
	}
	return names
}

package newjob

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/searches"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/wire"
)

// LatestRun returns the latest run of a job's current workload, or nil if the job is new.
func LatestRun(a *cmdutil.App, job string) (*karasuv1.Run, error) {
	res, err := cmdutil.Call(a, cmdutil.Daemon.ListRuns, &karasuv1.ListRunsRequest{Job: job, Limit: 1, Current: true})
	if err != nil || len(res.GetRuns()) == 0 {
		return nil, err
	}
	return res.GetRuns()[0], nil
}

// CountsDerivedParts is [allocation.CountsDerivedParts] for a run that may be nil.
func CountsDerivedParts(run *karasuv1.Run) bool {
	return allocation.CountsDerivedParts(wire.ToAllocation(run.GetAllocation()), run.GetConfiguration().GetMachineType())
}

// InWholeNodes returns the nodes that hold a run's parts, or its own size if the catalog lacks them.
func InWholeNodes(a *cmdutil.App, run *karasuv1.Run) *karasuv1.Configuration {
	size, machines := run.GetConfiguration(), localCatalog(a)
	if machines == nil {
		return size
	}
	part, err := machines.Lookup(run.GetWorkload().GetInfrastructure(), size.GetMachineType())
	if err != nil || part.PerNode == 0 {
		return size
	}
	return &karasuv1.Configuration{MachineType: catalog.NodeOf(part.Name), ScaleOut: uint32((int(size.GetScaleOut()) + part.PerNode - 1) / part.PerNode)}
}

// Complete fills in what the settings of a command's job omit: the labels of a new job, and the
// machine type if the command states one or cannot change it.
func Complete(a *cmdutil.App, s *karasuv1.SearchSettings, launcher *wrapper.Launcher) error {
	w := s.GetWorkload()
	latest, err := LatestRun(a, w.GetJob())
	if err != nil {
		return err
	}
	inheritProgram(w, latest, launcher)
	if belongsOnHost(s, latest, launcher) {
		assumeHost(a, s)
		assumeSizes(a, s, launcher)
		return nil
	}
	if namesNoMachines(latest) && namesMachines(s, launcher) {
		latest = nil
		if IsAssumedInfrastructure(w.GetInfrastructure()) { // a restart has kept it
			w.Infrastructure = ""
		}
	}
	if stored := latest.GetWorkload(); movesElsewhere(w, stored) {
		w.Framework, w.Algorithm = cmp.Or(w.GetFramework(), stored.GetFramework()), cmp.Or(w.GetAlgorithm(), stored.GetAlgorithm())
		if !hasMachineType(a, w.GetInfrastructure(), latest.GetConfiguration().GetMachineType()) {
			latest = nil
		}
	}
	if latest == nil { // the daemon takes any other job's labels from its runs
		if err := labelNew(a, s, launcher); err != nil {
			return err
		}
	}
	if listsNoSizes := len(s.GetScaleOuts())+len(s.GetConfigurations()) == 0; listsNoSizes && launcher.ComparedTypes() != nil {
		s.ScaleOuts, s.ScaleOutsAssumed = slurmSizes(launcher), !launcher.StaysOnOneNode()
	}
	if len(s.GetMachineTypes())+len(s.GetConfigurations()) > 0 {
		return nil
	}
	ownType := launcher.Own.MachineType
	switch {
	case launcher.SetsMachineType:
	case launcher.TakesOnlyNodes() && CountsDerivedParts(latest):
		part := latest.GetConfiguration().GetMachineType()
		return cmdutil.Usagef("the job's imported runs count parts of a node, and {nodes} would too; add --machine-types %s if it counts machines, or --machine-types %s if it counts those parts",
			report.Clean(catalog.NodeOf(part)), report.Clean(part))
	case latest != nil:
		ownType = latest.GetConfiguration().GetMachineType()
	default:
		if ownType, err = onlyMachineType(a, w); err != nil {
			return err
		}
		if ownType != "" && launcher.MayWorkHere() { // a whole machine would start on all of its cores, and then exceed them
			ownType = catalog.Part{Node: ownType, CPUs: 1}.MachineType()
		}
		if ownType != "" {
			a.Note("assuming --machine-types %s", report.Clean(ownType))
		}
	}
	if ownType != "" {
		s.MachineTypes, s.MachineTypesAssumed = []string{ownType}, true
	}
	if launcher.MayWorkHere() && searches.CountsRanks(cmp.Or(w.GetInfrastructure(), latest.GetWorkload().GetInfrastructure()), ownType) {
		assumeSizes(a, s, launcher)
	}
	if launcher.Slurm && len(s.GetScaleOuts()) == 0 {
		s.ScaleOuts = slurmSizes(launcher)
		if s.GetMinEfficiency() > 0 {
			s.ScaleOuts = withOwnSize(s.GetScaleOuts(), launcher)
		}
		s.ScaleOutsAssumed = !launcher.StaysOnOneNode() // no larger size could run, so those that fit are binding
	}
	return nil
}

// slurmSizes returns the default sizes of a Slurm job, or nil for those of its machine type.
func slurmSizes(launcher *wrapper.Launcher) (sizes []uint32) {
	for _, n := range launcher.Sizes() {
		sizes = append(sizes, uint32(n))
	}
	if unit, _ := launcher.Unit(); unit == "core" {
		return sizes
	}
	if around := aroundLargeJob(launcher); around != nil {
		return around
	}
	return sizes
}

// aroundLargeJob returns sizes from a quarter to four times that of a Slurm job which the default
// candidates do not exceed, and otherwise nil.
func aroundLargeJob(launcher *wrapper.Launcher) (sizes []uint32) {
	own := launcher.Own
	if own.ScaleOut < slices.Max(catalog.DefaultScaleOuts()) {
		return nil
	}
	for _, quarters := range []int{1, 2, 3, 4, 6, 8, 12, 16} {
		c := model.Configuration{MachineType: own.MachineType, ScaleOut: own.ScaleOut * quarters / 4}
		if c.ScaleOut <= model.MaxScaleOut && launcher.Refusal(c) == "" {
			sizes = append(sizes, uint32(c.ScaleOut))
		}
	}
	return sizes
}

// onlyMachineType returns the machine type of a cluster that has only one, or "". It is an error if the
// catalog lacks the cluster.
func onlyMachineType(a *cmdutil.App, w *karasuv1.Workload) (string, error) {
	machines, infrastructure := localCatalog(a), model.NormalizeName(w.GetInfrastructure())
	if machines == nil || machines.SizedInExecutors(infrastructure, w.GetFramework()) {
		return "", nil
	}
	types, err := machines.DefaultMachineTypes(infrastructure, catalog.Need{Framework: model.NormalizeName(w.GetFramework())})
	if err != nil {
		return "", &cmdutil.UsageError{Err: err}
	}
	if len(types) != 1 {
		return "", nil
	}
	return types[0].Name, nil
}

func hasOnlyMachineType(a *cmdutil.App, w *karasuv1.Workload) bool {
	name, _ := onlyMachineType(a, w) // an unknown cluster has none
	return name != ""
}

// movesElsewhere reports whether a command names another infrastructure than a stored workload, which may be nil.
func movesElsewhere(asked, stored *karasuv1.Workload) bool {
	infrastructure := model.Workload{Infrastructure: asked.GetInfrastructure()}.Normalize().Infrastructure
	return stored != nil && infrastructure != "" && infrastructure != stored.GetInfrastructure()
}

// hasMachineType reports true if the catalog cannot be read.
func hasMachineType(a *cmdutil.App, infrastructure, name string) bool {
	machines := localCatalog(a)
	if machines == nil {
		return true
	}
	_, err := machines.Lookup(infrastructure, name)
	return err == nil
}

package platform

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A dump shows the nodes, CPUs and GPUs of a job, but not its tasks. Options on the command line override the script,
// so for a job that is known only from a dump, Karasu changes the number of nodes, and nothing on each of them.

// dumpLayout is a size in nodes that each have what those of the job's latest run had.
type dumpLayout struct {
	nodes, gpusPerNode int
	machine            catalog.MachineType
}

// SizeAsDump makes the plan keep the layout of a job's runs, which are in their order of time. It does nothing unless
// the latest completed one is from a dump, and its size or the plan's counts something else than nodes.
func (p *Plan) SizeAsDump(runs []model.Run) {
	runs = slices.DeleteFunc(slices.Clone(runs), func(r model.Run) bool { return r.Outcome != model.OK })
	if len(runs) == 0 || !runs[len(runs)-1].Allocation.FromDump {
		return
	}
	latest := runs[len(runs)-1]
	infrastructure := cmp.Or(p.Infrastructure, latest.Workload.Infrastructure)
	machine, err := p.machines.Lookup(infrastructure, p.configuration.GetMachineType())
	countsNodes := func(name string) bool {
		return name == "node" || !catalog.IsPart(name) && !catalog.IsStandIn(infrastructure, name)
	}
	if err != nil || countsNodes(machine.Name) && countsNodes(latest.Configuration.MachineType) {
		return
	}
	if machine.Cloud == model.Unlabelled && machine.Name == "gpu" {
		machine.GPUs = 1
	}
	units := int(p.configuration.GetScaleOut())
	layout, keepsLayout := p.layoutLike(runs, machine, units)
	note := func(effect string) {
		p.note("warning: %s, so the job keeps its own size; %s needs other CPUs or GPUs on each node than its latest run had, and a dump does not show "+
			"how its tasks would follow; give the script to karasu search run, or edit it", effect, report.Configuration(p.configuration))
	}
	p.TrialOptions = func(model.Configuration) ([]string, error) {
		if !keepsLayout {
			note("no options are printed")
			return []string{}, nil
		}
		return p.optionsOf(layout), nil
	}
	p.TrialEnvironment = func(*karasuv1.Configuration) []string {
		if !keepsLayout {
			note("the variables are those of its latest run")
			layout.nodes, units = max(latest.Allocation.Nodes, 1), latest.Configuration.ScaleOut
			layout.machine, _ = p.machines.Lookup(latest.Workload.Infrastructure, latest.Configuration.MachineType) // it is stored
		}
		size := &karasuv1.Configuration{MachineType: layout.partition(), ScaleOut: uint32(layout.nodes)}
		return EnvironmentOn(size, units)
	}
}

// layoutLike returns the nodes for some units of a machine type, or false if they cannot be like those of the latest run.
func (p *Plan) layoutLike(runs []model.Run, machine catalog.MachineType, units int) (_ dumpLayout, keepsLayout bool) {
	latest := runs[len(runs)-1]
	had, wanted := latest.Allocation.CPUs, units*int(machine.VCPUs)
	if latest.Allocation.GPUs > 0 && machine.GPUs > 0 {
		had, wanted = latest.Allocation.GPUs, units*machine.GPUs
	}
	nodes := latest.Allocation.Nodes
	isOwnSize := latest.Configuration == model.Configuration{MachineType: machine.Name, ScaleOut: units}
	changesKind := !isOwnSize && latest.Allocation.GPUs > 0 != (machine.GPUs > 0)
	if nodes == 0 || had == 0 || had%nodes != 0 || changesKind {
		return dumpLayout{}, false
	}
	layout := dumpLayout{nodes: nodes, machine: machine}
	if machine.GPUs > 0 {
		layout.gpusPerNode = latest.Allocation.GPUs / nodes
	}
	if isOwnSize {
		return layout, true
	}
	// A job whose nodes have differed asks for a total, as with --ntasks, which --nodes does not change. One that has
	// never had a second node may be unable to use it.
	hasOtherNodes := func(r model.Run) bool {
		a := r.Allocation
		return a.FromDump && (a.CPUs*nodes != latest.Allocation.CPUs*a.Nodes || a.GPUs*nodes != latest.Allocation.GPUs*a.Nodes)
	}
	spansNodes := func(r model.Run) bool { return r.Allocation.Nodes > 1 }
	node, err := p.machines.Lookup(p.Infrastructure, catalog.NodeOf(machine.Name))
	fits := err == nil && latest.Allocation.CPUs <= nodes*int(node.VCPUs) && layout.gpusPerNode <= node.GPUs
	if machine.Cloud == model.Unlabelled { // no option selects another stand-in
		fits = machine.Name == latest.Configuration.MachineType
	}
	layout.nodes = wanted / (had / nodes)
	followsNodes := layout.nodes == nodes || slices.ContainsFunc(runs, spansNodes) && !slices.ContainsFunc(runs, hasOtherNodes)
	return layout, fits && wanted%(had/nodes) == 0 && followsNodes
}

func (l dumpLayout) partition() string {
	if l.machine.Cloud == model.Unlabelled {
		return "node"
	}
	return cmp.Or(l.machine.Parent, slurm.PartitionOfKind(catalog.NodeOf(l.machine.Name)))
}

func (p *Plan) optionsOf(l dumpLayout) []string {
	options := []string{"--nodes=" + strconv.Itoa(l.nodes)}
	if l.gpusPerNode > 0 {
		kind := ""
		if l.machine.Parent != "" {
			kind = l.machine.GPUType + ":"
		}
		options = append(options, fmt.Sprintf("--gres=gpu:%s%d", kind, l.gpusPerNode))
	}
	p.note(tasksAdvice)
	switch isPartition := l.machine.MaxNodes > 0; {
	case isPartition:
		options = append(options, "--partition="+l.partition())
	case l.machine.Cloud != model.Unlabelled:
		p.note("choose a partition whose nodes are %s", catalog.NodeOf(l.machine.Name))
	}
	return options
}

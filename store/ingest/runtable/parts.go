package runtable

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// maxPartJobs bounds the jobs of a table that are looked up in the store.
const maxPartJobs = 1000

// threadsPerCore is the number of vCPUs in a physical core, where they differ.
const threadsPerCore = 2

// countShape is what the counts of a job have in common.
type countShape struct {
	// partial is true if one is less than a node, and several if one is more.
	partial, several bool
	// halfNode is the count that fills half a node, if some count is an odd multiple of it. uneven is
	// true if some count is no multiple of it, or cannot be physical cores.
	halfNode float64
	uneven   bool
	// statesCPUs is true if the counts are allocations, so that the daemon can convert the job's other runs.
	statesCPUs bool
}

// chooseParts finds the jobs whose sizes count cores, ranks or GPUs instead of nodes: those that are stored
// in that way, and new ones that have a run on less than a node. A study whose counts all fill half nodes
// more likely has physical cores on whole ones. Either reading of such counts is in doubt.
func (t *Table) chooseParts(p *plan, s *sample) {
	c := p.counted
	if c == nil || c.mappedToNodes || t.opts.StoredOn == nil {
		return
	}
	c.inParts, c.halfNodes, c.storedParts = map[string]bool{}, map[string]float64{}, map[string]catalog.Part{}
	sawAllRows := s.isComplete() && t.partition == nil
	for job, shape := range p.countShapes(s) {
		ambiguous := shape.halfNode > 0 && !shape.uneven && !c.besideNodes
		physical := ambiguous && shape.several && sawAllRows
		inParts := shape.partial && !physical || c.besideNodes
		if stored := t.storedMachine(p.storedJob(job)); stored != "" {
			correctsSize := inParts && t.opts.Reading.Size != ""
			inParts = catalog.IsPart(stored) || correctsSize || inParts && shape.statesCPUs
			c.storedParts[job], _ = catalog.ParsePart(stored) // a whole node gives the zero value
		}
		if inParts {
			c.inParts[job] = true
		}
		if physical || ambiguous && inParts {
			c.halfNodes[job] = shape.halfNode
		}
	}
}

// storedJob returns the job under which the runs of a row's job are stored.
func (p *plan) storedJob(job string) string {
	if p.perUnit() {
		return p.rate.jobPerUnit(job)
	}
	return job
}

// storedMachine is [Options.StoredOn] without stand-ins, which the table is about to replace.
func (t *Table) storedMachine(job string) string {
	if name := t.opts.StoredOn(job); !catalog.IsUnit(name) {
		return name
	}
	return ""
}

func (p *plan) countShapes(s *sample) map[string]countShape {
	c, shapes := p.counted, map[string]countShape{}
	for _, row := range s.rows {
		get := func(column string) string { return plainName(p.get(row.record, column)) }
		r := model.Run{Workload: model.Workload{Infrastructure: get("infrastructure"), Job: get("job")}.Normalize()}
		r.Configuration.MachineType = get("machine_type")
		node := c.sizeOf(r)
		total, totalErr := positive(get("nodes"), c.name, p.locale)
		perNode, err := p.divisor(row.record, node)
		if errors.Join(row.err, totalErr, err) != nil || len(shapes) >= maxPartJobs {
			continue
		}
		shape, half := shapes[r.Workload.Job], perNode/threadsPerCore
		shape.partial, shape.several = shape.partial || total < perNode, shape.several || total > perNode
		shape.uneven = shape.uneven || !c.mayCountPhysicalCores(node) || math.Mod(total, half) != 0
		if math.Mod(total, perNode) != 0 {
			shape.halfNode = half
		}
		shape.statesCPUs = c.countsCPUsOf(node)
		shapes[r.Workload.Job] = shape
	}
	return shapes
}

// countsCPUsOf reports whether a count can only be the CPUs that a run had of a machine type, with nothing else on it.
func (c *countColumn) countsCPUsOf(node NodeSize) bool {
	isDivided := c.perNode > 0 || c.perNodeAt != absent || c.besideNodes || c.mappedToNodes
	return c.unit == heading.Cores && !isDivided && node.Cores > 1 && node.GPUs == 0 && !node.Threads
}

// allocationOfCores returns what a valid row of a table of cores had, and otherwise the zero value.
func (p *plan) allocationOfCores(record []string, r model.Run) model.Allocation {
	node := p.get(record, "machine_type")
	_, isExecutor := model.ParseExecutorShape(node)
	r.Configuration.MachineType = node
	if p.counted == nil || isExecutor || catalog.IsPart(node) || !p.counted.countsCPUsOf(p.counted.sizeOf(r)) {
		return model.Allocation{}
	}
	cpus, _ := p.count(plainName(p.get(record, "nodes"))) // a larger count stays a size in nodes
	return model.Allocation{CPUs: cpus}
}

// mayCountPhysicalCores is false if the user, the table or the machine type settles what fills a node.
func (c *countColumn) mayCountPhysicalCores(node NodeSize) bool {
	isStated := c.perNode > 0 || c.perNodeAt != absent || strings.Contains(lower(c.name), "vcpu")
	return node.Threads && c.unit != heading.GPUs && !isStated
}

// countsPhysicalCores reports whether a node of a run is filled by half as many as its vCPUs.
func (p *plan) countsPhysicalCores(r model.Run) bool {
	c := p.counted
	return c != nil && c.halfNodes[r.Workload.Job] > 0 && !c.inParts[r.Workload.Job]
}

// doubtedCount returns a doubt if a run's count may be either physical cores or vCPUs.
func (p *plan) doubtedCount(r model.Run) model.Doubt {
	if p.counted == nil || p.counted.halfNodes[r.Workload.Job] == 0 {
		return model.Doubt{}
	}
	return model.DoubtOf(model.DoubtPhysicalCores, p.counted.name)
}

// HasAmbiguousCount reports whether a run is in doubt for want of [Options.PerNode].
func HasAmbiguousCount(r model.Run) bool { return r.Doubts.Has(model.DoubtPhysicalCores) }

// notes describes the conversion, and asks about the first job that may count physical cores.
func (c *countColumn) notes() []string {
	if len(c.halfNodes) == 0 {
		return []string{c.note()}
	}
	job := slices.Min(slices.Collect(maps.Keys(c.halfNodes)))
	half := c.halfNodes[job]
	question := fmt.Sprintf("in job %q, %q fills half nodes of vCPUs, so it is read as physical cores on whole nodes; "+
		"if that is right, import the table again with --replace --per-node %g, and keep --per-node for later tables; if not, delete the job's runs and add --per-node %g", model.Clip(job), c.name, half, threadsPerCore*half)
	if c.inParts[job] {
		question = fmt.Sprintf("the job %q is stored in vCPUs, but %q may count physical cores; if it does, delete the job's runs and add --per-node %g", model.Clip(job), c.name, half)
	}
	return []string{c.note(), question}
}

// configuration reads the size of a row, whose workload and machine type r already has.
func (p *plan) configuration(record []string, r model.Run) (size model.Configuration, err error) {
	if inParts, isInParts := p.sizeInGPUs(record); isInParts {
		return inParts, nil
	}
	size = r.Configuration
	if err := p.checkCountOfGPUs(record); err != nil {
		return size, err
	}
	c := p.counted
	_, namesPart := catalog.ParsePart(size.MachineType)
	if c == nil || !c.inParts[r.Workload.Job] || namesPart {
		size.ScaleOut, err = p.nodes(record, r)
		return size, err
	}
	node := c.sizeOf(r)
	perNode, err := p.divisor(record, node)
	if err != nil {
		return size, err
	}
	part := catalog.Part{Node: size.MachineType, CPUs: max(int(node.Cores/perNode), 1), GPUs: int(node.GPUs / perNode)}
	if stored := c.storedParts[r.Workload.Job]; part.GPUs > 0 && stored.GPUs == part.GPUs && strings.EqualFold(stored.Node, part.Node) {
		part = stored // the job's script has shown how many CPUs a GPU gets, which a table does not
	}
	size.MachineType = part.MachineType()
	size.ScaleOut, err = p.count(plainName(p.get(record, "nodes")))
	return size, err
}

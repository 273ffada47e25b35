package runtable

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

var errPerNodeOfNodes = fmt.Errorf("%w: --per-node divides a count of cores, ranks or GPUs, but the table already has nodes", ErrOptions)

// NodeSize is what one node of a machine type has; 0 is unknown or none.
type NodeSize struct {
	Cores, GPUs float64
	// Threads is true if Cores counts hardware threads, two to a physical core.
	Threads bool
	// GPUModel is the catalog's, or "".
	GPUModel string
}

// absent is the position of a column that the table lacks.
const absent = -1

// countColumn is a column of cores, GPUs or ranks from which the nodes are computed.
type countColumn struct {
	name string
	unit heading.Unit
	// perNode is the user's divisor, or 0.
	perNode int
	// perNodeAt and threadsAt are the positions of the count per node and the threads.
	perNodeAt, threadsAt int
	// threadsAreTotal is set if the threads are those of all ranks, and not of each.
	threadsAreTotal bool
	// mappedToNodes is set if the user called the column nodes, and gave no divisor.
	mappedToNodes bool
	nodeSize      func(infrastructure, machineType string) NodeSize
	// besideNodes is set if the table has nodes too, so that the count does not say how many a run had.
	besideNodes bool
	// gpus is nil unless the count is one of cores, and another column has the GPUs.
	gpus *gpusBesideCores
	// hasParts is set once a row has not filled its nodes.
	hasParts bool
}

// planNodes finds the count from which nodes are computed, if the table has no nodes or the
// user has mapped such a count to them.
func (p *plan) planNodes(header []string, opts Options) error {
	if opts.PerNode < 0 {
		return fmt.Errorf("%w: --per-node must be a positive number", ErrOptions)
	}
	if p.dump != nil {
		return nil
	}
	if opts.Reading.Size != "" {
		return p.planSize(header, opts)
	}
	c := &countColumn{perNode: opts.PerNode, perNodeAt: absent, threadsAt: absent, nodeSize: opts.NodeSize}
	if p.gpus != nil && p.gpus.countsRuns {
		if !p.isOnStandIns() {
			c.name, c.unit, p.counted = model.Clip(header[p.gpus.at]), heading.GPUs, c
		}
		return nil
	}
	if !p.provides("nodes") {
		p.inferCount(c, header, opts.excluded)
		return nil
	}
	i, inFile := p.at["nodes"]
	namedNodes := !inFile || p.guessed["nodes"] != "" || lower(header[i]) == "nodes"
	if namedNodes && opts.PerNode > 0 {
		return errPerNodeOfNodes
	}
	if namedNodes {
		return nil
	}
	c.name, c.unit, c.mappedToNodes = model.Clip(header[i]), heading.CountOf(header[i]), opts.PerNode == 0
	if opts.PerNode > 0 || c.unit == heading.Cores || c.unit == heading.GPUs {
		p.counted = c
	}
	return nil
}

// inferCount uses the first count that the table has of cores, GPUs and ranks.
func (p *plan) inferCount(c *countColumn, header []string, excluded columnSet) {
	find := func(unitOf func(string) heading.Unit, unit heading.Unit) int {
		return slices.IndexFunc(header, func(name string) bool {
			return unitOf(name) == unit && !excluded[lower(name)]
		})
	}
	if find(heading.CountOf, heading.Machines) != absent {
		return // beside executors, cores are those of one executor
	}
	for _, unit := range []heading.Unit{heading.Cores, heading.GPUs, heading.Ranks} {
		i := find(heading.CountOf, unit)
		if i == absent {
			continue
		}
		c.name, c.unit, c.perNodeAt = model.Clip(header[i]), unit, find(heading.PerNodeOf, unit)
		if unit == heading.Ranks {
			c.useThreads(header, find(heading.CountOf, heading.Threads))
		}
		p.at["nodes"], p.counted = i, c
		p.ignored = slices.DeleteFunc(p.ignored, func(name string) bool { return p.raw[name] == i })
		p.fallbacks = append(p.fallbacks, slices.DeleteFunc([]int{c.perNodeAt, c.threadsAt}, func(at int) bool { return at == absent })...)
		return
	}
}

func (c *countColumn) useThreads(header []string, at int) {
	c.threadsAt, c.threadsAreTotal = at, at != absent && heading.IsTotalOfThreads(header[at])
}

// dividesByThreads reports whether the threads decide how many ranks fill a node.
func (c *countColumn) dividesByThreads() bool {
	return c.threadsAt != absent && c.perNode == 0 && c.perNodeAt == absent
}

// nodes reads the node count of a row, whose workload and machine type r already has.
func (p *plan) nodes(record []string, r model.Run) (int, error) {
	s, c := plainName(p.get(record, "nodes")), p.counted
	if c == nil {
		return p.count(s)
	}
	if _, perNode := splitLayout(s); perNode != "" && c.mappedToNodes {
		return p.count(s)
	}
	size := c.sizeOf(r)
	if c.mappedToNodes {
		if size.of(c.unit) > 1 {
			return 0, fmt.Errorf("is mapped from %q, but a node has %g %s; add --per-node %[2]g, or --per-node 1 if the column counts nodes", c.name, size.of(c.unit), c.unit)
		}
		return p.count(s)
	}
	total, err := positive(s, c.name, p.locale)
	if err != nil {
		return 0, err
	}
	perNode, err := p.divisor(record, size)
	if err != nil {
		return 0, err
	}
	nodes := total / perNode
	if nodes != math.Trunc(nodes) || nodes > model.MaxScaleOut {
		return 0, fmt.Errorf("must be a whole number up to %d, but %q is %g with %g per node; if a node ran another number, give it with --per-node", model.MaxScaleOut, c.name, total, perNode)
	}
	return int(nodes), nil
}

func (c *countColumn) sizeOf(r model.Run) NodeSize {
	if c.nodeSize == nil {
		return NodeSize{}
	}
	return c.nodeSize(r.Workload.Infrastructure, r.Configuration.MachineType)
}

// of returns how many of a unit fill a node, or 0. Ranks on a node with GPUs may follow
// either its cores or its GPUs.
func (n NodeSize) of(unit heading.Unit) float64 {
	switch {
	case unit == heading.GPUs:
		return n.GPUs
	case unit == heading.Ranks && n.GPUs > 0:
		return 0
	}
	return n.Cores
}

// divisor returns the count per node: the user's, the row's or the machine type's.
func (p *plan) divisor(record []string, size NodeSize) (float64, error) {
	c, locale := p.counted, p.locale
	switch {
	case c.perNode > 0:
		return float64(c.perNode), nil
	case c.perNodeAt != absent:
		return positive(value(record, c.perNodeAt), string(c.unit)+" per node", locale)
	case size.of(c.unit) == 0:
		return 0, fmt.Errorf("cannot be computed from %q, since the %s per node are unknown; give them with --per-node", c.name, c.unit)
	case c.threadsAt == absent:
		return size.of(c.unit), nil
	}
	threads, err := positive(value(record, c.threadsAt), "threads", locale)
	if err != nil {
		return 0, err
	}
	if !c.threadsAreTotal {
		return size.Cores / threads, nil
	}
	ranks, err := positive(plainName(p.get(record, "nodes")), c.name, locale)
	return size.Cores * ranks / threads, err
}

func positive(s, name string, locale units.Locale) (float64, error) {
	v, err := locale.Number(s)
	if errors.Is(err, units.ErrAmbiguous) {
		return 0, err
	}
	if err != nil || !(v >= 1) || v != math.Trunc(v) {
		return 0, fmt.Errorf("needs a positive whole number for %q: %q", name, model.Clip(s))
	}
	return v, nil
}

// note describes the conversion.
func (c *countColumn) note() string {
	const override = "; if a node ran another number, give it with --per-node"
	start := fmt.Sprintf("computing nodes as %q divided by ", c.name)
	if c.hasParts {
		start = fmt.Sprintf("a job that ran on a part of a node is sized in %s; for other jobs, %s", c.unit, start)
	}
	switch {
	case c.perNode > 0:
		return start + fmt.Sprint(c.perNode)
	case c.perNodeAt != absent:
		return start + "the table's " + string(c.unit) + " per node"
	case c.unit == heading.GPUs:
		return start + "the machine type's GPUs" + override
	case c.threadsAt != absent:
		return start + "the ranks whose threads fill the machine type's vCPUs" + override
	}
	return start + "the machine type's vCPUs" + override
}

// wideTableError explains a table with one column per size. It is nil for any other table.
func wideTableError(header []string) error {
	sizes := heading.ClusterSizes(header)
	if len(sizes) == 0 {
		return nil
	}
	return fmt.Errorf("%w: the table has one column per size (%s), but an import needs one row per run; "+
		"rewrite it with the columns nodes and runtime_s, and one row for each of these cells", ErrHeader, headerText(sizes))
}

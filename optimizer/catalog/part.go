package catalog

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

// Part is a part of a node, such as a task's cores or one GPU. Like an executor shape, it is a machine
// type that needs no row: its name says what it has.
type Part struct {
	// Node is the machine type of the whole node.
	Node       string
	CPUs, GPUs int
}

// MachineType returns a name such as batch-1cpu or gpu-8cpu-1gpu.
func (p Part) MachineType() string {
	if p.GPUs == 0 {
		return fmt.Sprintf("%s-%dcpu", p.Node, p.CPUs)
	}
	return fmt.Sprintf("%s-%dcpu-%dgpu", p.Node, p.CPUs, p.GPUs)
}

var partName = lazyregexp.New(`^(.+)-([1-9]\d{0,4})cpu(?:-([1-9]\d{0,3})gpu)?$`)

// IsPart reports whether a machine type has the name of a [Part].
func IsPart(name string) bool { return partName.MatchString(name) }

// ParsePart reverses [Part.MachineType].
func ParsePart(name string) (_ Part, ok bool) {
	m := partName.FindStringSubmatch(name)
	if m == nil {
		return Part{}, false
	}
	cpus, _ := strconv.Atoi(m[2]) // only digits
	gpus, _ := strconv.Atoi(m[3]) // 0 if there are none
	return Part{m[1], cpus, gpus}, true
}

// NodeOf returns the machine type of a part's node, and any other name unchanged.
func NodeOf(machineType string) string {
	if p, isPart := ParsePart(machineType); isPart {
		return p.Node
	}
	return machineType
}

// OnNode returns the same part of another node, or that node if the machine type is a whole one.
func OnNode(machineType, node string) string {
	p, isPart := ParsePart(machineType)
	if !isPart {
		return node
	}
	p.Node = node
	return p.MachineType()
}

// PerNode returns how many of the part fit in a node with some CPUs and GPUs.
func (p Part) PerNode(cpus, gpus int) int {
	if p.GPUs == 0 {
		return cpus / p.CPUs
	}
	return min(cpus/p.CPUs, gpus/p.GPUs)
}

// wholeShare is the share of a node's CPUs from which a job counts as having the node. Some are often left to the system.
const wholeShare = 0.75

// Fills reports whether the part counts as the whole of a node with some CPUs and GPUs. A part with GPUs is measured by those.
func (p Part) Fills(cpus, gpus int) bool {
	if p.GPUs > 0 {
		return p.GPUs >= gpus
	}
	return float64(p.CPUs) >= wholeShare*float64(cpus)
}

// part generates the machine type of a part. It has the node's memory, price and power in proportion to
// its share of the CPUs, or of the GPUs if that is larger.
func (c *Catalog) part(infrastructure, name string) (MachineType, bool) {
	p, isPart := ParsePart(strings.ToLower(strings.TrimSpace(name)))
	node, isKnown := c.node(infrastructure, p.Node)
	if !isPart || !isKnown {
		return MachineType{}, false
	}
	p.Node = node.Name
	share := max(float64(p.CPUs)/node.VCPUs, float64(p.GPUs)/float64(max(node.GPUs, 1)))
	m := node
	m.Name, m.GPUs, m.PerNode = p.MachineType(), p.GPUs, p.PerNode(int(node.VCPUs), node.GPUs)
	m.Resources = model.Resources{VCPUs: float64(p.CPUs), MemoryGiB: max(share*node.MemoryGiB, 1.0/1024), Accelerated: p.GPUs > 0, Accelerators: p.GPUs}
	if p.GPUs > 0 {
		m.GPUModel = node.GPUModel
	}
	m.USDPerHour, m.IdleWatts, m.FullWatts = share*node.USDPerHour, share*node.IdleWatts, share*node.FullWatts
	m.MinNodes, m.MaxNodes = min(node.MinNodes, 1), min(node.MaxNodes*m.PerNode, model.MaxScaleOut)
	return m, m.PerNode > 0
}

// partScaleOuts returns the default sizes of a part: powers of two within a node, and then up to eight whole nodes.
func (m MachineType) partScaleOuts() (sizes []int) {
	for n := 1; n < m.PerNode; n *= 2 {
		sizes = append(sizes, n)
	}
	for _, nodes := range []int{1, 2, 3, 4, 6, 8} {
		sizes = append(sizes, nodes*m.PerNode)
	}
	return slices.DeleteFunc(sizes, func(n int) bool { return n > model.MaxScaleOut || !m.Allows(n) })
}

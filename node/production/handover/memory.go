package handover

import (
	"cmp"
	"math"

	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// usableShare is the part of a node's memory that a raised request may have. Sites reserve some with
// MemSpecLimit, which sinfo does not show.
const usableShare = 0.9

// Memory is what a job asks for on its own size. The next input may need all of it, so a smaller size
// should have as much in total. The zero value changes nothing.
type Memory struct {
	// Request is zero if the job has the default.
	Request   slurm.Memory
	Allowance slurm.Allowance
	Layout    slurm.Layout
	Node      catalog.Partition
	// RaisesOnlyIfFree is true for a job that an earlier release has shrunk together with its memory.
	RaisesOnlyIfFree bool
}

// RequestOn returns the request that keeps the job's total on a size, as far as its nodes and the site allow.
func (m Memory) RequestOn(size int) (_ slurm.Memory, isRaised bool) {
	own := m.effective()
	hasUnknownCPUs := own.Per == slurm.PerCPU && m.Layout.SiteChoosesCPUs
	if size >= m.Layout.Own || own.IsTyped || hasUnknownCPUs {
		return own, false
	}
	wanted := math.Ceil(float64(own.MiB) * float64(m.count(m.Layout.Own)) / float64(m.count(size)))
	raised := slurm.Memory{Per: own.Per, MiB: min(int(wanted), m.maxMiB(size))}
	if raised.MiB <= own.MiB {
		return own, false
	}
	isFree := m.Allowance.Billing.IsKnown && m.rateWith(size, raised) <= m.rateWith(size, own)
	if m.RaisesOnlyIfFree && !isFree {
		return own, false
	}
	return raised, true
}

// RateOn returns Slurm's billing for a size with [Memory.RequestOn]. It is 0 if the site hides its rules, or bills nothing.
func (m Memory) RateOn(size int) float64 {
	request, _ := m.RequestOn(size)
	return m.rateWith(size, request)
}

func (m Memory) rateWith(size int, request slurm.Memory) float64 {
	if asksForNone := cmp.Or(m.Request, m.Allowance.DefaultMemory) == (slurm.Memory{}); asksForNone {
		// Slurm then uses the maximum as the default, or else grants all of a node's memory.
		request = slurm.Memory{Per: slurm.PerNode, MiB: cmp.Or(m.Allowance.MaxMiBPerNode, m.nodeMiB())}
		if perCPU := m.Allowance.MaxMiBPerCPU; perCPU > 0 {
			request = slurm.Memory{Per: slurm.PerCPU, MiB: perCPU}
		}
	}
	return m.Allowance.Billing.Rate(m.Layout.Grant(size, request, m.Node, m.Allowance))
}

// OwnMiB returns the memory that the job has on each node of its own size.
func (m Memory) OwnMiB() int {
	own := max(m.Layout.Own, 1)
	return m.effective().MiB * m.count(own) / m.Layout.FewestNodes(own)
}

// MaxNodeMiB returns the most that the job can request of one node, or 0 if that is unknown.
func (m Memory) MaxNodeMiB() int {
	usable := int(usableShare * float64(m.nodeMiB()))
	return min(usable, cmp.Or(m.Allowance.MaxMiBPerNode, usable))
}

// ShareOn returns the job's total on a size with [Memory.RequestOn], as a share of that on its own size.
func (m Memory) ShareOn(size int) float64 {
	if size >= m.Layout.Own {
		return 1
	}
	request, _ := m.RequestOn(size)
	return float64(request.MiB*m.count(size)) / float64(m.effective().MiB*m.count(m.Layout.Own))
}

// effective returns the job's own request. Without an amount, it can use all of each node.
func (m Memory) effective() slurm.Memory {
	if request := cmp.Or(m.Request, m.Allowance.DefaultMemory); request.MiB > 0 {
		return request
	}
	return slurm.Memory{Per: slurm.PerNode, MiB: max(m.nodeMiB(), 1)}
}

func (m Memory) nodeMiB() int { return int(m.Node.MemoryGiB * 1024) }

// count returns how many times a size gets the requested amount.
func (m Memory) count(size int) int {
	nodes := m.Layout.FewestNodes(size)
	switch scope := m.effective().Per; {
	case scope == slurm.PerGPU:
		return size * max(m.Layout.GPUs, 1)
	case scope == slurm.PerCPU && m.Layout.HoldsNodes:
		return m.Layout.UsedCPUs(nodes*max(m.Node.VCPUs, 1), m.Node)
	case scope == slurm.PerCPU:
		return m.Layout.UsedCPUs(size*max(m.Layout.CPUs, 1), m.Node)
	}
	return nodes
}

// maxMiB returns the largest amount that a size can request. Above the limit for a CPU, Slurm would add CPUs.
func (m Memory) maxMiB(size int) int {
	nodes := m.Layout.FewestNodes(size)
	perNode := m.MaxNodeMiB()
	countPerNode := ceilDiv(m.count(size), nodes)
	if m.effective().Per == slurm.PerCPU {
		threads := max(m.Layout.Threads, 1) // each task may be rounded up to whole cores
		cpus := max(countPerNode, ceilDiv(size, nodes)*ceilDiv(m.Layout.CPUs, threads)*threads)
		return min(perNode/cpus, cmp.Or(m.Allowance.MaxMiBPerCPU, perNode))
	}
	fewestCPUs := size / nodes * m.Layout.CPUs
	return min(perNode, cmp.Or(m.Allowance.MaxMiBPerCPU*fewestCPUs, perNode)) / countPerNode
}

func ceilDiv(a, b int) int { return (a + b - 1) / b }

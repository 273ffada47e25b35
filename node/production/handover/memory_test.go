package handover

import (
	"math/rand/v2"
	"testing"

	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

func TestASmallerSizeKeepsTheMemoryThatItsNodesAllow(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	const cpus, gpus, nodeMiB = 32, 4, 64 << 10
	perNode := map[slurm.MemoryScope]int{slurm.PerNode: 1, slurm.PerCPU: cpus, slurm.PerGPU: gpus}
	for range 5000 {
		scope := []slurm.MemoryScope{slurm.PerNode, slurm.PerCPU, slurm.PerGPU}[random.IntN(3)]
		m := Memory{
			Layout:    slurm.Layout{Unit: slurm.Node, CPUs: cpus, GPUs: gpus, PerNode: 1, Own: 2 + random.IntN(16)},
			Node:      catalog.Partition{VCPUs: cpus, MemoryGiB: nodeMiB / 1024},
			Allowance: slurm.Allowance{MaxMiBPerCPU: 500 + random.IntN(3000)},
		}
		allowed := min(nodeMiB*9/10, cpus*m.Allowance.MaxMiBPerCPU) / perNode[scope]
		m.Request = slurm.Memory{Per: scope, MiB: 1 + random.IntN(allowed)}
		size := 1 + random.IntN(m.Layout.Own)

		got, _ := m.RequestOn(size)
		isKept := got.MiB*size >= m.Request.MiB*m.Layout.Own
		if got.MiB > allowed || !isKept && got.MiB < allowed || isKept != (m.ShareOn(size) >= 1) {
			t.Fatalf("%+v: the size %d gets %s of at most %d, and a share of %g", m, size, got, allowed, m.ShareOn(size))
		}
	}
}

func TestMemoryOfAJobThatShrinksFrom16CoresTo4(t *testing.T) {
	for _, c := range []struct {
		request slurm.Memory
		wantMiB int
		share   float64
	}{
		{slurm.Memory{Per: slurm.PerCPU, MiB: 1000}, 4000, 1},
		{slurm.Memory{Per: slurm.PerCPU, MiB: 1000, IsTyped: true}, 1000, 0.25},
		{slurm.Memory{Per: slurm.PerNode, MiB: 1000}, 1000, 1},
		{slurm.Memory{}, 400, 1},
	} {
		m := Memory{
			Request: c.request, Allowance: slurm.Allowance{DefaultMemory: slurm.Memory{Per: slurm.PerCPU, MiB: 100}},
			Layout: slurm.Layout{Unit: slurm.Core, CPUs: 1, OneNode: true, Own: 16}, Node: catalog.Partition{VCPUs: 32, MemoryGiB: 64},
		}
		if got, _ := m.RequestOn(4); got.MiB != c.wantMiB || m.ShareOn(4) != c.share {
			t.Errorf("%+v becomes %s, with a share of %g", c.request, got, m.ShareOn(4))
		}
	}
}

package slurm

import (
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// Grant returns what Slurm allocates for a size with a request for memory, on the fewest nodes. That can be more than
// the job asks for: Slurm adds CPUs to stay within MaxMemPerCPU, and hands out whole cores or whole nodes.
func (l Layout) Grant(size int, memory Memory, node catalog.Partition, a Allowance) Grant {
	g := Grant{Nodes: l.FewestNodes(size), CPUs: size * max(l.CPUs, 1), GPUs: size * l.GPUs}
	if l.SiteChoosesCPUs {
		g.CPUs = max(g.CPUs, g.GPUs*a.DefaultCPUsPerGPU)
	}
	needed := ceilDiv(memory.MiB, a.MaxMiBPerCPU)
	switch {
	case memory.Per == PerCPU && needed > 1:
		g.CPUs *= needed
		memory.MiB = ceilDiv(memory.MiB, needed)
	case memory.Per == PerNode && g.Nodes*needed > g.CPUs:
		g.CPUs = g.Nodes * needed
		if tasks := size * l.Tasks; tasks > 0 && l.roundsTasksUp(size, a) {
			g.CPUs = tasks * ceilDiv(needed, ceilDiv(tasks, g.Nodes))
		}
	}
	threads := max(node.Threads, 1)
	g.CPUs = ceilDiv(g.CPUs, threads) * threads
	if fillsNodes := l.CPUs == node.VCPUs && l.CPUs > 0; fillsNodes {
		g.CPUs = g.Nodes * node.VCPUs
	}
	if l.HoldsNodes && node.VCPUs > 0 {
		g.CPUs, g.GPUs = g.Nodes*node.VCPUs, g.Nodes*node.GPUs
	}
	switch memory.Per {
	case PerCPU:
		g.MiB = memory.MiB * l.UsedCPUs(g.CPUs, node)
	case PerGPU:
		g.MiB = memory.MiB * g.GPUs
	default:
		g.MiB = memory.MiB * g.Nodes
	}
	return g
}

// UsedCPUs returns how many of some allocated CPUs count for --mem-per-cpu, as in Slurm's job_resources_get_node_cpu_cnt.
func (l Layout) UsedCPUs(allocated int, node catalog.Partition) int {
	if l.IdlesThreads {
		return ceilDiv(allocated, max(node.Threads, 1))
	}
	return allocated
}

// roundsTasksUp reports whether Slurm's _valid_pn_min_mem gives each task a whole share of the CPUs that --mem needs. Four tasks whose
// memory needs five CPUs then get eight. It has done so for --ntasks-per-node since 24.11.4, and for --ntasks with --nodes since 25.05.
func (l Layout) roundsTasksUp(size int, a Allowance) bool {
	if l.TasksPerNode {
		return a.Release >= 24_11_04
	}
	return l.Nodes(size) > 0 && a.Release >= 25_05_00
}

package slurm

import (
	"strings"
	"testing"

	"github.com/karasu-project/karasu/optimizer/catalog"
)

func TestWhatSlurmGrants(t *testing.T) {
	const tasks = "--nodes=1 --ntasks-per-node=4 --mem=20000M"
	for _, c := range []struct {
		options, release string
		unit             Unit
		size, threads    int
		cpus, mib        int
	}{
		{"--ntasks=1 --cpus-per-task=4 --hint=nomultithread --mem-per-cpu=2G", "22.05.8", Core, 4, 2, 8, 8192},
		{"--ntasks=1 --cpus-per-task=4 --mem-per-cpu=2G", "22.05.8", Core, 4, 2, 4, 8192},
		{"--nodes=2 --ntasks-per-node=4 --threads-per-core=1 --mem-per-cpu=1G", "22.05.8", Node, 3, 2, 24, 12288},
		{tasks, "22.05.8", Task, 4, 1, 5, 20000},
		{tasks, "24.11.5", Task, 4, 1, 8, 20000},
		{tasks, "24.11.5", Task, 2, 1, 6, 20000},
		{tasks, "24.11.5", Task, 6, 1, 6, 20000},
		{tasks, "24.11.5", Node, 2, 1, 16, 40000},
		{"--nodes=1 --ntasks=4 --mem=20000M", "24.11.5", Task, 4, 1, 5, 20000},
		{"--nodes=1 --ntasks=4 --mem=20000M", "25.05.0-0rc1", Task, 4, 1, 8, 20000},
	} {
		command := Parse(strings.Fields("sbatch "+c.options+" --wrap=true"), func(string) string { return "" })
		node := catalog.Partition{Name: "p", VCPUs: 16, Threads: c.threads}
		layout, err := command.Layout(c.unit, node)
		got := layout.Grant(c.size, command.Memory(), node, Allowance{MaxMiBPerCPU: 4000, Release: parseRelease(c.release)})
		if err != nil || got.CPUs != c.cpus || got.MiB != c.mib {
			t.Errorf("%+v: got %+v, %v", c, got, err)
		}
	}
}

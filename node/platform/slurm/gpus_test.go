package slurm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/karasu-project/karasu/optimizer/catalog"
)

func TestEachTypeOfGPUInAMixedPartitionIsAMachineType(t *testing.T) {
	partitions, err := parsePartitions([]string{
		"gpu*|3|16|1024|gpu:t4:4(S:0-1)|1-infinite", "gpu*|2|32|1024|gpu:a100:3,gpu:a100_3g.20gb:2|1-infinite", "gpu*|1|16|1024|gpu:2|1-infinite",
		"one|2|16|1024|gpu:V100:4,tmpfs:10G|1-infinite", "one|1|16|1024|(null)|1-infinite", "plain|2|16|1024|gpu:4|1-infinite",
		"wide|4|16|1024|gpu:t4:4|2-infinite", "wide|1|16|1024|gpu:a100:4|2-infinite",
	})
	var got []string
	for _, p := range partitions {
		got = append(got, fmt.Sprintf("%s in %s: %d of %q, %d nodes, %t", p.Name, PartitionOf(p), p.GPUs, p.GPUType, p.MaxNodes, p.SeveralGPUTypes))
	}
	want := []string{
		`gpu in gpu: 4 of "", 6 nodes, true`, `one in one: 4 of "V100", 3 nodes, false`, `plain in plain: 4 of "", 2 nodes, false`, `wide in wide: 4 of "", 5 nodes, true`,
		`gpu.a100 in gpu: 3 of "a100", 2 nodes, false`, `gpu.a100_3g.20gb in gpu: 2 of "a100_3g.20gb", 2 nodes, false`, `gpu.t4 in gpu: 4 of "t4", 3 nodes, false`,
		`wide.t4 in wide: 4 of "t4", 4 nodes, false`,
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v and\n%s", err, strings.Join(got, "\n"))
	}
}

func TestARecordNamesOnlyTheTypeOfAllItsGPUs(t *testing.T) {
	const t4, a100, sliced = "gpu|1|16|1024|gpu:t4:4|1-9", "gpu|1|16|1024|gpu:a100:4|1-9", "gpu|1|16|1024|gpu:a100:3,gpu:1g.5gb:7|1-9"
	for _, tc := range []struct {
		resources string
		nodes     []string
		want      string
		isMixed   bool
	}{
		{"gres/gpu=4", []string{t4}, "t4", false},
		{"gres/gpu=1,gres/gpu:1g.5gb=1", []string{sliced}, "1g.5gb", false},
		{"gres/gpu=1", []string{sliced}, "", false},
		{"gres/gpu=8,gres/gpu:a100=4", []string{t4, a100}, "", true},
	} {
		r := Record{GPUModel: parseResources(tc.resources).onlyGPUType()}
		if r.addNodes(tc.nodes); r.GPUModel != tc.want || r.Node.Mixed != tc.isMixed {
			t.Errorf("%s on %q has the type %q, and Mixed is %t", tc.resources, tc.nodes, r.GPUModel, r.Node.Mixed)
		}
	}
}

func TestATypeOfGPUChangesNothingElse(t *testing.T) {
	requests := []string{
		"--gres=gpu", "--gres=gpu:t4", "--gres=gpu:2", "--gres=tmpfs:10G,gpu:t4:2 --nodes=2", "--gpus=t4:2", "--gpus=4 --nodes=2", "--gpus-per-node=t4:2",
		"--gpus-per-task=1 --ntasks=2", "--gpus-per-task=t4:1 --ntasks-per-node=2 --gpus-per-node=t4:2", "--gres=tmpfs:10G --gpus=1",
	}
	rapid.Check(t, func(t *rapid.T) {
		request, gpuType := rapid.SampledFrom(requests).Draw(t, "request"), rapid.SampledFrom([]string{"a100", "3090", "a100_1g.5gb", ""}).Draw(t, "type")
		unit, size := rapid.SampledFrom([]Unit{Node, GPU}).Draw(t, "unit"), rapid.IntRange(1, 4).Draw(t, "size")
		c := Parse(strings.Fields("srun "+request+" train"), func(string) string { return "" })
		layout, err := c.Layout(unit, catalog.Partition{VCPUs: 16, GPUs: 4})
		if err != nil {
			t.Skip()
		}
		typed, err := c.WithGPUType(layout, gpuType)
		before, after := c.ScaledTo(layout, size), c.ScaledTo(typed, size)
		keepsOthers := strings.Contains(after.value("gres"), "tmpfs:10G") == strings.Contains(request, "tmpfs")
		if err != nil || strings.Join(after.GPUTypes(), ",") != gpuType || after.request() != before.request() || !keepsOthers {
			t.Fatalf("%q became %q: %v", before.Words(), after.Words(), err)
		}
	})
}

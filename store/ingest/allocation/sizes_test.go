package allocation_test

import (
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/allocation"
)

func TestASmallerRunTakesNoOtherFromTheNodesOfASearch(t *testing.T) {
	const cpuNode, gpuNode = "c7g.16xlarge", "p3.8xlarge" // 64 cores, and four GPUs
	type had = model.Allocation
	for name, c := range map[string]struct {
		node           string
		usual, smaller had
		want           string
	}{
		"cores":                {cpuNode, had{CPUs: 128}, had{CPUs: 8}, "8xc7g.16xlarge-1cpu"},
		"ranks":                {cpuNode, had{Nodes: 2, CPUs: 128, Part: "4cpu"}, had{CPUs: 8, Part: "4cpu"}, "2xc7g.16xlarge-4cpu"},
		"GPUs":                 {gpuNode, had{GPUs: 8, ListsGPUs: true}, had{GPUs: 1, ListsGPUs: true}, "1xp3.8xlarge-8cpu-1gpu"},
		"a dump":               {cpuNode, had{FromDump: true, Nodes: 2, CPUs: 128}, had{FromDump: true, Nodes: 1, CPUs: 1}, "1xc7g.16xlarge-1cpu"},
		"a dump of half nodes": {cpuNode, had{FromDump: true, Nodes: 2, CPUs: 64}, had{FromDump: true, Nodes: 1, CPUs: 1}, "1xc7g.16xlarge-1cpu"},
		"a dump with GPUs":     {gpuNode, had{FromDump: true, Nodes: 2, GPUs: 8, ListsGPUs: true}, had{FromDump: true, Nodes: 1, GPUs: 1, ListsGPUs: true}, "1xp3.8xlarge-8cpu-1gpu"},
	} {
		shapeOf := func(a had) allocation.Shape {
			return allocation.Shape{Infrastructure: "aws-ec2", Size: model.Configuration{MachineType: c.node, ScaleOut: 1}, Allocation: a}
		}
		usual, smaller := shapeOf(c.usual), shapeOf(c.smaller)
		sizes := allocation.Sizes([]allocation.Shape{usual, smaller, allocation.Stating("aws-ec2", c.node)}, catalog.Builtin())
		if sizes[usual].String() != "2x"+c.node || sizes[smaller].String() != c.want {
			t.Errorf("%s: the runs are on %s and %s, want two nodes and %s", name, sizes[usual], sizes[smaller], c.want)
		}
	}
}

package runtable_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

func TestCountsInCellsBesideMachineTypes(t *testing.T) {
	const one = "xa100-16cpu-1gpu"
	onFour, inCloud := inLab("machine_type", "a100"), inLab("infrastructure", "aws-ec2")
	inTotal := inLab("machine_type", "a100")
	inTotal.GPUCounts = runtable.OnAllNodes
	const asks = "add --gpu-counts each"
	for _, c := range []struct {
		name, rows, want, note string
		options                runtable.Options
	}{
		{"a bare model", "gpu,time|A100,100|2x A100,60", "2" + one + " 1" + one, "", onFour},
		{"a bare model beside a full node", "gpu,time|A100,100|4x A100,30", "4" + one + " 1" + one, "", onFour},
		{"a catalog without GPUs", "gpu,time|A100,100|2x A100,60", "1xplain 1xplain (held)", "", inLab("machine_type", "plain")},
		{"another job on nodes", "job,gpu,nodes,time|a,A100,1,100|a,2x A100,1,60|b,A100,1,40|b,A100,2,25", "a: 2" + one + " 1" + one + " b: 2xa100 1xa100", "", onFour},
		{"cells that describe machines", "instance_type,gpu,time|g5.xlarge,A10G,1000|g5.12xlarge,A10G,300|p4d.24xlarge,8x A100,80", "1xp4d.24xlarge 1xg5.12xlarge 1xg5.xlarge", "", inCloud},
		{"no counts", "gpu,machine_type,time|T4,large-t4,175|L4,large-l4,100", "1xlarge-l4 1xlarge-t4", "", inLab()},
		{"cores of the model", "gpu,cuda_cores,machine_type,nodes,time|1x T4,40,large-t4,1,175|1x L4,72,large-l4,1,100", "1xlarge-l4-8cpu-1gpu 1xlarge-t4-8cpu-1gpu", "", inLab()},

		{"totals beyond a node", "gpu,nodes,time|2x A100,1,1000|4x A100,2,520|12x A100,6,280", "12" + one + " 4" + one + " 2" + one, "", inTotal},
		{"the same without the flag", "gpu,nodes,time|2x A100,1,1000|4x A100,2,520|12x A100,6,280", asks, "", onFour},
		{"totals of full nodes", "gpu,nodes,time|4x A100,1,1000|8x A100,2,520", "2xa100 1xa100", "", onFour},
		{"counts that the nodes cannot share", "gpu,nodes,time|2x A100,1,1000|2x A100,4,520", "8" + one + " 2" + one, "", onFour},
		{"full nodes", "gpu,nodes,time|4x A100,2,1000|4x A100,4,520", "4xa100 2xa100", "", onFour},
		{"both readings", "gpu,nodes,time|A100,1,1000|2x A100,2,520|4x A100,4,280", asks, "", onFour},
		{"a study of placement", "gpu,nodes,time|A100,1,1000|4x A100,1,300|4x A100,2,280", asks, "", onFour},
		{"neither reading", "gpu,nodes,time|8x A100,1,1000|8x A100,2,540", asks, "", onFour},
		{"a column of counts beside nodes", "gpu,gpus,nodes,runtime_s|A100,2,1,1000|A100,4,2,540", asks, "", onFour},
		{"such a column that fits only each node", "gpus,nodes,runtime_s|2,1,1000|2,4,300", "8" + one + " 2" + one, "", onFour},
		{"a column of GPUs per node", "gpus_per_node,nodes,runtime_s|2,1,1000|2,2,540", "4" + one + " 2" + one, "", onFour},
		{"a total beside the GPUs per node", "gpus,gpus_per_node,runtime_s|2,2,1000|4,2,540", "4" + one + " 2" + one, "", onFour},

		{"a series for each model", "gpu,gpus,time|A100,4,1000|A100,8,520|V100,4,2000|V100,8,1100", "j-a100: 2xvolta 1xvolta j-v100: 2xvolta 1xvolta", "", inLab("machine_type", "volta")},
		{"sockets", "job,hardware,nodes,time|c,2x EPYC 7763,1,9000|c,2x EPYC 7763,2,4600|g,4x A100,1,280", "c: 2xa100 1xa100 g: 1xa100", "", onFour},
		{"sockets on their own type", "hardware,machine_type,time|2x Xeon 6148,plain,9000|A100,a100,500|2x A100,a100,280", "2" + one + " 1" + one + " 1xplain", "", inLab()},
		{"a CPU on such a node, in a complete table", "device,nodes,runtime_s|2x EPYC 7763,1,9000|2x A100,1,540|4x A100,1,300", "4" + one + " 2" + one + " 1xa100 (held)", "without a GPU", onFour},
		{"a CPU on the node with the GPUs", "device,time|CPU,9000|A100,1000|2x A100,520", "no column has the name and the values of a size", "", onFour},
	} {
		g := readGPUs(t, strings.ReplaceAll(c.rows, "|", "\n"), c.options)
		if got := ranking(g); got != c.want && (g.err == nil || !strings.Contains(got, c.want)) || !strings.Contains(g.notes, c.note) {
			t.Errorf("%s:\n got %s, with the notes %s\nwant %s", c.name, got, g.notes, c.want)
		}
		if isOnSockets := func(r model.Run) bool {
			return strings.Contains(r.GPUModel, "epyc") || strings.Contains(r.GPUModel, "xeon")
		}; slices.ContainsFunc(g.runs, isOnSockets) {
			t.Errorf("%s: a CPU is stored as a model of GPU", c.name)
		}
	}
}

func TestAReadingSaysThatABareModelIsAWholeMachine(t *testing.T) {
	for _, text := range []string{"gpu,machine_type,time\nT4,large-t4,175\nL4,large-l4,100", "gpu,machine_type,time\nT4,large-t4,175\n8x L4,large-l4,100"} {
		if read := readGPUs(t, text, inLab()).account; !read.AssumesOneNode || read.AssumesOneGPU {
			t.Errorf("%q gives the reading %+v", text, read)
		}
	}
}

func TestAColumnOfModelsWithoutCountsIsCheckedAgainstTheCatalog(t *testing.T) {
	for gpu, isDoubted := range map[string]bool{"A100": true, "V100": false} {
		g := readGPUs(t, "gpu,nodes,runtime_s\n"+gpu+",1,1000\n"+gpu+",2,520", inLab("machine_type", "volta"))
		if g.err != nil || (len(g.runs[0].Doubts) > 0) != isDoubted {
			t.Errorf("%s on a node with V100s gives %+v and the error %v", gpu, g.runs, g.err)
		}
	}
}

func TestACountBeyondANodeIsATotalAfterTheSampledRows(t *testing.T) {
	const moreThanSampled = 6000
	text := "job,gpu,nodes,runtime_s\n" + strings.Repeat("a,4x A100,1,100\n", moreThanSampled) + "b,8x A100,2,50\n"
	g := readGPUs(t, text, inLab("machine_type", "a100"))
	if g.err != nil {
		t.Fatal(g.err)
	}
	if got := g.runs[len(g.runs)-1].Configuration.String(); got != "2xa100" {
		t.Errorf("eight GPUs on two nodes are stored as %s", got)
	}
}

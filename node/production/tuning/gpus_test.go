package tuning

import (
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

var gpuNodes = []string{"gpu.a100", "gpu.t4"}

// newGPUJob asks for 32 nodes in a partition with two types of GPU.
func newGPUJob(t testing.TB) *daily {
	node := catalog.Partition{Name: "gpu", VCPUs: 16, MemoryGiB: 64, GPUs: 4, MinNodes: 1, MaxNodes: 64}
	cluster := catalog.Cluster{Infrastructure: "slurm", Partitions: []catalog.Partition{node}}
	for _, name := range gpuNodes {
		node.Name, node.Parent, node.GPUType = name, "gpu", strings.TrimPrefix(name, "gpu.")
		cluster.Partitions = append(cluster.Partitions, node)
	}
	d := newDailyOn(t, must(catalog.Builtin().WithCluster("sinfo", cluster)))
	d.request.Infrastructure, d.request.Baseline.MachineType, d.request.SizeUnstated = "slurm", "gpu", true
	return d
}

// runOn reports a run that got some nodes, and returns the size that it was given and its entry.
func (d *daily) runOn(node string) (given *karasuv1.Configuration, _ *karasuv1.TunedRun) {
	r := d.begin("")
	if r.GpuNode = node; node == "gpu.t4" {
		r.RuntimeSeconds *= 1.5
	}
	return r.GetConfiguration(), d.finish(r).GetRun()
}

func TestARunCountsForItsGPUsAndAJobThatGetsSeveralKeepsItsSize(t *testing.T) {
	for choices := range 8 { // every sequence of three runs after one on A100s
		d := newGPUJob(t)
		d.request.GpuNodes = gpuNodes
		got := []string{gpuNodes[0], gpuNodes[choices&1], gpuNodes[choices>>1&1], gpuNodes[choices>>2]}
		for i, node := range got {
			given, run := d.runOn(node)
			hadSeveral := len(slices.Compact(slices.Clone(got[:i]))) > 1
			if run.GetConfiguration().GetMachineType() != node || hadSeveral && given.GetScaleOut() != 32 {
				t.Fatalf("run %d was given %v, got %s and counts for %v", i, given, node, run.GetConfiguration())
			}
		}
		d.wantStored(len(got))
		if s := d.get(); len(slices.Compact(got)) > 1 && strings.Contains(s.GetReason(), "rerun") {
			t.Errorf("the job's GPUs vary, but its reason is %q", s.GetReason())
		}
	}
}

func TestAJobThatAlwaysGetsOneModelIsTuned(t *testing.T) {
	d := newGPUJob(t)
	d.request.GpuNodes = gpuNodes
	for range 15 {
		d.runOn("gpu.a100")
	}
	if next := d.get().GetNext(); next.GetMachineType() != "gpu.a100" || next.GetScaleOut() >= 32 {
		t.Errorf("the next size is %v", next)
	}
}

func TestAHistoryOnAPartitionContinuesOnItsFirstModel(t *testing.T) {
	for name, upgrade := range map[string]func(*karasuv1.BeginRunRequest){
		"any type": func(r *karasuv1.BeginRunRequest) { r.GpuNodes = gpuNodes },
		"one type": func(r *karasuv1.BeginRunRequest) { r.Baseline.MachineType = "gpu.a100" },
	} {
		t.Run(name, func(t *testing.T) {
			d := newGPUJob(t)
			learned := d.days(15).GetLastGood().GetScaleOut()
			upgrade(d.request)
			for range 2 {
				if given, run := d.runOn("gpu.a100"); learned >= 32 || given.GetScaleOut() > learned && !run.GetOnBaseline() || run.GetConfiguration().GetMachineType() != "gpu" {
					t.Fatalf("after tuning had reached %d, the job was given %v and counts for %v", learned, given, run.GetConfiguration())
				}
			}
			if good := d.get().GetLastGood(); good.GetScaleOut() > learned {
				t.Errorf("tuning has returned from %d to %v", learned, good)
			}
			if _, run := d.runOn("gpu.t4"); run.GetConfiguration().GetMachineType() != "gpu.t4" {
				t.Errorf("another model counts for %v", run.GetConfiguration())
			}
		})
	}
}

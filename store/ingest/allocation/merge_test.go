package allocation

import (
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

func TestOnlyARowWithItsGPUsEndsTheDoubtOfUncountedOnes(t *testing.T) {
	stored := model.Run{
		Workload:      model.Workload{Job: "train", Infrastructure: "aws-ec2", Framework: "pytorch", Algorithm: "bert"},
		Configuration: model.Configuration{MachineType: "p3.8xlarge", ScaleOut: 1}, RuntimeSeconds: 600, Outcome: model.OK,
		Doubts: model.DoubtsFor(model.DoubtUncountedGPUs),
	}
	for _, listsGPUs := range []bool{false, true} {
		row := stored
		row.Doubts, row.Allocation = nil, model.Allocation{FromDump: true, JobID: "7", Nodes: 1, CPUs: 32, ListsGPUs: listsGPUs}
		merged, isContradicted := Merge(stored, row, false, catalog.Builtin())
		if isContradicted || merged.Doubts.Has(model.DoubtUncountedGPUs) == listsGPUs || merged.ID() != stored.ID() {
			t.Errorf("a row that lists GPUs (%t) gives the doubts %v, and contradicts its run: %t", listsGPUs, merged.Doubts, isContradicted)
		}
	}
}

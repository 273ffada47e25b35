package doubt

import (
	"testing"

	"github.com/karasu-project/karasu/model"
)

func onGPUModels(infrastructure string, typesAndModels ...string) (runs []model.Run) {
	for i := 0; i < len(typesAndModels); i += 2 {
		runs = append(runs, model.Run{
			Workload:      model.Workload{Infrastructure: infrastructure},
			Configuration: model.Configuration{MachineType: typesAndModels[i], ScaleOut: 1}, GPUModel: typesAndModels[i+1],
		})
	}
	return runs
}

func TestWhichRunsMixGPUs(t *testing.T) {
	for _, c := range []struct {
		name    string
		runs    []model.Run
		isMixed bool
	}{
		{"one model", onGPUModels("lab", "accel", "a100", "accel", "a100", "accel", ""), false},
		{"a type for each", onGPUModels("lab", "accel.a100", "a100", "accel.v100", "v100"), false},
		{"one type", onGPUModels("lab", "accel", "a100", "accel", "v100"), true},
		{"a node and its part", onGPUModels("lab", "accel", "a100", "accel-8cpu-1gpu", "v100"), true},
		{"two stand-ins", onGPUModels(model.Unlabelled, "gpu", "a100", "node", "v100"), true},
		{"partitions with their names", onGPUModels("lab", "gpu", "a100", "node", "v100"), false},
		{"two at once", onGPUModels("lab", "accel", "a100+v100"), true},
	} {
		if doubts := WithMixedGPUs(nil, c.runs); (len(doubts) > 0) != c.isMixed {
			t.Errorf("%s: got the doubts %v", c.name, doubts)
		}
	}
}

// TestAStatedMixKeepsItsApproval imports the rows of 0.14.0 again, which gives its runs their models.
func TestAStatedMixKeepsItsApproval(t *testing.T) {
	runs := onGPUModels("lab", "accel", "a100", "accel", "v100")
	runs[0].Doubts = model.ParseDoubts(`the column "alloctres" has several models of GPU for one machine type`)
	w, stated := runs[0].Workload, OfSources(runs)
	if doubts := WithMixedGPUs(stated, runs); len(doubts) != 1 || doubts[0].ID(w) != stated[0].ID(w) || doubts[0].ConcernsOnlyPeers() {
		t.Errorf("%v has become %v", stated, doubts)
	}
}

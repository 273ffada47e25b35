package sharing

import (
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

func TestAJobOnUnspecifiedWorkersIsWithheldWithAReason(t *testing.T) {
	var runs []model.Run
	for nodes := 4; nodes < 9; nodes++ {
		runs = append(runs, model.Run{
			Workload:      model.Workload{Infrastructure: "on-premises", Framework: "spark", Algorithm: "sql", Job: "etl.load"},
			Configuration: model.Configuration{MachineType: catalog.Unspecified, ScaleOut: nodes},
			Outcome:       model.OK, RuntimeSeconds: 4000 / float64(nodes),
		})
	}
	drafts, withheld := share.Prepare(runs, share.DefaultPolicy(), share.NewPseudonymizer(make([]byte, 32)), MachineLookup(catalog.Builtin()))
	if len(drafts) > 0 || len(withheld) != 1 {
		t.Fatalf("%d drafts; withheld: %v", len(drafts), withheld)
	}
	if w := withheld[0]; w.Err != nil || !strings.Contains(w.Reason, "machine type is unspecified") {
		t.Errorf("the reason is %q, and the error %v", w.Reason, w.Err)
	}
}

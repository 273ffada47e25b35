package sharing

import (
	"fmt"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
)

func TestIdleSlotsExplainTheFlatCurveOfLogsThatAreNotStored(t *testing.T) {
	for idleShare, want := range map[float64]int{0.05: 1, 0.8: 0} {
		var runs []*history.Run
		for _, nodes := range []int{2, 4, 8} {
			runs = append(runs, &history.Run{Log: &sparklog.Log{IdleShare: &idleShare}, Run: model.Run{
				Workload:      model.Workload{Job: "orders", Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "sql"},
				Configuration: model.Configuration{MachineType: "m5.xlarge", ScaleOut: nodes}, RuntimeSeconds: 600, Outcome: model.OK, Origin: fmt.Sprint("application_", nodes),
			}})
		}
		if got := DoubtsOfLogs(catalog.Builtin())(t.Context(), runs); len(got) != want {
			t.Errorf("with %g of the slots idle: %v", idleShare, got)
		}
	}
}

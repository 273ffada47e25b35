package analyze

import (
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestUndatedRunsGiveOneAssumedSize(t *testing.T) {
	for want, sizes := range map[uint32][]int{8: {4, 8, 8, 16}, 4: {4, 8, 16}} {
		var runs []*history.Run
		for i, n := range sizes {
			runs = append(runs, &history.Run{Run: model.Run{
				Workload:      model.Workload{Job: "orders", Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "join"},
				Configuration: model.Configuration{MachineType: "m5.xlarge", ScaleOut: n},
				Outcome:       model.OK, RuntimeSeconds: float64(600 + 800/n + i),
			}})
		}
		failure := *runs[0]
		failure.Outcome = model.Failed
		runs = append(runs, &failure)
		for i := range runs {
			s := newService(inMemory{"orders": slices.Concat(runs[i:], runs[:i])}, catalog.Builtin(), nil)
			j, err := s.Job(t.Context(), &karasuv1.AnalyzeJobRequest{Job: "orders"})
			if got := brief(j.GetAdvice()); err != nil || j.GetScaleOut() != want || !strings.Contains(got, "assumed-size") || strings.Contains(got, "latest-failed") {
				t.Errorf("%v from run %d: size %d, %s, %v", sizes, i, j.GetScaleOut(), got, err)
			}
		}
	}
}

package predict_test

import (
	"math/rand/v2"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/karasu-project/karasu/model"
	predict "github.com/karasu-project/karasu/model/runtime"
)

func TestAPartOfGroupedRunsHasTheHistoriesOfThatPartAlone(t *testing.T) {
	lookup := func(_, machine string) (model.Resources, bool) {
		return model.Resources{VCPUs: 4, MemoryGiB: 16}, machine != "odd"
	}
	arguments := []model.Arguments{nil, {{Name: "k", Number: 5}}, {{Name: "k", Number: 6}}, {{Name: "k", Text: "auto"}}}
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 1))
		var runs, part []model.Run
		var isIncluded []bool
		for range random.IntN(30) {
			r := model.Run{
				Workload:       model.Workload{Infrastructure: "lab", InputBytes: float64(random.IntN(3)), Arguments: arguments[random.IntN(4)]},
				Configuration:  model.Configuration{MachineType: []string{"a", "b", "odd"}[random.IntN(3)], ScaleOut: 1 + random.IntN(4)},
				RuntimeSeconds: random.Float64(), Outcome: []model.Outcome{model.OK, model.OK, model.Failed}[random.IntN(3)],
			}
			runs, isIncluded = append(runs, r), append(isIncluded, random.IntN(2) == 0)
			if isIncluded[len(runs)-1] {
				part = append(part, r)
			}
		}
		contexts := 1 + random.IntN(8)
		want, wantSkipped := predict.Histories(part, lookup)
		got, skipped := predict.Group(runs, lookup).Histories(func(run int) bool { return isIncluded[run] }, contexts)
		if diff := cmp.Diff(predict.Thin(want, contexts), got) + cmp.Diff(wantSkipped, skipped); diff != "" {
			t.Fatalf("seed %d: %s", seed, diff)
		}
	}
}

package consortium

import (
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
)

func TestASearchOfAFlatCurveNamesItsSmallestSize(t *testing.T) {
	candidates := search.FromCatalog(must(catalog.Builtin().Space("aws-ec2", []string{"m5.xlarge"}, []int{2, 4, 8, 16})))
	var runs []model.Run
	for _, c := range candidates {
		w := model.Workload{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "sort", Job: "flat"}
		runs = append(runs, model.Run{Workload: w, Configuration: c.Configuration, RuntimeSeconds: 600, Outcome: model.OK})
	}
	table := must(NewTable(runs, candidates))
	job := newBilledJob(table, &table.workloads[0], 1, false)
	err := table.withNode(t.Context(), "owner", func(d *daemon) error {
		return job.search(t.Context(), d, "", runsToItsEnd, func(s *billedSearch) error {
			if s.named.ScaleOut != 2 {
				t.Errorf("after %d trials, the node names %s", len(s.trials), s.named)
			}
			return nil
		})
	})
	if err != nil {
		t.Error(err)
	}
}

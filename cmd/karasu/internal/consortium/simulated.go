package consortium

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/search/simulator"
)

// SimulatedTable returns the runtimes that the demo's formula gives for some jobs of each Spark
// program, on the default candidates of a cloud.
func SimulatedTable(jobsPerProgram int, seed uint64) (*Table, error) {
	const infrastructure = "aws-ec2"
	choices, err := catalog.Builtin().DefaultSpace(infrastructure, catalog.Need{})
	if err != nil {
		return nil, err
	}
	candidates := search.FromCatalog(choices)
	var runs []model.Run
	for _, w := range simulator.Workloads(infrastructure, jobsPerProgram*len(simulator.Profiles()), seed) {
		if w.Framework != "spark" {
			continue
		}
		for _, c := range candidates {
			seconds, completed := w.Runtime(c)
			r := model.Run{Workload: w.Workload, Configuration: c.Configuration, RuntimeSeconds: seconds, Outcome: model.Failed}
			if completed {
				r.Outcome = model.OK
			}
			runs = append(runs, r)
		}
	}
	return NewTable(runs, candidates)
}

package replay

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
)

// Candidates lists the configurations of a table, in the order of its rows, with what a
// catalog knows of them. The error is that of [catalog.Catalog.Lookup].
func Candidates(known *catalog.Catalog, runs []model.Run) ([]search.Candidate, error) {
	seen := map[model.Configuration]bool{}
	var out []search.Candidate
	for _, r := range runs {
		if seen[r.Configuration] {
			continue
		}
		seen[r.Configuration] = true
		m, err := known.Lookup(r.Workload.Infrastructure, r.Configuration.MachineType)
		if err != nil {
			return nil, err
		}
		// Without a default region the grid stays unknown, and with it carbon only.
		grid, _ := catalog.LookupRegion(r.Workload.Infrastructure, "")
		c := search.NewCandidate(r.Configuration, m)
		c.GramsPerKWh = grid.GramsPerKWh
		out = append(out, c)
	}
	return out, nil
}

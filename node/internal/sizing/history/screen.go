package history

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/cluster"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/node/internal/sizing/sparklog"
)

// Screened returns the history with the [model.Doubts] of its completed runs. It doubts no run whose size
// tuning chose, because package harm judges those. Sessions and streaming jobs have no usual runtime.
func (h History) Screened(machines cluster.Catalog) History {
	hasNoUsualRuntime := func(r *Run) bool { return r.Logged() && r.Log.Kind() != sparklog.KindBatch }
	if slices.ContainsFunc(h.Runs, hasNoUsualRuntime) {
		return h
	}
	completed, doubts := Completed(h.Runs), map[*Run]model.Doubt{}
	resources := func(machineType string) model.Resources { return machines(machineType).Resources }
	for i, doubt := range model.Doubts(Plain(completed), resources) {
		if doubt != model.NoDoubt && !completed[i].Chosen {
			doubts[completed[i]] = doubt
		}
	}
	h.Runs = seq.Map(h.Runs, func(r *Run) *Run {
		if doubts[r] == model.NoDoubt {
			return r
		}
		doubted := *r
		doubted.Doubt = doubts[r]
		return &doubted
	})
	return h
}

// Doubted returns the runs that [History.Screened] doubts, oldest first.
func (h History) Doubted() []*Run {
	return Chronological(seq.Filter(h.Runs, func(r *Run) bool { return r.Doubt != model.NoDoubt }))
}

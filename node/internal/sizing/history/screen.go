package history

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/cluster"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/node/internal/sizing/sparklog"
)

// Screened returns the history with the [model.Doubts] of its completed runs. It doubts no run whose size
// tuning chose, because package harm judges those, and no quiet day that a log confirms. Sessions and
// streaming jobs have no usual runtime.
func (h History) Screened(machines cluster.Catalog) History {
	hasNoUsualRuntime := func(r *Run) bool { return r.Logged() && r.Log.Kind() != sparklog.KindBatch }
	if slices.ContainsFunc(h.Runs, hasNoUsualRuntime) {
		return h
	}
	completed, doubts := Completed(h.Runs), map[*Run]model.Doubt{}
	resources := func(machineType string) model.Resources { return machines(machineType).Resources }
	for i, doubt := range model.Doubts(Plain(completed), resources) {
		if r := completed[i]; doubt != model.NoDoubt && !r.Chosen && !r.isLoggedQuietDay(completed) {
			doubts[r] = doubt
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

// isLoggedQuietDay reports whether a short run is on a size with other runs, and has a log. Had it skipped
// stages, it would be [Run.Incomplete].
func (r *Run) isLoggedQuietDay(completed []*Run) bool {
	return r.Logged() && slices.ContainsFunc(completed, func(other *Run) bool { return other != r && other.Configuration == r.Configuration })
}

// Doubted returns the runs that [History.Screened] doubts, oldest first.
func (h History) Doubted() []*Run {
	return Chronological(seq.Filter(h.Runs, func(r *Run) bool { return r.Doubt != model.NoDoubt }))
}

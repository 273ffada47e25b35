package history

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
)

// Screened returns the history with the [model.Implausibilities] of its completed runs. It doubts no run whose size
// tuning chose, because package harm judges those, and no quiet day that a log confirms. Sessions and
// streaming jobs have no usual runtime.
func (h History) Screened(machines cluster.Catalog) History {
	hasNoUsualRuntime := func(r *Run) bool { return r.Logged() && r.Log.Kind() != sparklog.KindBatch }
	if slices.ContainsFunc(h.Runs, hasNoUsualRuntime) {
		return h
	}
	completed, verdicts := Completed(h.Runs), map[*Run]Verdict{}
	resources := func(machineType string) model.Resources { return machines(machineType).Resources }
	for i, doubt := range model.Implausibilities(Plain(completed), resources) {
		if r := completed[i]; doubt != model.Plausible && !r.Chosen && !r.isLoggedQuietDay(completed) {
			verdicts[r] = implausible[doubt]
		}
	}
	h.Runs = calc.Map(h.Runs, func(r *Run) *Run {
		if verdicts[r] == Counts {
			return r
		}
		doubted := *r
		doubted.Verdict = verdicts[r]
		return &doubted
	})
	return h
}

var implausible = map[model.Implausibility]Verdict{model.OddInput: OddInput, model.TooFast: TooFast, model.TooSlow: TooSlow}

// isLoggedQuietDay reports whether a short run is on a size with other runs, and has a log. Had it skipped
// stages, it would be [Incomplete].
func (r *Run) isLoggedQuietDay(completed []*Run) bool {
	return r.Logged() && slices.ContainsFunc(completed, func(other *Run) bool { return other != r && other.Configuration == r.Configuration })
}

package advisor

import (
	"cmp"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// maxCredited bounds the organisations that a warm start names.
const maxCredited = 3

// hasBegun reports whether the search's first trial has been chosen for good.
func (t *session) hasBegun() bool {
	return len(t.Reports)+len(t.Claims) > 0 || t.hasRunOn(jobs.Configuration(t.WarmStart.GetFirst()))
}

// followedWarmStart returns the stored warm start, unless the user has begun with other sizes instead.
func (t *session) followedWarmStart() *karasuv1.WarmStart {
	first := jobs.Configuration(t.WarmStart.GetFirst())
	if t.hasBegun() && !t.hasRunOn(first) && !slices.Contains(t.Claims, first) {
		return nil
	}
	return proto.CloneOf(t.WarmStart)
}

// describeWarmStart adds what peers changed to a search's state. Until the first trial, it also updates the session.
func (t *session) describeWarmStart(ev *evaluation, state *karasuv1.SearchState) {
	if !t.hasBegun() {
		t.WarmStart = ev.warmStart(state.GetNext())
	}
	if state.WarmStart = t.followedWarmStart(); state.GetWarmStart() != nil {
		ev.compareStarts(state.GetWarmStart(), state.GetSteps())
	}
}

// warmStart returns nil unless peers have changed a suggestion.
func (ev *evaluation) warmStart(next *karasuv1.Suggestion) *karasuv1.WarmStart {
	w := &karasuv1.WarmStart{First: next.GetPrediction().GetConfiguration(), Alone: next.GetWithoutOthers().GetConfiguration()}
	if next.GetStop() || w.GetAlone() == nil || proto.Equal(w.GetFirst(), w.GetAlone()) {
		return nil
	}
	nameOf, weightOf := ev.contributors(next.GetWeights())
	_, w.WithOwnJobs = nameOf[""]
	delete(nameOf, "")
	if len(nameOf) == 0 {
		return nil
	}
	ids := slices.SortedFunc(maps.Keys(nameOf), func(a, b string) int {
		return cmp.Or(cmp.Compare(weightOf[b], weightOf[a]), cmp.Compare(nameOf[a], nameOf[b]))
	})
	for _, id := range ids[:min(len(ids), maxCredited)] {
		w.Organisations = append(w.Organisations, nameOf[id])
	}
	slices.Sort(w.GetOrganisations())
	w.TotalOrganisations = uint32(len(ids))
	return w
}

// contributors returns the organisations whose jobs a suggestion has used, by id. The user's own has the id "".
func (ev *evaluation) contributors(weights []*karasuv1.Weight) (nameOf map[string]string, weightOf map[string]float64) {
	nameOf, weightOf = map[string]string{}, map[string]float64{}
	for _, w := range weights {
		id := w.GetOrganisationId()
		if isOfJob := id != "" || w.GetOrigin() == ownHistory; isOfJob && w.GetShare() >= smallWeight {
			nameOf[id] = w.GetOrganisation()
			weightOf[id] += w.GetShare()
		}
	}
	if pool := ev.result.Sources; pool != nil { // the weights list only some jobs of a large pool
		for _, j := range pool.Jobs {
			nameOf[j.Owner] = j.Organisation
		}
	}
	return nameOf, weightOf
}

// compareStarts sets the ratios of a warm start, if the job has completed on both sizes.
func (ev *evaluation) compareStarts(w *karasuv1.WarmStart, steps []*karasuv1.SearchStep) {
	first, alone := ev.startOn(jobs.Configuration(w.GetFirst()), steps), ev.startOn(jobs.Configuration(w.GetAlone()), steps)
	w.FirstFailed = first.hasOnlyFailed
	if first.seconds == 0 || alone.seconds == 0 {
		return
	}
	w.Measured, w.RuntimeRatio = true, alone.seconds/first.seconds
	if first.usdPerSecond > 0 {
		w.CostRatio = w.GetRuntimeRatio() * alone.usdPerSecond / first.usdPerSecond
	}
}

// firstSize is what a search knows of a size on which it could have started. A number that is unknown is 0.
type firstSize struct {
	seconds, usdPerSecond float64
	hasOnlyFailed         bool
}

func (ev *evaluation) startOn(c model.Configuration, steps []*karasuv1.SearchStep) (size firstSize) {
	if i := candidateIndex(ev.problem, c); i >= 0 {
		forecast := ev.option(i).message()
		size.usdPerSecond = forecast.GetCostUsd() / cmp.Or(forecast.GetRuntimeSeconds(), 1)
	}
	var completed []float64
	for _, step := range steps {
		switch run := step.GetRun(); {
		case jobs.Configuration(run.GetConfiguration()) != c || run.GetIgnored() != "":
		case run.GetOutcome() == karasuv1.Outcome_OUTCOME_OK:
			completed = append(completed, cmp.Or(step.GetAdjustedRuntimeSeconds(), run.GetRuntimeSeconds()))
		case run.GetOutcome() == karasuv1.Outcome_OUTCOME_FAILED:
			size.hasOnlyFailed = true
		}
	}
	if len(completed) > 0 {
		size.seconds, size.hasOnlyFailed = stats.Median(completed), false
	}
	return size
}

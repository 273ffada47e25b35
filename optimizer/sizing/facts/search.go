package facts

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// SearchResult returns the size on which the job's search has stopped, if that answers the goal.
func (j *Job) SearchResult() (_ model.Configuration, applies bool) {
	s := j.History.Search
	sameInput := j.InputBytes == 0 || j.InputBytes == s.InputBytes
	hasEnded := s.Stopped || s.AtLimit
	return s.Size, hasEnded && sameInput && j.hasAimOfSearch() && !j.HasOutgrownSearch() && j.Reliable(s.Size)
}

func (j *Job) hasAimOfSearch() bool {
	searched := j.History.Goal.Searched
	searched.Confidence = cmp.Or(searched.Confidence, params.DefaultConfidence)
	unpriced, _ := searched.WithoutPrices()
	return j.SameAim(searched) || j.SameAim(unpriced) && !j.DepartsFromBill()
}

// OnSearchResult reports whether the job's own size is the best that its search has found.
func (j *Job) OnSearchResult() bool { return j.Own() == j.History.Search.Size }

// HasGrownSinceSearch reports whether the largest input to plan for exceeds that of the search, or whether its latest run on
// the search's size was late and clearly slower than the trials there.
func (j *Job) HasGrownSinceSearch() bool {
	runs := history.Completed(j.On(j.History.Search.Size))
	trials := calc.Filter(runs, func(r *history.Run) bool { return r.Trial })
	if len(trials) == 0 {
		return false
	}
	hasMoreInput := calc.Ratio(j.PeakInput, trials[0].Input()) > params.SameInput
	latest, slowest := runs[len(runs)-1], slices.Max(calc.Map(trials, runtimeOf))
	beyondNoise := max(params.ClearlySlower, math.Exp(2*j.Noise()))
	return hasMoreInput || latest.Late && latest.RuntimeSeconds > beyondNoise*slowest
}

// CannotStart reports whether the job has no trial or dated run on a size, and its search found that or a smaller one unavailable.
// The search has judged each listed size by itself. Resuming the job's tuning ends the restriction.
func (j *Job) CannotStart(c model.Configuration) bool {
	listed := j.History.Goal.Searched.Listed
	isListed := listed.ListsNodes() && listed.Admits(c)
	wasRefused := slices.ContainsFunc(j.History.Search.Unavailable, func(refused model.Configuration) bool {
		return c == refused || !isListed && exceedsQuota(c, refused, j.AttemptedSizes()...)
	})
	hasStarted := slices.ContainsFunc(j.On(c), func(r *history.Run) bool { return history.ShowsThatSizeStarts(&r.Run) })
	return wasRefused && !hasStarted && !j.resumedSinceSearch()
}

func (j *Job) resumedSinceSearch() bool {
	for _, r := range slices.Backward(j.Counted) {
		if r.Trial || r.Forgiven {
			return !r.Trial
		}
	}
	return false
}

// HasOutgrownSearch reports whether production says more than the job's search: since the last trial, the
// job has recurred on the search's size, or tuning has moved it. Recurring counts only if the engine can
// pursue the goal from there.
func (j *Job) HasOutgrownSearch() bool {
	if j.History.Search.Size == (model.Configuration{}) {
		return false
	}
	since := j.Counted
	for i, r := range j.Counted {
		if r.Trial {
			since = j.Counted[i+1:]
		}
	}
	wasMoved := slices.ContainsFunc(since, func(r *history.Run) bool { return r.Chosen && !r.OnSearchedSize })
	hasRecurred := calc.Count(since, func(r *history.Run) bool { return r.OnSearchedSize }) > params.MinRepeats
	return wasMoved || hasRecurred && j.Tunable()
}

// StoppedEarly reports whether a trial was stopped only because it could not win.
// It had neither missed the present target nor taken longer than a completed run, or linear scaling from the search's result, explains.
// It is false within the search, whose history omits its result.
func (j *Job) StoppedEarly(r *history.Run) bool {
	isStoppedTrial := r.Trial && r.Outcome == model.Timeout
	if !isStoppedTrial || r.RuntimeSeconds >= j.ApplicationSeconds() {
		return false
	}
	best := j.History.Search.Size
	tookAsLong := func(other *history.Run) bool {
		return other.Completed() && other.HadInput(r.Input()) && r.RuntimeSeconds <= params.ClearlySlower*other.RuntimeSeconds
	}
	if best != (model.Configuration{}) && slices.ContainsFunc(j.On(r.Configuration), tookAsLong) {
		return true
	}
	slowdown := max(1, j.Cores(best)/j.Cores(r.Configuration))
	return slices.ContainsFunc(j.On(best), func(winner *history.Run) bool {
		isComparable := winner.Trial && winner.Completed() && winner.HadInput(r.Input())
		return isComparable && r.RuntimeSeconds < slowdown*winner.RuntimeSeconds
	})
}

package harm

import (
	"slices"

	"gonum.org/v1/gonum/stat/distuv"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// excuseChanceFailures excuses the lost runs that the job would probably have had on any size. Such a run has
// no known cause, its size has shown that it can do the work, and no other loss confirms it.
func excuseChanceFailures(attempts []*Attempt, before []*history.Run) {
	var losses []int
	for i, a := range attempts {
		if a.lostUnexplained() {
			losses = append(losses, i)
		}
	}
	confirmed := map[int]bool{}
	for k, first := range losses {
		rate := failureRate(attempts[:first], before)
		for n := k + 1; n < len(losses) && losses[n]-first < params.HarmWindow; n++ {
			last := losses[n]
			stretch := attempts[first : last+1]
			switch {
			case attempts[first].Forgiven != attempts[last].Forgiven: // the user may have removed the cause in between
			case chanceOfLosses(stretch, rate) < params.FailureSignificance:
				for _, i := range losses[k : n+1] {
					confirmed[i] = true
				}
			case endsWithRepeat(stretch):
				confirmed[first], confirmed[last] = true, true
			}
		}
	}
	for _, i := range losses {
		if a := attempts[i]; !confirmed[i] && a.sizeCanDoIt(attempts[:i], attempts[i+1:]) {
			a.Verdict, a.ByChance = Excused, true
		}
	}
}

// lostUnexplained is false for a run that was stopped or never reported. It may have been late, so it remains a miss.
func (a *Attempt) lostUnexplained() bool {
	hasFailed := a.Verdict == Lost && a.Result != Stopped
	return a.Chosen && hasFailed && !a.ExplainsLoss(a.Seconds, a.Log)
}

// failureRate estimates how often a job fails on any size, from its runs before and under tuning.
func failureRate(attempts []*Attempt, before []*history.Run) float64 {
	failed := calc.Map(history.Chronological(history.Production(before)), func(r *history.Run) bool { return r.Outcome == model.Failed })
	for _, a := range attempts {
		failed = append(failed, a.lostUnexplained() || a.Baseline && a.Result == Failed)
	}
	return float64(countIncidents(failed)+1) / float64(len(failed)+params.PriorRunsPerFailure)
}

// countIncidents counts failures in a row once, since they usually have one cause.
func countIncidents(failed []bool) (incidents int) {
	for i := range failed {
		if failed[i] && (i == 0 || !failed[i-1]) {
			incidents++
		}
	}
	return incidents
}

// chanceOfLosses returns the probability, at a failure rate, that the loss at the start of a stretch
// is followed by at least as many others on chosen sizes as it is.
func chanceOfLosses(stretch []*Attempt, rate float64) float64 {
	runs := calc.Count(stretch[1:], func(a *Attempt) bool { return a.Chosen })
	further := countIncidents(calc.Map(stretch, (*Attempt).lostUnexplained)) - 1
	return distuv.Binomial{N: float64(runs), P: rate}.Survival(float64(further - 1))
}

// endsWithRepeat reports whether the last of some attempts was the next test of the first one's size.
// Without input sizes, the same weekday is such a test too, since it may have a peak that no run has completed.
func endsWithRepeat(stretch []*Attempt) bool {
	first, last := stretch[0], stretch[len(stretch)-1]
	if first.Configuration != last.Configuration {
		return false
	}
	isAWeekLater := (last.Start.Sub(first.Start) - 7*params.Day).Abs() <= params.UsualStartTolerance
	mayBeWeeklyPeak := first.InputBytes == 0 && isAWeekLater
	hasWorkedBetween := slices.ContainsFunc(stretch, func(a *Attempt) bool { return a.Verdict == Good && a.Configuration == first.Configuration })
	return mayBeWeeklyPeak || !hasWorkedBetween
}

// sizeCanDoIt reports whether the size of a lost attempt has completed as much work. An earlier run
// shows that only if the input is known, since the job may have grown.
func (a *Attempt) sizeCanDoIt(earlier, later []*Attempt) bool {
	isInputKnown := a.InputBytes > 0 && a.Result == Failed
	if isInputKnown && slices.ContainsFunc(calc.Last(earlier, params.HarmWindow), a.isRefutedBy) {
		return true
	}
	return slices.ContainsFunc(later, a.isRefutedBy)
}

// isRefutedBy reports whether another attempt was good on the size of a lost one, with as much input.
func (a *Attempt) isRefutedBy(other *Attempt) bool {
	hadAsMuchWork := other.InputBytes >= a.InputBytes && (other.Class.AtPeak() || !a.Class.AtPeak())
	return other.Verdict == Good && other.Configuration == a.Configuration && hadAsMuchWork
}

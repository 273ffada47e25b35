package checkpoint

import (
	"fmt"
	"slices"

	optimizer "github.com/karasu-project/karasu/optimizer/checkpoint"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const omittedCutsNote = "further checkpoints would add more time to every run than they save at this failure rate"

// judgedPlan is a solution with the figures of its verdict on restarts.
type judgedPlan struct {
	job      *jobGraph
	solution *solution
	// limit is the number of cuts that the solver was allowed.
	limit int
	// worth is what the solution adds to the cuts that were committed to.
	worth      *karasuv1.CheckpointWorth
	worthwhile bool
	// fewerCuts is set on a rejected plan if the answer for a lower limit has a higher net gain.
	fewerCuts *lowerLimit
}

// lowerLimit is a limit on cuts below the allowed one, and the seconds of net gain that its plan adds.
type lowerLimit struct {
	limit        int
	addedSeconds float64
}

// netGain is the time in seconds that an average run gains, whether it fails or not.
func (p judgedPlan) netGain() float64 {
	w := p.worth
	return w.GetFailureProbability()*(w.GetLostWithoutSeconds()-w.GetLostSeconds()) - w.GetWriteSeconds()
}

// choose is the rule by which several cuts are chosen, in advice, comparisons and live decisions alike.
// allowed is the number of cuts that remain, and planWith returns the judged plan of an attempt.
//
// For restarts, the verdict subtracts the writes of every run from the saving of the failed ones. Each limit
// up to the allowed one is therefore judged as its own answer would be, and the worthwhile plan with the
// highest net gain wins, so that allowing more cuts never gives worse advice. Other objectives use all allowed cuts.
//
// If no plan is worth it, the result is the one that saves most with all allowed cuts, because a user who
// expects more failures takes its code despite the verdict. Its net gain can be below that of the answer
// for a lower limit, so it then names the limit whose answer gains most.
func (g *goal) choose(allowed int, planWith func(attempt) (judgedPlan, error)) (judgedPlan, error) {
	widest, err := planWith(attempt{limit: allowed})
	widest.limit = allowed
	// A single cut saves as much as it can of a failed run, unless only a smaller one pays for its write.
	isWorthwhileSingle := g.message.GetCuts() == 1 && widest.worthwhile
	if err != nil || g.message.GetObjective() != Restart || isWorthwhileSingle {
		return widest, err
	}
	best, lower := widest, lowerLimit{}
	for limit := 1; limit <= allowed; limit++ {
		// Charging for writes finds the plan that skips one large output among small ones. The plan that
		// saves most remains a candidate, because the other can miss the verdict's minimum saving.
		for _, chargesWrites := range []bool{false, true} {
			p, err := planWith(attempt{limit, chargesWrites})
			if err != nil {
				return judgedPlan{}, err
			}
			if p.worthwhile && (!best.worthwhile || p.netGain() > best.netGain()) {
				best, best.limit = p, limit
			}
			// A rejection shows the plan that saves most, so only that one can be had by passing this limit.
			added := p.netGain() - widest.netGain()
			if !chargesWrites && added > lower.addedSeconds+logResolution {
				lower = lowerLimit{limit, added}
			}
		}
	}
	if !best.worthwhile && lower.limit > 0 {
		best.fewerCuts = &lower
	}
	best.solution.marginal = widest.solution.marginal
	best.solution.omitsCuts = len(best.solution.cuts) < len(widest.solution.cuts)
	return best, nil
}

// fewerCutsAdvice extends the verdict on a rejected plan where a lower limit gives a better one.
func (p judgedPlan) fewerCutsAdvice() string {
	if p.fewerCuts == nil {
		return ""
	}
	effect := "lose less"
	if p.netGain() >= 0 { // it pays for its writes, but misses the minimum saving
		effect = "gain more"
	}
	return fmt.Sprintf(". Fewer cuts would %s: pass --cuts %d for a plan with which an average run is %s shorter",
		effect, p.fewerCuts.limit, duration(p.fewerCuts.addedSeconds))
}

// bestPlan returns the plan for a whole run. Its cuts are in the job's graph, or in one with cached frames.
func (g *goal) bestPlan(job *jobGraph) (judgedPlan, error) {
	v, err := g.cacheSolverFor(job)
	if err != nil {
		return judgedPlan{}, err
	}
	return g.choose(int(g.message.GetCuts()), func(a attempt) (judgedPlan, error) {
		job, s, err := v.solve(a)
		if err != nil {
			return judgedPlan{}, err
		}
		job.actionable(g, s)
		return g.judge(job, s, nil)
	})
}

// judge gives the verdict on restarts for a solution that follows the committed cuts.
func (g *goal) judge(job *jobGraph, s *solution, committed []optimizer.Cut) (judgedPlan, error) {
	w, err := g.statedWorth(job, slices.Concat(committed, s.cuts))
	if err != nil {
		return judgedPlan{}, err
	}
	p := judgedPlan{job: job, solution: s, worth: w}
	if len(committed) == 0 {
		p.worthwhile, _ = restartVerdict(w, job)
		return p, nil
	}
	// The minimum saving has already justified changing the job, so further cuts only have to pay for their writes.
	sunk, err := g.statedWorth(job, committed)
	if err != nil {
		return judgedPlan{}, err
	}
	p.worth = &karasuv1.CheckpointWorth{
		FailureProbability: w.GetFailureProbability(), LostSeconds: w.GetLostSeconds(), LostWithoutSeconds: sunk.GetLostSeconds(),
		WriteSeconds: max(0, w.GetWriteSeconds()-sunk.GetWriteSeconds()),
	}
	p.worthwhile = p.netGain() > 0
	return p, nil
}

// rejects reports a plan that the user is told not to follow, among the plans that are chosen by net gain.
func (g *goal) rejects(p judgedPlan) bool {
	return g.message.GetObjective() == Restart && !p.worthwhile
}

// statedWorth returns the worth of cuts with all the time that their checkpoints add to a run.
func (g *goal) statedWorth(job *jobGraph, cuts []optimizer.Cut) (*karasuv1.CheckpointWorth, error) {
	w, err := newEvaluator(g, job.graph).worth(cuts)
	if err != nil {
		return nil, err
	}
	w.WriteSeconds += job.repeatedSeconds(cuts)
	w.WriteSeconds = writeSeconds(w)
	return w, nil
}

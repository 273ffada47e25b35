package checkpoint

import (
	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// judgedPlan is a solution with the figures of its verdict on restarts.
type judgedPlan struct {
	job      *jobGraph
	solution *solution
	// netGain is the time in seconds that an average run gains, whether it fails or not.
	netGain    float64
	worthwhile bool
}

// beats is false for a plan that is not worth it. If none is, the answer shows what all allowed cuts would save.
func (p judgedPlan) beats(other judgedPlan) bool {
	return p.worthwhile && (!other.worthwhile || p.netGain > other.netGain)
}

// bestPlan returns the cuts to advise, and the graph that they are in. For restarts, the solver maximises the saving
// of a failed run, while the verdict also counts the writes of every run. Each number of cuts is therefore judged as
// its own answer would be, so that allowing more of them never gives worse advice.
func (g *goal) bestPlan(job *jobGraph) (*jobGraph, *solution, error) {
	widest, err := g.planWith(job, g.message.GetCuts())
	if err != nil || g.message.GetObjective() != Restart {
		return widest.job, widest.solution, err
	}
	best := widest
	for cuts := uint32(1); cuts < min(g.message.GetCuts(), uint32(job.graph.Len())); cuts++ {
		fewer, err := g.planWith(job, cuts)
		if err != nil {
			return nil, nil, err
		}
		if fewer.beats(best) {
			best = fewer
		}
	}
	best.solution.marginal = widest.solution.marginal
	best.solution.omitsCuts = len(best.solution.cuts) < len(widest.solution.cuts)
	return best.job, best.solution, nil
}

// planWith solves the goal with another limit on its cuts.
func (g *goal) planWith(job *jobGraph, cuts uint32) (judgedPlan, error) {
	limited := *g
	limited.message = proto.CloneOf(g.message)
	limited.message.Cuts = cuts
	job, s, err := limited.solveWithCaches(job)
	if err != nil {
		return judgedPlan{}, err
	}
	job.actionable(g, s)
	w, err := g.statedWorth(job, s)
	if err != nil {
		return judgedPlan{}, err
	}
	worthwhile, _ := restartVerdict(w, job)
	netGain := w.GetFailureProbability()*(w.GetLostWithoutSeconds()-w.GetLostSeconds()) - w.GetWriteSeconds()
	return judgedPlan{job: job, solution: s, netGain: netGain, worthwhile: worthwhile}, nil
}

// statedWorth returns the worth of a solution with all the time that its checkpoints add to a run.
func (g *goal) statedWorth(job *jobGraph, s *solution) (*karasuv1.CheckpointWorth, error) {
	w, err := newEvaluator(g, job.graph).worth(s.cuts)
	if err != nil {
		return nil, err
	}
	w.WriteSeconds += job.repeatedSeconds(s.cuts)
	w.WriteSeconds = writeSeconds(w)
	return w, nil
}

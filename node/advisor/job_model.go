package advisor

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing"
	"github.com/karasu-project/karasu/node/internal/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/search"
)

const (
	// varyingInput is the standard deviation of log runtime, due to the input, from which
	// meeting a limit on the median day is not enough. A configuration then needs
	// varyingConfidence, the probability that recommendations require.
	varyingInput, varyingConfidence = 0.02, 0.8
)

// fitJob gives the task's runs and goal to the sizing engine.
func (a *Advisor) fitJob(ctx context.Context, t *task) error {
	h, err := a.jobs.History(ctx, slices.Concat(t.runs, t.older))
	if err != nil {
		return err
	}
	for i := range t.runs {
		t.runs[i].Configuration, t.runs[i].HeldShare = h.Runs[i].Configuration, h.Runs[i].HeldShare
	}
	s, w := t.settings, t.workload
	screened := h.Screened(a.machines(t))
	t.noteDoubts(screened)
	t.claims = slices.DeleteFunc(t.claims, t.has)
	if t.effect, err = a.argumentEffect(ctx, t, screened.Latest()); err != nil {
		return err
	}
	t.models = &jobModels{Advisor: a, ctx: ctx, workload: w, solo: s.GetSolo()}
	request := sizing.Request{
		History: h, Machines: a.machines(t), Effect: t.effect.ArgumentEffect, Models: t.models,
		Goal: facts.Goal{
			InputBytes: w.InputBytes, Arguments: w.Arguments, Deadline: s.GetTargetSeconds(),
			BudgetUSD: s.GetBudgetUsd(), Confidence: s.GetConfidence(), Stance: t.stance,
		},
	}
	if !s.GetSolo() && len(t.runs) > 0 {
		if request.Related, err = a.Related(ctx, w.Topic()); err != nil {
			return err
		}
	}
	if t.labelNotes, err = a.labelNotes(ctx, w, s.GetSolo()); err != nil {
		return err
	}
	t.job = sizing.Assess(request)
	t.kind = t.classify()
	return nil
}

// heldShare is the share of a configuration's worker time that a run is expected to pay for.
func (t *task) heldShare(c model.Configuration) float64 {
	if t.job == nil {
		return 1
	}
	return t.job.Option(c).Workers / float64(c.ScaleOut)
}

// confidence is the probability with which an answer must satisfy the limits; 0 means
// that its typical run must.
func (t *task) confidence() float64 {
	s := t.settings
	if s.GetConfidence() == 0 && isLimited(s) && t.capabilities().JobModel && t.job.Spread(t.workload.InputBytes) >= varyingInput {
		return varyingConfidence
	}
	return s.GetConfidence()
}

// openCandidates returns the candidates that are untried, unclaimed and not ruled out.
func (t *task) openCandidates(p *search.Problem) (open []model.Configuration) {
	for i := range p.Candidates {
		c := p.Candidates[i].Configuration
		if !t.has(c) && !slices.Contains(t.claims, c) && !t.ruledOut(c) {
			open = append(open, c)
		}
	}
	return open
}

// ruledOut applies the engine's rules. Only a search may take large steps.
func (t *task) ruledOut(c model.Configuration) bool {
	if t.advising {
		return t.job.Option(c).RuledOut() != nil
	}
	return t.job.Option(c).Vetoed()
}

// answers returns the typical runtime in seconds of each tried candidate that satisfies
// the limits. e may be nil if the problem has no confidence.
func (t *task) answers(p *search.Problem, e *search.Evaluation) map[model.Configuration]float64 {
	out := map[model.Configuration]float64{}
	for i := range p.Candidates {
		c := &p.Candidates[i]
		if !t.job.Reliable(c.Configuration) || !t.computable(c) {
			continue
		}
		option := t.job.Option(c.Configuration)
		switch seconds := option.Seconds; {
		case t.job.InProduction() && option.Vetoed():
		case p.Confidence > 0 && e.Predictions[i].MeetsTarget >= p.Confidence,
			p.Confidence == 0 && seconds <= limitSeconds(t.settings, c):
			out[c.Configuration] = seconds
		}
	}
	return out
}

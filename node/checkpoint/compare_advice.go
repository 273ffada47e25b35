package checkpoint

import (
	"context"
	"errors"
	"math"

	"github.com/karasu-project/karasu/model/stage"
	optimizer "github.com/karasu-project/karasu/optimizer/checkpoint"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// advisedRun is what would have been advised from earlier runs alone: once when the run
// began, and solved again as its stages ended.
func (a *Advisor) advisedRun(ctx context.Context, ix *index, g *goal, r *comparedRun) ([]comparedPolicy, error) {
	e, x := r.entry, r.job.execution
	job, err := jobOf(x)
	if err != nil {
		return nil, err
	}
	p, err := a.predictorFor(ctx, ix, e, e.start)
	if err != nil {
		return nil, err
	}
	f, basis, err := p.predict(job, nil)
	if errors.Is(err, ErrNoPredictor) {
		r.basis = &karasuv1.CheckpointBasis{Summary: "no earlier run is stored"}
		problem := "no history before this run"
		return []comparedPolicy{{name: policyAdvised, problem: problem}, {name: policyResolved, problem: problem}}, nil
	}
	if err != nil {
		return nil, err
	}
	r.basis = basis
	planned, err := g.predicted(x, f)
	if err != nil {
		return nil, err
	}
	failures, err := a.failuresBefore(ctx, ix, g, e, e.start)
	if err != nil {
		return nil, err
	}
	own, err := g.given(failures, planned)
	if err != nil {
		return nil, err
	}
	plan, err := own.bestPlan(planned)
	if err != nil {
		return nil, err
	}
	plan.worthwhile = plan.worthwhile && !fromOtherJobs(basis)
	r.rejected = g.rejects(plan)
	once, err := g.scored(policyAdvised, plan, r.job)
	if err != nil {
		return nil, err
	}
	cuts, err := resolved(ctx, g, r.job, job, p, failures)
	if err != nil {
		return nil, err
	}
	again, err := g.compared(policyResolved, r.job, cuts)
	return []comparedPolicy{once, again}, err
}

// resolved plays a run and solves again as its stages end, which is thinned out in runs
// with many stages.
func resolved(ctx context.Context, g *goal, measured *jobGraph, job stage.Job, p *predictor, failures *failureRecord) ([]optimizer.Cut, error) {
	x, v := measured.execution, newEvaluator(g, measured.graph)
	stages, err := stagesOf(x)
	if err != nil {
		return nil, err
	}
	marks, _, err := g.marks(x, stages)
	if err != nil {
		return nil, err
	}
	known := make(map[int]bool, len(stages))
	l := &live{goal: g, execution: x, failures: failures, stages: stages, twins: measured.twins, marks: marks}
	l.done = func(id int) bool { return known[l.twins.first(id)] }
	var out []optimizer.Cut
	take := func(before []int, at float64) optimizer.Cut {
		c := v.cut(before)
		c.Seconds = max(c.Seconds, at)
		out = append(out, c)
		return c
	}
	every := int(math.Ceil(float64(len(v.stages)) / replaySteps))
	for i, s := range v.stages {
		known[s.ID] = true
		if (i+1)%every != 0 || i+1 < len(v.stages) && v.stages[i+1].End == s.End {
			continue
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		f, _, err := p.predict(job, l.done)
		if err != nil {
			return nil, err
		}
		passed := len(l.free)
		d, err := l.decide(f)
		if err != nil {
			return nil, err
		}
		for _, c := range l.free[passed:] {
			if !measured.insideQuery(g, c) {
				take(c.Before, s.End)
			}
		}
		if !d.commit() || g.rejects(d.plan) {
			continue
		}
		if l.committed = append(l.committed, take(d.cut.Before, s.End)); len(l.committed) == int(g.message.GetCuts()) {
			break
		}
	}
	return out, nil
}

package analyze

import (
	"cmp"
	"context"
	"fmt"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/node/internal/advice"
	"github.com/karasu-project/karasu/node/internal/jobs"
	"github.com/karasu-project/karasu/node/internal/sizing"
	"github.com/karasu-project/karasu/node/internal/sizing/cluster"
	"github.com/karasu-project/karasu/node/internal/sizing/facts"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// source provides runs: from the private store or from logs.
type source interface {
	jobs(ctx context.Context) ([]private.Job, error)
	// runs returns all of a job's runs, oldest first.
	runs(ctx context.Context, job string) ([]model.Run, error)
	History(ctx context.Context, runs []model.Run) (history.History, error)
	// Summary returns nil if the job is not tuned.
	Summary(job string) *karasuv1.StoredTuning
}

// stored is the source over a daemon's private store.
type stored struct {
	db *private.DB
	*jobs.Loader
}

func (s stored) jobs(ctx context.Context) ([]private.Job, error) { return s.db.Jobs(ctx) }

func (s stored) runs(ctx context.Context, job string) ([]model.Run, error) {
	return s.db.Runs(ctx, private.Filter{Job: job})
}

// analysis is the engine's result for one job.
type analysis struct {
	*karasuv1.JobAnalysis
	job    *sizing.Assessment
	advice policy.Advice
}

// analyze takes at least one run.
func (s *Service) analyze(ctx context.Context, runs []model.Run, r *karasuv1.AnalyzeJobRequest, others *related) (*analysis, error) {
	w, _ := history.Identify(model.Workload{}, runs)
	h, err := s.source.History(ctx, history.Select(w, runs))
	if err != nil {
		return nil, err
	}
	h.Killed = others.killed[w.Job]
	w.InputBytes = r.GetInputBytes()
	request := sizing.Request{
		History: h, Goal: facts.Goal{InputBytes: w.InputBytes, Deadline: cmp.Or(r.GetDeadlineSeconds(), s.Deadline(w.Job))},
		Machines: func(name string) cluster.Machine { return s.prices.machine(w.Infrastructure, name) },
	}
	if !r.GetSolo() {
		if request.Related, err = others.supports(ctx, w, h, request.Machines); err != nil {
			return nil, fmt.Errorf("analyze job %q: %w", w.Job, err)
		}
	}
	j := sizing.Assess(request)
	a := &analysis{job: j, advice: j.Advise(j.Candidates())}
	a.JobAnalysis = advice.Analysis(j, a.advice, runs)
	a.Advice.Peers = advice.PeersInAdvice(j, a.advice)
	a.CostBasis = s.prices.get(priceKey{w.Infrastructure, a.GetMachineType(), j.Billing()}).basis
	return a, nil
}

// addDetails adds what only the view of a single job shows.
func (s *Service) addDetails(a *analysis, runs []model.Run) {
	if j := a.job; j.Runs() > 0 {
		a.Advice.RuledOut = advice.RuledOut(j, j.Explain(j.Candidates(), a.advice.Size))
	}
	if b := a.GetAdvice().GetBacktest(); b != nil {
		b.Sample = advice.Sample(a.job, a.advice.Size)
	}
	for _, r := range history.Chronological(history.Wrap(runs[max(0, len(runs)-job.MaxRuns):])) {
		c := r.Configuration
		a.History = append(a.History, &karasuv1.AnalyzedRun{
			Id: r.ID(), Start: advice.Timestamp(r.Start), Outcome: r.Outcome.String(), MachineType: c.MachineType, ScaleOut: uint32(c.ScaleOut),
			RuntimeSeconds: r.RuntimeSeconds, InputBytes: r.Workload.InputBytes,
			CostUsd: s.prices.spent(&r.Run),
		})
	}
}

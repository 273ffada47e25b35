package tuning

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// This file collects the facts of [handover.Standing]. None of them is stored.

// Inquiry asks for a job's standing.
type Inquiry struct {
	// Workload names the job. Its other labels, if any, may set the question apart from the job's search.
	Workload model.Workload
	Doubts   []*karasuv1.Doubt
	// Script is nil unless the client has read it.
	Script *karasuv1.PresentScript
	// Unavailable are the machine types that the client has found to be gone.
	Unavailable []string
}

// Standing returns what an answer must know of a job beside its runs. It is quick for one without a search, a doubt or allocations.
func (s *Service) Standing(ctx context.Context, in Inquiry) (handover.Standing, error) {
	job := in.Workload.Job
	if err := cmp.Or(checkUnavailable(in.Unavailable), handover.CheckScript(in.Script)); err != nil || job == "" {
		return handover.Standing{}, err
	}
	out := handover.Standing{Doubts: in.Doubts, Script: in.Script, Request: s.jobs.Summary(job).GetStatus().GetRequest()}
	searched, err := s.jobs.Search(ctx, model.Workload{Job: job})
	mayKeepSize := searched != nil || in.Script != nil || rationale.MayDecide(in.Doubts)
	mayHaveRequest := out.Request != nil || s.db.JobRecord(job).GetAllocated()
	if err != nil || !mayKeepSize && !mayHaveRequest {
		return out, err
	}
	l, err := s.open(ctx, job)
	if err != nil {
		return out, err
	}
	out.Request = l.requestAdvice()
	if searched == nil {
		out.IsSweep = len(l.job().SweepTasks()) > 0 && len(l.comparableRuns()) == 0
		if out.Request.GetCpus() > 0 {
			out.IdleOn = l.sizeOfRequest()
		}
	}
	if !mayKeepSize {
		return out, nil
	}
	next, f, err := l.expect(ctx, true)
	if err != nil {
		return out, err
	}
	out.Production, out.Present, out.Own, out.Usual = l.production(), f.Present.Settled(), f.Own, l.usualSize()
	out.Kept = l.afterTuning(next)
	if rationale.MayDecide(in.Doubts) && next.Settled() == nil {
		out.TargetSeconds = l.targetOf(l.expectedRequest(), searched.GetSettings())
	}
	if searched == nil {
		return out, nil
	}
	if ofQuestion, err := s.jobs.Search(ctx, in.Workload); ofQuestion == nil { // the question is about another workload
		return out, err
	}
	if f.Search != nil {
		out.Result, out.Next = f.Search.Result, next
	}
	if next.Objection == rationale.Doubtful {
		out.Next = out.Kept
	}
	return l.withSearch(ctx, out, in.Unavailable)
}

// withSearch completes the standing of a job that has a search.
func (l *ledger) withSearch(ctx context.Context, out handover.Standing, unavailable []string) (_ handover.Standing, err error) {
	out.HasOwnBaseline = len(out.Production) > 0 && !l.followsStudy()
	out.Lost, out.AwaitsRun = l.failedProbation().GetConfiguration(), !l.measured(nil)
	if out.Script = cmp.Or(out.Script, l.knownScript(out.Result)); out.Script != nil {
		out.Search, err = l.advisor.Standing(ctx, l.status.GetJob())
		if err != nil && !errors.Is(err, advisor.ErrMachinesGone) && !errors.Is(err, advisor.ErrNotFound) { // karasu search status reports that
			return out, err
		}
	}
	if out.Next.Size == nil {
		return out, nil
	}
	out.Unavailable, out.Refused = unavailable, l.state.GetRefusedMachineTypes()
	gone := slices.Concat(out.Unavailable, out.Refused)
	if len(gone) == 0 {
		return out, nil
	}
	out.SecondChoice, _, err = l.secondChoice(ctx, l.state.GetSettings(), gone)
	return out, err
}

// knownScript returns a Slurm job's script as its search or its latest run has shown it, or nil if it has none. The
// search's result may be nil.
func (l *ledger) knownScript(result *karasuv1.Configuration) *karasuv1.PresentScript {
	seen := l.terms.GetScript()
	if seen == nil {
		return nil
	}
	script := &karasuv1.PresentScript{ComparesMachineTypes: len(seen.GetBillingRates()) > 0}
	if hasSize := seen.GetScaleOut() > 0 || l.terms.GetScriptHasNoSize(); hasSize && seen.GetMachineType() != "" {
		script.Size = &karasuv1.Configuration{MachineType: seen.GetMachineType(), ScaleOut: max(seen.GetScaleOut(), 1)}
	}
	if latest := l.state.GetSettings(); latest.GetSizeUnstated() && len(l.status.GetHistory()) > 0 && !l.hasNewTrial() {
		script.Size = cmp.Or(latest.GetBaseline(), script.GetSize())
	}
	if suited := l.terms.GetProductionScaleOut(); suited > 0 && result != nil && l.searchIsLater() {
		script.MachineType, script.Replacements = seen.GetMachineType(), map[uint32]uint32{result.GetScaleOut(): suited}
	}
	return script
}

// usualSize returns the baseline of the job's search, or else the size of its imported runs in production, or nil.
func (l *ledger) usualSize() *karasuv1.Configuration {
	if size, isKnown := jobs.SizeInProduction(l.comparableRuns()); isKnown && !l.baseline().IsInterim {
		return cmp.Or(l.terms.GetBaseline(), wire.FromConfiguration(size))
	}
	return l.terms.GetBaseline()
}

// afterTuning replaces the baseline of a decision by the size to which tuning or a pin has moved the job since.
func (l *ledger) afterTuning(d handover.Decision) handover.Decision {
	baseline, moved := jobs.Configuration(l.status.GetBaseline()), cmp.Or(l.status.GetPin(), l.status.GetLastGood())
	if moved != nil && jobs.Configuration(d.Size) == baseline && jobs.Configuration(moved) != baseline {
		d.Size, d.Origin = moved, rationale.Kept
	}
	return d
}

// DoubtedJobs returns the standing of each job with a doubt that may decide. An empty name stands for all jobs.
func (s *Service) DoubtedJobs(ctx context.Context, job string) (map[string]handover.Standing, error) {
	all, err := s.doubtsOf(ctx, job)
	if err != nil {
		return nil, err
	}
	byJob := map[string][]*karasuv1.Doubt{}
	for _, d := range all {
		byJob[d.GetJob()] = append(byJob[d.GetJob()], d)
	}
	out := map[string]handover.Standing{}
	for name, doubts := range byJob {
		if !rationale.MayDecide(doubts) {
			continue
		}
		if out[name], err = s.Standing(ctx, Inquiry{Workload: model.Workload{Job: name}, Doubts: doubts}); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// Production returns the decision on a job's size, or nil unless it has a search with a result.
func (s *Service) Production(ctx context.Context, job string) (*karasuv1.ProductionSize, error) {
	standing, err := s.Standing(ctx, Inquiry{Workload: model.Workload{Job: job}})
	return standing.Next.Message(), err
}

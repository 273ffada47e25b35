package analyze

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/advice"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/runs/rationale"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/followup"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// keptSizes has the jobs in doubt, each with its size in production or nil.
type keptSizes map[string]*karasuv1.ProductionSize

// standing is what the doubts say about one job.
type standing struct {
	isInDoubt bool
	// kept is zero if the job has no size in production.
	kept model.Configuration
}

func (k keptSizes) of(job string) standing {
	size, isInDoubt := k[job]
	return standing{isInDoubt, model.Configuration{MachineType: size.GetMachineType(), ScaleOut: int(size.GetScaleOut())}}
}

func (s *Service) keptSizes(ctx context.Context, job string) (keptSizes, error) {
	if s.KeptSizes == nil {
		return nil, nil
	}
	return s.KeptSizes(ctx, job)
}

// restsOnFailures reports whether advice follows from failed runs, which no doubt concerns.
func restsOnFailures(j *sizing.Assessment, a policy.Advice) bool {
	return j.Runs() == 0 || a.Action == policy.AddMemory || j.WhyTooSmall(j.Current()) != "" || j.WhyFailing() != ""
}

// judgeLogs returns the doubts about a job that is not stored, and what they decide.
func (s *Service) judgeLogs(ctx context.Context, j *sizing.Assessment, advised model.Configuration) ([]*karasuv1.Doubt, standing) {
	counted := slices.DeleteFunc(slices.Clone(j.History.Runs), func(r *history.Run) bool { return r.Verdict != "" })
	if len(counted) == 0 {
		return nil, standing{}
	}
	doubts := s.doubtsOfLogs(ctx, counted)
	move := rationale.Move{Named: wire.FromConfiguration(advised)}
	size, isKnown := jobs.SizeInProduction(history.Plain(counted))
	if !isKnown {
		return doubts, standing{isInDoubt: rationale.InDoubt(doubts, move)}
	}
	move.Own = wire.FromConfiguration(size)
	return doubts, standing{rationale.InDoubt(doubts, move), size}
}

// onKeptSize assesses a job that has only trials again, with the size that it keeps in place of its search's best one.
func onKeptSize(j *sizing.Assessment, request sizing.Request, kept model.Configuration) *sizing.Assessment {
	if !j.Latest.Trial || j.Current() == kept || j.Tried(kept) == 0 {
		return j
	}
	request.History.Runs = slices.Clone(request.History.Runs)
	for i, r := range request.History.Runs {
		marked := *r
		marked.OnSearchedSize = r.Configuration == kept
		request.History.Runs[i] = &marked
	}
	return sizing.Assess(request)
}

// withhold analyzes a job in doubt. It keeps its size, and no saving is stated.
func withhold(j *sizing.Assessment, suggested *karasuv1.ScalingPoint, runs []model.Run, kept model.Configuration) *analysis {
	held := policy.Choice(j.Current())
	if j.Tried(kept) > 0 {
		held = policy.Choice(kept)
	}
	held.Action, held.Reason = policy.None, finding.New(finding.InDoubt)
	for _, c := range j.FollowUp().Changes {
		c.SavedUSD = nil
	}
	a := &analysis{JobAnalysis: advice.Analysis(j, held, runs), job: j, advice: held}
	a.Advice.SavingUsd, a.Advice.MonthlySavingUsd, a.Advice.Backtest = 0, nil, nil
	a.FollowUps = slices.DeleteFunc(a.GetFollowUps(), func(f *karasuv1.FollowUp) bool { return f.GetVerdict() == string(followup.Cheaper) })
	a.Suggested = suggested
	if kept != (model.Configuration{}) {
		a.Production = handover.Decision{Baseline: handover.Baseline{Size: wire.FromConfiguration(kept)}, Origin: rationale.Kept, Objection: rationale.Doubtful}.Message()
	}
	return a
}

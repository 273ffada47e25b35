package tuning

import (
	"cmp"
	"context"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// doubted is a question about a job that has doubts.
type doubted struct {
	job    string
	doubts []*karasuv1.Doubt
	goal   rationale.Goal
	// named is the size that the answer would name, and stated the one that the user names as the present one. Either may be nil.
	named, stated *karasuv1.Configuration
}

// sizeToKeep reports whether a job's doubts decide an answer. If so, it returns the size that the job has in production, or nil.
func (s *Service) sizeToKeep(ctx context.Context, q doubted) (_ *karasuv1.ProductionSize, isInDoubt bool, _ error) {
	if !rationale.MayDecide(q.doubts) {
		return nil, false, nil
	}
	l, err := s.open(ctx, q.job)
	if err != nil {
		return nil, false, err
	}
	r := l.expectedRequest()
	f := l.facts(r, change{})
	if err := l.addSearch(ctx, r, &f); err != nil {
		return nil, false, err
	}
	other := cmp.Or(q.stated, l.terms.GetBaseline())
	if size, isKnown := jobs.SizeInProduction(l.comparableRuns()); isKnown {
		other = cmp.Or(other, wire.FromConfiguration(size))
	}
	if !rationale.InDoubt(q.doubts, rationale.Move{Own: cmp.Or(f.Present.Size, f.Own, other), Named: q.named, Goal: q.goal}) {
		return nil, false, nil
	}
	d := l.afterTuning(handover.Decide(f))
	switch {
	case d.Size == nil:
		d.Size, d.Origin = other, rationale.Kept
	case d.Origin.FollowsSearch(): // its search for the lowest cost is exempt, but this question is not
		d.Origin = rationale.Kept
	}
	d.Objection = cmp.Or(d.Objection, rationale.Doubtful)
	return d.Message(), true, nil
}

// afterTuning replaces the baseline of a decision by the size to which tuning or a pin has moved the job since.
func (l *ledger) afterTuning(d handover.Decision) handover.Decision {
	baseline, moved := jobs.Configuration(l.status.GetBaseline()), cmp.Or(l.status.GetPin(), l.status.GetLastGood())
	if moved != nil && jobs.Configuration(d.Size) == baseline && jobs.Configuration(moved) != baseline {
		d.Size, d.Origin = moved, rationale.Kept
	}
	return d
}

// KeptSizes returns the jobs whose doubts decide their answers, each with its size in production or nil. An empty
// name stands for all jobs.
func (s *Service) KeptSizes(ctx context.Context, job string) (map[string]*karasuv1.ProductionSize, error) {
	all, err := s.doubtsOf(ctx, job)
	if err != nil {
		return nil, err
	}
	byJob := map[string][]*karasuv1.Doubt{}
	for _, d := range all {
		byJob[d.GetJob()] = append(byJob[d.GetJob()], d)
	}
	kept := map[string]*karasuv1.ProductionSize{}
	for name, doubts := range byJob {
		searched, err := s.jobs.Search(ctx, model.Workload{Job: name})
		if err != nil {
			return nil, err
		}
		size, isInDoubt, err := s.sizeToKeep(ctx, doubted{job: name, doubts: doubts, goal: rationale.GoalOfSearch(searched.GetSettings()), named: searched.GetResult().GetConfiguration()})
		if err != nil {
			return nil, err
		}
		if isInDoubt {
			kept[name] = size
		}
	}
	return kept, nil
}

// withholdRecommendation replaces the advice for a job in doubt by its size in production. It reports whether it has.
func (s *Service) withholdRecommendation(ctx context.Context, question *karasuv1.RecommendRequest, answer *karasuv1.RecommendResponse) (bool, error) {
	if hasNoSizeToKeep := answer.GetOutgrown() != "" || answer.GetNeverCompleted(); hasNoSizeToKeep { // failures show that, and no doubt concerns those
		return false, nil
	}
	asked := question.GetSettings()
	kept, isInDoubt, err := s.sizeToKeep(ctx, doubted{
		job: model.NormalizeName(asked.GetWorkload().GetJob()), doubts: answer.GetDoubts(), goal: rationale.GoalOf(answer.GetObjective(), answer.GetScaling().GetMinEfficiency()),
		named: cmp.Or(answer.GetPredictions()...).GetConfiguration(), stated: question.GetCurrent(),
	})
	isOnlyMeasured := rationale.Origin(answer.GetProduction().GetOrigin()) == rationale.AsWritten
	if !isInDoubt || isOnlyMeasured {
		return false, err
	}
	answer.InDoubt, answer.Suggested, answer.Production = true, answer.GetPredictions(), kept
	answer.Predictions = nil
	if kept != nil {
		size := &karasuv1.Configuration{MachineType: kept.GetMachineType(), ScaleOut: kept.GetScaleOut()}
		answer.Predictions = []*karasuv1.Prediction{{Configuration: size}} // a forecast would rest on the doubted runs
	}
	if answer.GetScaling() != nil {
		answer.Scaling.ChosenNodes = 0
	}
	forgetFirstPrediction(answer)
	answer.WithoutOthers = nil
	return true, nil
}

// withholdSweep removes the size that a sweep names for a job in doubt. Its forecasts stay.
func (s *Service) withholdSweep(ctx context.Context, answer *karasuv1.SweepResponse) error {
	_, isInDoubt, err := s.sizeToKeep(ctx, doubted{job: answer.GetTarget().GetJob(), doubts: answer.GetDoubts(), goal: rationale.GoalOf("", answer.GetScaling().GetMinEfficiency())})
	if !isInDoubt {
		return err
	}
	answer.Answer, answer.Choice = nil, nil
	if curve := answer.GetScaling(); curve != nil {
		curve.ChosenNodes, curve.MinEfficiency = 0, 0
	}
	return nil
}

// markSearch notes whether a search's incumbent is only a suggestion. The state may be nil.
func (s *Service) markSearch(ctx context.Context, state *karasuv1.SearchState) (err error) {
	if settings := state.GetSettings(); settings != nil {
		_, state.InDoubt, err = s.sizeToKeep(ctx, doubted{job: settings.GetWorkload().GetJob(), doubts: state.GetDoubts(), goal: rationale.GoalOfSearch(settings), named: state.GetIncumbent().GetConfiguration()})
	}
	return err
}

// markSearches is [Service.markSearch] for a list, whose states lack their doubts.
func (s *Service) markSearches(ctx context.Context, states []*karasuv1.SearchState) error {
	for _, state := range states {
		job := state.GetSettings().GetWorkload().GetJob()
		kept, err := s.KeptSizes(ctx, job)
		if err != nil {
			return err
		}
		_, state.InDoubt = kept[job]
	}
	return nil
}

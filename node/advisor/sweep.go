package advisor

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/node/internal/choice"
	"github.com/karasu-project/karasu/optimizer/deadline"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// Sweep predicts a job's runtime on many configurations and, with a deadline, says which is the best.
// With the default method, that is what [Advisor.Recommend] answers. Errors are those of [Advisor.Predict].
func (a *Advisor) Sweep(ctx context.Context, req *karasuv1.SweepRequest) (*karasuv1.SweepResponse, error) {
	req, err := a.withSearchTarget(ctx, req)
	if err != nil {
		return nil, err
	}
	seconds := req.GetDeadlineSeconds()
	switch {
	case seconds == 0 && req.GetConfidence() != 0:
		return nil, badInput("confidence", "needs a deadline")
	case seconds != 0:
		if err := deadline.Validate(seconds, cmp.Or(req.GetConfidence(), confident)); err != nil {
			return nil, err
		}
	}
	nodes, err := sweepNodes(req.GetNodes())
	if err != nil {
		return nil, err
	}
	f, err := a.forecast(ctx, req.GetTarget(), req.GetMachineTypes(), nodes, seconds)
	if err != nil {
		return nil, err
	}
	var answer *karasuv1.DeadlineAnswer
	if seconds != 0 {
		if answer, err = a.answerDeadline(ctx, req, f); err != nil {
			return nil, err
		}
	}
	scaling, err := a.sweepScaling(ctx, req, f, answer)
	if err != nil {
		return nil, err
	}
	return &karasuv1.SweepResponse{Target: f.target, Basis: f.basis, Predictions: f.predictions, Answer: answer, Scaling: scaling}, nil
}

// answerDeadline chooses among a sweep's predictions, and adds what is to be known of the choice to its notes.
func (a *Advisor) answerDeadline(ctx context.Context, req *karasuv1.SweepRequest, f *predictions) (*karasuv1.DeadlineAnswer, error) {
	picked, err := a.pickInSweep(ctx, req, f)
	if err != nil {
		return nil, err
	}
	chosen := f.predictions[picked.choice]
	if veto := chosen.GetVeto(); veto != "" {
		f.basis.Notes = append(f.basis.Notes, "the job's history rules out all of these configurations: "+veto)
	} else if f.job != nil {
		f.basis.Notes = append(f.basis.Notes, f.job.backtestNote(f.options[picked.choice].Configuration)...)
	}
	isSure := func(p *karasuv1.RuntimePrediction) bool {
		return p.GetVeto() == "" && p.GetProbabilityOfMeetingDeadline() >= picked.confidence
	}
	answer := &karasuv1.DeadlineAnswer{DeadlineSeconds: req.GetDeadlineSeconds(), Confidence: picked.confidence, Met: isSure(chosen), Choice: chosen}
	for _, p := range f.predictions {
		if isSure(p) {
			answer.Qualified++
		}
	}
	if picked.safe >= 0 {
		answer.Safe = f.predictions[picked.safe]
	}
	return answer, nil
}

// withSearchTarget gives a request without a deadline that of its job's search, as in a recommendation.
func (a *Advisor) withSearchTarget(ctx context.Context, req *karasuv1.SweepRequest) (*karasuv1.SweepRequest, error) {
	if req.GetDeadlineSeconds() != 0 {
		return req, nil
	}
	q, err := a.newQuestion(ctx, &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: req.GetTarget().GetJob()}, Confidence: req.GetConfidence()}, nil)
	if err != nil || q.settings.GetTargetSeconds() == 0 {
		return req, err
	}
	out := proto.CloneOf(req)
	out.DeadlineSeconds, out.Confidence = q.settings.GetTargetSeconds(), q.settings.GetConfidence()
	return out, nil
}

// pick is the answer of a sweep, as indices of its predictions. safe is -1 if the choice is safe enough.
type pick struct {
	choice, safe int
	// confidence is the probability from which a size counts as meeting the deadline.
	confidence float64
}

// pickInSweep chooses among a sweep's predictions. It adds the recommended sizes to a default sweep that lacks them.
func (a *Advisor) pickInSweep(ctx context.Context, req *karasuv1.SweepRequest, f *predictions) (pick, error) {
	allowed := slices.DeleteFunc(indices(len(f.options)), func(i int) bool { return f.predictions[i].GetVeto() != "" })
	if f.target.GetMethod() != "" || len(allowed) == 0 {
		return f.pickByForecast(req, allowed), nil
	}
	found, err := a.recommendInSweep(ctx, req, f, allowed)
	if err != nil {
		return pick{}, err
	}
	if len(found.ranking.options) == 0 || f.job != nil && found.ranking.options[0].forecast == nil {
		return f.pickByForecast(req, allowed), nil
	}
	if f.job == nil {
		f.basis.Notes = append(f.basis.Notes, found.model.firstSweepNotes()...)
	}
	picked := pick{safe: -1, confidence: found.model.requiredConfidence()}
	if picked.choice, err = a.indexIn(ctx, f, found.ranking.options[0], req.GetDeadlineSeconds()); err != nil || found.safe == nil {
		return picked, err
	}
	picked.safe, err = a.indexIn(ctx, f, *found.safe, req.GetDeadlineSeconds())
	return picked, err
}

// recommendInSweep answers a sweep's question as a recommendation: among the allowed sizes if the user
// listed any, and else among the default ones.
func (a *Advisor) recommendInSweep(ctx context.Context, req *karasuv1.SweepRequest, f *predictions, allowed []int) (*answer, error) {
	workload := wire.FromWorkload(f.workload)
	if f.job != nil {
		workload = f.job.settings.GetWorkload()
	}
	ask := func(among []*karasuv1.Configuration) (*answer, error) {
		q, err := a.newQuestion(ctx, &karasuv1.SearchSettings{
			Workload: workload, Solo: f.target.GetSolo(), Configurations: among,
			TargetSeconds: req.GetDeadlineSeconds(), Confidence: req.GetConfidence(),
		}, nil)
		if err != nil {
			return nil, err
		}
		q.firstOnly = true
		return a.answer(ctx, q)
	}
	if listsNone := len(req.GetMachineTypes())+len(req.GetNodes()) == 0; listsNone {
		// An infrastructure may have no default candidates. Any other error recurs below.
		if found, err := ask(nil); err == nil {
			return found, nil
		}
	}
	var swept []*karasuv1.Configuration
	for _, i := range allowed {
		swept = append(swept, wire.FromConfiguration(f.options[i].Configuration))
	}
	return ask(swept)
}

// firstSweepNotes say why the choice for a job without a completed run may not be the sweep's cheapest row.
func (ev *evaluation) firstSweepNotes() []string {
	notes := ev.retryNotes()
	if ev.foresight.obstacle != "" {
		notes = append(notes, "the choice is that of recommend, which does not rely on these runtimes: "+ev.foresight.obstacle)
	}
	return notes
}

// indexIn returns the index of an option among a sweep's predictions. It adds one if there is none.
func (a *Advisor) indexIn(ctx context.Context, f *predictions, o option, limit float64) (int, error) {
	if i := slices.IndexFunc(f.options, func(x deadline.Option) bool { return x.Configuration == o.Configuration }); i >= 0 {
		return i, nil
	}
	added := len(f.options)
	if f.job != nil {
		return added, f.addOption(o, limit)
	}
	one, err := a.forecast(ctx, f.target, []string{o.Configuration.MachineType}, []int{o.Configuration.ScaleOut}, limit)
	if err != nil {
		return 0, err
	}
	f.options, f.predictions = append(f.options, one.options[0]), append(f.predictions, one.predictions[0])
	return added, nil
}

// pickByForecast chooses among the allowed predictions, or among all if none is allowed.
func (f *predictions) pickByForecast(req *karasuv1.SweepRequest, allowed []int) pick {
	seconds, confidence := req.GetDeadlineSeconds(), cmp.Or(req.GetConfidence(), confident)
	objective := search.CoreHours
	if slices.ContainsFunc(f.options, func(o deadline.Option) bool { return o.USDPerHour > 0 }) {
		objective = search.Cost
	}
	offers := make([]choice.Offer, len(f.options))
	for i := range f.options {
		o, p := &f.options[i], f.predictions[i]
		c := search.Candidate{
			Configuration: o.Configuration, Resources: model.Resources{VCPUs: o.VCPUs},
			USDPerHour: o.USDPerHour, DriverUSDPerHour: o.DriverUSDPerHour, MinimumSeconds: o.MinimumSeconds,
		}
		offers[i] = choice.Offer{
			LogObjective: c.ExpectedLogObjective(objective, &search.Prediction{LogMean: o.Runtime.LogMedian, LogSD: o.Runtime.Scale}),
			Chance:       o.Probability(seconds), Bar: cmp.Or(req.GetConfidence(), likelierThanNot), Overrun: p.GetRuntimeSeconds() / seconds,
		}
	}
	if len(allowed) == 0 {
		fastest := slices.MinFunc(indices(len(offers)), func(i, k int) int { return cmp.Compare(offers[i].Overrun, offers[k].Overrun) })
		return pick{choice: fastest, safe: -1, confidence: confidence}
	}
	best := choice.Rank(offers, allowed)[0]
	return pick{choice: best, safe: choice.Safe(offers, allowed, offers[best].Chance, confidence), confidence: confidence}
}

// sweepNodes are the scale-outs of a sweep, rising.
func sweepNodes(asked []uint32) ([]int, error) {
	out := make([]int, 0, len(asked))
	for _, n := range asked {
		if err := predict.ValidateScaleOut(int(n)); err != nil {
			return nil, badInput("nodes", fmt.Sprintf("must be between 1 and %d: %d", model.MaxScaleOut, n))
		}
		out = append(out, int(n))
	}
	slices.Sort(out)
	return slices.Compact(out), nil
}

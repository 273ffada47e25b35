package advisor

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/node/advisor/advice"
	"github.com/karasu-project/karasu/node/advisor/choice"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/rationale"
	"github.com/karasu-project/karasu/optimizer/deadline"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// Sweep is [Advisor.SweepFor] for a job that is not in production.
func (a *Advisor) Sweep(ctx context.Context, req *karasuv1.SweepRequest) (*karasuv1.SweepResponse, error) {
	return a.SweepFor(ctx, nil, req)
}

// SweepFor predicts a job's runtime on many configurations and, with a deadline or a job's goal, says which is the best.
// With the default method, that is what [Advisor.Recommend] answers. A job in doubt gets only the forecasts. Errors are those
// of [Advisor.Predict].
func (a *Advisor) SweepFor(ctx context.Context, standing rationale.Standing, req *karasuv1.SweepRequest) (*karasuv1.SweepResponse, error) {
	q, err := a.questionOfSweep(ctx, req)
	if err != nil {
		return nil, err
	}
	wanted, seconds := q.goal, q.goal.Deadline
	switch {
	case seconds == 0 && req.GetConfidence() != 0:
		return nil, badInput("confidence", "needs a deadline")
	case seconds != 0:
		if err := deadline.Validate(seconds, cmp.Or(req.GetConfidence(), confident)); err != nil {
			return nil, err
		}
	}
	nodes := wanted.Listed.ScaleOuts()
	if err := checkSweepNodes(nodes); err != nil {
		return nil, err
	}
	f, err := a.forecast(ctx, req.GetTarget(), a.sweepTypes(q), nodes, seconds)
	if err != nil {
		return nil, err
	}
	f.follow(wanted.Goal)
	f.basis.Notes = append(f.basis.Notes, q.changeCaveats()...)
	out := &karasuv1.SweepResponse{Target: f.target, Basis: f.basis, Goal: advice.Goal(wanted.In(f.unit())), CostUnit: string(f.unit())}
	switch {
	case seconds != 0:
		out.Answer, err = a.answerDeadline(ctx, req, f)
	case !wanted.Inherited():
	case f.job == nil || f.target.GetMethod() != "":
		f.basis.Notes = append(f.basis.Notes, "no size is chosen for the job's goal; karasu recommend names one")
	case wanted.IsStudy():
		f.basis.Notes = append(f.basis.Notes, advice.StudyCaveats(wanted.Goal, q.tuned.GetStatus())...)
		out.Scaling, err = a.studyInSweep(ctx, req, f)
	default:
		out.Choice, err = a.bestInSweep(ctx, req, f)
	}
	if err == nil && out.GetScaling() == nil {
		out.Scaling, err = a.sweepScaling(ctx, f, cmp.Or(out.GetAnswer().GetChoice(), out.GetChoice()))
	}
	if err != nil {
		return nil, err
	}
	if usd := cmp.Or(out.GetAnswer().GetChoice(), out.GetChoice()).GetCostUsd(); wanted.BudgetUSD > 0 && usd > wanted.BudgetUSD {
		f.basis.Notes = append(f.basis.Notes, "a run on the chosen size is expected to exceed the budget, at "+report.Dollars(usd))
	}
	out.Predictions = f.predictions
	if standing != nil && standing.Rule(proposalOfSweep(out)).IsInDoubt() {
		out.Answer, out.Choice = nil, nil
		if curve := out.GetScaling(); curve != nil {
			curve.ChosenNodes, curve.MinEfficiency = 0, 0
		}
	}
	return out, nil
}

func proposalOfSweep(s *karasuv1.SweepResponse) (p rationale.Proposal) {
	if chosen := cmp.Or(s.GetAnswer().GetChoice(), s.GetChoice()); chosen != nil {
		p.Size = &karasuv1.Configuration{MachineType: chosen.GetMachineType(), ScaleOut: chosen.GetNodes()}
	}
	return p
}

// answerDeadline chooses among a sweep's predictions, and adds what is to be known of the choice to its notes.
func (a *Advisor) answerDeadline(ctx context.Context, req *karasuv1.SweepRequest, f *predictions) (*karasuv1.DeadlineAnswer, error) {
	picked, err := a.pickInSweep(ctx, req, f)
	if err != nil {
		return nil, err
	}
	chosen := f.predictions[picked.choice]
	if veto := chosen.GetVeto(); veto != "" {
		f.basis.Notes = append(f.basis.Notes, "the job's history rules out even the chosen size: "+veto)
	} else if f.job != nil {
		size := f.options[picked.choice].Configuration
		f.basis.Notes = slices.Concat(f.basis.Notes, f.job.backtestNote(size), f.job.job.Option(size).Caveats())
	}
	if f.job != nil && f.job.job.SearchForTimelySize() != "" {
		f.basis.Notes = append(f.basis.Notes, f.job.job.SearchForTimelySize())
	}
	isSure := func(p *karasuv1.RuntimePrediction) bool {
		return p.GetVeto() == "" && p.GetProbabilityOfMeetingDeadline() >= picked.confidence
	}
	answer := &karasuv1.DeadlineAnswer{DeadlineSeconds: f.goal.Deadline, Confidence: picked.confidence, Met: isSure(chosen), Choice: chosen}
	for _, p := range f.predictions {
		if isSure(p) {
			answer.Qualified++
		}
	}
	if picked.safe >= 0 && f.gap.Bounded() {
		answer.Safe = f.predictions[picked.safe]
	}
	return answer, nil
}

// sweepSettings returns what a sweep states, as the settings of a recommendation.
func sweepSettings(req *karasuv1.SweepRequest, w *karasuv1.Workload) *karasuv1.SearchSettings {
	return &karasuv1.SearchSettings{
		Workload: w, Solo: req.GetTarget().GetSolo(), MachineTypes: req.GetMachineTypes(), ScaleOuts: req.GetNodes(),
		TargetSeconds: req.GetDeadlineSeconds(), Confidence: req.GetConfidence(),
	}
}

func (a *Advisor) questionOfSweep(ctx context.Context, req *karasuv1.SweepRequest) (question, error) {
	t := req.GetTarget()
	w := &karasuv1.Workload{Job: t.GetJob(), Infrastructure: t.GetInfrastructure(), Framework: t.GetFramework(), Algorithm: t.GetAlgorithm()}
	return a.newQuestion(ctx, sweepSettings(req, w), nil)
}

// sweepTypes returns the machine types that a sweep states, or else those of its goal if one sweep can compare them.
func (a *Advisor) sweepTypes(q question) []string {
	stated, listed := q.stated.Listed.MachineTypes, q.goal.Listed.Types()
	where := q.search.GetSettings().GetWorkload().GetInfrastructure()
	isOtherKind := func(name string) bool {
		return a.Catalog.Accelerated(where, name) != a.Catalog.Accelerated(where, listed[0])
	}
	if len(stated) > 0 || len(listed) > maxSweepTypes || slices.ContainsFunc(listed, isOtherKind) {
		return stated
	}
	return listed
}

// firstAnswer answers settings as a recommendation of which only the first option is needed.
func (a *Advisor) firstAnswer(ctx context.Context, s *karasuv1.SearchSettings) (*answer, error) {
	q, err := a.newQuestion(ctx, s, nil)
	if err != nil {
		return nil, err
	}
	q.firstOnly, q.isPrediction = true, true
	return a.answer(ctx, q)
}

// studyInSweep returns the curve of the recommendation for a job whose goal is a parallel efficiency.
func (a *Advisor) studyInSweep(ctx context.Context, req *karasuv1.SweepRequest, f *predictions) (*karasuv1.Scaling, error) {
	found, err := a.firstAnswer(ctx, sweepSettings(req, f.job.settings.GetWorkload()))
	if err != nil {
		return nil, err
	}
	f.noteReservations(found)
	return found.scaling, nil
}

// bestInSweep returns the prediction of the recommendation for a goal without a deadline, or nil if there is none.
func (a *Advisor) bestInSweep(ctx context.Context, req *karasuv1.SweepRequest, f *predictions) (*karasuv1.RuntimePrediction, error) {
	found, err := a.recommendInSweep(ctx, req, f)
	if found == nil {
		return nil, err
	}
	i, err := a.indexIn(ctx, f, found.ranking.options[0])
	if err != nil {
		return nil, err
	}
	return f.predictions[i], nil
}

// follow sets a sweep's goal, and removes the sizes that it does not list. If none would remain, it rules them out instead.
func (f *predictions) follow(g goal.Goal) {
	f.goal = g
	f.applyBudget(0)
	isListed := func(o deadline.Option) bool { return g.Listed.Admits(o.Configuration) }
	anyListed := slices.ContainsFunc(f.options, isListed)
	for i, o := range slices.Backward(f.options) {
		if !anyListed {
			f.predictions[i].Veto = "the job's search does not list it"
		} else if !isListed(o) {
			f.options, f.predictions = slices.Delete(f.options, i, i+1), slices.Delete(f.predictions, i, i+1)
		}
	}
}

// applyBudget judges the predictions from an index on by the goal's budget too, if the job's own model made them.
func (f *predictions) applyBudget(from int) {
	if f.goal.BudgetUSD > 0 && f.job != nil && f.target.GetMethod() == "" {
		advice.JudgeByLimits(f.job.job.Within(f.goal.Limits), f.predictions[from:])
	}
}

// allowed returns the indices of the predictions that neither the job's history nor its goal rules out.
func (f *predictions) allowed() []int {
	return slices.DeleteFunc(indices(len(f.options)), func(i int) bool { return f.predictions[i].GetVeto() != "" })
}

// pick is the answer of a sweep, as indices of its predictions. safe is -1 if the choice is safe enough.
type pick struct {
	choice, safe int
	// confidence is the probability from which a size counts as meeting the deadline.
	confidence float64
}

// pickInSweep chooses among a sweep's predictions. It adds the recommended sizes to a default sweep that lacks them.
func (a *Advisor) pickInSweep(ctx context.Context, req *karasuv1.SweepRequest, f *predictions) (pick, error) {
	found, err := a.recommendInSweep(ctx, req, f)
	if found == nil {
		return f.pickByForecast(), err
	}
	if f.job == nil {
		f.basis.Notes = append(f.basis.Notes, found.model.firstSweepNotes()...)
	}
	picked := pick{safe: -1, confidence: found.model.requiredConfidence()}
	if picked.choice, err = a.indexIn(ctx, f, found.ranking.options[0]); err != nil || found.safe == nil {
		return picked, err
	}
	picked.safe, err = a.indexIn(ctx, f, *found.safe)
	return picked, err
}

// recommendInSweep answers a sweep's question as a recommendation: among the allowed sizes if the user
// listed any, and else among the job's. It returns nil if that names no size with a forecast.
func (a *Advisor) recommendInSweep(ctx context.Context, req *karasuv1.SweepRequest, f *predictions) (found *answer, err error) {
	allowed := f.allowed()
	if f.target.GetMethod() != "" || len(allowed) == 0 {
		return nil, nil
	}
	s := sweepSettings(req, wire.FromWorkload(f.workload))
	if f.job != nil {
		s.Workload = f.job.settings.GetWorkload()
	}
	if listsNone := len(req.GetMachineTypes())+len(req.GetNodes()) == 0; listsNone {
		// An infrastructure may have no default candidates. Any other error recurs below.
		found, _ = a.firstAnswer(ctx, s)
	}
	if found == nil {
		s.MachineTypes, s.ScaleOuts = nil, nil
		for _, i := range allowed {
			s.Configurations = append(s.Configurations, wire.FromConfiguration(f.options[i].Configuration))
		}
		found, err = a.firstAnswer(ctx, s)
	}
	if err != nil || len(found.ranking.options) == 0 || f.job != nil && found.ranking.options[0].forecast == nil {
		return nil, err
	}
	f.noteReservations(found)
	return found, nil
}

// noteReservations adds what the runs leave open about the answer that a sweep repeats.
func (f *predictions) noteReservations(found *answer) {
	f.basis.Notes = append(f.basis.Notes, report.OpenQuestions(found.unmeasuredNeighbours, found.closeCall)...)
}

// firstSweepNotes say why the choice for a job without a completed run may not be the sweep's cheapest row.
func (ev *evaluation) firstSweepNotes() []string {
	notes := ev.retryNotes()
	const independent = "the choice is that of recommend, which does not rely on these runtimes"
	switch {
	case ev.foresight.obstacle == "":
	case ev.foresight.outlook != nil: // the sweep has named the gap
		notes = append(notes, independent)
	default:
		notes = append(notes, independent+": "+ev.foresight.obstacle)
	}
	return notes
}

// indexIn returns the index of an option among a sweep's predictions. It adds one if there is none.
func (a *Advisor) indexIn(ctx context.Context, f *predictions, o option) (int, error) {
	if i := slices.IndexFunc(f.options, func(x deadline.Option) bool { return x.Configuration == o.Configuration }); i >= 0 {
		return i, nil
	}
	added, limit := len(f.options), f.goal.Deadline
	if f.job != nil {
		err := f.addOption(o, limit)
		f.applyBudget(added)
		return added, err
	}
	one, err := a.forecast(ctx, f.target, []string{o.Configuration.MachineType}, []int{o.Configuration.ScaleOut}, limit)
	if err != nil {
		return 0, err
	}
	f.options, f.predictions = append(f.options, one.options[0]), append(f.predictions, one.predictions[0])
	return added, nil
}

func (f *predictions) hasPrices() bool {
	return slices.ContainsFunc(f.options, func(o deadline.Option) bool { return o.USDPerHour > 0 })
}

// unit returns that of the predictions' costs.
func (f *predictions) unit() goal.Unit {
	switch {
	case f.hasPrices():
		return goal.USD
	case f.job == nil:
		return goal.CoreHours
	}
	sizes := make([]search.Candidate, len(f.options))
	for i := range sizes {
		sizes[i].Configuration = f.options[i].Configuration
	}
	return f.job.unitAmong(sizes)
}

// pickByForecast chooses among the allowed predictions, or among all if none is allowed.
func (f *predictions) pickByForecast() pick {
	if !f.goal.Tunable() || f.goal.BudgetUSD > 0 {
		f.basis.Notes = append(f.basis.Notes, "the choice is the cheapest size within the deadline; karasu recommend follows the job's whole goal")
	}
	allowed, seconds, confidence := f.allowed(), f.goal.Deadline, cmp.Or(f.goal.Confidence, confident)
	objective := search.CoreHours
	if f.hasPrices() {
		objective = search.Cost
	}
	offers := make([]choice.Offer, len(f.options))
	for i := range f.options {
		o, p := &f.options[i], f.predictions[i]
		c := search.Candidate{
			Configuration: o.Configuration, Resources: model.Resources{VCPUs: o.VCPUs},
			USDPerHour: o.USDPerHour, DriverUSDPerHour: o.DriverUSDPerHour, MinimumSeconds: o.MinimumSeconds,
		}
		if f.job != nil {
			c.BillingFactor = f.job.job.BillingFactor(o.Configuration)
		}
		offers[i] = choice.Offer{
			LogObjective: c.ExpectedLogObjective(objective, &search.Prediction{LogMean: o.Runtime.LogMedian, LogSD: o.Runtime.Scale}),
			Chance:       o.Probability(seconds), Bar: cmp.Or(f.goal.Confidence, likelierThanNot), Overrun: p.GetRuntimeSeconds() / seconds,
		}
	}
	if len(allowed) == 0 {
		fastest := slices.MinFunc(indices(len(offers)), func(i, k int) int { return cmp.Compare(offers[i].Overrun, offers[k].Overrun) })
		return pick{choice: fastest, safe: -1, confidence: confidence}
	}
	best := choice.Rank(offers, allowed)[0]
	return pick{choice: best, safe: choice.Safe(offers, allowed, offers[best].Chance, confidence), confidence: confidence}
}

func checkSweepNodes(asked []int) error {
	for _, n := range asked {
		if err := predict.ValidateScaleOut(n); err != nil {
			return badInput("nodes", fmt.Sprintf("must be between 1 and %d: %d", model.MaxScaleOut, n))
		}
	}
	return nil
}

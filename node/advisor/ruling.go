package advisor

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/advisor/advice"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// This file turns a ranking and a job's standing into the one answer that every outlet shows.

// ruled is a ranking with the decision on it.
type ruled struct {
	// answer has only the parts that still hold after the decision.
	*answer
	ruling   rationale.Ruling
	decision *karasuv1.Answer
	// isSetAside is true if the ranking is only what the runs suggest, because they are in doubt or no size can be named.
	isSetAside bool
	// outgrown is why the job cannot complete on the first size of the ranking, or "".
	outgrown string
}

// rule decides what becomes of a ranking. The standing may be nil.
func (found *answer) rule(q question, standing rationale.Standing) ruled {
	ev, proposal := found.model, found.proposal(q)
	var r rationale.Ruling
	if standing != nil {
		r = standing.Rule(proposal)
	}
	if r.Replaces() {
		return found.replacedBy(r, proposal.Size)
	}

	// The job's runs can also leave it without a size of the ranking.
	var outgrown string
	if len(found.ranking.options) > 0 {
		first := found.ranking.options[0].Configuration
		outgrown = cmp.Or(ev.job.WhyTooSmall(first), advice.OutgrownStudy(ev.goal, q.tuned.GetStatus(), first, q.settings.GetWorkload().GetInputBytes()))
	}
	withoutSize := func(reason karasuv1.AnswerReason) ruled {
		r.Reason, r.Size = reason, nil
		return ruled{answer: found, ruling: r, decision: r.Answer(proposal.Size), isSetAside: true, outgrown: outgrown}
	}
	switch {
	case report.IsMixed(found.review.analysis): // even the latest size may be another program's
		return withoutSize(karasuv1.AnswerReason_ANSWER_REASON_MIXED_JOB)
	case outgrown != "":
		return withoutSize(karasuv1.AnswerReason_ANSWER_REASON_OUTGROWN)
	case found.scaling != nil && ev.neverCompleted(): // the ranking is only that of a typical program, and a script still needs a size
		r.Reason, r.Size = karasuv1.AnswerReason_ANSWER_REASON_NEVER_COMPLETED, cmp.Or(r.ScriptSize, ev.latestSize())
		r.IsInScript = r.ScriptSize != nil
		return found.replacedBy(r, proposal.Size)
	case proposal.Size == nil:
		return withoutSize(karasuv1.AnswerReason_ANSWER_REASON_NO_CANDIDATE)
	}
	return found.accepted(r, proposal.Size)
}

// proposal returns what the ranking advises a client that can only set a size.
func (found *answer) proposal(q question) rationale.Proposal {
	ev := found.model
	p := rationale.Proposal{
		Stated: q.baseline, TargetSeconds: ev.goal.Deadline,
		IsOfSearch: found.concluded != nil || found.scaling != nil, ListsSizes: !q.stated.Listed.IsZero(),
		AddsMemory:      found.review.analysis.GetAdvice().GetAction() == report.ActionAddMemory,
		FollowsFailures: ev.neverCompleted() || ev.whyOutgrown() != "",
	}
	for _, o := range found.ranking.options {
		p.Others = append(p.Others, wire.FromConfiguration(o.Configuration))
	}
	if len(p.Others) > 0 {
		p.Size, p.Others = p.Others[0], p.Others[1:]
	}
	if analysis := found.review.analysis; analysis != nil { // the ranking has a first size even if that gives no advice
		p.Size = report.SizeOfPoint(report.SizeOnly(analysis).GetAdvice().GetProposed())
	}
	return p
}

// accepted returns the ranking with the size of its own proposal first.
func (found *answer) accepted(r rationale.Ruling, size *karasuv1.Configuration) ruled {
	ev, rest := found.model, *found
	rest.ranking = found.ranking.without(r.Unavailable)
	if c := jobs.Configuration(size); len(rest.ranking.options) == 0 || rest.ranking.options[0].Configuration != c {
		rest.ranking = rest.ranking.ledBy(found.optionOn(size))
		rest.safe, rest.review.backtest = nil, report.SizeOnly(found.review.analysis).GetAdvice().GetBacktest()
	}
	first, analysis := rest.ranking.options[0].message(), found.review.analysis
	d := &karasuv1.Answer{Action: karasuv1.AnswerAction_ANSWER_ACTION_USE, Prediction: first, Reason: found.reason(), Notes: r.Notes}
	if ev.goal.Limited() {
		d.RequiredProbability = ev.admittingConfidence()
	}
	switch {
	case report.ReleasesIdleWorkers(analysis):
		d.Action, d.Prediction, d.Fixed = karasuv1.AnswerAction_ANSWER_ACTION_RELEASE_IDLE, report.PredictionOfPoint(analysis.GetAdvice().GetProposed()), first
	case analysis != nil && !report.ProposesChange(analysis), analysis == nil && proto.Equal(size, ev.sizeInUse().GetConfiguration()):
		d.Action = karasuv1.AnswerAction_ANSWER_ACTION_KEEP
	}
	return ruled{answer: &rest, ruling: r, decision: d}
}

// reason names what has put the first option first.
func (found *answer) reason() karasuv1.AnswerReason {
	switch {
	case found.model.lacksEvidence():
		return karasuv1.AnswerReason_ANSWER_REASON_NO_EVIDENCE
	case found.scaling != nil:
		return karasuv1.AnswerReason_ANSWER_REASON_EFFICIENCY
	case found.review.analysis != nil:
		return karasuv1.AnswerReason_ANSWER_REASON_ANALYSIS
	case found.concluded != nil:
		return karasuv1.AnswerReason_ANSWER_REASON_SEARCH_RESULT
	}
	return karasuv1.AnswerReason_ANSWER_REASON_RANKING
}

// replacedBy returns the ranking under a ruling that names another size, or none. It lists the parts that it keeps, so
// that nothing which argues for the suggested size can outlive that.
func (found *answer) replacedBy(r rationale.Ruling, suggested *karasuv1.Configuration) ruled {
	rest := &answer{
		model: found.model, credits: found.credits, sources: found.sources, caveats: found.caveats, scaling: found.scaling,
		stopped: cmp.Or(found.concluded, found.stopped), review: review{ruledOut: found.review.ruledOut}, ranking: found.ranking,
	}
	out := ruled{answer: rest, ruling: r, decision: r.Answer(suggested)}
	if !r.IsInDoubt() {
		rest.alone, rest.ranking = found.alone, found.ranking.without(r.Unavailable).ledBy(found.optionOn(r.Size))
		out.decision.Prediction = rest.ranking.options[0].message()
		if r.HasIdleCores() { // the other forecasts assume that the job uses its cores
			rest.alone, rest.review, rest.ranking.options, rest.ranking.front = nil, review{}, rest.ranking.options[:1], nil
			out.decision.Suggested = nil
		}
		return out
	}
	out.isSetAside, rest.ranking.front = true, nil // the answer has no forecast, which would rest on the doubted runs
	if found.scaling != nil {
		rest.scaling = proto.CloneOf(found.scaling)
		rest.scaling.ChosenNodes = 0
	}
	if analysis := found.review.analysis; analysis != nil { // a format needs the Spark properties of the size that the job keeps
		ev := found.model
		rest.review.analysis, _ = advice.InDoubt(ev.job, analysis.GetAdvice().GetProposed(), ev.past.runs, r.Production)
		rest.review.analysis.CostBasis = analysis.GetCostBasis()
	}
	return out
}

// optionOn describes any size, with the forecast that the ranking has for it.
func (found *answer) optionOn(size *karasuv1.Configuration) option {
	ev, c := found.model, jobs.Configuration(size)
	if at := slices.IndexFunc(found.ranking.options, func(o option) bool { return o.Configuration == c }); at >= 0 {
		return found.ranking.options[at]
	}
	if candidate := candidateIndex(ev.problem, c); candidate >= 0 && found.review.analysis == nil {
		return ev.option(candidate)
	}
	return ev.proposed(c, c.MachineType)
}

// without returns the ranking without the options on some machine types.
func (r ranking) without(machineTypes []string) ranking {
	r.options = slices.DeleteFunc(slices.Clone(r.options), func(o option) bool {
		return slices.ContainsFunc(machineTypes, func(name string) bool { return strings.EqualFold(name, o.Configuration.MachineType) })
	})
	return r
}

// hasPresentSize reports whether the job's latest run shows how it runs in production.
func (ev *evaluation) hasPresentSize() bool { return ev.job.Runs() > 0 && !ev.job.Latest.Trial }

// sizeInUse returns the prediction for the size that the user names, or else for the job's present one, or nil.
func (ev *evaluation) sizeInUse() *karasuv1.Prediction {
	if stated := ev.prediction(ev.compared); stated != nil || !ev.hasPresentSize() || ev.job.CurrentIsAssumed() {
		return stated
	}
	return ev.prediction(ev.job.Current())
}

// whyOutgrown returns why the job can no longer complete on its present size, or "".
func (ev *evaluation) whyOutgrown() string {
	if !ev.hasPresentSize() {
		return ""
	}
	return cmp.Or(ev.job.WhyOutgrown(ev.job.Current()), ev.job.WhyFailing())
}

// latestSize returns the size of the job's latest run, which must exist.
func (ev *evaluation) latestSize() *karasuv1.Configuration {
	return wire.FromConfiguration(ev.past.job.LatestRun().Configuration)
}

// predictions returns those of the response. The first has the size that a script gets.
func (r ruled) predictions() (advised, suggested []*karasuv1.Prediction) {
	ranked := messages(r.ranking.options)
	switch kept := r.decision.GetPrediction(); {
	case !r.isSetAside:
		return ranked, nil
	case kept != nil:
		return []*karasuv1.Prediction{kept}, ranked
	}
	return nil, ranked
}

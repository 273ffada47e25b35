package handover

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Standing is all that an answer must know of a job beside its runs. Its zero value lets every proposal stand.
type Standing struct {
	Doubts []*karasuv1.Doubt
	// Present is the job's settled baseline in production, and Own the size that it has without its search. Usual is that of its
	// search's baseline or of its imported runs. Any may be nil.
	Present, Own, Usual *karasuv1.Configuration
	// Kept is the size that a doubt would leave the job on. It has none if the job has neither a baseline nor a search.
	Kept Decision
	// TargetSeconds is as for [Interim].
	TargetSeconds float64

	// Next is the decision for the job's next karasu run. It has no size unless the job's search has a result.
	Next Decision
	// Search may be nil. Result is the best size that production can take from it, or nil.
	Search *karasuv1.SearchState
	Result *karasuv1.Configuration
	// Script is nil unless the job has been searched on Slurm.
	Script *karasuv1.PresentScript

	Production Production
	// HasOwnBaseline is true if the job's user, and not its search, has chosen the baseline of its karasu run.
	HasOwnBaseline bool
	// Lost is the size on which the search's result has failed its probation, or nil. AwaitsRun is true until the job
	// has completed on its present baseline.
	Lost      *karasuv1.Configuration
	AwaitsRun bool

	// Unavailable are the machine types that the client has found to be gone, and Refused those that Slurm has refused.
	Unavailable, Refused []string
	// SecondChoice is the job's best size on none of them, or nil.
	SecondChoice *karasuv1.Configuration

	// Request is the advice on the job's memory and time limit, or nil.
	Request *karasuv1.RequestAdvice
	// IdleOn is the size of a job without a search if Request names fewer cores, and otherwise nil.
	IdleOn *karasuv1.Configuration
	// IsSweep is true if the job has only tasks with different parameters, so that no size can be ranked.
	IsSweep bool
}

// Rule implements [rationale.Standing]. Every answer that names a job's size goes through these steps.
func (s Standing) Rule(p rationale.Proposal) rationale.Ruling {
	script := presentScript{s.Script}
	inScript := script.sizeBeside(p.Size)

	// 1. A script that asks for other resources than in its search keeps its request, since nothing has measured those.
	if size := script.departureFrom(p.Size); size != nil {
		return s.keep(Decision{Baseline{Size: size}, rationale.Own, rationale.Departed}, size)
	}

	// 2. A job in doubt keeps its size. No doubt concerns an answer that follows from failures.
	if kept, isInDoubt := s.inDoubt(p, inScript); isInDoubt && !p.FollowsFailures {
		r := s.keep(kept, inScript)
		r.Reason = karasuv1.AnswerReason_ANSWER_REASON_IN_DOUBT
		return r
	}

	// 3. So does one that leaves most of its cores idle. The forecasts for fewer assume that it uses them, and only its user can edit its request.
	if s.IdleOn != nil && !p.ListsSizes && !p.FollowsFailures {
		return rationale.Ruling{Reason: karasuv1.AnswerReason_ANSWER_REASON_IDLE_CORES, Size: s.IdleOn}
	}

	// 4. So does a job whose search must not be followed, if the question is about that search.
	next := s.withScript(p.Size, inScript)
	r := rationale.Ruling{Size: p.Size, ScriptSize: inScript, Production: s.describe(next)}
	switch {
	case next.overrides() && s.objectionConcerns(p, next):
		r = s.keep(next, inScript)
	case next.overrides() && r.Production != nil:
		r.Production.Overrides = false
	}

	// 5. A machine type that is gone gives way to the second choice.
	r = s.avoidGoneTypes(p, r)
	if r.Objection != rationale.None || r.Size == nil {
		return r
	}

	// 6. karasu run puts an edited script on probation. Nobody watches a job that is submitted with an answer, so
	// that keeps its size until it has run.
	if inScript != nil && script.isEditedSince(s.Production) {
		r.Reason, r.Size, r.IsInScript = karasuv1.AnswerReason_ANSWER_REASON_EDITED_SCRIPT, inScript, true
		return r
	}

	// 7. The size must suit the script's time limit and its bill.
	if suited := script.suit(r.Size); !proto.Equal(suited, r.Size) {
		r.Reason, r.Size = karasuv1.AnswerReason_ANSWER_REASON_SCRIPT_LIMITS, suited
	}
	if s.Script != nil || p.IsOfSearch {
		r.Notes = slices.Concat(s.notesOfLoss(r.Size), s.notesOfShrinking(r.Size, inScript))
	}
	return r
}

// keep returns the ruling for a decision with an objection. The size in the present script, which may be nil, is
// preferred to the one that the daemon last saw there.
func (s Standing) keep(d Decision, inScript *karasuv1.Configuration) rationale.Ruling {
	isInScript := inScript != nil && d.Origin == rationale.Own
	if isInScript {
		d.Size = inScript
	}
	r := rationale.Ruling{
		Reason: karasuv1.AnswerReason_ANSWER_REASON_OBJECTION, Size: d.Size, Objection: d.Objection, IsInScript: isInScript, Production: d.Message(),
	}
	if d.Objection == rationale.Lost {
		r.Notes = []string{s.describeLoss() + "; if its size was not the cause, use karasu tune resume"}
	}
	return r
}

// inDoubt reports whether the job's doubts decide a proposal, and returns the size that the job then keeps.
func (s Standing) inDoubt(p rationale.Proposal, inScript *karasuv1.Configuration) (kept Decision, _ bool) {
	other := cmp.Or(p.Stated, s.Usual)
	move := rationale.Move{Own: cmp.Or(s.Present, inScript, s.Own, other), Named: p.Size}
	if !rationale.InDoubt(s.Doubts, move) {
		return kept, false
	}
	kept = s.Kept
	switch lacksSize := kept.Settled() == nil; {
	case lacksSize && inScript != nil:
		kept = Decision{Baseline{Size: inScript}, rationale.Own, kept.Objection}
	case lacksSize && other != nil:
		kept = Decision{Baseline{Size: other}, rationale.Kept, kept.Objection}
	case lacksSize && (kept.Size == nil || p.TargetSeconds > 0): // otherwise, it is the size that karasu run has chosen
		if interim := Interim(s.Doubts, cmp.Or(s.Result, p.Size), cmp.Or(p.TargetSeconds, s.TargetSeconds)); interim.Size != nil {
			kept = interim
		}
	case kept.Origin.FollowsSearch(): // the doubts allow its search's result, but not the answer to this question
		kept.Origin = rationale.Kept
	}
	kept.Objection = cmp.Or(kept.Objection, rationale.Doubtful)
	return kept, true
}

// withScript returns the decision on the job, once the size in its present script is known. Until the job runs, the
// daemon knows at most the size that its search last saw there.
func (s Standing) withScript(proposed, inScript *karasuv1.Configuration) Decision {
	next := s.Next
	if inScript == nil {
		return next
	}
	isResized, isKnown := presentScript{s.Script}.isResized(proposed)
	missesNewSize := isResized && next.Objection == rationale.None
	missesReversal := isKnown && !isResized && next.Objection == rationale.Resized
	lacksOwnSize := next.Origin.FollowsSearch() && (len(s.Production) == 0 || next.Objection != rationale.None)
	if next.Size != nil && !missesNewSize && !missesReversal && !lacksOwnSize {
		return next
	}
	objection := ObjectionTo(s.Search, s.Production, false, int(inScript.GetScaleOut()))
	if isResized {
		objection = cmp.Or(objection, rationale.Resized)
	}
	if confirmsNext := objection == rationale.None && next.Origin.FollowsSearch(); confirmsNext {
		next.Objection = rationale.None
		return next
	}
	return Decide(Facts{Own: inScript, Search: &Search{Result: s.Result, Objection: objection}})
}

// describe returns what the job's next karasu run gets, or nil.
func (s Standing) describe(next Decision) *karasuv1.ProductionSize {
	if s.HasOwnBaseline {
		return s.Next.Message()
	}
	isStudy := s.Search.GetSettings().GetMinEfficiency() > 0
	followsResult := next.Origin == rationale.Result || next.Origin == rationale.Nearest || isStudy && !next.overrides()
	if script := (presentScript{s.Script}); followsResult && script.hasLimitsOn(s.Result) {
		if suited := script.suit(s.Result); !proto.Equal(suited, next.Size) {
			next.Size, next.Origin = suited, rationale.Nearest
			if proto.Equal(suited, s.Result) {
				next.Origin = rationale.Result
			}
		}
	}
	return next.Message()
}

// objectionConcerns reports whether an objection to the job's search also concerns a proposal. Other advice for a tuned job stays visible.
func (s Standing) objectionConcerns(p rationale.Proposal, next Decision) bool {
	switch {
	case p.ListsSizes && p.Size.GetMachineType() != next.Size.GetMachineType():
		return false
	case p.IsOfSearch, s.Script != nil, !p.ListsSizes && (next.Objection == rationale.Uncompared || next.Objection == rationale.NoTrial):
		return true
	case s.Lost == nil, p.AddsMemory:
		return false
	}
	offersLostSize := p.Size.GetMachineType() == s.Lost.GetMachineType() && p.Size.GetScaleOut() <= s.Lost.GetScaleOut()
	return offersLostSize || s.AwaitsRun && !p.ListsSizes
}

// avoidGoneTypes keeps a ruling from naming a machine type that is gone, unless there is nothing else.
func (s Standing) avoidGoneTypes(p rationale.Proposal, r rationale.Ruling) rationale.Ruling {
	gone := slices.Concat(s.Unavailable, s.Refused)
	if !HasTypeAmong(r.Size, gone) {
		r.Unavailable = gone
		return r
	}
	ranked := slices.Concat([]*karasuv1.Configuration{p.Size}, p.Others)
	size := cmp.Or(slices.DeleteFunc(ranked, func(c *karasuv1.Configuration) bool { return HasTypeAmong(c, gone) })...)
	if !p.ListsSizes {
		size = cmp.Or(s.SecondChoice, size)
	}
	if size == nil {
		return r
	}
	cause := "the job cannot get that machine type any more"
	if !HasTypeAmong(r.Size, s.Unavailable) {
		cause = "Slurm has refused that machine type, which holds until a karasu run gets it again, or until karasu tune resume"
	}
	second := rationale.Ruling{
		Reason: karasuv1.AnswerReason_ANSWER_REASON_UNAVAILABLE, Size: size, Production: r.Production, Unavailable: gone,
		Caveat: fmt.Sprintf("%s would come first, but %s", report.Configuration(r.Size), cause),
	}
	if HasTypeAmong(report.ProductionConfiguration(r.Production), gone) {
		second.Production = &karasuv1.ProductionSize{MachineType: size.GetMachineType(), ScaleOut: size.GetScaleOut(), Origin: "its " + jobs.SecondChoice}
	}
	return second
}

// HasTypeAmong reports whether a size, which may be nil, is on one of some machine types.
func HasTypeAmong(size *karasuv1.Configuration, names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, size.GetMachineType()) })
}

package rationale

import (
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Standing is what is known of a job in production before any size is ranked. Package handover implements it.
type Standing interface {
	// Rule says what becomes of a ranking's first size. It does no input or output.
	Rule(Proposal) Ruling
}

// Proposal is what a ranking would advise, with the parts of its question that decide whether that stands.
type Proposal struct {
	// Size is the first of the ranking, or nil if that is empty. Others are the rest.
	Size   *karasuv1.Configuration
	Others []*karasuv1.Configuration
	// Stated is the size that the user names as the present one, or nil.
	Stated *karasuv1.Configuration
	// TargetSeconds is 0 if there is none.
	TargetSeconds float64
	// IsOfSearch is true if the size is the result of the job's search, or of a study.
	IsOfSearch bool
	// ListsSizes is true if the question restricts its answer to some machine types or sizes.
	ListsSizes bool
	// AddsMemory is true if the advice is to give the job more memory.
	AddsMemory bool
	// FollowsFailures is true if the job has never completed, or can no longer complete on its size.
	FollowsFailures bool
}

// Ruling is what a job's standing makes of a proposal. Its zero value lets the proposal stand.
type Ruling struct {
	// Reason is unspecified unless Size replaces the proposal. Size may then be nil.
	Reason karasuv1.AnswerReason
	Size   *karasuv1.Configuration
	// Objection is the one that has decided, if any.
	Objection Objection
	// ScriptSize is the size in the job's script, or nil. IsInScript is true if the job keeps that.
	ScriptSize *karasuv1.Configuration
	IsInScript bool
	// Production is nil unless the job has a search, or keeps a size because of a doubt.
	Production *karasuv1.ProductionSize
	// Unavailable are the machine types that the answer must not list.
	Unavailable []string
	// Caveat says how the answer departs from the question, or is "". Notes are as in the API's Answer.
	Caveat string
	Notes  []string
}

// Replaces reports whether the proposal does not stand.
func (r Ruling) Replaces() bool { return r.Reason != karasuv1.AnswerReason_ANSWER_REASON_UNSPECIFIED }

// IsInDoubt reports whether a doubt has decided.
func (r Ruling) IsInDoubt() bool { return r.Reason == karasuv1.AnswerReason_ANSWER_REASON_IN_DOUBT }

// HasIdleCores reports whether the advice on the job's request has taken the place of a ranking.
func (r Ruling) HasIdleCores() bool {
	return r.Reason == karasuv1.AnswerReason_ANSWER_REASON_IDLE_CORES
}

// Answer returns the answer of a ruling that replaces a suggested size, which may be nil. It has no forecast.
func (r Ruling) Answer(suggested *karasuv1.Configuration) *karasuv1.Answer {
	a := &karasuv1.Answer{
		Action: karasuv1.AnswerAction_ANSWER_ACTION_USE, Prediction: &karasuv1.Prediction{Configuration: r.Size},
		Reason: r.Reason, Suggested: suggested, Objection: string(r.Objection), IsInScript: r.IsInScript, Notes: r.Notes,
	}
	// After a lost run, the job returns to its own size from another.
	isOwn := r.IsInScript || r.Objection != None || r.Reason == karasuv1.AnswerReason_ANSWER_REASON_NEVER_COMPLETED || r.HasIdleCores()
	switch {
	case r.Size == nil:
		a.Action, a.Prediction = karasuv1.AnswerAction_ANSWER_ACTION_NONE, nil
	case isOwn && r.Objection != Lost && !Origin(r.Production.GetOrigin()).IsInterim():
		a.Action = karasuv1.AnswerAction_ANSWER_ACTION_KEEP
	}
	return a
}

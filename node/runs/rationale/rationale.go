// Package rationale names the reasons for a job's size in production. Package handover decides them, and
// answers and reports read them.
package rationale

import karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"

// Origin says what kind of size a job has, as a phrase for its user.
type Origin string

// The origins.
const (
	Unknown       Origin = ""
	Stated        Origin = "the size that its command states"
	Own           Origin = "its own size"
	Kept          Origin = "the size that it has in production"
	Result        Origin = "the result of the job's search"
	Nearest       Origin = "the nearest size to its search's result that suits its request"
	Enlarged      Origin = "a larger size from the job's search, whose result would be late"
	LargestTrial  Origin = "the size of its largest completed trial"
	Imported      Origin = "the size of its imported runs"
	BestCompleted Origin = "the best size on which it has completed"
	// A job in doubt that has no size of its own gets one of these two, or none.
	Suggested        Origin = "the size that its runs suggest"
	LargestCompleted Origin = "the largest size on which it has completed, since its first trial has missed its target"
	// AsWritten is no decision, but the answer for a Slurm job that is only measured.
	AsWritten Origin = "the request in its script"
)

// Objection is why a job keeps its own size. The values are part of the API.
type Objection string

// The objections.
const (
	None       Objection = ""
	NoTrial    Objection = "no-trial"
	Doubtful   Objection = "doubtful"
	Unfinished Objection = "unfinished"
	Lost       Objection = "lost"
	// Uncompared keeps a job on its search's baseline for good. Its runs there may then lead its user to move it.
	Uncompared Objection = "uncompared"
	// Resized applies only if there is no other objection. See IsResized in package handover.
	Resized Objection = "resized"
	// Departed is known only to clients. The daemon sees the size of such a script as one that its user has stated.
	Departed Objection = "departed"
)

// clauses are for users.
var clauses = map[Objection]string{
	NoTrial:    "no trial of the job's search has completed",
	Doubtful:   "the job's runs are in doubt",
	Unfinished: "the job's study is unfinished",
	Lost:       "a production run on the result of the job's search was lost",
	Uncompared: "the job's search ended before it could measure its baseline, which may be better",
	Resized:    "the size in the job's script has changed since its last karasu search run",
	Departed:   "the job's script now asks for other resources than in its search",
}

// Clause returns the objection in words that can follow "because".
func (o Objection) Clause() string { return clauses[o] }

// ObjectionIn returns that of a decision, which may be nil.
func ObjectionIn(p *karasuv1.ProductionSize) Objection {
	return Objection(p.GetObjectionKind())
}

// ReplacesAnswer reports whether a job's size in production leads an answer, in place of its search's result. That is so
// if the result may well be worse. After other objections, it is only not applied.
func ReplacesAnswer(p *karasuv1.ProductionSize) bool {
	return p.GetOverrides() && (p.GetAfterLostRun() || ObjectionIn(p) == Uncompared)
}

// FollowsSearch reports whether the size has just been taken from the job's search.
func (o Origin) FollowsSearch() bool { return o == Result || o == Nearest || o == Enlarged }

// IsInterim reports whether Karasu has chosen the size for a job in doubt.
func (o Origin) IsInterim() bool { return o == Suggested || o == LargestCompleted }

// Package handover decides which size a job has in production, whether it is submitted by karasu run or with the settings of
// karasu recommend. [Decide] has the rules, and [Standing.Rule] applies them to an answer. For a Slurm script, [Request] says which sizes fit its time limit and its bill, and
// what time and memory they get. The package does no input or output.
package handover

import (
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Baseline is the size from which a job is tuned.
type Baseline struct {
	// Size is nil while it is unknown.
	Size *karasuv1.Configuration
	// FromSearch is true if the job's search has chosen the size. AwaitsSearch is true if it would have, but for an objection.
	FromSearch, AwaitsSearch bool
	// IsInterim is true if the size is that of [Interim].
	IsInterim bool
	// EnlargedForSeconds is the [Search.TargetSeconds] for which the size replaces a result that would be late, or 0.
	EnlargedForSeconds float64
}

// Settled returns the size unless it is an interim one. That shows nothing about the job, even after runs on it.
func (b Baseline) Settled() *karasuv1.Configuration {
	if b.IsInterim {
		return nil
	}
	return b.Size
}

// Facts are all that a decision depends on. Any size may be nil.
type Facts struct {
	// Present is the baseline so far.
	Present Baseline
	// Requested is a size that the job's command did not have before. Unless IsStated is true, it is only a default, as in a script.
	Requested *karasuv1.Configuration
	IsStated  bool
	// Own is the size that the job has without its search.
	Own *karasuv1.Configuration
	// LargestTrial is the largest size on which a trial has completed, and Imported the size of the job's imported runs.
	LargestTrial, Imported *karasuv1.Configuration
	// BestCompleted is the best size on which the job has completed, and that its command can apply. Interim is zero unless the job is
	// in doubt. These two and Imported are read only if a decision without them has no settled size.
	BestCompleted *karasuv1.Configuration
	Interim       Decision
	// Possible are the sizes that the job's command can request, and PossibleBefore those of its previous run. nil is all.
	Possible, PossibleBefore *karasuv1.PossibleSizes
	Events
	// Search is nil if the job has none with a result that it can apply. It is read only if [Facts.NeedsSearch] is true.
	Search *Search
}

// Events are what has happened to a job in production.
type Events struct {
	// HasOnlyDefault is true if the job is about to run on a size that its user has neither stated nor run it on so far.
	HasOnlyDefault bool
	// IsCondemned is true if the job must leave its search's result ([Production.Condemns]), and HasFallenBack once it has.
	IsCondemned, HasFallenBack bool
	// EndsWithLoss is true if the latest run was lost on the present baseline.
	EndsWithLoss bool
	// HasNewTrial is true if the search has gone on since the latest run, and HasNewVersion if that was for other work.
	HasNewTrial, HasNewVersion bool
}

// Search is what a job's search has found.
type Search struct {
	// Result is nil only with an objection.
	Result    *karasuv1.Configuration
	IsStudy   bool
	Objection rationale.Objection
	// TargetSeconds is how long a trial may have taken, if its size is to finish the next run in time. It is 0 if the result has met that.
	TargetSeconds float64
	// Measured are the result and the sizes that could replace it. They are needed only with a target.
	Measured []Measured
}

// Decision is a job's baseline with its reasons.
type Decision struct {
	Baseline
	Origin rationale.Origin
	// Objection is why the job should not get its search's result. A job without any other size may get it all the same.
	Objection rationale.Objection
}

// Decide applies the first of these rules that matches.
func Decide(f Facts) Decision {
	present, objection := f.present(), rationale.None
	if f.Search != nil {
		objection = f.Search.Objection
	}
	switch {
	// 1. A size that the user states wins.
	case f.Requested != nil && f.IsStated:
		return Decision{present, rationale.Stated, objection}

	// 2. A job that has lost a run to its search's result returns to its fallback.
	case f.IsCondemned && present.FromSearch:
		size, origin := f.Fallback()
		return Decision{Baseline{Size: size}, origin, rationale.Lost}

	// 3. A job in doubt without a size of its own gets that of its imported runs in production, or else an interim one.
	// If there is none, it keeps any on which it runs already.
	case f.Interim.Objection != rationale.None && present.Settled() == nil && f.Own == nil:
		switch {
		case f.Imported != nil:
			return Decision{Baseline{Size: f.Imported, AwaitsSearch: f.Search != nil}, rationale.Imported, objection}
		case f.Interim.Size == nil && present.Size != nil:
			return Decision{present, rationale.Kept, f.Interim.Objection}
		}
		return f.Interim

	// 4. A job in production keeps its baseline, unless its search has news for it, to which there is no objection.
	case !f.starts() && !f.leavesInterimSize() && (objection != rationale.None || !f.followsSearch()):
		if present.FromSearch {
			present.Size = nearestPossible(present.Size, f.Possible)
		}
		return Decision{present, f.originOfKept(present), objection}

	// 5. After an objection, a job starts on its own size, if it has one.
	case objection != rationale.None && f.Own != nil:
		return Decision{Baseline{Size: f.Own, AwaitsSearch: objection != rationale.Uncompared}, rationale.Own, objection}

	// 6. A job in doubt never gets its search's result as such, since that trial may be the false one.
	case objection == rationale.Doubtful:
		return Decision{Baseline{Size: present.Settled(), AwaitsSearch: true}, rationale.Own, objection}

	// 7. Any other gets its search's result, or the nearest size that is possible and in time.
	case f.Search != nil && f.Search.Result != nil:
		baseline, origin := f.fromResult()
		return Decision{baseline, origin, objection}

	// 8. Without a result, it gets its own size, its imported size, its best completed size or its largest trial.
	case present.Size != nil && !f.leavesInterimSize():
		return Decision{present, rationale.Own, objection}
	case f.Own != nil:
		return Decision{Baseline{Size: f.Own, AwaitsSearch: true}, rationale.Own, objection}
	case f.Imported != nil:
		return Decision{Baseline{Size: f.Imported}, rationale.Imported, objection}
	case f.BestCompleted != nil:
		return Decision{Baseline{Size: f.BestCompleted, AwaitsSearch: true}, rationale.BestCompleted, objection}
	case f.LargestTrial != nil:
		return Decision{Baseline{Size: f.LargestTrial, AwaitsSearch: true}, rationale.LargestTrial, objection}
	}
	return Decision{Objection: objection}
}

// Fallback returns the size to which a job returns from its search's result. It may be nil.
func (f Facts) Fallback() (*karasuv1.Configuration, rationale.Origin) {
	if f.Own != nil {
		return f.Own, rationale.Own
	}
	return f.LargestTrial, rationale.LargestTrial
}

// NeedsSearch reports whether the size may depend on [Facts.Search], which takes time to evaluate.
func (f Facts) NeedsSearch() bool {
	return f.starts() || f.isWaiting() || f.hasNews() || f.present().EnlargedForSeconds > 0
}

func (f Facts) present() Baseline {
	if f.Requested != nil {
		return Baseline{Size: f.Requested}
	}
	return f.Present
}

func (f Facts) starts() bool { return f.present().Size == nil || f.HasOnlyDefault }

// leavesInterimSize reports whether the doubt about a job without a search's result has ended.
func (f Facts) leavesInterimSize() bool { return f.present().IsInterim && f.BestCompleted != nil }

// isWaiting reports whether the job takes any result to which there is no objection.
func (f Facts) isWaiting() bool {
	hasFallenBack := f.HasFallenBack && f.Requested == nil
	return hasFallenBack || f.HasNewVersion || f.present().AwaitsSearch
}

// hasNews reports whether the reasons for a baseline from the job's search may have changed.
func (f Facts) hasNews() bool {
	return f.present().FromSearch && (f.HasNewTrial || !offerSameBaselines(f.Possible, f.PossibleBefore))
}

// followsSearch reports whether a job in production starts again from its search's result.
func (f Facts) followsSearch() bool {
	s := f.Search
	if s == nil {
		return false
	}
	enlargedFor := f.present().EnlargedForSeconds
	hasMoreTime := enlargedFor > 0 && (s.TargetSeconds == 0 || s.TargetSeconds > enlargedFor)
	wasImpossible := !proto.Equal(nearestPossible(s.Result, f.PossibleBefore), s.Result)
	// Any other job seeks the lowest cost, and tuning uses its new trials by itself.
	needsNews := s.IsStudy || f.EndsWithLoss || wasImpossible
	return f.isWaiting() || hasMoreTime || f.hasNews() && needsNews
}

func (f Facts) originOfKept(kept Baseline) rationale.Origin {
	if !kept.FromSearch && proto.Equal(kept.Size, f.Own) {
		return rationale.Own
	}
	return rationale.Kept
}

func (f Facts) fromResult() (Baseline, rationale.Origin) {
	s := f.Search
	size := nearestPossible(s.Result, f.Possible)
	if timely := s.inTime(size); !proto.Equal(timely, size) {
		return Baseline{Size: timely, FromSearch: true, EnlargedForSeconds: s.TargetSeconds}, rationale.Enlarged
	}
	if !proto.Equal(size, s.Result) {
		return Baseline{Size: size, FromSearch: true}, rationale.Nearest
	}
	return Baseline{Size: size, FromSearch: true}, rationale.Result
}

// overrides reports whether an objection has kept the job from its search's result.
func (d Decision) overrides() bool {
	return d.Size != nil && d.Objection != rationale.None && !d.Origin.FollowsSearch()
}

// Message returns the decision as the API states it, or nil if it has no size.
func (d Decision) Message() *karasuv1.ProductionSize {
	if d.Size == nil {
		return nil
	}
	return &karasuv1.ProductionSize{
		MachineType: d.Size.GetMachineType(), ScaleOut: d.Size.GetScaleOut(), Origin: string(d.Origin),
		Objection: d.Objection.Clause(), ObjectionKind: string(d.Objection),
		Overrides: d.overrides(), AfterLostRun: d.Objection == rationale.Lost,
	}
}

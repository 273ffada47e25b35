package searches

import (
	"cmp"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/versions"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// CommandEvent is what the client's present command means for its search.
type CommandEvent int

// The events.
const (
	// CommandAccepted lets the search go on as it is.
	CommandAccepted CommandEvent = iota
	// CommandChanged needs [Search.RemeasureCommand].
	CommandChanged
	// CommandChangedAgain outdates the trials of a pending remeasurement, and needs [Search.RemeasureAgain].
	CommandChangedAgain
	// CommandReverted outdates them too, and needs [Search.WithdrawRemeasurement].
	CommandReverted
	// CommandRevertedLate outdates the trials of a check that a limit has ended, and needs [Search.WithdrawCheck].
	CommandRevertedLate
)

// Remeasurement returns nil unless the search is measuring its job again. It must not be modified.
func (s *Search) Remeasurement() *karasuv1.StoredRemeasurement { return s.Check.GetRemeasurement() }

// Suspicion returns the cause of the search's check.
func (s *Search) Suspicion() versions.Suspicion { return versions.Suspicion(s.Check.GetSuspicion()) }

// ObserveCommand compares the client's command with the one that the search's trials ran. hasNewRuns is true if a pending
// remeasurement has a trial.
func (s *Search) ObserveCommand(hasNewRuns bool) CommandEvent {
	terms, pending := s.logbook.GetTerms(), s.Remeasurement()
	command := terms.GetChangedCommand()
	isKnown := command == s.Check.GetState().GetCommand() || command == "" && pending == nil
	changesIDsAgain := s.edit().mayBeOfIDs() && pending.GetBegunAgain()
	variesByItself := s.edit() == ofDates || changesIDsAgain
	undoesEdit := command == "" && s.storedLogbook.GetTerms().GetChangedCommand() != ""
	switch {
	case !s.hasClient, s.State() == Waiting: // a trial that is in progress still runs the earlier command
	case undoesEdit && s.wasCutShort():
		return CommandRevertedLate
	case isKnown:
		s.logbook.Outline = terms.GetOutline()
	case pending == nil:
		if s.mayRemeasure() {
			return CommandChanged
		}
	case command == "" && s.Suspicion() == versions.Command:
		return CommandReverted
	case hasNewRuns && variesByItself:
		s.adoptCommand() // a command that differs in every call must still make progress
	default:
		return CommandChangedAgain
	}
	return CommandAccepted
}

// mayRemeasure keeps a command that differs in every call from exceeding the limit on trials, and from using it up on checks.
func (s *Search) mayRemeasure() bool {
	if s.edit() == ofWork && s.mayRenewCount() {
		return true
	}
	hasVariedHarmlessly := s.Check.GetState().GetCommand() != "" && s.CheckOutcome() != versions.Changed
	waitsForResult := !s.Result.Stopped && (hasVariedHarmlessly || s.edit() == ofDates)
	return s.hasTrialLeft() && !waitsForResult
}

// adoptCommand makes the client's command that of the check.
func (s *Search) adoptCommand() {
	if s.edit() == ofWork {
		s.renewCount(len(s.logbook.GetTrials()))
	}
	s.editCheck().State.Command = s.logbook.GetTerms().GetChangedCommand()
	s.logbook.Outline = s.logbook.GetTerms().GetOutline()
}

// editCheck returns the check for a change. The stored form of the search may share the old one.
func (s *Search) editCheck() *karasuv1.StoredCheck {
	s.Check = proto.CloneOf(s.Check)
	return s.Check
}

// OlderResult is the best size of a job's older runs, which may be zero, and the sizes that decided it.
type OlderResult struct {
	Size     model.Configuration
	Deciding []model.Configuration
}

// Restart is what a new search takes the place of.
type Restart struct {
	// Standing is the search that the job has followed so far, or nil.
	Standing *karasuv1.Search
	// Replaced are the marks of stored trials, and Deleted the trials that the command has deleted to read their output again.
	Replaced []uint64
	Deleted  []*karasuv1.Run
}

// RemeasureRestart begins to measure the job of a new search again.
func (s *Search) RemeasureRestart(restart Restart, older OlderResult) {
	s.remeasure(versions.Restart, s.CreatedUnixMillis, cmp.Or(restart.Standing, s.encode()), older)
	s.Check.Remeasurement.ReplacedTrials, s.Check.ReplacedTrials = restart.Replaced, restart.Deleted
}

// RemeasureCommand begins to measure the job again with the client's command.
func (s *Search) RemeasureCommand(now time.Time, older OlderResult) {
	s.remeasure(versions.Command, wire.FromTime(now), s.encode(), older)
	s.Check.Remeasurement.OnlyDates = s.edit() == ofDates
	s.adoptCommand()
}

func (s *Search) remeasure(cause versions.Suspicion, sinceUnixMillis float64, standing *karasuv1.Search, older OlderResult) {
	pending := &karasuv1.StoredRemeasurement{
		Standing: proto.CloneOf(&karasuv1.Search{
			Settings: standing.GetSettings(), Stated: standing.GetStated(), SoloSettings: standing.GetSoloSettings(), TargetOnRequest: standing.GetTargetOnRequest(),
			CreatedUnixMillis: standing.GetCreatedUnixMillis(), Result: cmp.Or(standing.GetResult(), new(karasuv1.SearchResult)), Outgoing: true,
		}),
		Deciding: jobs.FromConfigurations(older.Deciding), LoggedTrials: uint32(len(s.logbook.GetTrials())),
	}
	if older.Size != (model.Configuration{}) {
		pending.Result = wire.FromConfiguration(older.Size)
	}
	s.Check = &karasuv1.StoredCheck{Suspicion: string(cause), SinceUnixMillis: sinceUnixMillis, Remeasurement: pending}
	s.EndCheck(versions.Pending, "")
	s.Result, s.halt = Result{}, nil
}

// RemeasureAgain begins a pending remeasurement anew with the client's command, and sets its trials so far aside.
func (s *Search) RemeasureAgain(now time.Time, trials []model.Run) {
	check := s.editCheck()
	pending := check.GetRemeasurement()
	check.SinceUnixMillis = wire.FromTime(now)
	pending.LoggedTrials = uint32(len(s.logbook.GetTrials()))
	pending.BegunAgain = len(trials) > 0 && s.edit().mayBeOfIDs()
	pending.OnlyDates = pending.GetOnlyDates() && s.edit() == ofDates
	s.adoptCommand()
	s.SetAside = append(s.SetAside, trials...)
	s.Result, s.halt = Result{}, nil
}

// WithdrawRemeasurement returns to the result from before a changed command, and sets that command's trials aside.
func (s *Search) WithdrawRemeasurement(trials []model.Run) {
	s.decodeResult(s.Remeasurement().GetStanding().GetResult())
	s.WithdrawCheck(trials)
}

// WithdrawCheck forgets the check of a changed command, and sets that command's trials aside.
func (s *Search) WithdrawCheck(trials []model.Run) {
	s.SetAside = append(s.SetAside, trials...)
	s.Check, s.logbook.Outline, s.logbook.TrialsBeforeChange = nil, s.logbook.GetTerms().GetOutline(), 0
}

// Refute takes the older trials out of the count, as far as the new ones have shown them to be of other work.
func (s *Search) Refute(compared versions.Remeasurement) {
	earlier := int(s.Remeasurement().GetLoggedTrials())
	switch {
	case compared.OnlyDates: // each day's input may take another time
	case compared.ExceedsNoise():
		s.resetCount(earlier)
		s.logbook.TrialsBeforeChange = cmp.Or(s.logbook.GetTrialsBeforeChange(), uint32(earlier))
	default:
		s.renewCount(earlier)
	}
}

// IsStoppedByUser reports whether the user has made the best size so far the result.
func (s *Search) IsStoppedByUser() bool { return s.halt != nil && s.halt.reason == "" }

// HasReachedLimit reports whether the limit on trials or on their cost has halted the search during this request.
func (s *Search) HasReachedLimit() bool { return s.halt != nil && s.halt.isAtLimit }

// reopenCheck lets a changed command be measured again if a limit has cut that short, and some terms raise a limit.
func (s *Search) reopenCheck(terms *karasuv1.TrialTerms) {
	before := s.logbook.GetTerms()
	raisesLimit := terms.GetMaxRuns() > before.GetMaxRuns() || terms.GetMaxCostUsd() > before.GetMaxCostUsd() || maxCoreHours(terms) > maxCoreHours(before)
	isSameCommand := terms.GetChangedCommand() == s.Check.GetState().GetCommand()
	if s.wasCutShort() && isSameCommand && raisesLimit {
		s.Check = nil
		s.logbook.Outline = &karasuv1.CommandOutline{Scripts: terms.GetOutline().GetScripts()} // the count goes on
	}
}

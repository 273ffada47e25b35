package searches

import (
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/versions"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// maxCommandHashBytes bounds the hash of a changed command.
const maxCommandHashBytes = 128

// CheckOutcome returns how the check of the job's older runs stands.
func (s *Search) CheckOutcome() versions.Outcome {
	return versions.Outcome(s.Check.GetState().GetOutcome())
}

// AwaitCheck notes the size that the check measures next, and how many of the search's trials that has so far.
func (s *Search) AwaitCheck(size model.Configuration, trials int, notice string) {
	s.EndCheck(versions.Pending, notice)
	s.Check.Awaited, s.Check.TrialsOnAwaited = wire.FromConfiguration(size), uint32(trials)
}

// ObserveCheck ends the claim of the awaited size once it has a further trial, which may have been imported.
func (s *Search) ObserveCheck(trialsOn func(model.Configuration) int) {
	if size := jobs.Configuration(s.Check.GetAwaited()); trialsOn(size) > int(s.Check.GetTrialsOnAwaited()) {
		remove(&s.RepeatClaims, size)
	}
}

// EndCheck stores the outcome of the check, with a line for users.
func (s *Search) EndCheck(outcome versions.Outcome, notice string) {
	check := proto.CloneOf(s.Check) // the stored form of the search may share it
	check.State = &karasuv1.WorkCheck{Outcome: string(outcome), Notice: notice, Command: check.GetState().GetCommand()}
	if check.GetRemeasurement() != nil {
		check.State.KnownChange = new(check.GetSuspicion())
	}
	check.Awaited, check.TrialsOnAwaited = nil, 0
	if ended := check.GetRemeasurement(); outcome == versions.Changed && ended != nil && !ended.GetOnlyDates() {
		s.logbook.TrialsBeforeVersion = new(ended.GetLoggedTrials())
	}
	if outcome != versions.Pending {
		check.ReplacedTrials, check.Remeasurement, s.logbook.TrialsBeforeChange = nil, nil, 0
	}
	s.Check = check
}

// DropCheck accepts the job's older runs without one.
func (s *Search) DropCheck() {
	s.Check, s.logbook.TrialsBeforeChange = nil, 0
	if terms := s.logbook.GetTerms(); terms != nil {
		terms.ChangedCommand = ""
	}
}

// FollowOtherVersion reopens the search with fresh default limits, because its runs so far no longer count.
func (s *Search) FollowOtherVersion() {
	s.resetCount(len(s.logbook.GetTrials()))
	s.logbook.TrialsBeforeVersion, s.logbook.TrialsBeforeChange = new(uint32(len(s.logbook.GetTrials()))), 0
	s.logbook.Terms, s.logbook.Outline, s.logbook.Failure = nil, nil, nil
	s.Check, s.halt, s.unavailable = nil, nil, nil
}

// ForgetTrials lets all of the search's limits begin again, because its runs are deleted.
func (s *Search) ForgetTrials() {
	s.FollowOtherVersion()
	s.logbook.Trials, s.logbook.TrialsBeforeVersion = claimedTrials(s.logbook), nil
}

// isChecking reports whether the search still uses older runs that it suspects.
func (l limits) isChecking() bool {
	check := l.state.GetCheck()
	return versions.Outcome(check.GetOutcome()) == versions.Pending && check.GetKnownChange() == ""
}

package searches

import "github.com/karasu-project/karasu/node/advisor/versions"

// edit is how a command differs from the latest one that was measured or checked.
type edit int

const (
	// ofWork is any change of the arguments or the scripts but those below.
	ofWork edit = iota
	// A script that calls Karasu may vary an ID or a date in every call.
	ofIDs
	ofDates
	// ofUnknownArguments is ofWork or ofIDs. The outlines of release 0.12.0 and earlier do not say which.
	ofUnknownArguments
)

func (s *Search) edit() edit {
	before, now := s.logbook.GetOutline(), s.logbook.GetTerms().GetOutline()
	switch {
	case now == nil: // stored terms may lack an outline
		return ofUnknownArguments
	case now.GetScripts() != before.GetScripts():
		return ofWork
	case now.GetText() == before.GetText():
		return ofDates
	case now.GetWork() == "", before.GetWork() == "":
		return ofUnknownArguments
	case now.GetWork() == before.GetWork():
		return ofIDs
	}
	return ofWork
}

func (e edit) mayBeOfIDs() bool { return e == ofIDs || e == ofUnknownArguments }

// CommandPhase says how the latest command of karasu search run relates to the runs behind the job's answers.
type CommandPhase int

// The phases.
const (
	// Measured commands made those runs, were found to take as long, or differ only in a date or an ID.
	Measured CommandPhase = iota
	// Remeasuring commands have trials of their own, which have not yet confirmed or replaced those runs.
	Remeasuring
	// Unmeasured commands were edited without a trial to spare, or a limit has ended their check.
	Unmeasured
)

// wasCutShort reports whether a limit has ended the check of a changed command.
func (s *Search) wasCutShort() bool {
	return s.Suspicion() == versions.Command && s.CheckOutcome() == versions.Undecided
}

// CommandPhase derives the phase from the search's check and from the terms of its latest client.
func (s *Search) CommandPhase() CommandPhase {
	changed := s.logbook.GetTerms().GetChangedCommand()
	wasChecked := changed == s.Check.GetState().GetCommand()
	switch {
	case s.Remeasurement() != nil:
		return Remeasuring
	case changed == "":
		return Measured
	case s.wasCutShort():
		return Unmeasured
	case wasChecked, s.edit() == ofDates, s.edit() == ofIDs:
		return Measured
	}
	return Unmeasured
}

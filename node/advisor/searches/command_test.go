package searches

import (
	"testing"
	"time"

	"github.com/karasu-project/karasu/node/advisor/versions"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestPhasesOfACommand(t *testing.T) {
	s := &Search{logbook: new(karasuv1.Logbook)}
	// call is a client without a trial to spare, unless its limit is the default. An empty hash is the measured command.
	call := func(hash, text, work string, hasDefaultLimit bool) func() {
		return func() {
			s.SetTerms(&karasuv1.TrialTerms{ChangedCommand: hash, Outline: &karasuv1.CommandOutline{Text: text, Work: work}, MaxRunsIsDefault: hasDefaultLimit})
			switch s.ObserveCommand(false) {
			case CommandAccepted:
			case CommandChanged:
				s.RemeasureCommand(time.Unix(1, 0), OlderResult{})
			case CommandChangedAgain:
				s.RemeasureAgain(time.Unix(2, 0), nil)
			case CommandReverted:
				s.WithdrawRemeasurement(nil)
			case CommandRevertedLate:
				s.WithdrawCheck(nil)
			}
		}
	}
	end := func(outcome versions.Outcome) func() { return func() { s.EndCheck(outcome, "") } }
	for _, step := range []struct {
		name  string
		event func()
		want  CommandPhase
	}{
		{"a search of release 0.12.0", call("", "a", "", true), Measured},
		{"an upgrade and a new date", call("1", "a", "A", true), Measured},
		{"a change that its outline cannot classify", call("2", "b", "B", true), Unmeasured},
		{"the first command", call("", "a", "A", true), Measured},
		{"a new ID", call("3", "a with an ID", "A", true), Measured},
		{"an edit beyond a stated limit", call("2", "b", "B", false), Unmeasured},
		{"the same with a new date", call("4", "b", "B", false), Unmeasured},
		{"the same with the default limit", call("4", "b", "B", true), Remeasuring},
		{"a further edit", call("5", "c", "C", true), Remeasuring},
		{"its reversal", call("", "a", "A", true), Measured},
		{"an edit", call("5", "c", "C", true), Remeasuring},
		{"equal runtimes", end(versions.Same), Measured},
		{"another edit", call("6", "d", "D", true), Remeasuring},
		{"a limit during its check", end(versions.Undecided), Unmeasured},
		{"the same with a new date", call("7", "d", "D", true), Unmeasured},
		{"its late reversal", call("", "a", "A", true), Measured},
		{"the edit again", call("6", "d", "D", true), Remeasuring},
		{"a last edit", call("8", "e", "E", true), Remeasuring},
		{"a new version", end(versions.Changed), Measured},
	} {
		step.event()
		var err error
		if s, err = decode(s.encode(), s.logbook); err != nil {
			t.Fatal(err)
		}
		if got := s.CommandPhase(); got != step.want {
			t.Fatalf("after %s, the phase is %d, want %d", step.name, got, step.want)
		}
	}
}

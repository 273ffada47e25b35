package searches

import (
	"errors"
	"math"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func nodes(n uint32) *karasuv1.Configuration {
	return &karasuv1.Configuration{MachineType: "batch", ScaleOut: n}
}

func TestEventsLeadToStatesThatSurviveStorage(t *testing.T) {
	s, four := &Search{logbook: new(karasuv1.Logbook)}, jobs.Configuration(nodes(4))
	log := func(id string, phase karasuv1.TrialPhase, size *karasuv1.Configuration) func() {
		return func() { s.LogTrial(&karasuv1.LoggedTrial{Id: id, Phase: phase, Configuration: size}) }
	}
	for _, step := range []struct {
		name  string
		event func()
		want  State
	}{
		{"a trial is claimed", log("a", karasuv1.TrialPhase_TRIAL_PHASE_CLAIMED, nodes(4)), Waiting},
		{"an earlier one on its size arrives", log("b", karasuv1.TrialPhase_TRIAL_PHASE_SETTLED, nodes(4)), Waiting},
		{"it gets another size", log("a", karasuv1.TrialPhase_TRIAL_PHASE_CLAIMED, nodes(6)), Waiting},
		{"it is withdrawn by its ID alone", log("a", karasuv1.TrialPhase_TRIAL_PHASE_WITHDRAWN, nil), Open},
		{"a limit is reached", func() { s.Halt("a limit", nil) }, Halted},
		{"a size is claimed by hand", func() { s.Claim(four, false) }, Waiting},
		{"it is abandoned", func() { s.Abandon(four) }, Open},
		{"no trial would pay", func() { s.Conclude(four, "enough") }, Concluded},
		{"a spare is claimed", func() { s.ClaimSpare(jobs.Configuration(nodes(8))) }, Concluded},
		{"a size is closed", func() { s.SetTerms(&karasuv1.TrialTerms{Unavailable: []*karasuv1.Configuration{nodes(2)}}) }, Concluded},
		{"it is opened", func() { s.SetTerms(new(karasuv1.TrialTerms)) }, Open},
	} {
		step.event()
		var err error
		if s, err = decode(s.encode(), s.logbook); err != nil {
			t.Fatal(err)
		}
		if s.State() != step.want {
			t.Fatalf("after %s, the state is %d, want %d", step.name, s.State(), step.want)
		}
	}
}

func TestBadTrialsAreRejected(t *testing.T) {
	for name, spoil := range map[string]func(*karasuv1.LoggedTrial){
		"":               func(*karasuv1.LoggedTrial) {},
		"no ID":          func(m *karasuv1.LoggedTrial) { m.Id = "" },
		"no phase":       func(m *karasuv1.LoggedTrial) { m.Phase = 9 },
		"no size":        func(m *karasuv1.LoggedTrial) { m.Configuration = nil },
		"a refund":       func(m *karasuv1.LoggedTrial) { m.Cost = -1 },
		"no number":      func(m *karasuv1.LoggedTrial) { m.Estimate = &karasuv1.TrialEstimate{Cost: math.NaN()} },
		"broken details": func(m *karasuv1.LoggedTrial) { m.Details = []byte("{") },
	} {
		m := &karasuv1.LoggedTrial{Id: "a", Phase: karasuv1.TrialPhase_TRIAL_PHASE_SETTLED, Configuration: nodes(2)}
		spoil(m)
		if err := checkTrial(m); errors.Is(err, model.ErrInvalid) != (name != "") {
			t.Errorf("%q: %v", name, err)
		}
	}
}

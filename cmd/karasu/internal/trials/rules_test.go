package trials

import (
	"cmp"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/meter"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// A scenario's first line is a goal and a command, whose sizes are 1 to 32 ranks. Each further line is a trial:
//
//	RANKS ENDING SECONDS [CPU WAIT OTHER] => what the rules make of it
//
// The last three are seconds on two cores. The expected text has the trial's kind, and whatever else is not empty.
var scenarios = map[string]string{
	"a quota ends the cluster": `runtime ./job {ranks}
		2 completed 100 => completed
		16 not-started 0 => not started; unavailable 8 16 32`,
	"a wrong command is tried on ever smaller sizes": `runtime ./job {ranks}
		16 failed 1 => not started; unavailable 16 32
		8 failed 1 => not started; unavailable 8 16 32
		4 failed 1 => not started; unavailable 4 8 16 32; error: the job did not start on 16xrank`,
	"a study allows for a master and its workers": `study ./job {ranks}
		1 failed 1 => not started; unavailable 1
		2 failed 1 => not started; unavailable 1 2 4 8 16 32; error: the job did not start on 2xrank`,
	"a program with fixed ranks": `study ./job {ranks}
		1 completed 100 => completed
		2 failed 50 => failed
		4 failed 50 => failed; futile: the job ran only on 1xrank`,
	"a study that only fails gets a control, and then ends": `study ./job {ranks}
		1 failed 50 => failed
		2 failed 50 => failed
		4 failed 50 => failed
		8 failed 50 => failed; control 16
		16 failed 50 => failed; futile: the job failed on all 5 sizes`,
	"three preemptions in a row": `runtime ./job {ranks}
		4 disrupted 50 => disrupted
		4 disrupted 50 => disrupted
		4 disrupted 50 => disrupted; error: 3 trials in a row were preempted`,
	"a script that only submits": `study ./job {ranks}
		1 completed 1 0.01 0 0 => too fast`,
	"a quick program is compared with twice its size": `study ./job {ranks}
		1 completed 1 1 0 0 => too fast; control 2`,
	"or with half of it": `runtime ./job {ranks}
		32 completed 1 2 0 0 => too fast; control 16`,
	"other work on a spare core costs no repeat": `study ./job {ranks}
		1 completed 20 20 0 20 => completed`,
	"a rival that passes raises no doubt": `study ./job {ranks}
		1 completed 40 20 20 60 => disturbed
		1 completed 20 20 0 0 => completed`,
	"a rival that stays is named": `study ./job {ranks}
		1 completed 40 20 20 60 => disturbed
		1 completed 40 20 20 60 => completed; doubt busy-machine
		2 completed 20 20 20 20 => completed; doubt busy-machine`,
	"a rival hides no cache": `study ./job {ranks}
		1 completed 190 96 94 280 => disturbed
		1 completed 24 24 0 0 => completed; doubt kept-work`,
	"a client is not disturbed": `study ./job {ranks}
		1 completed 100 2 8 190 => completed`,
}

func TestScenarios(t *testing.T) {
	for name, text := range scenarios {
		t.Run(name, func(t *testing.T) {
			lines := strings.Split(text, "\n")
			s := situationOf(t, strings.Fields(lines[0]))
			for _, line := range lines[1:] {
				given, want, _ := strings.Cut(line, " => ")
				if got := play(&s, trialOf(t, strings.Fields(given))); got != want && !(strings.Contains(want, ": ") && strings.HasPrefix(got, want)) {
					t.Errorf("%s\n gives %s", strings.TrimSpace(line), got)
				}
				if !reflect.DeepEqual(s.decide(), s.decide()) {
					t.Error("a decision has changed the situation")
				}
			}
		})
	}
}

func TestOnlyMoreBusyCoresOnTheLargerSizeConfirmAQuickTrial(t *testing.T) {
	for pair, want := range map[string]bool{
		"1 completed 1 1 0 0, 2 completed 0.55 1 0 0":     true,
		"2 completed 0.55 1 0 0, 1 completed 1 1 0 0":     true,
		"1 completed 3 1 2 5, 2 completed 1.6 1 2 2":      true,
		"1 completed 1 1 0 0, 2 completed 1 1 0 0":        false,
		"1 completed 2 1 0 0, 2 completed 1.05 1 0 0":     false,
		"1 completed 1 1.6 0 0, 2 completed 1 1.7 0 0":    false,
		"1 completed 1 1 0 0, 2 failed 0.55 1 0 0":        false,
		"1 completed 1 1 0 0, 2 completed 0.01 0.001 0 0": false,
	} {
		first, second, _ := strings.Cut(pair, ", ")
		if got := usesItsSize(trialOf(t, strings.Fields(first)), trialOf(t, strings.Fields(second))); got != want {
			t.Errorf("%s: it is believed: %t", pair, got)
		}
	}
}

func situationOf(t *testing.T, words []string) situation {
	t.Helper()
	launcher, err := wrapper.NewLauncher(words[1:], nil, nil, func(string) string { return "" })
	if err != nil {
		t.Fatal(err)
	}
	settings := &karasuv1.SearchSettings{Objective: words[0]}
	if words[0] == "study" {
		settings = &karasuv1.SearchSettings{MinEfficiency: 0.7}
	}
	s := newSituation(&karasuv1.SearchState{Settings: settings}, Terms{Launcher: launcher, Limits: Limits{Runs: 10, Parallel: 1}})
	s.review = &karasuv1.ReviewTrialsResponse{}
	for ranks := uint32(1); ranks <= 32; ranks *= 2 {
		s.review.Listed = append(s.review.Listed, &karasuv1.Configuration{MachineType: "rank", ScaleOut: ranks})
	}
	return s
}

func trialOf(t *testing.T, words []string) *trial {
	t.Helper()
	number := func(i int) float64 {
		n, err := strconv.ParseFloat(words[i], 64)
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	end := wrapper.Ending{Kind: wrapper.EndingKind(strings.ReplaceAll(words[1], "-", " ")), WallSeconds: number(2)}
	if len(words) > 3 {
		end.Local = &meter.Reading{CPUSeconds: number(3), WaitSeconds: number(4), OtherSeconds: number(5), CPUs: 2, Cores: 2}
	}
	return &trial{notes: notes{Configuration: model.Configuration{MachineType: "rank", ScaleOut: int(number(0))}}, ending: end}
}

// play stands for the runner and the daemon, and describes what the rules decide.
func play(s *situation, t *trial) string {
	t.Command = s.command
	s.trials = append(s.trials, t)
	kind, why := s.judge(t, nil, false)
	parts := []string{string(kind)}
	var err error
	switch t.Outcome = outcomes[kind]; {
	case kind == tooFast:
		t.awaitsSecond = s.secondSize(t).ScaleOut > 0
	case t.Outcome == 0:
		t.Phase, t.Disturbed = settled, kind == disturbed
		err = s.excuse(t, kind, why)
	default:
		for _, d := range s.doubtOfLoad(t) {
			parts = append(parts, "doubt "+string(d.Reason))
		}
		run := &karasuv1.Run{Configuration: wire.FromConfiguration(t.Configuration), Outcome: wire.FromOutcome(t.Outcome), RuntimeSeconds: t.ending.WallSeconds}
		t.Phase, s.state.Steps = settled, append(s.state.Steps, &karasuv1.SearchStep{Run: run})
		s.noteRun()
	}
	d := s.decide()
	if len(d.unavailable) > 0 {
		text := "unavailable"
		for _, c := range d.unavailable {
			text += fmt.Sprint(" ", c.GetScaleOut())
		}
		parts = append(parts, text)
	}
	if d.control != nil {
		parts = append(parts, "control "+strings.TrimSuffix(report.Configuration(d.control), "xrank"))
	}
	if d.futility.reason != "" {
		parts = append(parts, "futile: "+d.futility.reason)
	}
	if err = cmp.Or(err, d.obstacle); err != nil {
		parts = append(parts, "error: "+err.Error())
	}
	return strings.Join(parts, "; ")
}

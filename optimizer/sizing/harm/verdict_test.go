package harm

import (
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
)

// A size that spills looks like a peak. The next baseline run with the same input shows that it
// was none, and a slower version of the job weeks later must not overturn that.
func TestALaterSlowdownWithdrawsNoMiss(t *testing.T) {
	const input = 60e9
	expected := history.Expectation{Seconds: 800, BaselineSeconds: 700, LateFactor: 1.5, InputBytes: input}
	spilled := &Attempt{Tuning: history.Tuning{Chosen: true, Class: history.Peak, Expected: expected}, Result: Succeeded, Seconds: 1450, InputBytes: input}
	baseline := func(class history.Class, seconds float64) *Attempt {
		return &Attempt{Tuning: history.Tuning{Class: class}, Result: Succeeded, Baseline: true, Seconds: seconds, InputBytes: input}
	}
	standing := Judge([]*Attempt{spilled, baseline(history.Ordinary, 740), baseline(history.Peak, 1040)}, nil)
	if spilled.Verdict != Late || standing.Harmed != 1 {
		t.Errorf("the verdict is %s, and %d runs count as harmed", spilled.Verdict, standing.Harmed)
	}
}

// One slow run of the baseline can make a smaller size seem faster.
func TestOnlyALargerSizeIsPresumedToBeLessLate(t *testing.T) {
	on := func(nodes int) model.Configuration {
		return model.Configuration{MachineType: "m5.xlarge", ScaleOut: nodes}
	}
	baseline := &Attempt{Baseline: true, Configuration: on(40), Result: Succeeded, Seconds: 1750}
	missed := history.Tuning{Chosen: true, Late: true, Deadline: 1500, Expected: history.Expectation{Seconds: 1100, BaselineSeconds: 1750}}
	for nodes, want := range map[int]Verdict{20: Late, 80: Good} {
		a := &Attempt{Tuning: missed, Configuration: on(nodes), Result: Succeeded, Seconds: 1850}
		if got := a.judge(setting{earlier: []*Attempt{baseline}}); got != want {
			t.Errorf("a miss on %d nodes is %s, want %s", nodes, got, want)
		}
	}
}

// A run that missed its deadline is excused by the forecast of a still later baseline, until the baseline refutes that.
func TestAPunctualBaselineWithdrawsTheExcuseOfALateRun(t *testing.T) {
	missed := history.Tuning{Chosen: true, Late: true, Deadline: 1500, Expected: history.Expectation{Seconds: 1100, BaselineSeconds: 3000}}
	baseline := func(seconds float64) *Attempt {
		return &Attempt{Tuning: history.Tuning{Late: seconds > missed.Deadline}, Baseline: true, Result: Succeeded, Seconds: seconds}
	}
	for name, c := range map[string]struct {
		later []*Attempt
		want  Verdict
	}{
		"unchecked":        {nil, Good},
		"late as forecast": {[]*Attempt{baseline(3000)}, Good},
		"punctual":         {[]*Attempt{baseline(1200)}, Late},
		"punctual by luck": {[]*Attempt{baseline(1490), baseline(1510)}, Good},
	} {
		a := &Attempt{Tuning: missed, Result: Succeeded, Seconds: 1600}
		if got := a.judge(setting{later: c.later}); got != c.want {
			t.Errorf("%s: the miss is %s, want %s", name, got, c.want)
		}
	}
}

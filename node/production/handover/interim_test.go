package handover

import (
	"testing"

	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func cores(n uint32) *karasuv1.Configuration {
	if n == 0 {
		return nil
	}
	return &karasuv1.Configuration{MachineType: "core", ScaleOut: n}
}

func TestTheSizeOfAJobInDoubt(t *testing.T) {
	var (
		step  = &karasuv1.Withholding{Step: &karasuv1.RuntimeStep{FastSize: "1xcore", SlowSize: "2xcore", TrustedSizes: []string{"2xcore", "4xcore"}}}
		equal = &karasuv1.Withholding{ClearingSizes: []string{"1xcore", "4xcore"}}
		cache = &karasuv1.Withholding{FirstTrial: &karasuv1.HeavyTrial{Size: "1xcore", RuntimeSeconds: 96, LargestSize: "4xcore"}}
	)
	for name, c := range map[string]struct {
		withholding                   *karasuv1.Withholding
		own, interim, suggested, want uint32
		targetSeconds                 float64
		isInDoubt                     bool
	}{
		"a shape without a step":              {nil, 8, 0, 1, 1, 0, false},
		"a step, with an own size":            {step, 8, 0, 1, 8, 0, true},
		"a step, without one":                 {step, 0, 0, 1, 0, 0, true},
		"a step, and a forecast":              {step, 0, 0, 3, 0, 600, true},
		"a step, and a size on its slow side": {step, 8, 0, 4, 4, 0, false},
		"a step, after nights on an interim":  {step, 0, 2, 1, 2, 600, true},
		"equal runtimes, and no own size":     {equal, 0, 0, 1, 1, 0, true},
		"equal runtimes on the own size too":  {equal, 4, 0, 1, 1, 0, false},
		"equal runtimes, and an unmeasured":   {equal, 8, 0, 1, 8, 0, true},
		"a first trial that was late":         {cache, 0, 0, 1, 4, 60, true},
		"a first trial that was in time":      {cache, 0, 0, 1, 1, 100, true},
		"a late first trial on a smaller one": {cache, 0, 0, 2, 2, 60, true},
	} {
		d := &karasuv1.Doubt{Withholding: c.withholding}
		s := Standing{Doubts: []*karasuv1.Doubt{d}, Usual: cores(c.own), Kept: Decision{Baseline: Baseline{Size: cores(c.interim), IsInterim: c.interim > 0}}}
		p := rationale.Proposal{Size: cores(c.suggested), TargetSeconds: c.targetSeconds}
		if r := s.Rule(p); r.Size.GetScaleOut() != c.want || r.IsInDoubt() != c.isInDoubt {
			t.Errorf("%s: the ruling is %+v, want %d", name, r, c.want)
		}
		d.Confirmed = true
		if r := s.Rule(p); r.Replaces() {
			t.Errorf("%s: after a confirmation, the ruling is %+v", name, r)
		}
	}
}

package tuning

import (
	"math"
	"math/rand/v2"
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestReportedSavingsAreTrue(t *testing.T) {
	for name, c := range map[string]struct{ serial, parallel, first, later, atLeast float64 }{
		"oversized":            {600, 4000, 1, 1, 0.55},
		"later twice as fast":  {600, 4000, 1, 0.5, 0.45},
		"oversized, cold":      {600, 4000, 2, 1, 0.45},
		"linear":               {0, 16000, 1, 1, 0},
		"linear, slow start":   {0, 16000, 1.3, 1, 0},
		"linear, cold":         {0, 16000, 2, 1, 0},
		"linear, later faster": {0, 16000, 1, 0.5, 0},
	} {
		for seed := range uint64(3) {
			d, random, cost, baseline := newDaily(t), rand.New(rand.NewPCG(seed, 4)), 0.0, 0.0
			d.request.TargetSeconds, d.request.Baseline.ScaleOut = 7200, 16
			for day := range 40 {
				r, factor := d.begin(""), 1+0.03*random.NormFloat64()
				if day == 0 {
					factor *= c.first
				} else if day >= 10 {
					factor *= c.later
				}
				n := float64(r.GetConfiguration().GetScaleOut())
				r.RuntimeSeconds = factor * (c.serial + c.parallel/n)
				cost, baseline = cost+n*r.GetRuntimeSeconds(), baseline+factor*(16*c.serial+c.parallel)
				d.finish(r)
			}
			s, truth := d.get(), 1-cost/baseline
			reported := s.GetSavings().GetSavedUsd() / s.GetSavings().GetBaselineCostUsd()
			if math.Abs(reported-truth) > 0.05 || truth < c.atLeast-1e-9 || c.serial == 0 && s.GetNext().GetScaleOut() != 16 {
				t.Errorf("%s: reported %.2f, true %.2f\n%s", name, reported, truth, table(s))
			}
		}
	}
}

func TestACeilingIsNotASize(t *testing.T) {
	d := newDaily(t)
	d.request.Baseline, d.request.SizeIsCeiling = &karasuv1.Configuration{MachineType: "exec-4c-16g", ScaleOut: 10_000}, true
	if s := d.days(8).GetSavings(); s.GetTrials() > 0 || s.GetCostUsd() != 0 || s.GetWithheldReason() != ceilingReason {
		t.Error(s)
	}
	d.wantStored(0)
	r := d.begin("baseline")
	d.finish(r)
	x := d.log(r, 8)
	x.Cluster.DynamicAllocation, x.Cluster.CoreSeconds = true, 4*6*d.seconds(8)
	if d.imports(x); d.get().GetBaseline().GetScaleOut() != 8 || d.get().GetState() == "baseline" {
		t.Error(table(d.get()))
	}
}

package elastic

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"
)

// published is the curve of a peer that ran j on 1 to 16 workers.
func published(j Job, speed func(int) float64) []Summary {
	c := Curves(pastRuns(j, speed, 1, 2, 4, 8, 16).Jobs)[0].Summary
	c.Author = "globex"
	return []Summary{c}
}

func TestAnOwnRunSetsTheLevelOfAPeersCurve(t *testing.T) {
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 4))
		j := nightly()
		j.MachineType = "p5.48xlarge"
		j.Bounds.DeadlineSeconds = float64(r.IntN(2) * r.IntN(400_000))
		j.Bounds.BudgetUSD = float64(r.IntN(2) * r.IntN(5000))
		speed := []func(int) float64{linear, peaked, halfSerial}[r.IntN(3)]
		want := start(t, newController(t), j, Knowledge{Curves: published(j, speed), Price: tenDollars})

		level := []float64{1, anyChange(r)}[seed%2]
		k := pastRuns(j, speed, 1<<r.IntN(5))
		k.Curves = published(j, func(n int) float64 { return level * speed(n) })
		got := start(t, newController(t), j, k)
		if got.Plan.Workers.Replicas != want.Plan.Workers.Replicas || hours(got) != hours(want) || hours(want) == 0 {
			t.Fatalf("seed %d: %q for %g hours, but %q for %g without the own run", seed, got.Reason, hours(got), want.Reason, hours(want))
		}
	}
}

func TestPeersSpeedsServeEveryGoal(t *testing.T) {
	speeds := map[int]float64{1: .5, 2: 1, 3: 1.455, 4: 1.9, 8: 3.6, 16: 4}
	speed := func(n int) float64 { return speeds[n] }
	for name, c := range map[string]struct {
		goal Bounds
		own  []int
	}{
		"a deadline":                      {goal: Bounds{DeadlineSeconds: 8 * 3600}},
		"a budget":                        {goal: Bounds{BudgetUSD: 600}},
		"no goal":                         {},
		"an own run":                      {Bounds{DeadlineSeconds: 8 * 3600}, []int{1}},
		"an own run between peers' sizes": {Bounds{DeadlineSeconds: 8 * 3600}, []int{3}},
	} {
		j := nightly()
		j.MachineType, j.Bounds = "p5.48xlarge", c.goal
		j.Bounds.MaxWorkers = 16
		k := pastRuns(j, speed, c.own...)
		k.Curves = published(j, speed)
		d := start(t, newController(t), j, k)
		if d.Plan.Workers.Replicas != 8 || hours(d) != 6.2 || !strings.Contains(d.Reason, "1 other organisation") {
			t.Errorf("%s: %q for %g hours, want 8 workers for 6.2", name, d.Reason, hours(d))
		}
	}
}

func TestAPeersCurveThatContradictsOwnRunsIsNotUsed(t *testing.T) {
	j := nightly()
	j.MachineType = "p5.48xlarge"
	k := pastRuns(j, linear, 4, 16)
	want := start(t, newController(t), j, k)
	k.Curves = published(j, func(n int) float64 { return 1 / math.Sqrt(float64(n)) })
	if got := start(t, newController(t), j, k); got.Reason != want.Reason {
		t.Errorf("%q, want %q", got.Reason, want.Reason)
	}
}

func TestPeersAloneCannotStartAResizableJobLargeWithoutAGoal(t *testing.T) {
	j := ddp(0)
	j.MachineType, j.Current.Workers.Pod.GPU = "p5.48xlarge", 1
	d := start(t, newController(t), j, Knowledge{Curves: published(j, linear)})
	if !strings.HasPrefix(d.Reason, "4 workers initially: more may help") {
		t.Error(d.Reason)
	}
}

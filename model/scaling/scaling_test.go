package scaling_test

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
)

func ExampleCurve_Predict() {
	// One minute on the driver, then 3,200 tasks of 6 s on 32 slots.
	stages := []model.Stage{{Tasks: 3200, TaskSeconds: 19200, StartSeconds: 60, EndSeconds: 665}}
	run, err := scaling.NewProfile(stages, 32, 665)
	if err != nil {
		panic(err)
	}
	fmt.Printf("%.0f minutes on 64 slots\n", scaling.NewCurve(run).Predict(64).Seconds/60)
	// Output: 6 minutes on 64 slots
}

func profile(t *testing.T, slots, seconds float64, stages ...model.Stage) *scaling.Profile {
	t.Helper()
	p, err := scaling.NewProfile(stages, slots, seconds)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestPredict(t *testing.T) {
	for name, c := range map[string]struct {
		stages         []model.Stage
		from, to, want float64
	}{
		"idle slots cost no time": {[]model.Stage{{Tasks: 4, TaskSeconds: 300, EndSeconds: 100}}, 64, 4, 110},
		"one task gains nothing":  {[]model.Stage{{Tasks: 1, TaskSeconds: 100, EndSeconds: 100}}, 2, 8, 110},
		"no task times":           {[]model.Stage{{Tasks: 9, EndSeconds: 100}}, 4, 2, 210},
		"huge stage":              {[]model.Stage{{Tasks: model.MaxTasks, TaskSeconds: 1e6, EndSeconds: 100}}, 1e4, 2e4, 60},
		"a chain beside a long task": {[]model.Stage{
			{ID: 0, Tasks: 1, TaskSeconds: 60, EndSeconds: 60}, {ID: 1, Tasks: 1, TaskSeconds: 50, EndSeconds: 50},
			{ID: 2, Tasks: 1, TaskSeconds: 50, StartSeconds: 50, EndSeconds: 100, Parents: []int{1, 7}}}, 4, 1, 170},
	} {
		got := scaling.NewCurve(profile(t, c.from, 110, c.stages...)).Predict(c.to).Seconds
		if math.Abs(got/c.want-1) > 0.01 {
			t.Errorf("%s: %g s, want %g s", name, got, c.want)
		}
	}
}

func TestUpperBoundCoversTasksOfFixedLength(t *testing.T) {
	p := profile(t, 8, 1.4, model.Stage{Tasks: 8, TaskSeconds: 8, EndSeconds: 1.4})
	if e := scaling.NewCurve(p).Predict(2); e.High < 4 {
		t.Errorf("%+v, but four waves of 1 s take 4 s", e)
	}
}

func TestRandomRuns(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	random := func(slots float64) *scaling.Profile {
		stages := make([]model.Stage, 1+r.IntN(8))
		for i := range stages {
			start := 100 * r.Float64()
			stages[i] = model.Stage{ID: i, Parents: []int{r.IntN(8)}, Tasks: r.IntN(300), TaskSeconds: 500 * r.Float64(),
				StartSeconds: start, EndSeconds: start + 30*r.Float64()}
		}
		return profile(t, slots, 120, stages...).Scaled(0.5 + r.Float64())
	}
	for range 100 {
		small, large := random(8), random(32)
		curve := scaling.NewCurve(large, small)
		for _, p := range []*scaling.Profile{small, large} {
			if got := curve.Predict(p.Slots).Seconds; math.Abs(got-p.RuntimeSeconds) > 1e-9 {
				t.Fatalf("%g s at an observed size that took %g s", got, p.RuntimeSeconds)
			}
		}
		for _, slots := range []float64{math.NaN(), 0, 3, 12.5, 30, 900, math.Inf(1)} {
			if e := curve.Predict(slots); !(0 < e.Low && e.Low < e.Seconds && e.Seconds < e.High && e.High < math.Inf(1)) {
				t.Fatalf("%g slots: %+v", slots, e)
			}
		}
		if ratio := math.Log(curve.Predict(4).Seconds / curve.Predict(8).Seconds); ratio < -1e-9 {
			t.Fatalf("half the slots: log ratio %g", ratio)
		}
	}
}

func TestSlotsCountExecutorsThatJoined(t *testing.T) {
	e := &model.Execution{Properties: map[string]string{"spark.task.cpus": "2", "spark.executor.instances": "50"},
		Executors: []model.Executor{{Cores: 5}, {Cores: 4, Removed: true, RemovedSeconds: 5}, {Cores: 4, AddedSeconds: 6}}}
	if got := scaling.Slots(e); got != 4 {
		t.Errorf("%g slots, want 4", got)
	}
	if _, err := scaling.FromExecution(e); !errors.Is(err, scaling.ErrNoStages) {
		t.Errorf("without stages: %v", err)
	}
}

func TestChoose(t *testing.T) {
	option := func(high, cost float64) scaling.Option {
		return scaling.Option{Runtime: scaling.Estimate{High: high}, Cost: cost}
	}
	options := []scaling.Option{option(200, 7), option(120, 9.5), option(100, 10), option(70, 12), option(50, 15)}
	for deadline, want := range map[float64]int{200: 0, 150: 2, 80: 3, 10: 2} {
		if got := scaling.Choose(options, 2, deadline); got != want {
			t.Errorf("deadline %g: option %d, want %d", deadline, got, want)
		}
	}
}

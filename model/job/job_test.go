package job_test

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/model/job/replay"
)

// daily returns runs that take 1,320 s at 100 GB.
func daily(days int) replay.Generator {
	return replay.Generator{Days: days, GB: 100, Nodes: 8, Noise: 0.03}
}

func near(t *testing.T, what string, got, want, tolerance float64) {
	t.Helper()
	if !(math.Abs(got/want-1) <= tolerance) {
		t.Errorf("%s = %.4g, want %.4g within %g%%", what, got, want, 100*tolerance)
	}
}

func predicted(t *testing.T, m *job.Model, input float64) float64 {
	t.Helper()
	d, err := m.Predict(m.Current(), input)
	if err != nil {
		t.Fatal(err)
	}
	return d.Median()
}

func TestPredictionFollowsInput(t *testing.T) {
	m := job.Fit(daily(30).Runs("orders", 1), job.Options{})
	for _, gb := range []float64{70, 100, 200, 1000} {
		near(t, fmt.Sprint(gb, " GB"), predicted(t, m, gb*1e9), 120+12*gb, 0.08)
	}
	for _, r := range m.Adjusted(100e9) {
		near(t, "adjusted run", r.RuntimeSeconds, 1320, 0.1)
	}
}

func TestChangeHasDateAndFactor(t *testing.T) {
	g := daily(33)
	g.ChangeAt, g.RuntimeFactor = 30, 2
	runs := g.Runs("users", 1)
	if c := job.Fit(runs[:32], job.Options{}).Changes(); len(c) > 0 {
		t.Errorf("two slow runs are reported as %v", c)
	}
	m := job.Fit(runs, job.Options{})
	changes := m.Changes()
	if len(changes) != 1 || !changes[0].Start.Equal(runs[30].Start) || changes[0].Runs != 3 {
		t.Fatalf("changes = %v", changes)
	}
	near(t, "factor", changes[0].Factor, 2, 0.06)
	near(t, "prediction", predicted(t, m, 100e9), 2640, 0.06)
	near(t, "first run, adjusted", m.Adjusted(100e9)[0].RuntimeSeconds, 2640, 0.12)
}

func TestExplainedShiftsAreNoChanges(t *testing.T) {
	for name, edit := range map[string]func(*model.Run){
		"input":         func(r *model.Run) { r.Workload.InputBytes *= 4.3 },
		"memory cliff":  func(r *model.Run) { r.Configuration.ScaleOut = 7 },
		"argument":      func(r *model.Run) { r.Workload.Arguments = model.Arguments{{Name: "mode", Text: "full"}} },
		"no start time": func(r *model.Run) { r.Start = time.Time{} },
	} {
		runs := daily(37).Runs("orders", 1)
		for i := range runs {
			runs[i].Workload.Arguments = model.Arguments{{Name: "mode", Text: "delta"}}
			if i >= 30 {
				runs[i].RuntimeSeconds *= 4
			}
			if i >= 30 || name == "no start time" {
				edit(&runs[i])
			}
		}
		if c := job.Fit(runs, job.Options{}).Changes(); len(c) > 0 {
			t.Errorf("%s: %v", name, c)
		}
	}
}

func TestTypicalInputFollowsAShift(t *testing.T) {
	g := daily(37)
	g.ChangeAt, g.InputFactor = 30, 2
	near(t, "typical input", job.Fit(g.Runs("orders", 1), job.Options{}).TypicalInput(), 200e9, 0.25)
}

func TestDateArgumentIsIgnored(t *testing.T) {
	runs := daily(30).Runs("orders", 1)
	want := predicted(t, job.Fit(runs, job.Options{}), 0)
	for i := range runs {
		runs[i].Workload.Arguments = model.Arguments{{Name: "date", Text: runs[i].Start.Format(time.DateOnly)}}
	}
	near(t, "prediction", predicted(t, job.Fit(runs, job.Options{}), 0), want, 1e-9)
}

func TestAnyRunsGiveValidOrderIndependentResults(t *testing.T) {
	run := rapid.Custom(func(t *rapid.T) model.Run {
		r := daily(1).Runs("any", 1)[0]
		r.Workload.InputBytes = rapid.SampledFrom([]float64{0, 1, 1e9, 2e9, model.MaxInputBytes}).Draw(t, "input")
		r.Configuration.ScaleOut = rapid.SampledFrom([]int{1, 8, model.MaxScaleOut}).Draw(t, "nodes")
		r.RuntimeSeconds = rapid.SampledFrom([]float64{0.001, 100, 110, 3e8}).Draw(t, "seconds")
		r.Outcome = rapid.SampledFrom([]model.Outcome{model.OK, model.Failed, model.Timeout}).Draw(t, "outcome")
		r.Start = r.Start.AddDate(0, 0, rapid.IntRange(0, 30).Draw(t, "day"))
		return r
	})
	rapid.Check(t, func(t *rapid.T) {
		runs := rapid.SliceOfN(run, 0, 40).Draw(t, "runs")
		m := job.Fit(runs, job.Options{})
		for _, r := range m.Adjusted(1e12) {
			if err := r.Validate(); err != nil {
				t.Fatal(err)
			}
		}
		d, err := m.Predict(m.Current(), 0)
		if err != nil && (m.Runs() > 0 || !errors.Is(err, job.ErrNoRuns)) {
			t.Fatal(err)
		}
		if other, _ := job.Fit(rapid.Permutation(runs).Draw(t, "order"), job.Options{}).Predict(m.Current(), 0); other != d {
			t.Fatalf("%v in one order, %v in another", d, other)
		}
	})
}

func TestSimilar(t *testing.T) {
	known := []string{"users", "orders", "nightly-orders", "orders", ""}
	for name, want := range map[string][]string{"ordres": {"orders"}, "Order": {"orders", "nightly-orders"}, "billing": nil} {
		if got := job.Similar(name, known); !slices.Equal(got, want) {
			t.Errorf("Similar(%q) = %q, want %q", name, got, want)
		}
	}
}

func BenchmarkFit(b *testing.B) {
	for _, days := range []int{30, 365} {
		runs := daily(days).Runs("orders", 1)
		b.Run(fmt.Sprint(days, "runs"), func(b *testing.B) {
			for b.Loop() {
				job.Fit(runs, job.Options{})
			}
		})
	}
}

// Twice the input makes 4 nodes five times as slow, and 8 nodes twice as slow.
func TestACliffInTheInputIsNeitherNoiseNorAChange(t *testing.T) {
	phases := []struct {
		nodes       int
		gb, seconds float64
	}{{8, 100, 600}, {4, 100, 1000}, {8, 200, 1200}, {4, 200, 5000}}
	const runsPerPhase = 5
	runs := daily(runsPerPhase*len(phases)).Runs("orders", 1)
	for i := range runs {
		r, p := &runs[i], phases[i/runsPerPhase]
		r.Configuration.ScaleOut, r.Workload.InputBytes, r.RuntimeSeconds = p.nodes, p.gb*1e9, p.seconds
	}
	m := job.Fit(runs, job.Options{CliffsInInput: true})
	if len(m.Changes()) > 0 || m.Noise() > 0.05 {
		t.Errorf("changes %v, noise %.2f", m.Changes(), m.Noise())
	}
	for _, r := range runs {
		d, err := m.Predict(r.Configuration, r.Workload.InputBytes)
		if err != nil {
			t.Fatal(err)
		}
		near(t, fmt.Sprint(r.Configuration, " at ", r.Workload.InputBytes), d.Median(), r.RuntimeSeconds, 0.03)
	}
}

// The only run on three nodes had three times the usual work. Later runs there are faster, but 16 nodes are as before.
func TestOneHeavyRunOnASizeIsNoChangeWhenOtherSizesAreAsBefore(t *testing.T) {
	nodes := []int{16, 8, 16, 4, 16, 3, 16, 4, 4, 4, 3, 3, 3, 3, 3, 3, 16, 3, 3}
	for name, isChange := range map[string]bool{"a heavy day": false, "a faster job": true} {
		runs := daily(len(nodes)).Runs("orders", 1)
		for i := range runs {
			r := &runs[i]
			r.Workload.InputBytes, r.Configuration.ScaleOut = 0, nodes[i]
			r.RuntimeSeconds = (120 + 3600/float64(nodes[i])) * (1 + 0.03*math.Sin(float64(i)))
			if isChange && i < 10 || !isChange && i == 5 {
				r.RuntimeSeconds *= 3
			}
		}
		m := job.Fit(runs, job.Options{})
		if changes := m.Changes(); (len(changes) > 0) != isChange {
			t.Errorf("%s: changes = %v", name, changes)
		}
		for size, want := range map[int]float64{3: 1320, 4: 1020, 16: 345} {
			d, err := m.Predict(model.Configuration{MachineType: m.Current().MachineType, ScaleOut: size}, 0)
			if err != nil {
				t.Fatal(err)
			}
			near(t, fmt.Sprintf("%s, %d nodes", name, size), d.Median(), want, 0.1)
		}
	}
}

package advisor_test

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	jobreplay "github.com/karasu-project/karasu/model/job/replay"
	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/node/advisor"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// afterHistory is a time after all generated runs.
var afterHistory = time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)

// orders takes 120 s plus 12 s per GB on 8xm5.2xlarge, with 70 to 130 GB per day.
func orders(days int) jobreplay.Generator {
	return jobreplay.Generator{Days: days, GB: 100, Nodes: 8, Noise: 0.03, ChangeAt: 30}
}

func withJobs(t testing.TB, jobs ...[]model.Run) fixture {
	t.Helper()
	now := afterHistory
	f := newFixture(t, func(o *advisor.Options) {
		o.Now = func() time.Time {
			now = now.Add(time.Second)
			return now
		}
	})
	for _, runs := range jobs {
		importRuns(t, f, runs...)
	}
	return f
}

func importRuns(t testing.TB, f fixture, runs ...model.Run) {
	t.Helper()
	if _, _, err := f.runs.AddRuns(t.Context(), runs); err != nil {
		t.Fatal(err)
	}
}

// succeeded turns an error into a panic, which fails the test at the calling line.
func succeeded[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func byName(job string, gb float64) *karasuv1.SearchSettings {
	return &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: job, InputBytes: gb * 1e9}, TargetSeconds: 1800}
}

func closeTo(t *testing.T, what string, got, want, tolerance float64) {
	t.Helper()
	if !(math.Abs(got/want-1) <= tolerance) {
		t.Errorf("%s = %.5g, want %.5g within %g%%", what, got, want, 100*tolerance)
	}
}

func TestPredictRecommendAndSearchAgree(t *testing.T) {
	slower, larger := orders(37), orders(37)
	slower.RuntimeFactor, larger.InputFactor = 2, 2
	for _, c := range []struct {
		name     string
		job      jobreplay.Generator
		gb, want float64
		note     string
	}{
		{"usual input", orders(30), 0, 1150, "recent inputs"},
		{"one run", orders(1), 100, 1320, ""},
		{"1 TB", orders(30), 1000, 12120, "extrapolation"},
		{"input doubled", larger, 200, 2520, ""},
		{"code slower", slower, 100, 2640, "slower since 2026-10-31"},
	} {
		t.Run(c.name, func(t *testing.T) {
			heavy := orders(30)
			heavy.ChangeAt, heavy.RuntimeFactor = 0, 12
			f, ctx := withJobs(t, c.job.Runs("orders", 1), heavy.Runs("heavy", 2)), t.Context()
			target := &karasuv1.PredictionTarget{Job: "orders", InputBytes: c.gb * 1e9}
			own := succeeded(f.Predict(ctx, &karasuv1.PredictRequest{Target: target}))
			closeTo(t, "prediction", own.GetPrediction().GetRuntimeSeconds(), c.want, 0.1)
			if notes := strings.Join(own.GetBasis().GetNotes(), "\n"); !strings.Contains(notes, c.note) {
				t.Errorf("notes %q lack %q", notes, c.note)
			}
			r := succeeded(f.Recommend(ctx, byName("orders", c.gb), &karasuv1.Configuration{MachineType: "m5.2xlarge", ScaleOut: 8}))
			if p := r.GetCurrent().GetProbabilityOfMeetingTarget(); c.want > 1800 && p > 0.01 || c.want < 1800 && p < 0.85 {
				t.Errorf("probability of meeting the target = %.3f", p)
			}
			state := succeeded(f.Start(ctx, byName("orders", c.gb)))
			if (state.GetIncumbent() != nil) != (c.want < 1800) {
				t.Errorf("incumbent = %v", state.GetIncumbent())
			}
			predict := func(on *karasuv1.Configuration) *karasuv1.RuntimePrediction {
				return succeeded(f.Predict(ctx, &karasuv1.PredictRequest{Target: target, MachineType: on.GetMachineType(), Nodes: on.GetScaleOut()})).GetPrediction()
			}
			// Without stages, a trial has the search's own, wider forecast.
			trial := state.GetNext().GetPrediction()
			if seconds := predict(trial.GetConfiguration()).GetRuntimeSeconds(); seconds < trial.GetRuntimeLowSeconds() || seconds > trial.GetRuntimeHighSeconds() {
				t.Errorf("predict answers %.0f s for the trial %v", seconds, trial)
			}
			for _, other := range append(r.GetPredictions(), r.GetCurrent(), cmp.Or(state.GetIncumbent(), r.GetCurrent())) {
				on := other.GetConfiguration()
				p := predict(on)
				closeTo(t, fmt.Sprint("runtime on ", on), p.GetRuntimeSeconds(), other.GetRuntimeSeconds(), 0.01)
				closeTo(t, fmt.Sprint("upper cost on ", on), p.GetCostHighUsd(), other.GetCostHighUsd(), 0.01)
			}
		})
	}
}

func TestIncumbentIsNotTheLuckiestDay(t *testing.T) {
	f, ctx := withJobs(t, orders(30).Runs("orders", 1)), t.Context()
	state := succeeded(f.Start(ctx, byName("orders", 0)))
	for _, step := range state.GetSteps() {
		closeTo(t, "best cost", step.GetBest(), state.GetIncumbent().GetCostUsd(), 1e-9)
	}
	// Five nodes meet the target at 73 GB, but take 34 minutes at 100 GB.
	lucky := report("orders", "m5.2xlarge", 5, 120+96*73/5.0, ok)
	lucky.InputBytes = 73e9
	state = succeeded(f.Report(ctx, lucky))
	if n := state.GetIncumbent().GetConfiguration().GetScaleOut(); n != 8 {
		t.Errorf("the incumbent has %d nodes", n)
	}
	closeTo(t, "adjusted trial", state.GetSteps()[30].GetAdjustedRuntimeSeconds(), 120+96*state.GetJobModel().GetInputBytes()/5e9, 0.03)
}

func TestReportedAndImportedRunCountsOnce(t *testing.T) {
	for _, c := range []struct {
		name     string
		start    time.Time
		reported float64
		want     int
	}{
		{"no start time", time.Time{}, 2520, 1},
		{"rounded, next morning", afterHistory.Add(-9 * time.Hour), 2500, 1},
		{"with launch overhead", afterHistory.Add(-2530 * time.Second), 2900, 1},
		{"yesterday's run", afterHistory.Add(-24 * time.Hour), 2500, 2},
		{"tomorrow's run", afterHistory.Add(24 * time.Hour), 2520, 2},
	} {
		f := withJobs(t)
		for _, order := range []string{"import first", "report first"} {
			t.Run(c.name+", "+order, func(t *testing.T) {
				ctx, history := t.Context(), orders(5).Runs(order, 1)
				importRuns(t, f, history...)
				succeeded(f.Start(ctx, byName(order, 0)))
				on := succeeded(f.Next(ctx, order, true)).GetPrediction().GetConfiguration()
				trial := history[0]
				trial.Configuration = model.Configuration{MachineType: on.GetMachineType(), ScaleOut: int(on.GetScaleOut())}
				trial.Start, trial.RuntimeSeconds = c.start, 2520
				if order == "import first" {
					importRuns(t, f, trial)
					if s := succeeded(f.Get(ctx, order)); len(s.GetSteps()) != 6 || len(s.GetClaims()) != 0 {
						t.Errorf("after the import: %d steps, claims %v", len(s.GetSteps()), s.GetClaims())
					}
				}
				request := report(order, on.GetMachineType(), on.GetScaleOut(), c.reported, ok)
				request.Repeat = c.want == 2
				succeeded(f.Report(ctx, request))
				importRuns(t, f, trial)
				stored, steps := succeeded(f.runs.Runs(ctx, private.Filter{Job: order})), succeeded(f.Get(ctx, order)).GetSteps()
				if len(stored) != 5+c.want || len(steps) != len(stored) {
					t.Errorf("%d runs stored and %d steps, want %d", len(stored), len(steps), 5+c.want)
				}
				if _, _, err := f.Undo(ctx, order); (err != nil) != (c.want == 1) {
					t.Errorf("undo: %v", err)
				}
				request.Repeat = true
				if n := len(succeeded(f.Report(ctx, request)).GetSteps()); n != 7 {
					t.Errorf("%d steps after a repeated run, want 7", n)
				}
			})
		}
	}
}

func TestExecutorJobKeepsItsShapeAndPaysForTimeHeld(t *testing.T) {
	fixed, dynamic := orders(5).Runs("fixed", 1), orders(5).Runs("dynamic", 1)
	for i := range fixed {
		dynamic[i].HeldShare = 0.5
		for _, r := range []*model.Run{&fixed[i], &dynamic[i]} {
			r.Workload.Infrastructure, r.Configuration = "local", model.Configuration{MachineType: "exec-4c-16g", ScaleOut: 100}
		}
	}
	f, ctx := withJobs(t, fixed, dynamic), t.Context()
	s := succeeded(f.Start(ctx, byName("fixed", 0)))
	if next := s.GetNext().GetPrediction().GetConfiguration(); next.GetMachineType() != "exec-4c-16g" || next.GetScaleOut() < 25 {
		t.Errorf("next = %v", next)
	}
	p := succeeded(f.Predict(ctx, &karasuv1.PredictRequest{Target: &karasuv1.PredictionTarget{Job: "dynamic"}}))
	closeTo(t, "cost with dynamic allocation", p.GetPrediction().GetCostUsd(), s.GetIncumbent().GetCostUsd()/2, 1e-6)
}

func TestJobWithVaryingArgumentsIsPredictedForTheRequestedOnes(t *testing.T) {
	f := withJobs(t, grepRuns("nightly", 10, 20, 40))
	target := grep(func(m *karasuv1.PredictionTarget) { m.Job = "nightly" })
	p := succeeded(f.Predict(t.Context(), &karasuv1.PredictRequest{Target: target, MachineType: "m4.xlarge", Nodes: 4}))
	closeTo(t, "runtime", p.GetPrediction().GetRuntimeSeconds(), grepSeconds(4, 30, 100, 4), 0.04)
}

func TestOneLoggedRunGivesTheScalingCurve(t *testing.T) {
	// Every stage has 8 tasks, so more than the run's 8 slots cannot help.
	f, ctx, e := withJobs(t), t.Context(), modeltest.Executions(1, "orders", 1)[0]
	run := orders(1).Runs("orders", 1)[0]
	run.Origin, run.Configuration = e.Origin, model.Configuration{MachineType: "exec-4c-16g", ScaleOut: 2}
	succeeded(f.runs.PutExecution(ctx, e, private.Hints{}, func(model.Execution, private.Hints) *model.Run { return &run }))
	p := succeeded(f.Predict(ctx, &karasuv1.PredictRequest{Target: &karasuv1.PredictionTarget{Job: "orders"}, Nodes: 8}))
	closeTo(t, "runtime on 8 executors", p.GetPrediction().GetRuntimeSeconds(), run.RuntimeSeconds, 0.05)
}

func TestFailuresBeforeTheFirstSuccessAreIgnored(t *testing.T) {
	runs := orders(4).Runs("orders", 1)
	for i := range 3 {
		runs[i].Outcome = model.Failed
	}
	s := succeeded(withJobs(t, runs).Start(t.Context(), byName("orders", 0)))
	closeTo(t, "incumbent's runtime", s.GetIncumbent().GetRuntimeSeconds(), runs[3].RuntimeSeconds, 0.01)
}

func TestMistypedNamesListSimilarOnes(t *testing.T) {
	f, ctx := withJobs(t, orders(3).Runs("orders", 1)), t.Context()
	succeeded(f.Start(ctx, byName("orders", 0)))
	_, start := f.Start(ctx, byName("ordres", 0))
	_, get := f.Get(ctx, "ordres")
	_, job := f.Predict(ctx, &karasuv1.PredictRequest{Target: &karasuv1.PredictionTarget{Job: "ordres"}})
	_, algorithm := f.Sweep(ctx, &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Framework: "spark", Algorithm: "s-ql"}})
	for err, want := range map[error]string{start: "orders", get: "orders", job: "orders", algorithm: "sql"} {
		if !strings.Contains(fmt.Sprint(err), fmt.Sprintf("did you mean %q?", want)) {
			t.Errorf("%v does not suggest %s", err, want)
		}
	}
}

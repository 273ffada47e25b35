package advisor_test

import (
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/production/analyze"
	"github.com/karasu-project/karasu/node/production/tuning"
	"github.com/karasu-project/karasu/node/runs/importer"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// These laws follow one generated job through its import, its search and its first production run.

var searchable = []history{noRuns, profilingRuns}

// searchToTheEnd runs a world's search on its program, with a change to the nth trial if disturb is not nil.
func (w world) searchToTheEnd(t *testing.T, f fixture, s *karasuv1.SearchSettings, disturb func(n int) float64) (*karasuv1.SearchState, []string) {
	t.Helper()
	workload := w.workload
	workload.Job = s.GetWorkload().GetJob()
	return f.follow(t, s, 30, func(n int, c *karasuv1.Configuration) (float64, karasuv1.Outcome) {
		size := succeeded(wire.ToConfiguration(c))
		noise := rand.New(rand.NewPCG(w.seed, uint64(size.ScaleOut*100+len(size.MachineType)))) // the same in every search
		r := w.program.run(noise, workload, size)
		if disturb != nil {
			r.RuntimeSeconds *= disturb(n)
		}
		return r.RuntimeSeconds, wire.FromOutcome(r.Outcome)
	})
}

// firstProductionRun returns what karasu run would get for a job whose command states no size.
func (f fixture) firstProductionRun(t *testing.T, job string) *karasuv1.BeginRunResponse {
	t.Helper()
	return f.begin(t, &karasuv1.BeginRunRequest{Job: job, RunId: "first", VaryMachineType: true})
}

func (f fixture) begin(t *testing.T, r *karasuv1.BeginRunRequest) *karasuv1.BeginRunResponse {
	t.Helper()
	logs := succeeded(importer.New(config.Home{}, config.Config{}, f.Catalog, f.runs, slog.New(slog.DiscardHandler)))
	tuner := succeeded(tuning.New(t.Context(), f.runs, f.Advisor, logs))
	return succeeded(tuner.BeginRun(t.Context(), connect.NewRequest(r))).Msg
}

func (f fixture) analysis(t *testing.T, job string) *karasuv1.JobAnalysis {
	t.Helper()
	return f.analysisOf(t, &karasuv1.AnalyzeJobRequest{Job: job})
}

func (f fixture) analysisOf(t *testing.T, r *karasuv1.AnalyzeJobRequest) *karasuv1.JobAnalysis {
	t.Helper()
	return succeeded(analyze.New(f.runs, f.Catalog, f.Advisor).Job(t.Context(), r))
}

// named is a size with the runtime that a command states for it.
type named struct {
	size    string
	seconds float64
}

func namedBy(p *karasuv1.Prediction) named { return named{nameOf(p), p.GetRuntimeSeconds()} }

func TestAllCommandsNameOneSizeAfterASearch(t *testing.T) {
	eachWorld(t, 12, searchable, func(t *testing.T, w world) {
		f, ctx, target := w.open(t), t.Context(), w.question.GetTargetSeconds()
		state, _ := w.searchToTheEnd(t, f, w.ask(), nil)
		if state.GetIncumbent() == nil {
			return
		}
		want := namedBy(state.GetIncumbent())
		recommended := firstOf(f.recommend(t, &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: "job"}}))
		got := map[string]named{"recommend": namedBy(recommended)}
		if target > 0 {
			c := succeeded(f.Sweep(ctx, &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: "job"}})).GetAnswer().GetChoice()
			got["predict sweep"] = named{fmt.Sprintf("%dx%s", c.GetNodes(), c.GetMachineType()), c.GetRuntimeSeconds()}
		}
		if hasTrials := len(state.GetSteps()) > len(w.runs); hasTrials {
			analysis := f.analysis(t, "job")
			p := analysis.GetAdvice().GetProposed()
			got["analyze"] = named{fmt.Sprintf("%dx%s", p.GetScaleOut(), p.GetMachineType()), p.GetRuntimeSeconds()}
			if changes := analysis.GetFollowUps(); len(w.runs) == 0 && len(changes) > 0 {
				t.Errorf("analyze lists trials as changes: %v", changes)
			}
		}
		got["search list"] = named{nameOf(succeeded(f.List(ctx))[0].GetIncumbent()), want.seconds}
		begun := f.firstProductionRun(t, "job")
		got["run"] = named{nameOf(&karasuv1.Prediction{Configuration: begun.GetConfiguration()}), want.seconds}
		if target > 0 && begun.GetTargetSeconds() != target {
			t.Errorf("production has a target of %g s, and the search %g s", begun.GetTargetSeconds(), target)
		}
		if after := firstOf(f.recommend(t, &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: "job"}})); len(w.runs) == 0 && !proto.Equal(after, recommended) {
			t.Errorf("a run that has only begun changes the answer from %v to %v", recommended, after)
		}
		for command, answer := range got {
			if answer.size != want.size || math.Abs(answer.seconds/want.seconds-1) > 1e-6 {
				t.Errorf("%s names %v, and the search %v", command, answer, want)
			}
		}
	})
}

func TestAnalyzeAndPredictStateOneCurve(t *testing.T) {
	eachWorld(t, 6, []history{profilingRuns}, func(t *testing.T, w world) {
		random := w.random()
		w.others = slices.Concat(w.relatedJob(random, "one"), w.relatedJob(random, "two"))
		f := w.open(t)
		for _, p := range f.analysis(t, "job").GetScaling() {
			request := &karasuv1.PredictRequest{Target: &karasuv1.PredictionTarget{Job: "job"}, MachineType: p.GetMachineType(), Nodes: p.GetScaleOut()}
			if got := succeeded(f.Predict(t.Context(), request)).GetPrediction().GetRuntimeSeconds(); math.Abs(got/p.GetRuntimeSeconds()-1) > 1e-6 {
				t.Fatalf("on %d nodes, predict states %g s and analyze %g s", p.GetScaleOut(), got, p.GetRuntimeSeconds())
			}
		}
	})
}

func TestSearchingAnotherJobKeepsAFinishedSearch(t *testing.T) {
	eachWorld(t, 10, []history{noRuns}, func(t *testing.T, w world) {
		f := w.open(t)
		before, _ := w.searchToTheEnd(t, f, w.ask(), nil)
		// The other job scales far better, so it suggests that larger sizes deserve a trial.
		other, question := w, w.ask()
		other.program, question.Workload.Job = program{serial: 1, work: w.program.work, cliffGiB: 400, slowdown: 4}, "other"
		other.searchToTheEnd(t, f, question, nil)
		after := succeeded(f.Get(t.Context(), "job"))
		if !after.GetNext().GetStop() || nameOf(after.GetIncumbent()) != nameOf(before.GetIncumbent()) {
			t.Errorf("the search had stopped on %s; now it is on %s, with the stop %t", nameOf(before.GetIncumbent()), nameOf(after.GetIncumbent()), after.GetNext().GetStop())
		}
	})
}

func TestMoreVCPUsNeverCostLessBeyondTheTriedSizes(t *testing.T) {
	for seed := range uint64(30) {
		random, runs := rand.New(rand.NewPCG(seed, 3)), &table{job: "new", inputBytes: 100e9}
		seconds := 4000.0
		for _, nodes := range []int{2, 4, 8} {
			runs.ok(fmt.Sprintf("%dxm5.xlarge", nodes), seconds)
			seconds *= math.Pow(2, -0.4-random.Float64()*1.8) // up to far better than linear
		}
		f := world{runs: runs.runs}.open(t)
		sweep := succeeded(f.Sweep(t.Context(), &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: "new"}, Nodes: []uint32{8, 12, 16, 32, 64}}))
		largestTried := sweep.GetPredictions()[0].GetCostUsd()
		for _, p := range sweep.GetPredictions()[1:] {
			if p.GetCostUsd() < 0.99*largestTried {
				t.Errorf("seed %d: %d nodes cost $%.3f, and 8 nodes $%.3f", seed, p.GetNodes(), p.GetCostUsd(), largestTried)
			}
		}
	}
}

// smoothSeconds is the runtime of a job on which 2 nodes are cheapest, and 8 within 20 minutes.
func smoothSeconds(c *karasuv1.Configuration) float64 {
	nodes := float64(c.GetScaleOut())
	return 60 + 8000/nodes + 4*nodes
}

func smoothSearch(target float64) *karasuv1.SearchSettings {
	s := newJob("solver", 0, target)
	s.Workload.Framework, s.MachineTypes, s.Solo = "mpi", []string{"m5.8xlarge"}, true
	return s
}

// saving returns the share that a search's result saves over its first plausible completed run.
func saving(s *karasuv1.SearchState) float64 {
	i := slices.IndexFunc(s.GetSteps(), func(step *karasuv1.SearchStep) bool {
		return step.GetRun().GetOutcome() == ok && !step.GetImplausible()
	})
	return 1 - s.GetIncumbent().GetCostUsd()/s.GetSteps()[i].GetCostUsd()
}

func TestOneDisturbedTrialChangesNeitherTheResultNorItsSaving(t *testing.T) {
	trueCost := func(c *karasuv1.Configuration) float64 { return float64(c.GetScaleOut()) * smoothSeconds(c) }
	for _, target := range []float64{900, 1200, 1800} {
		calm, trials := world{}.open(t).follow(t, smoothSearch(target), 15, func(_ int, c *karasuv1.Configuration) (float64, karasuv1.Outcome) {
			return smoothSeconds(c), ok
		})
		for disturbed := range min(len(trials), 3) {
			for _, factor := range []float64{0.55, 2.2} {
				state, tried := world{}.open(t).follow(t, smoothSearch(target), 15, func(n int, c *karasuv1.Configuration) (float64, karasuv1.Outcome) {
					if n == disturbed {
						return factor * smoothSeconds(c), ok
					}
					return smoothSeconds(c), ok
				})
				result := state.GetIncumbent().GetConfiguration()
				first := state.GetSteps()[slices.IndexFunc(state.GetSteps(), func(s *karasuv1.SearchStep) bool { return !s.GetImplausible() })]
				trueSaving := 1 - trueCost(result)/trueCost(first.GetRun().GetConfiguration())
				isDear := trueCost(result) > 1.1*trueCost(calm.GetIncumbent().GetConfiguration())
				// A fast run far below all other sizes looks like one that saves communication.
				nearFirst := func(s *karasuv1.SearchStep) bool {
					return s != first && s.GetRun().GetConfiguration().GetScaleOut() < 4*first.GetRun().GetConfiguration().GetScaleOut()
				}
				isUndetectable := disturbed == 0 && factor < 1 && !slices.ContainsFunc(state.GetSteps(), nearFirst)
				misstatesSaving := math.Abs(saving(state)-trueSaving) > 0.05 && !isUndetectable && !state.GetFirstTrialDisagrees()
				if smoothSeconds(result) > target || isDear || misstatesSaving {
					t.Errorf("target %g s, trial %d takes %g times as long: %v end on %s instead of %s, with a saving of %.2f instead of %.2f",
						target, disturbed+1, factor, tried, nameOf(state.GetIncumbent()), nameOf(calm.GetIncumbent()), saving(state), trueSaving)
				}
			}
		}
	}
}

// Airflow states its whole goal in every request, and a task has a size of its own.
func TestASchedulerWithoutATargetGetsThatOfTheSearch(t *testing.T) {
	f := world{}.open(t)
	f.follow(t, smoothSearch(1200), 15, func(_ int, c *karasuv1.Configuration) (float64, karasuv1.Outcome) { return smoothSeconds(c), ok })
	stated := &karasuv1.Configuration{MachineType: "m5.8xlarge", ScaleOut: 20}
	for _, c := range []struct {
		searchTarget bool
		stated, want float64
	}{{true, 0, 1200}, {true, 2000, 2000}, {false, 0, 0}} {
		begun := f.begin(t, &karasuv1.BeginRunRequest{Job: "new", DryRun: true, Baseline: stated, ClearTarget: true, SearchTarget: c.searchTarget, TargetSeconds: c.stated})
		if begun.GetTargetSeconds() != c.want || begun.GetConfiguration().GetScaleOut() != 20 {
			t.Errorf("%+v: the run begins with %v", c, begun)
		}
	}
}

func TestAProductionRunDoesNotReplaceTheTrialBeforeIt(t *testing.T) {
	f := world{}.open(t)
	state, _ := f.follow(t, smoothSearch(1200), 15, func(_ int, c *karasuv1.Configuration) (float64, karasuv1.Outcome) { return smoothSeconds(c), ok })
	trials := succeeded(f.runs.Runs(t.Context(), private.Filter{Job: "new"}))
	run := trials[slices.IndexFunc(trials, func(r model.Run) bool { return r.Configuration.String() == nameOf(state.GetIncumbent()) })]
	run.Start, run.Origin, run.Trial = run.Start.Add(time.Minute), jobs.ReportOrigin+"first", false
	f.add(t, []model.Run{run})
	stored := succeeded(f.runs.Runs(t.Context(), private.Filter{Job: "new"}))
	if production := slices.DeleteFunc(slices.Clone(stored), func(r model.Run) bool { return r.Trial }); len(stored) != len(trials)+1 || len(production) != 1 {
		t.Errorf("%d trials and a production run are stored as %d runs, of which %d are in production", len(trials), len(stored), len(production))
	}
}

func TestAReportAndTheNextQuestionSuggestTheSame(t *testing.T) {
	eachWorld(t, 6, searchable, func(t *testing.T, w world) {
		f, random := w.open(t), w.random()
		state := succeeded(f.Start(t.Context(), w.ask()))
		for n := 0; n < 6 && !state.GetNext().GetStop(); n++ {
			size := state.GetNext().GetPrediction().GetConfiguration()
			r := w.program.run(random, w.workload, succeeded(wire.ToConfiguration(size)))
			state = succeeded(f.Report(t.Context(), report("job", size.GetMachineType(), size.GetScaleOut(), r.RuntimeSeconds, wire.FromOutcome(r.Outcome))))
			told, asked := state.GetNext(), succeeded(f.Get(t.Context(), "job")).GetNext()
			sameGain := math.Abs(told.GetExpectedImprovement()-asked.GetExpectedImprovement()) < 1e-6
			if nameOf(told.GetPrediction()) != nameOf(asked.GetPrediction()) || told.GetStop() != asked.GetStop() || !sameGain {
				t.Fatalf("after trial %d, the report suggests %s (%s), and the next question %s (%s)",
					n+1, nameOf(told.GetPrediction()), told.GetAdvice(), nameOf(asked.GetPrediction()), asked.GetAdvice())
			}
		}
	})
}

func TestRecommendLeavesATunedJobsTrialsToTuning(t *testing.T) {
	f := world{runs: (&table{job: "new"}).ok("16xm5.xlarge", 600, 610, 590, 605, 595).runs}.open(t)
	asked := &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: "new"}, TargetSeconds: 1800}
	if untuned := nameOf(firstOf(f.recommend(t, asked))); untuned == "16xm5.xlarge" {
		t.Fatal("the untuned job gets no trial")
	}
	f.begin(t, &karasuv1.BeginRunRequest{Job: "new", RunId: "first", TargetSeconds: 1800})
	p := f.analysis(t, "new").GetAdvice().GetProposed()
	if got, want := nameOf(firstOf(f.recommend(t, asked))), fmt.Sprintf("%dx%s", p.GetScaleOut(), p.GetMachineType()); got != want {
		t.Errorf("recommend names %s, and analyze %s", got, want)
	}
}

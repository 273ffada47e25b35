package advisor_test

import (
	"cmp"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/production/tuning"
	"github.com/karasu-project/karasu/node/runs/importer"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// secondsOn is a job's runtime on a number of nodes; 0 is a failure.
type secondsOn func(nodes float64) float64

func (s secondsOn) run(_ int, c *karasuv1.Configuration) (float64, karasuv1.Outcome) {
	if seconds := s(float64(c.GetScaleOut())); seconds > 0 {
		return seconds, ok
	}
	return 60, failed
}

// newSlowFixture has a clock on which runs do not overlap.
func newSlowFixture(t *testing.T) fixture {
	t.Helper()
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	return newFixture(t, func(o *advisor.Options) {
		o.Now = func() time.Time {
			now = now.Add(10 * time.Minute)
			return now
		}
	})
}

// produce runs the job "new" as karasu run does, and returns the answer for each run.
func (f fixture) produce(t *testing.T, stated *karasuv1.BeginRunRequest, runs int, job secondsOn) []*karasuv1.BeginRunResponse {
	t.Helper()
	return f.produceWith(t, stated, runs, job.run)
}

func (f fixture) tuner(t *testing.T) *tuning.Service {
	t.Helper()
	logs := succeeded(importer.New(config.Home{}, config.Config{}, f.Catalog, f.runs, slog.New(slog.DiscardHandler)))
	return succeeded(tuning.New(t.Context(), f.runs, f.Advisor, logs))
}

func (f fixture) produceWith(t *testing.T, stated *karasuv1.BeginRunRequest, runs int, run func(int, *karasuv1.Configuration) (float64, karasuv1.Outcome)) (answers []*karasuv1.BeginRunResponse) {
	t.Helper()
	tuner := f.tuner(t)
	for n := range runs {
		r := &karasuv1.BeginRunRequest{Job: "new", RunId: f.Now().String()}
		proto.Merge(r, stated)
		begun := succeeded(tuner.BeginRun(t.Context(), connect.NewRequest(r))).Msg
		seconds, outcome := run(n, begun.GetConfiguration())
		ending := &karasuv1.FinishRunRequest{Run: r, RuntimeSeconds: seconds, Result: karasuv1.RunResult_RUN_RESULT_SUCCEEDED}
		if outcome == failed {
			ending.Result = karasuv1.RunResult_RUN_RESULT_FAILED
		}
		succeeded(tuner.FinishRun(t.Context(), connect.NewRequest(ending)))
		answers = append(answers, begun)
	}
	return answers
}

func nodesOfRuns(answers []*karasuv1.BeginRunResponse) (nodes []uint32) {
	for _, a := range answers {
		nodes = append(nodes, a.GetConfiguration().GetScaleOut())
	}
	return nodes
}

func storedJob() *karasuv1.SearchSettings {
	return &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: "new"}}
}

// nodesNamed returns what recommend, analyze and karasu run name for the job "new". target may be 0.
func (f fixture) nodesNamed(t *testing.T, target float64) [3]uint32 {
	t.Helper()
	asked := storedJob()
	asked.TargetSeconds = target
	return [3]uint32{
		firstOf(f.recommend(t, asked)).GetConfiguration().GetScaleOut(),
		f.analysisOf(t, &karasuv1.AnalyzeJobRequest{Job: "new", DeadlineSeconds: target}).GetAdvice().GetProposed().GetScaleOut(),
		f.begin(t, &karasuv1.BeginRunRequest{Job: "new", DryRun: true, TargetSeconds: target}).GetConfiguration().GetScaleOut(),
	}
}

// searchAll reports a trial on each of some sizes, which are the search's only candidates.
func (f fixture) searchAll(t *testing.T, target float64, job secondsOn, nodes ...uint32) {
	t.Helper()
	s := smoothSearch(target)
	s.ScaleOuts = nodes
	succeeded(f.Start(t.Context(), s))
	for _, n := range nodes {
		succeeded(f.Report(t.Context(), report("new", "m5.8xlarge", n, job(float64(n)), ok)))
	}
}

// unsteady adds a repeating noise of about 5%.
func (s secondsOn) unsteady() secondsOn {
	n := -1
	return func(nodes float64) float64 {
		n++
		return s(nodes) * [...]float64{1, 1.06, 0.95, 1.03, 0.96}[n%5]
	}
}

func TestProductionLeavesALateSizeForAMeasuredOne(t *testing.T) {
	f, job := newSlowFixture(t), secondsOn(func(nodes float64) float64 { return 500 + 2000/nodes })
	f.searchAll(t, 1300, job, 2, 4, 16)
	f.produce(t, nil, 8, job.unsteady())
	// 4 nodes take 1,000 s, and 16 take 625 s.
	for _, target := range []float64{635, 650, 700, 950} {
		if got := f.nodesNamed(t, target); got != [3]uint32{16, 16, 16} {
			t.Errorf("for a target of %g s, the commands name %v nodes, want 16", target, got)
		}
	}
	if got := f.nodesNamed(t, 600)[2]; got != 16 {
		t.Errorf("for a target that no size meets, the run gets %d nodes, want the fastest size", got)
	}
}

func TestProductionKeepsARiskThatTheSearchAccepted(t *testing.T) {
	job := secondsOn(func(nodes float64) float64 { return 800 + 800/nodes })
	for _, target := range []float64{1040, 1050, 1058} { // one run in five takes 1,060 s on 4 nodes, and 8 cost 80% more
		f := newSlowFixture(t)
		f.searchAll(t, target, job, 2, 4, 8)
		if nodes := nodesOfRuns(f.produce(t, nil, 15, job.unsteady())); slices.Max(nodes) != 4 {
			t.Errorf("with a target of %g s, production runs on %v nodes, want 4", target, nodes)
		}
		if got := f.nodesNamed(t, 0); got != [3]uint32{4, 4, 4} {
			t.Errorf("with a target of %g s, the commands then name %v nodes, want 4", target, got)
		}
	}
}

func TestAJobWithFixedRanksLosesAtMostTwoRuns(t *testing.T) {
	for _, framework := range []string{"", "mpi", "slurm", "pytorch", "inhouse"} {
		for own, target := range map[uint32]float64{4: 0, 9: 3000, 16: 800, 32: 0} {
			stated := &karasuv1.BeginRunRequest{
				Infrastructure: "aws-ec2", Framework: framework, TargetSeconds: target, Baseline: &karasuv1.Configuration{MachineType: "m5.xlarge", ScaleOut: own},
			}
			lost := 0
			answers := newSlowFixture(t).produce(t, stated, 20, func(nodes float64) float64 {
				if nodes == float64(own) {
					return 1000
				}
				lost++
				return 0
			})
			if lost > 2 {
				t.Errorf("framework %q, target %g s: a job that needs %d nodes runs on %v", framework, target, own, nodesOfRuns(answers))
			}
		}
	}
}

func TestASearchAtItsLimitHasAResultAndCanBeResumed(t *testing.T) {
	f, job := newSlowFixture(t), secondsOn(func(nodes float64) float64 { return 300 + 3000/nodes })
	succeeded(f.Start(t.Context(), smoothSearch(900)))
	succeeded(f.Report(t.Context(), report("new", "m5.8xlarge", 16, job(16), ok)))
	if next := succeeded(f.Suggest(t.Context(), &karasuv1.NextConfigurationRequest{Job: "new", AtLimit: true})); next.GetStop() {
		t.Errorf("a higher limit would add no trial: %s", next.GetAdvice())
	}
	if got := f.nodesNamed(t, 0); got != [3]uint32{16, 16, 16} {
		t.Errorf("the commands name %v nodes, want 16", got)
	}
	succeeded(f.Next(t.Context(), "new", true))
	if f.recommend(t, storedJob()).GetSearchResult() {
		t.Error("the resumed search still has its result")
	}
}

func TestOnlyTypedSizesBindProduction(t *testing.T) {
	job, listed := secondsOn(func(nodes float64) float64 { return 300 + 4000/nodes }), []uint32{4, 16, 64}
	for _, origin := range []string{"typed", "assumed"} {
		f, s := newSlowFixture(t), smoothSearch(1100)
		s.ScaleOuts, s.ScaleOutsAssumed = listed, origin == "assumed"
		f.follow(t, s, 10, job.run)
		nodes := nodesOfRuns(f.produce(t, nil, 6, job))
		if isBound := !slices.ContainsFunc(nodes, func(n uint32) bool { return !slices.Contains(listed, n) }); isBound != (origin == "typed") {
			t.Errorf("%s: production runs on %v nodes", origin, nodes)
		}
	}
}

func TestALaterSearchReplacesOnlyAnInheritedTarget(t *testing.T) {
	job := secondsOn(func(nodes float64) float64 { return 300 + 4000/nodes })
	for stated, want := range map[float64]float64{0: 700, 1500: 1500} {
		f := newSlowFixture(t)
		f.follow(t, smoothSearch(1100), 10, job.run)
		f.produce(t, &karasuv1.BeginRunRequest{TargetSeconds: stated}, 2, job)
		if err := f.Delete(t.Context(), "new"); err != nil {
			t.Fatal(err)
		}
		if got := f.produce(t, nil, 1, job)[0].GetTargetSeconds(); got != cmp.Or(stated, 1100) {
			t.Errorf("stated %g s: deleting the search leaves a target of %g s", stated, got)
		}
		f.follow(t, smoothSearch(700), 10, job.run)
		recommended := f.recommend(t, storedJob()).GetTargetSeconds()
		if got := f.produce(t, nil, 1, job)[0].GetTargetSeconds(); got != want || recommended != want {
			t.Errorf("stated %g s: production has a target of %g s and recommend %g s, want %g", stated, got, recommended, want)
		}
	}
}

func TestATaskWithItsOwnSizeIsNotShrunkAgainstItsGoal(t *testing.T) {
	f, s, job := newSlowFixture(t), smoothSearch(0), secondsOn(func(nodes float64) float64 { return 200 + 5400/nodes })
	s.Objective = "runtime"
	f.follow(t, s, 10, job.run)
	task := &karasuv1.BeginRunRequest{Baseline: &karasuv1.Configuration{MachineType: "m5.8xlarge", ScaleOut: 21}, ClearTarget: true, SearchTarget: true}
	for _, a := range f.produce(t, task, 8, job)[1:] {
		if a.GetConfiguration().GetScaleOut() != 21 || !strings.Contains(a.GetReason(), "although its search found 32xm5.8xlarge") {
			t.Fatalf("the task gets %v", a)
		}
	}
}

func listedJob(inputs float64) secondsOn {
	return func(nodes float64) float64 { return 60 + inputs*2400/nodes }
}

// searchedWithInput has measured the sizes with one input, and run on the cheapest with that and twice that.
func searchedWithInput(t *testing.T, nodes ...uint32) fixture {
	t.Helper()
	f, s := newSlowFixture(t), smoothSearch(0)
	s.ScaleOuts, s.Workload.InputBytes = nodes, goalInputBytes
	succeeded(f.Start(t.Context(), s))
	for _, n := range nodes {
		succeeded(f.Report(t.Context(), report("new", "m5.8xlarge", n, listedJob(1)(float64(n)), ok)))
	}
	f.produce(t, &karasuv1.BeginRunRequest{InputBytes: goalInputBytes}, 3, listedJob(1))
	f.produce(t, &karasuv1.BeginRunRequest{InputBytes: 2 * goalInputBytes}, 2, listedJob(2))
	return f
}

func TestAdviceNeverReturnsToALaterSize(t *testing.T) {
	for _, target := range []float64{150, 200, 310} { // the sizes take 460, 260 and 180 s
		f := searchedWithInput(t, 6, 12, 20)
		nodes := nodesOfRuns(f.produce(t, &karasuv1.BeginRunRequest{InputBytes: goalInputBytes, TargetSeconds: target}, 3, listedJob(1)))
		if named := f.nodesNamed(t, 0); slices.Min(named[:]) < nodes[2] || nodes[2] == 6 {
			t.Errorf("with a target of %g s, production runs on %v nodes, and the commands name %v", target, nodes, named)
		}
	}
}

func TestProductionStaysOnTheLeastLateSize(t *testing.T) {
	for _, target := range []float64{150, 250} { // the sizes take 860, 460, 300 and 210 s
		f := searchedWithInput(t, 6, 12, 20, 32)
		answers := f.produce(t, &karasuv1.BeginRunRequest{InputBytes: 2 * goalInputBytes, TargetSeconds: target}, 12, listedJob(2))
		if nodes := nodesOfRuns(answers); slices.Min(nodes[2:]) != 32 {
			t.Errorf("with a target of %g s, production runs on %v nodes: %s", target, nodes, answers[11].GetReason())
		}
	}
}

func TestTheFirstProductionRunMeetsANewTarget(t *testing.T) {
	for target, want := range map[float64]uint32{900: 6, 320: 12, 200: 20, 100: 20} {
		f := newSlowFixture(t)
		f.searchAll(t, 1000, listedJob(1), 6, 12, 20)
		if nodes := nodesOfRuns(f.produce(t, &karasuv1.BeginRunRequest{TargetSeconds: target}, 1, listedJob(1))); nodes[0] != want {
			t.Errorf("with a target of %g s, production starts on %v nodes, want %d", target, nodes, want)
		}
	}
}

func TestAnOpenStudyIsAnsweredAmongItsOwnSizes(t *testing.T) {
	f, s := newSlowFixture(t), smoothSearch(0)
	s.MinEfficiency, s.ScaleOuts, s.ScaleOutsAssumed = 0.7, []uint32{1, 2, 4, 8}, true
	succeeded(f.Start(t.Context(), s))
	for _, n := range []uint32{1, 2} {
		succeeded(f.Report(t.Context(), report("new", "m5.8xlarge", n, 800/float64(n), ok)))
	}
	if nodes := firstOf(f.recommend(t, storedJob())).GetConfiguration().GetScaleOut(); nodes != 8 {
		t.Errorf("recommend names %d nodes, want 8", nodes)
	}
}

func TestAnyObjectiveIsAnsweredWithTheSizeThatATargetRequires(t *testing.T) {
	for _, objective := range []string{"cost,runtime", "energy"} {
		f, s := newSlowFixture(t), smoothSearch(0)
		s.Objective, s.ScaleOuts = objective, nil
		succeeded(f.Start(t.Context(), s))
		for _, n := range []uint32{16, 24, 32} {
			succeeded(f.Report(t.Context(), report("new", "m5.8xlarge", n, listedJob(8)(float64(n)), ok)))
		}
		f.produce(t, nil, 3, listedJob(8))
		nodes := nodesOfRuns(f.produce(t, &karasuv1.BeginRunRequest{TargetSeconds: 640}, 6, listedJob(8)))
		if named := f.nodesNamed(t, 0); slices.Min(named[:]) <= 32 {
			t.Errorf("%s: production runs on %v nodes, and the commands name %v", objective, nodes, named)
		}
	}
}

func TestCommandsSayIfTheBudgetCannotBeMet(t *testing.T) {
	f, s := newSlowFixture(t), smoothSearch(0)
	s.BudgetUsd, s.Workload.InputBytes = 1.6, goalInputBytes
	f.follow(t, s, 10, listedJob(1).run)
	f.produce(t, &karasuv1.BeginRunRequest{InputBytes: 4 * goalInputBytes}, 6, listedJob(4))
	sweep := succeeded(f.Sweep(t.Context(), &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: "new"}}))
	if notes := sweep.GetBasis().GetNotes(); !strings.Contains(strings.Join(notes, " "), "exceed the budget") {
		t.Errorf("the sweep chooses %v, with the notes %q", sweep.GetChoice(), notes)
	}
	if reason := f.analysis(t, "new").GetAdvice().GetReason(); reason.GetKind() != "budget-unmet" {
		t.Errorf("analyze gives the reason %v", reason)
	}
}

// Whatever the objective and the budget, no command moves a job that cannot meet its limits to a later size.
func TestUnreachableLimitsKeepTheLeastLateSize(t *testing.T) {
	for _, objective := range []string{"cost", "cost,runtime"} {
		for target, budget := range map[float64]float64{350: 0, 365: 0, 375: 0, 470: 1.5} { // 32 nodes will take 360 s
			f, s := newSlowFixture(t), smoothSearch(target)
			s.Objective, s.BudgetUsd, s.ScaleOuts, s.Workload.InputBytes = objective, budget, []uint32{4, 10, 32}, goalInputBytes
			succeeded(f.Start(t.Context(), s))
			for _, n := range s.GetScaleOuts() {
				succeeded(f.Report(t.Context(), report("new", "m5.8xlarge", n, listedJob(1)(float64(n)), ok)))
			}
			f.produce(t, &karasuv1.BeginRunRequest{InputBytes: goalInputBytes}, 3, listedJob(1))
			nodes := nodesOfRuns(f.produce(t, &karasuv1.BeginRunRequest{InputBytes: 4 * goalInputBytes}, 12, listedJob(4).unsteady()))
			if named := f.nodesNamed(t, 0); named != [3]uint32{32, 32, 32} {
				t.Errorf("%s within %g s and $%g: production runs on %v nodes, and the commands name %v", objective, target, budget, nodes, named)
			}
		}
	}
}

func TestTheLeastLateSizeMayHaveAnotherMachineType(t *testing.T) {
	f, s := newSlowFixture(t), smoothSearch(1000)
	s.MachineTypes, s.ScaleOuts = nil, nil
	s.Configurations = []*karasuv1.Configuration{{MachineType: "m5.xlarge", ScaleOut: 6}, {MachineType: "m5.2xlarge", ScaleOut: 12}}
	succeeded(f.Start(t.Context(), s))
	for _, c := range s.GetConfigurations() {
		succeeded(f.Report(t.Context(), report("new", c.GetMachineType(), c.GetScaleOut(), listedJob(1)(float64(c.GetScaleOut())), ok)))
	}
	f.produce(t, &karasuv1.BeginRunRequest{VaryMachineType: true}, 3, listedJob(1))
	nodes := nodesOfRuns(f.produce(t, &karasuv1.BeginRunRequest{VaryMachineType: true, TargetSeconds: 200}, 12, listedJob(1)))
	if slices.Min(nodes[2:]) != 12 {
		t.Errorf("production runs on %v nodes", nodes)
	}
}

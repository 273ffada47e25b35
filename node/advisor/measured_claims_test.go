package advisor_test

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// rankSearch returns a search without labels, as karasu search run starts it for a command with {ranks}.
func rankSearch(job string) *karasuv1.SearchSettings {
	return &karasuv1.SearchSettings{
		Workload:     &karasuv1.Workload{Job: job, Infrastructure: model.Unlabelled, Framework: model.Unlabelled, Algorithm: model.Unlabelled},
		MachineTypes: []string{"rank"}, MachineTypesAssumed: true, ScaleOuts: []uint32{1, 2, 4, 8, 16, 32}, ScaleOutsAssumed: true,
	}
}

// drawCurve returns runtimes that turn up somewhere between 1 and 64 ranks.
func drawCurve(seed int) func(*karasuv1.Configuration) float64 {
	random := rand.New(rand.NewPCG(uint64(seed), 2))
	work, fastest := 500+5000*random.Float64(), math.Exp2(6*random.Float64())
	return func(c *karasuv1.Configuration) float64 {
		n := float64(c.GetScaleOut())
		return 30 + work/n + work*n/(fastest*fastest)
	}
}

func runsBySize(state *karasuv1.SearchState) map[uint32]int {
	runs := map[uint32]int{}
	for _, step := range state.GetSteps() {
		runs[step.GetRun().GetConfiguration().GetScaleOut()]++
	}
	return runs
}

func TestTheNeighboursOfTheFastestSizeAreMeasuredOrNamed(t *testing.T) {
	f := newFixture(t)
	for seed := range 24 {
		s, maxRuns := rankSearch(fmt.Sprint(seed)), []uint32{1, 2, 10}[seed%3]
		s.Objective = "runtime"
		f.directed(t, s, &karasuv1.TrialTerms{MaxRuns: maxRuns, Parallel: 1}, drawCurve(seed))
		state := succeeded(f.Get(t.Context(), fmt.Sprint(seed)))
		best, runs := state.GetIncumbent().GetConfiguration().GetScaleOut(), runsBySize(state)
		var named []uint32
		for _, c := range state.GetUnmeasuredNeighbours() {
			named = append(named, c.GetScaleOut())
		}
		unmeasured := slices.DeleteFunc([]uint32{best / 2, best * 2}, func(n uint32) bool { return runs[n] > 0 || !slices.Contains(s.GetScaleOuts(), n) })
		if !slices.Equal(named, unmeasured) || maxRuns == 10 && len(unmeasured) > 0 {
			t.Errorf("seed %d: %d ranks are best after the runs %v, and %v are named", seed, best, runs, named)
		}
	}
}

func TestRepeatsServeEveryGoal(t *testing.T) {
	f := newFixture(t)
	for name, goal := range map[string]*karasuv1.SearchSettings{
		"study": {MinEfficiency: 0.7}, "fastest": {Objective: "runtime"}, "target": {TargetSeconds: 300},
		"front": {Objective: "core-hours,runtime"}, "paper": {Objective: "runtime", Method: "cherrypick"},
	} {
		s := rankSearch(name)
		proto.Merge(s, goal)
		f.directed(t, s, &karasuv1.TrialTerms{MaxRuns: 30, Parallel: 1, Repeats: 3}, func(c *karasuv1.Configuration) float64 { return 60 + 1200/float64(c.GetScaleOut()) })
		state := succeeded(f.Get(t.Context(), name))
		runs := runsBySize(state)
		counts := slices.Sorted(maps.Values(runs))
		if runs[state.GetIncumbent().GetConfiguration().GetScaleOut()] != 3 || !slices.Equal(counts[len(counts)-2:], []int{3, 3}) {
			t.Errorf("%s: %s is best after the runs %v", name, nameOf(state.GetIncumbent()), runs)
		}
	}
}

func TestAStoppedSearchAgreesWithOtherCommands(t *testing.T) {
	f, s := newFixture(t), rankSearch("risky")
	s.TargetSeconds = 215
	succeeded(f.Start(t.Context(), s))
	for _, ranks := range []uint32{1, 8} {
		succeeded(f.Report(t.Context(), report("risky", "rank", ranks, 60+1200/float64(ranks), ok)))
	}
	served(t, f.TrialService().EndTrials, &karasuv1.EndTrialsRequest{Job: "risky", End: karasuv1.TrialsEnd_TRIALS_END_RUN_LIMIT})
	state := succeeded(f.Describe(t.Context(), &karasuv1.GetSearchRequest{Job: "risky", Forecasts: true}))
	for _, drawn := range state.GetForecasts() {
		answer := succeeded(f.Recommend(t.Context(), &karasuv1.SearchSettings{Workload: s.GetWorkload()}, drawn.GetConfiguration()))
		if state.GetSafe() == nil || nameOf(state.GetSafe()) != nameOf(answer.GetSafe()) {
			t.Errorf("the safer size is %v in the search, and %v in recommend", state.GetSafe(), answer.GetSafe())
		}
		if ratio := drawn.GetRuntimeSeconds() / answer.GetCurrent().GetRuntimeSeconds(); math.Abs(ratio-1) > 0.01 {
			t.Errorf("the search's forecast for %s is %.2f times that of recommend", nameOf(drawn), ratio)
		}
	}
}

// withNoise makes each run up to 8% faster or slower.
func withNoise(seed int, curve func(*karasuv1.Configuration) float64) func(*karasuv1.Configuration) float64 {
	random := rand.New(rand.NewPCG(uint64(seed), 3))
	return func(c *karasuv1.Configuration) float64 { return curve(c) * (0.92 + 0.16*random.Float64()) }
}

func TestEveryGoalHasCloseCallsThatRecommendRepeats(t *testing.T) {
	f := newFixture(t)
	for name, goal := range map[string]*karasuv1.SearchSettings{
		"study": {MinEfficiency: 0.7}, "fastest": {Objective: "runtime"}, "target": {TargetSeconds: 700}, "front": {Objective: "core-hours,runtime"},
	} {
		closeCalls := 0
		for seed := range 10 {
			s := rankSearch(fmt.Sprint(name, seed))
			proto.Merge(s, goal)
			f.directed(t, s, &karasuv1.TrialTerms{MaxRuns: 10, Parallel: 1}, withNoise(seed, drawCurve(seed)))
			state := succeeded(f.Get(t.Context(), s.GetWorkload().GetJob()))
			answer := succeeded(f.Recommend(t.Context(), &karasuv1.SearchSettings{Workload: s.GetWorkload()}, nil))
			call := state.GetCloseCall()
			if state.GetIncumbent() != nil && !proto.Equal(call, answer.GetCloseCall()) {
				t.Errorf("%s, seed %d: the search has the close call %v, and recommend %v", name, seed, call, answer.GetCloseCall())
			}
			if call == nil {
				continue
			}
			closeCalls++
			runs := runsBySize(state)
			needsNoRun := func(c *karasuv1.Configuration) bool {
				return runs[c.GetScaleOut()] == 0 || runs[c.GetScaleOut()] >= int(call.GetRepeats())
			}
			if len(call.GetToRepeat()) == 0 || slices.ContainsFunc(call.GetToRepeat(), needsNoRun) {
				t.Errorf("%s, seed %d: after the runs %v, the advice is %v", name, seed, runs, call)
			}
		}
		if closeCalls == 0 || closeCalls == 10 {
			t.Errorf("%s: %d of 10 searches are close calls", name, closeCalls)
		}
	}
}

func TestASuggestionHasTheJobsForecastOrNamesIt(t *testing.T) {
	f, differences := newFixture(t), 0
	for seed := range 8 {
		s, curve := rankSearch(fmt.Sprint(seed)), drawCurve(seed)
		s.Objective = []string{"runtime", "core-hours"}[seed%2]
		next := succeeded(f.Start(t.Context(), s)).GetNext()
		for range 3 {
			size := next.GetPrediction().GetConfiguration()
			run := report(fmt.Sprint(seed), "rank", size.GetScaleOut(), curve(size), ok)
			run.Repeat = true
			next = succeeded(f.Report(t.Context(), run)).GetNext()
			stated := cmp.Or(next.GetJobForecast(), next.GetPrediction())
			answer := succeeded(f.Recommend(t.Context(), &karasuv1.SearchSettings{Workload: s.GetWorkload()}, stated.GetConfiguration()))
			if ratio := stated.GetRuntimeSeconds() / answer.GetCurrent().GetRuntimeSeconds(); math.Abs(ratio-1) > 0.06 {
				t.Errorf("seed %d: the search states %.2f times the forecast of recommend for %s", seed, ratio, nameOf(stated))
			}
			if next.GetJobForecast() != nil {
				differences++
			}
		}
	}
	if differences == 0 {
		t.Error("no suggestion had a forecast of its own")
	}
}

package advisor_test

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/node/advisor"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func checkEfficiencies(t *testing.T, s *karasuv1.Scaling, law serialShare) {
	t.Helper()
	for _, p := range s.GetPoints() {
		if want := law.efficiency(p.GetNodes()); p.GetRuns() > 0 && math.Abs(p.GetEfficiency()-want) > 1e-6 {
			t.Errorf("efficiency %.3f on %d nodes, want %.3f", p.GetEfficiency(), p.GetNodes(), want)
		}
	}
	if want := law.largestWith(s.GetMinEfficiency()); s.GetChosenNodes() != want {
		t.Errorf("the study ends on %d nodes, want %d", s.GetChosenNodes(), want)
	}
}

func TestAStudyRepeatsAFirstTrialThatPreparedTheOthers(t *testing.T) {
	for law, slowdown := range map[serialShare]float64{0.3: 2, 0.08: 1.4, 0.05: 1.2} {
		state, tried := newFixture(t).follow(t, efficiencyGoal(0.7), 10, func(n int, c *karasuv1.Configuration) (float64, karasuv1.Outcome) {
			seconds, outcome := law.run(n, c)
			if n == 0 {
				seconds *= slowdown
			}
			return seconds, outcome
		})
		t.Logf("serial share %g: %v", law, tried)
		checkEfficiencies(t, state.GetScaling(), law)
	}
}

func TestAStudyRepeatsItsSmallestParallelCrashAlone(t *testing.T) {
	const law = serialShare(0.1)
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	f := newFixture(t, func(o *advisor.Options) { o.Now = func() time.Time { return now } })
	succeeded(f.Start(t.Context(), efficiencyGoal(0.7)))
	end := func(began time.Time, nodes uint32, seconds float64, outcome karasuv1.Outcome) *karasuv1.SearchState {
		now = began.Add(time.Duration(seconds) * time.Second)
		return succeeded(f.Report(t.Context(), report("md", "c5.4xlarge", nodes, seconds, outcome)))
	}
	together := now
	end(together, 4, 15, failed)
	end(together, 8, 16, failed)
	end(together, 2, law.seconds(2), ok)
	state := end(together, 1, law.seconds(1), ok)
	var repeated []uint32
	for state.GetNext().GetRepeat() && len(repeated) < 5 {
		nodes := succeeded(f.Next(t.Context(), "md", true)).GetPrediction().GetConfiguration().GetScaleOut()
		if beside := succeeded(f.Next(t.Context(), "md", false)); !beside.GetStop() && !beside.GetExhausted() {
			t.Errorf("%s may run beside the repeat", nameOf(beside.GetPrediction()))
		}
		repeated, state = append(repeated, nodes), end(now, nodes, law.seconds(float64(nodes)), ok)
	}
	if !slices.Equal(repeated, []uint32{4, 8}) {
		t.Errorf("the study repeats %v, want 4 and then 8 nodes", repeated)
	}
	checkEfficiencies(t, state.GetScaling(), law)
}

func TestATrialThatIsNoMeasurementIsRepeatedOnce(t *testing.T) {
	const law = serialShare(0.1)
	for _, timing := range []karasuv1.Timing{karasuv1.Timing_TIMING_RESTARTED, karasuv1.Timing_TIMING_UNSTATED} {
		f, trials := newFixture(t), map[uint32]int{}
		state := succeeded(f.Start(t.Context(), efficiencyGoal(0.7)))
		for n := 0; n < 10 && !state.GetNext().GetStop(); n++ {
			nodes := state.GetNext().GetPrediction().GetConfiguration().GetScaleOut()
			r := report("md", "c5.4xlarge", nodes, law.seconds(float64(nodes)), ok)
			r.Timing = karasuv1.Timing_TIMING_STATED
			if nodes == 8 {
				r.RuntimeSeconds, r.Timing = r.GetRuntimeSeconds()/2, timing
			}
			trials[nodes]++
			state = succeeded(f.Report(t.Context(), r))
		}
		if trials[8] != 2 || !state.GetNext().GetStop() {
			t.Errorf("%s: the trials are %v, want two on 8 nodes and an end", timing, trials)
		}
		checkEfficiencies(t, state.GetScaling(), law)
	}
}

func TestTwoSizesDoNotJustifySixteenTimesTheLarger(t *testing.T) {
	runs := (&table{job: "md"}).ok("1xc5.4xlarge", 3600).ok("2xc5.4xlarge", 1810).ok("1xc5.4xlarge", 3610, 3590).runs
	for _, measured := range []int{2, len(runs)} {
		for i := range runs {
			runs[i].Workload = labelled("mpi", "gromacs", "md", 0)
		}
		answer := world{runs: runs[:measured]}.open(t).recommend(t, efficiencyGoal(0.7))
		first := firstOf(answer)
		rulesItOut := func(caveat string) bool {
			return strings.HasPrefix(caveat, nameOf(first)) && strings.Contains(caveat, "rules it out")
		}
		if nodes := first.GetConfiguration().GetScaleOut(); nodes != 4 && nodes != 8 || slices.ContainsFunc(answer.GetCaveats(), rulesItOut) {
			t.Errorf("%d runs: the answer is %d nodes, with the caveats %q", measured, nodes, answer.GetCaveats())
		}
	}
}

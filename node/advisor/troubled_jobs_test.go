package advisor_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
)

// except gives one size another runtime, at which 0 is a failure.
func (s secondsOn) except(size, seconds float64) secondsOn {
	return func(nodes float64) float64 {
		if nodes == size {
			return seconds
		}
		return s(nodes)
	}
}

// enlarged has a job whose target has moved it from 4 nodes to 16, its largest listed size.
func enlarged(t *testing.T) (fixture, secondsOn) {
	t.Helper()
	job := amdahl(1000, 12000)
	f := withoutInput(t, 5000, job, 4, 8, 16)
	f.produce(t, runOn(4, 0, 5000), 4, job)
	f.produce(t, runOn(4, 0, 2100), 6, job)
	return f, job
}

func TestOneFailureDoesNotRuleOutTheOnlyPunctualSize(t *testing.T) {
	f, job := enlarged(t)
	f.produce(t, runOn(4, 0, 2100), 1, job.except(16, 0))
	nodes := nodesOfRuns(f.produce(t, runOn(4, 0, 2100), 8, job))
	if named := f.nodesNamed(t, 0); nodes[0] == 16 || slices.Min(nodes[1:]) != 16 || slices.Min(named[:]) != 16 {
		t.Errorf("the job runs on %v, and the commands name %v", nodes, named)
	}
}

func TestAPunctualSizeThatKeepsFailingIsLeftAndNamed(t *testing.T) {
	f, job := enlarged(t)
	answers := f.produce(t, runOn(4, 0, 2100), 10, job.except(16, 0))
	reason := answers[9].GetReason()
	if nodes := nodesOfRuns(answers); slices.Max(nodes[3:]) == 16 || !strings.Contains(reason, "failed on 16x") || !strings.Contains(reason, "tune resume") {
		t.Errorf("the job runs on %v: %s", nodes, reason)
	}
}

func TestALateJobChecksOnceWhetherOnlyItsSizeHasSlowedDown(t *testing.T) {
	f, job := enlarged(t)
	if nodes := nodesOfRuns(f.produce(t, runOn(4, 0, 2100), 50, job.except(16, 6000))); slices.Max(nodes[26:]) != 8 || slices.Min(nodes[26:]) != 8 {
		t.Errorf("with a slowdown on 16 nodes, the job runs on %v", nodes)
	}
	f, _ = enlarged(t)
	nodes := nodesOfRuns(f.produce(t, runOn(4, 0, 2100), 50, amdahl(1000, 80000)))
	if others := slices.DeleteFunc(slices.Clone(nodes[4:]), func(n uint32) bool { return n == 16 }); len(others) > 1 {
		t.Errorf("with more work, the job runs on %v", nodes)
	}
}

func TestAFailingBaselineIsNamedWithItsRemedy(t *testing.T) {
	job := amdahl(1000, 12000)
	f := withoutInput(t, 5000, job, 4, 8, 16)
	f.produce(t, runOn(4, 0, 5000), 4, job)
	reason := f.produce(t, runOn(4, 0, 5000), 4, job.except(4, 0))[3].GetReason()
	if !strings.Contains(reason, "last 3 runs") || !strings.Contains(reason, "8xm5.8xlarge") {
		t.Errorf("the reason is %q", reason)
	}
}

func TestForecastsCoverAChangeOfParallelWorkOnOtherSizes(t *testing.T) {
	for _, work := range []float64{0.2, 2, 3, 5} {
		s, changed := smoothSearch(0), amdahl(200, work*1600)
		s.Objective, s.ScaleOuts = "runtime", []uint32{2, 8, 32} // tuning holds such a job
		f := searchedOn(t, s, amdahl(200, 1600), 2, 8, 32)
		f.produce(t, runOn(8, 1, 0), 6, amdahl(200, 1600))
		f.produce(t, runOn(8, 1, 0), 8, changed)
		for _, nodes := range []int{2, 32} {
			p := f.predictOn(t, "new", model.Configuration{MachineType: "m5.8xlarge", ScaleOut: nodes})
			if seconds := changed(float64(nodes)); seconds < p.GetRuntimeLowSeconds() || seconds > p.GetRuntimeHighSeconds() {
				t.Errorf("%d nodes take %g s, and are forecast as %v", nodes, seconds, p)
			}
		}
	}
}

func countOf(nodes []uint32, size uint32) int {
	return len(nodes) - len(slices.DeleteFunc(slices.Clone(nodes), func(n uint32) bool { return n == size }))
}

// The job takes 2,500 s on its 8 nodes and 1,750 s on 16, but its first run there takes 3,000 s.
func TestALateJobRepeatsOneSlowRunOfALargerSize(t *testing.T) {
	usual := amdahl(1000, 12000)
	slow := usual.except(16, 3000)
	for name, searched := range map[string][]uint32{"in its search": {8, 16}, "in production": {8}} {
		for _, wasChance := range []bool{true, false} {
			s := smoothSearch(0)
			s.ScaleOuts = []uint32{8, 16}
			f := searchedOn(t, s, slow, searched...)
			nodes := nodesOfRuns(f.produce(t, runOn(8, 1, 2100), 4, slow))
			job, want := slow, uint32(8)
			if wasChance {
				job, want = usual, 16
			}
			nodes = append(nodes, nodesOfRuns(f.produce(t, runOn(8, 1, 2100), 24, job))...)
			if countOf(nodes[14:], want) < 13 || !wasChance && countOf(nodes, 16) > 2 {
				t.Errorf("after a slow run %s (by chance: %t), the job runs on %v", name, wasChance, nodes)
			}
		}
	}
}

// The job takes 4,000 s on its 4 nodes, 2,500 s on 8 and 1,750 s on 16, which it has not measured.
func TestAStatedBudgetHoldsAnEnlargedJobUnlessItIsLate(t *testing.T) {
	job := amdahl(1000, 12000)
	for _, c := range []struct {
		budgetRuns, target float64
		want               uint32
	}{{0, 2530, 16}, {0.1, 2530, 8}, {0.1, 2200, 16}} {
		s := smoothSearch(0)
		s.ScaleOuts = []uint32{4, 8, 16}
		request := runOn(4, 1, c.target)
		request.BudgetRuns = c.budgetRuns
		if nodes := nodesOfRuns(searchedOn(t, s, job, 4, 8).produce(t, request, 8, job)); slices.Max(nodes) != c.want {
			t.Errorf("with a budget of %g runs and a target of %g s, the job runs on %v", c.budgetRuns, c.target, nodes)
		}
	}
}

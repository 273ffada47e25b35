package advisor_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Only a job's own runs justify a large step.

func ladderStudy() *karasuv1.SearchSettings {
	s := efficiencyGoal(0.7)
	s.Workload.Job, s.ScaleOuts = "new", []uint32{1, 2, 3, 4, 6, 8, 10, 12, 16, 20, 24, 32}
	return s
}

// scalesTo20 is 75% efficient on 20 nodes, and 69% on 24.
func scalesTo20(nodes float64) float64 { return 60 + 8000/nodes + 4*nodes }

// amongLargeProblems returns a node with three peers whose jobs scale to 64 nodes.
func amongLargeProblems(t *testing.T, inputBytes float64) fixture {
	t.Helper()
	c := newCommunity()
	for i := range 3 {
		c.publish(fmt.Sprint("org", i), amdahlRuns(labelled("mpi", "gromacs", "theirs", inputBytes), "c5.4xlarge", serialShare(0.003).seconds, 1, 2, 4, 8, 16, 32, 64))
	}
	return c.open(t)
}

func TestPeersCannotMakeAStudyExpensive(t *testing.T) {
	for _, communication := range []float64{1, 10, 40, 150} {
		spentBy := func(f fixture) (nodeSeconds float64) {
			f.follow(t, ladderStudy(), 12, secondsOn(func(nodes float64) float64 {
				seconds := 900/nodes + communication*nodes
				nodeSeconds += nodes * seconds
				return seconds
			}).run)
			return nodeSeconds
		}
		if ratio := spentBy(amongLargeProblems(t, 0)) / spentBy(newFixture(t)); ratio > 2 {
			t.Errorf("with %g s of communication per node, peers make the study %.1f times as expensive", communication, ratio)
		}
	}
}

func TestPeersJustifyALargeAnswerOnlyForAComparableInput(t *testing.T) {
	f := amongLargeProblems(t, 1e9)
	for inputBytes, want := range map[float64]uint32{0: 4, 1e8: 4, 1e9: 32} {
		s := ladderStudy()
		s.Workload.InputBytes = inputBytes
		r := f.recommend(t, s)
		saysHowFar := strings.Contains(strings.Join(r.GetCaveats(), "; "), "other jobs scale to")
		if got := r.GetScaling().GetChosenNodes(); got != want || saysHowFar != (want == 4) {
			t.Errorf("%g bytes get %d nodes, want %d: %v", inputBytes, got, want, r.GetCaveats())
		}
	}
}

func TestAJobHasOneCurveUntilTwoSizesGiveItItsOwn(t *testing.T) {
	const law = serialShare(0.012)
	f, s := newFixture(t), ladderStudy()
	s.Workload.InputBytes = 1e12
	onLargest := func() float64 { return f.recommend(t, s).GetScaling().GetPoints()[11].GetEfficiency() }
	if basis := f.recommend(t, s).GetBasis(); strings.Contains(basis, "input size") {
		t.Errorf("an answer that ignores the input is based on %s", basis)
	}
	before := onLargest()
	f.follow(t, s, 1, law.run)
	if after := onLargest(); math.Abs(after-before) > 1e-6 {
		t.Errorf("one run changes the efficiency on 32 nodes from %.2f to %.2f", before, after)
	}
	succeeded(f.Report(t.Context(), report("new", "c5.4xlarge", 3, law.seconds(3), ok)))
	if got := onLargest(); math.Abs(got-law.efficiency(32)) > 1e-6 {
		t.Errorf("after two runs, the efficiency on 32 nodes is %.2f, want %.2f", got, law.efficiency(32))
	}
}

func TestOneCrashDoesNotEndAStudy(t *testing.T) {
	for crash := 1; crash < 5; crash++ {
		state, tried := newFixture(t).follow(t, ladderStudy(), 10, func(n int, c *karasuv1.Configuration) (float64, karasuv1.Outcome) {
			if n == crash {
				return 300, failed
			}
			return secondsOn(scalesTo20).run(n, c)
		})
		if got := state.GetScaling().GetChosenNodes(); got != 20 {
			t.Errorf("trial %d crashes: %v end on %d nodes, want 20", crash+1, tried, got)
		}
	}
}

func TestAwkwardSizesDoNotEndAStudy(t *testing.T) {
	for grid, want := range map[float64]uint32{160: 20, 64: 16} {
		for _, penalty := range []float64{1.8, 0} {
			state, tried := newFixture(t).follow(t, ladderStudy(), 12, secondsOn(func(nodes float64) float64 {
				if math.Mod(grid, nodes) != 0 {
					return penalty * scalesTo20(nodes)
				}
				return scalesTo20(nodes)
			}).run)
			if got := state.GetScaling().GetChosenNodes(); got != want {
				t.Errorf("grid %g, penalty %g: %v end on %d nodes, want %d", grid, penalty, tried, got, want)
			}
		}
	}
}

func TestLongerProductionRunsDoNotBendAStudy(t *testing.T) {
	for _, factor := range []float64{1.5, 3, 20} {
		f := newSlowFixture(t)
		state, _ := f.follow(t, ladderStudy(), 10, secondsOn(scalesTo20).run)
		for run := range 6 {
			f.produce(t, nil, 1, func(nodes float64) float64 { return factor * scalesTo20(nodes) })
			sameCurve := proto.Equal(f.recommend(t, storedJob()).GetScaling(), state.GetScaling())
			if got := f.nodesNamed(t, 0); got != [3]uint32{20, 20, 20} || !sameCurve {
				t.Fatalf("after %d runs that take %g times as long, the commands name %v nodes; same curve: %t", run+1, factor, got, sameCurve)
			}
		}
	}
}

func TestAComputeBoundSearchDoesNotAnswerAFailureByGrowing(t *testing.T) {
	for _, maxNodes := range []float64{1, 2, 4} {
		f, s := newFixture(t), smoothSearch(900)
		s.ScaleOuts = []uint32{1, 2, 4, 8, 16, 32, 64, 128}
		answer := firstOf(f.recommend(t, s)).GetConfiguration().GetScaleOut()
		var tried []float64
		f.follow(t, s, 2, secondsOn(func(nodes float64) float64 {
			if tried = append(tried, nodes); nodes > maxNodes {
				return 0
			}
			return 100 + 1200/nodes
		}).run)
		if tried[0] > 4 || slices.Min(tried) > maxNodes || answer < 8 {
			t.Errorf("a job that fails above %g nodes is tried on %v; recommend, which must meet the target, names %d", maxNodes, tried, answer)
		}
	}
}

func TestOnlyAdviceForAJobThatCachesNothingStepsDownFreely(t *testing.T) {
	for framework, isFree := range map[string]bool{"mpi": true, "spark": false} {
		runs := (&table{job: "new"}).ok("32xm5.xlarge", 600, 610, 590, 605).runs
		for i := range runs {
			runs[i].Workload.Framework = framework
		}
		f, s := world{runs: runs}.open(t), storedJob()
		s.TargetSeconds, s.MachineTypes = 36000, []string{"m5.xlarge"}
		if nodes := firstOf(f.recommend(t, s)).GetConfiguration().GetScaleOut(); nodes < 16 != isFree {
			t.Errorf("a %s job on 32 nodes is advised %d", framework, nodes)
		}
		if nodes := f.begin(t, &karasuv1.BeginRunRequest{Job: "new", DryRun: true, TargetSeconds: 36000}).GetConfiguration().GetScaleOut(); nodes < 16 {
			t.Errorf("a %s job on 32 nodes is tuned to %d", framework, nodes)
		}
	}
}

func TestAStudyForecastsNothingBeyondItsFailures(t *testing.T) {
	f := newFixture(t)
	_, tried := f.follow(t, ladderStudy(), 12, secondsOn(func(nodes float64) float64 {
		if nodes > 4 {
			return 0
		}
		return 130 + 1000/nodes
	}).run)
	points := f.recommend(t, storedJob()).GetScaling().GetPoints()
	if largest := points[len(points)-1].GetNodes(); largest != 4 {
		t.Errorf("after the trials %v, the curve goes on to %d nodes", tried, largest)
	}
}

func failsFrom(nodes float64) secondsOn {
	return func(n float64) float64 {
		if n >= nodes {
			return 0
		}
		return 100 + 1200/n
	}
}

func TestAComputeBoundJobStaysBelowItsFailures(t *testing.T) {
	for _, limit := range []float64{4, 5, 8} {
		f, s := newSlowFixture(t), smoothSearch(100+1200/limit)
		state, tried := f.follow(t, s, 10, failsFrom(limit).run)
		var nodes []uint32
		for _, step := range state.GetSteps() {
			nodes = append(nodes, step.GetRun().GetConfiguration().GetScaleOut())
		}
		nodes = append(nodes, nodesOfRuns(f.produce(t, runOn(2, 0, 0), 8, failsFrom(limit)))...)
		failures := slices.DeleteFunc(slices.Clone(nodes), func(n uint32) bool { return float64(n) < limit })
		if slices.Reverse(failures); len(failures) == 0 || !slices.IsSorted(failures) {
			t.Errorf("a job that fails from %g nodes on runs on %v, of which %d are trials", limit, nodes, len(tried))
		}
	}
}

func TestAComputeBoundJobThatAlwaysFailsStaysSmall(t *testing.T) {
	s := smoothSearch(0)
	s.ScaleOuts = []uint32{1, 2, 4, 8, 16, 32, 64, 128}
	state, tried := newFixture(t).follow(t, s, 10, failsFrom(1).run)
	for _, step := range state.GetSteps() {
		if step.GetRun().GetConfiguration().GetScaleOut() > 16 || !state.GetNext().GetStop() {
			t.Fatalf("the search tries %v", tried)
		}
	}
}

func TestAComputeBoundJobTakesNoLargeStepOnceItHasFailed(t *testing.T) {
	f, s := newSlowFixture(t), smoothSearch(150)
	s.ScaleOuts = []uint32{1, 2, 4, 8, 16, 32, 64, 128, 256}
	job := secondsOn(func(nodes float64) float64 {
		if nodes < 2 {
			return 0
		}
		return failsFrom(16)(nodes)
	})
	state, tried := f.follow(t, s, 10, job.run)
	for _, step := range state.GetSteps() {
		if step.GetRun().GetConfiguration().GetScaleOut() > 32 {
			t.Errorf("the search tries %v", tried)
		}
	}
	f.produce(t, runOn(8, 0, 0), 4, job)
	if reason := f.analysis(t, "new").GetAdvice().GetReason().GetText(); !strings.Contains(reason, "The closest size has 8 workers,") {
		t.Errorf("after %v: %s", tried, reason)
	}
}

func TestALateComputeBoundJobStopsGrowingWhereDoublingGainsNothing(t *testing.T) {
	s := smoothSearch(0)
	s.ScaleOuts = []uint32{1, 2, 4, 8, 16, 32, 56}
	job := inTurn(map[float64][]float64{1: {470}, 2: {260}, 4: {190}, 8: {170}, 16: {184}, 32: {200}, 56: {245}})
	f := searchedOn(t, s, job, 1)
	f.produce(t, runOn(1, 0, 0), 8, job)
	if nodes := nodesOfRuns(f.produce(t, runOn(1, 0, 130), 15, job)); slices.Max(nodes) > 16 {
		t.Errorf("the job runs on %v nodes", nodes)
	}
}

func TestAStoppedTrialShowsThatALargerFailureIsNoLackOfMemory(t *testing.T) {
	for _, failed := range []uint32{8, 16, 32} {
		f, s := newSlowFixture(t), smoothSearch(100)
		s.ScaleOuts = []uint32{1, 2, 4, 8, 16, 32, 64, 128}
		succeeded(f.Start(t.Context(), s))
		succeeded(f.Report(t.Context(), report("new", "m5.8xlarge", 1, 1100, karasuv1.Outcome_OUTCOME_TIMEOUT)))
		state := succeeded(f.Report(t.Context(), report("new", "m5.8xlarge", failed, 0, karasuv1.Outcome_OUTCOME_FAILED)))
		if next := state.GetNext(); next.GetStop() || next.GetPrediction().GetConfiguration().GetScaleOut() >= failed {
			t.Errorf("after a failure on %d nodes: %v", failed, next)
		}
	}
}

func TestPeersCannotMakeASearchExpensive(t *testing.T) {
	c := newCommunity()
	for i := range 3 {
		c.publish(fmt.Sprint("org", i), amdahlRuns(labelled("mpi", "gromacs", "theirs", 0), "c5.4xlarge", serialShare(0.0003).seconds, 1, 4, 16, 64, 256, 1024))
	}
	for _, communication := range []float64{2, 10, 60} {
		job := func(nodes float64) float64 { return 900/nodes + communication*nodes }
		fastest := job(math.Sqrt(900 / communication))
		for objective, target := range map[string]float64{"runtime": 0, "core-hours,runtime": 0, "core-hours": 0.8 * fastest} {
			spentBy := func(f fixture) (nodeSeconds float64) {
				s := ladderStudy()
				s.MinEfficiency, s.Objective, s.TargetSeconds = 0, objective, target
				s.ScaleOuts = nil
				state, tried := f.follow(t, s, 10, secondsOn(func(nodes float64) float64 {
					nodeSeconds += nodes * job(nodes)
					return job(nodes)
				}).run)
				if objective == "runtime" && state.GetIncumbent().GetRuntimeSeconds() > 1.3*fastest {
					t.Errorf("the job can take %.0f s, but trials on %v find %v", fastest, tried, state.GetIncumbent())
				}
				return nodeSeconds
			}
			if ratio := spentBy(c.open(t)) / spentBy(newFixture(t)); ratio > 4 {
				t.Errorf("with %g s of communication per node, peers make the search for %s %.1f times as expensive", communication, objective, ratio)
			}
		}
	}
}

func TestStoppedTrialsBoundTheForecastsOfTheirNeighbours(t *testing.T) {
	f := searchedOn(t, smoothSearch(700), func(nodes float64) float64 { return 4000 / nodes }, 1, 4)
	for _, nodes := range []uint32{8, 16, 32} {
		succeeded(f.Report(t.Context(), report("new", "m5.8xlarge", nodes, 700, karasuv1.Outcome_OUTCOME_TIMEOUT)))
	}
	asked := &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: "new"}, Nodes: []uint32{12, 24, 48}}
	for _, p := range succeeded(f.Sweep(t.Context(), asked)).GetPredictions() {
		if p.GetProbabilityOfMeetingDeadline() > 0.5 {
			t.Error(p)
		}
	}
}

func TestAStudyThatContinuesAfterItsAnswerTakesSmallSteps(t *testing.T) {
	f, s := amongLargeProblems(t, 0), ladderStudy()
	s.ScaleOuts = nil
	state := succeeded(f.Start(t.Context(), s))
	for range 5 {
		c := state.GetNext().GetPrediction().GetConfiguration()
		if c.GetScaleOut() > 6 {
			t.Fatalf("a job that is efficient only on one node is tried on %v", c)
		}
		state = succeeded(f.Report(t.Context(), report("new", c.GetMachineType(), c.GetScaleOut(), 600+400/float64(c.GetScaleOut()), ok)))
	}
}

func TestAdviceStaysWithinAMeasuredPlateau(t *testing.T) {
	f, s := amongLargeProblems(t, 0), ladderStudy()
	s.MinEfficiency, s.ScaleOuts, s.TargetSeconds = 0, nil, 250
	succeeded(f.Start(t.Context(), s))
	for _, nodes := range []uint32{1, 4, 8} {
		succeeded(f.Report(t.Context(), report("new", "c5.4xlarge", nodes, max(1000/float64(nodes), 300)-float64(nodes), ok)))
	}
	if first := firstOf(f.recommend(t, storedJob())); first.GetConfiguration().GetScaleOut() > 8 {
		t.Error(first)
	}
}

func TestAStudyRepeatsItsOnlyCrashOnItsLargestSize(t *testing.T) {
	for crashes, want := range map[int]uint32{1: 8, 10: 4} {
		f, s, attempts := newFixture(t), ladderStudy(), 0
		s.ScaleOuts = []uint32{1, 2, 4, 8}
		_, tried := f.follow(t, s, 10, secondsOn(func(nodes float64) float64 {
			if nodes == 8 {
				if attempts++; attempts <= crashes {
					return 0
				}
			}
			return scalesTo20(nodes)
		}).run)
		if got := f.nodesNamed(t, 0); got != [3]uint32{want, want, want} || attempts != 2 {
			t.Errorf("after trials on %v, the commands name %v nodes, want %d", tried, got, want)
		}
	}
}

func TestAStudyOfAJobThatAlwaysFailsGivesUp(t *testing.T) {
	state, tried := newFixture(t).follow(t, ladderStudy(), 10, failsFrom(1).run)
	if len(tried) > 6 || !state.GetNext().GetStop() {
		t.Errorf("the study tries %v: %s", tried, state.GetNext().GetAdvice())
	}
}

func TestALateJobTriesASizeBetweenItsOwnAndASlowerOne(t *testing.T) {
	job := func(work float64) secondsOn {
		return func(nodes float64) float64 { return 100 + work/nodes + 30*nodes }
	}
	s := smoothSearch(0)
	s.Workload.Framework, s.Objective, s.ScaleOuts = "spark", "runtime", []uint32{2, 4, 8, 16, 32}
	f := searchedOn(t, s, job(3200), 8, 32)
	f.produce(t, withInputs(1), 3, job(3200))
	doubled := withInputs(2)
	doubled.TargetSeconds = 1000
	if nodes := nodesOfRuns(f.produce(t, doubled, 12, job(6400))); slices.Max(nodes) != 16 || nodes[11] != 16 {
		t.Errorf("only 16 nodes are in time, but the job runs on %v", nodes)
	}
}

func TestAnAwkwardSizeDoesNotHideANarrowlyEfficientOne(t *testing.T) {
	s := ladderStudy()
	s.ScaleOuts = []uint32{1, 2, 4, 8, 16, 32}
	efficiency := map[float64]float64{1: 1, 2: 0.95, 4: 0.88, 8: 0.4, 16: 0.72, 32: 0.5}
	state, tried := newFixture(t).follow(t, s, 10, secondsOn(func(nodes float64) float64 { return 9000 / nodes / efficiency[nodes] }).run)
	if got := state.GetScaling().GetChosenNodes(); got != 16 {
		t.Errorf("trials on %v end on %d nodes, want 16", tried, got)
	}
}

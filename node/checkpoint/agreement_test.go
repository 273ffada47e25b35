package checkpoint_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/checkpoint"
	optimizer "github.com/karasu-project/karasu/optimizer/checkpoint"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// daysLater is the same run of a job on a later day.
func daysLater(e model.Execution, days int) model.Execution {
	e = edited(e, fmt.Sprintf("%s-%d", e.ApplicationID, days), func(*model.Stage) {})
	e.Start, e.End = e.Start.AddDate(0, 0, days), e.End.AddDate(0, 0, days)
	return e
}

// recurring is a job whose runs are all alike, so that its stages are predicted well.
type recurring struct {
	earlier []model.Execution
	next    model.Execution
	goal    *karasuv1.CheckpointGoal
}

// recurringJobs returns random jobs, of which between 3% and 63% of the runs fail, and all their earlier runs.
func recurringJobs(n int) (jobs []recurring, earlier []model.Execution) {
	random := rand.New(rand.NewPCG(7, 9))
	for i := range n {
		e := randomChain(random, 1)
		e.Name = fmt.Sprintf("job-%c%c", 'a'+i/26, 'a'+i%26)
		e.ApplicationID = e.Name
		goal := wide()
		goal.Objective, goal.FailuresPerHour = checkpoint.Restart, new(math.Pow(10, -1.5*random.Float64())*3600/e.RuntimeSeconds())
		j := recurring{earlier: []model.Execution{daysLater(e, 1), daysLater(e, 2)}, next: daysLater(e, 3), goal: goal}
		jobs, earlier = append(jobs, j), append(earlier, j.earlier...)
	}
	return jobs, earlier
}

// advisedCuts are the cuts that a user who follows the verdict adds to the job.
func advisedCuts(m *karasuv1.AdviseCheckpointResponse) []*karasuv1.CheckpointCut {
	if !m.GetWorthwhile() {
		return nil
	}
	return m.GetCuts()
}

// followedCuts are the cuts that a user persists who is told to as the stages of a run end.
func followedCuts(t *testing.T, a *checkpoint.Advisor, e model.Execution, goal *karasuv1.CheckpointGoal, expect float64) (cuts []*karasuv1.CheckpointCut) {
	t.Helper()
	for _, s := range e.Graph.Stages {
		m, err := a.Follow(t.Context(), &karasuv1.FollowCheckpointRequest{Execution: at(e, s.EndSeconds), Goal: goal, Committed: cuts, ExpectedSeconds: expect})
		if err != nil {
			t.Fatal(err)
		}
		if m.GetCommit() && m.GetWorthwhile() {
			cuts = append(cuts, m.GetPlanned())
		}
	}
	return cuts
}

func writtenBytes(e model.Execution, cuts ...*karasuv1.CheckpointCut) (bytes float64) {
	for _, c := range cuts {
		for _, id := range c.GetPersist() {
			bytes += e.Graph.Stages[id].ShuffleWriteBytes
		}
	}
	return bytes
}

// gainInChain is the net gain in seconds of cuts in a chain, computed without the package: once a cut
// is written, a failure no longer costs the stages since the previous one.
func gainInChain(e model.Execution, cuts []*karasuv1.CheckpointCut, failuresPerHour float64) (gain float64) {
	survives := func(seconds float64) float64 { return math.Exp(-failuresPerHour * seconds / 3600) }
	previous := 0.0
	for _, c := range cuts {
		end, write := e.Graph.Stages[slices.Max(c.GetBefore())].EndSeconds, writtenBytes(e, c)/optimizer.DefaultBandwidth
		gain += (end-previous)*max(0, survives(end+write)-survives(e.RuntimeSeconds())) - write
		previous = end
	}
	return gain
}

func comparedRows(t *testing.T, a *checkpoint.Advisor, e model.Execution, goal *karasuv1.CheckpointGoal) map[string]*karasuv1.CheckpointWorth {
	t.Helper()
	res, err := a.Compare(t.Context(), &karasuv1.CompareCheckpointsRequest{Target: app(e.ApplicationID), Goal: goal})
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string]*karasuv1.CheckpointWorth{}
	for _, p := range res.GetRuns()[0].GetPolicies() {
		rows[p.GetPolicy()] = p.GetWorth()
	}
	return rows
}

func TestFollowGainsWhatAdviseDoes(t *testing.T) {
	// A run pays at least a second for its writes, and future sizes are predicted a little too large.
	const tolerance = 1.0
	jobs, earlier := recurringJobs(20)
	a, rises := over(t, earlier...), 0
	for _, j := range jobs {
		before := 0.0
		for j.goal.Cuts = 1; j.goal.Cuts <= 4; j.goal.Cuts++ {
			advised := gainInChain(j.next, advisedCuts(advise(t, a, job(j.next.Name), j.goal)), j.goal.GetFailuresPerHour())
			gain := gainInChain(j.next, followedCuts(t, a, j.next, j.goal, 0), j.goal.GetFailuresPerHour())
			if gain < max(advised, before)-tolerance {
				t.Errorf("%s gains %.1f s with %d cuts, %.1f s with one fewer, and %.1f s as advised", j.next.Name, gain, j.goal.GetCuts(), before, advised)
			}
			if j.goal.GetCuts() > 1 && gain > before+tolerance {
				rises++
			}
			before = gain
		}
	}
	if rises == 0 {
		t.Error("a further cut was never taken")
	}
}

func TestFollowFirstPlansTheFirstAdvisedCut(t *testing.T) {
	jobs, earlier := recurringJobs(24)
	a := over(t, earlier...)
	for _, j := range jobs {
		j.goal.Cuts = 3
		m, err := a.Follow(t.Context(), &karasuv1.FollowCheckpointRequest{Execution: at(j.next, 1), Goal: j.goal})
		if err != nil {
			t.Fatal(err)
		}
		if want := advise(t, a, job(j.next.Name), j.goal).GetCuts()[0]; !slices.Equal(m.GetPlanned().GetBefore(), want.GetBefore()) {
			t.Errorf("%s: planned %v, advised %v", j.next.Name, m.GetPlanned(), want)
		}
	}
}

// Without history, cuts are spread over the expected runtime, so allowing more of them moves the first one forward.
func TestFollowSpreadsOnlyTheCutsThatPayOff(t *testing.T) {
	a, e := over(t, otherJobs()...), chain(9, 1)
	first := e.Graph.Stages[0]
	e.Graph.Stages, e.Name = nil, "new"
	for i := range 12 {
		s := first
		s.ID, s.Name, s.StartSeconds, s.EndSeconds = i, fmt.Sprintf("map at New.scala:%d", i), 100*float64(i), 100*float64(i+1)
		if s.ShuffleWriteBytes = 10e9; i > 0 {
			s.Parents, s.InputBytes = []int{i - 1}, 0
		}
		e.Graph.Stages = append(e.Graph.Stages, s)
	}
	e.Graph.Stages[11].ShuffleWriteBytes = 0
	e.End = e.Start.Add(1200e9)
	for _, rate := range []float64{.3, .4, .6, 1} {
		goal, before := wide(), 0.0
		goal.Objective, goal.FailuresPerHour = checkpoint.Restart, &rate
		for _, goal.Cuts = range []uint32{1, 2, 3, 5} {
			gain := gainInChain(e, followedCuts(t, a, e, goal, 1200), rate)
			if gain <= 0 || gain < before-1 {
				t.Errorf("at %g failures per hour, %d cuts gain %.1f s, and fewer %.1f s", rate, goal.GetCuts(), gain, before)
			}
			before = gain
		}
	}
}

func TestCompareScoresWhatAdviseAndFollowRecommend(t *testing.T) {
	jobs, earlier := recurringJobs(12)
	all := slices.Clone(earlier)
	for _, j := range jobs {
		all = append(all, j.next)
	}
	then, now, several := over(t, earlier...), over(t, all...), 0
	for _, j := range jobs {
		before := map[string]float64{}
		for j.goal.Cuts = 1; j.goal.Cuts <= 4; j.goal.Cuts++ {
			rows := comparedRows(t, now, j.next, j.goal)
			for policy, cuts := range map[string][]*karasuv1.CheckpointCut{
				"advised":            advisedCuts(advise(t, then, job(j.next.Name), j.goal)),
				"advised, re-solved": followedCuts(t, then, j.next, j.goal, 0),
				"optimum":            advisedCuts(advise(t, now, app(j.next.ApplicationID), j.goal)),
			} {
				w := rows[policy]
				if want := writtenBytes(j.next, cuts...); math.Abs(w.GetDurableBytes()-want) > 1 {
					t.Errorf("%s with %d cuts: %q writes %.0f bytes, want %.0f", j.next.Name, j.goal.GetCuts(), policy, w.GetDurableBytes(), want)
				}
				gain := w.GetFailureProbability()*(w.GetLostWithoutSeconds()-w.GetLostSeconds()) - w.GetWriteSeconds()
				if gain < before[policy]-1 {
					t.Errorf("%s: %q gains %.1f s with %d cuts, and %.1f s with one fewer", j.next.Name, policy, gain, j.goal.GetCuts(), before[policy])
				}
				if before[policy] = gain; len(cuts) > 1 {
					several++
				}
			}
		}
	}
	if several == 0 {
		t.Error("no plan had several cuts")
	}
}

// The job's own failures decide both where its cut goes and whether it is worth it.
func TestFollowAndCompareUseTheFailuresOfTheJob(t *testing.T) {
	earlier, next := []model.Execution{light(1), failedIn(2, 4), failedIn(3, 4)}, light(4)
	next.Graph.Stages[3].ShuffleWriteBytes = 2e8
	a := over(t, earlier...)
	advised := advisedCuts(advise(t, a, job("nightly"), restart()))
	if len(advised) != 1 || !slices.Equal(advised[0].GetPersist(), []uint32{3}) {
		t.Fatalf("advised %v", advised)
	}
	if cuts := followedCuts(t, a, next, restart(), 0); len(cuts) != 1 || !slices.Equal(cuts[0].GetPersist(), []uint32{3}) {
		t.Errorf("followed %v", cuts)
	}
	// Failures after the run are not known to its advice.
	all := append(slices.Clone(earlier), next)
	for n := 5; n < 15; n++ {
		all = append(all, failedIn(n, 1))
	}
	rows := comparedRows(t, over(t, all...), next, restart())
	for _, policy := range []string{"advised", "advised, re-solved"} {
		if bytes := rows[policy].GetDurableBytes(); bytes != 2e8 {
			t.Errorf("%q writes %g bytes, want those of stage 3", policy, bytes)
		}
	}
}

func TestCompareScoresACachedFrameAndFollowSaysThatItDoesNot(t *testing.T) {
	e := edited(clicks(t), "clicks", func(s *model.Stage) {
		if s.Outcome != model.OK { // the ranking takes an hour instead of failing
			s.EndSeconds, s.Outcome, s.FailedTasks = s.StartSeconds+3600, model.OK, 0
		}
	})
	e.Outcome, e.End = model.OK, e.End.Add(time.Hour)
	goal, next := restart(), daysLater(e, 1)
	goal.FailuresPerHour = new(1.0)
	a := over(t, e, next)
	m := advise(t, a, app(next.ApplicationID), goal)
	if !m.GetWorthwhile() || !slices.Equal(persisted(m), []uint32{clicksCache}) {
		t.Fatalf("persists %v: %s", persisted(m), m.GetVerdict())
	}
	rows := comparedRows(t, a, next, goal)
	for _, policy := range []string{"advised", "optimum"} {
		if got, want := rows[policy], m.GetWorth(); got.GetDurableBytes() != want.GetDurableBytes() || got.GetWriteSeconds() != want.GetWriteSeconds() {
			t.Errorf("%q is %v, want %v", policy, got, want)
		}
	}
	res, err := a.Follow(t.Context(), &karasuv1.FollowCheckpointRequest{Execution: at(next, next.RuntimeSeconds()/2), Goal: goal})
	if err != nil || !strings.Contains(strings.Join(res.GetNotes(), "\n"), "cached DataFrames") {
		t.Errorf("notes %q, error %v", res.GetNotes(), err)
	}
}

func TestCompareNamesTheFailuresThatItsAdviceCouldNotKnow(t *testing.T) {
	first := chain(1, 1)
	second, failed := daysLater(first, 1), daysLater(first, 2)
	failed.Outcome = model.Failed
	for want, executions := range map[bool][]model.Execution{false: {first, second}, true: {first, second, failed}} {
		res, err := over(t, executions...).Compare(t.Context(), &karasuv1.CompareCheckpointsRequest{Target: app(second.ApplicationID), Goal: restart()})
		if got := strings.Contains(strings.Join(res.GetNotes(), "\n"), "has had 1 failure since"); err != nil || got != want {
			t.Errorf("%d runs give the notes %q, and the error %v", len(executions), res.GetNotes(), err)
		}
	}
}

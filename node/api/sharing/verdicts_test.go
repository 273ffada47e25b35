package sharing

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"reflect"
	"regexp"
	"slices"
	"testing"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

var good = tuned("good")

func withPartialRuntime(t model.Timing) func(*life) {
	return func(l *life) {
		l.runs(on(1, 2, 4), trial)
		l.runs(on(4, 8), trial, times(0.6), timed(t), disregarded)
	}
}

func withImplausibleRun(change func(*step)) func(*life) {
	return func(l *life) {
		l.workload.InputBytes = 1e10
		l.runs(on(2, 4, 8, 16))
		l.runs(on(6), change, disregarded)
	}
}

// lives has a job for each reason for which a run does not count.
var lives = map[history.Verdict]func(*life){
	history.OtherWork: func(l *life) {
		l.runs(on(1, 2, 4), trial)
		l.runs(on(4, 8), times(3), disregarded)
	},
	history.EarlierVersion: func(l *life) {
		l.runs(on(1, 2, 4, 16), times(0.4), disregarded)
		l.runs(on(2, 4, 8))
		l.steps[4].beginsVersion = true
	},
	history.Replaced: func(l *life) {
		l.runs(on(1, 2, 4, 16), times(0.4), disregarded, func(s *step) { s.Doubts = model.DoubtsFor(model.DoubtReplaced) })
		l.runs(on(2, 4, 8))
	},
	history.Unchecked: func(l *life) {
		l.runs(on(1, 2, 4), trial)
		l.runs(on(4), trial, times(1.6), disregarded)
		l.steps[3].beginsCheck = true
	},
	history.SweepTask: func(l *life) {
		l.runs(on(2, 4, 8))
		ofSweep := func(s *step) {
			nodes := s.Configuration.ScaleOut
			s.Allocation = model.Allocation{Nodes: nodes, FromDump: true, JobID: fmt.Sprint(nodes), TaskName: fmt.Sprint("mesh-", nodes)}
		}
		l.runs(on(1, 16), times(3), ofSweep, disregarded)
	},
	history.Stray: func(l *life) {
		l.runs(on(2, 4, 8))
		onOneCore := func(s *step) {
			s.Configuration.MachineType, s.Allocation = s.Configuration.MachineType+"-1cpu", model.Allocation{CPUs: 1}
		}
		l.runs(on(1), times(0.02), onOneCore, disregarded)
	},
	history.OtherContext: func(l *life) {
		l.runs(on(8, 8, 4, 2), good)
		l.runs(on(2), times(0.5), disregarded)
		l.steps[3].entry.OtherStoredRunIds = []string{l.steps[4].ID()}
	},
	history.Excused: func(l *life) {
		l.runs(on(8, 8, 4, 2), good)
		l.runs(on(4), times(2), tuned("excused"), disregarded)
	},
	history.SecondChoice: func(l *life) {
		l.runs(on(8, 8, 4, 2), good)
		l.runs(on(4), times(1.3), good, func(s *step) { s.entry.State = jobs.SecondChoice }, disregarded)
	},
	history.Forgiven: func(l *life) {
		l.runs(on(8, 8, 4, 2), good)
		l.runs(on(4), failed, tuned("lost"), func(s *step) { s.entry.Forgiven = true }, disregarded)
	},
	history.Restarted: withPartialRuntime(model.TimingRestarted),
	history.Ambiguous: withPartialRuntime(model.TimingAmbiguous),
	history.ClockGap:  withPartialRuntime(model.TimingClockGap),
	history.Unstated: func(l *life) {
		l.runs(on(1, 2, 4), trial, timed(model.TimingStated))
		l.runs(on(8), trial, times(0.5), timed(model.TimingUnstated), disregarded)
	},
	history.Backfill: func(l *life) {
		l.runs(on(8, 8, 8, 4, 4, 2, 2, 8), good)
		together := l.steps[7].Start.Add(12 * time.Hour)
		l.runs(on(4, 4, 4), times(1.5), func(s *step) { s.Start = together }, good, disregarded)
	},
	history.Incomplete: func(l *life) {
		l.runs(on(8, 8, 8, 4, 2), good)
		l.runs(on(4), times(0.1), tuned("idle"), disregarded)
	},
	history.OddInput: withImplausibleRun(func(s *step) { s.Workload.InputBytes = 10 }),
	history.TooFast:  withImplausibleRun(times(0.005)),
	history.TooSlow:  withImplausibleRun(times(500)),
	history.InitialFailure: func(l *life) {
		l.runs(on(4, 8, 4), failed, times(0.05), disregarded)
		l.runs(on(4, 4, 8, 16, 32))
	},
	history.PassedPeak: func(l *life) {
		l.runs(on(8, 8, 4, 2), good)
		l.runs(on(8), times(2), func(s *step) { s.Outcome = model.Timeout }, tuned("lost"))
		l.runs(on(16), times(3), good, disregarded)
		l.runs(on(8), good)
	},
	history.Confounded: func(l *life) {
		l.runs(on(8, 2, 16, 8, 8), good)
		l.runs(on(4), times(0.6), good, disregarded)
		l.runs(on(8, 8), times(0.6), good)
	},
	history.Unrelated: func(l *life) {
		l.runs(on(4), session, times(0.5), disregarded)
		l.runs(on(8, 8, 8), session)
	},
	history.SlowDay: func(l *life) {
		surprising := func(s *step) {
			s.entry.MissedDeadline, s.entry.Expected = true, &karasuv1.RunExpectation{RuntimeSeconds: s.RuntimeSeconds / 1.6}
		}
		l.runs(on(8, 8, 8), good)
		l.runs(on(4), times(1.6), tuned("late"), surprising, disregarded)
		l.runs(slices.Repeat(on(8), 40), good)
		l.runs(on(4), good)
	},
	history.Outdated: func(l *life) {
		l.runs(on(8, 8, 8, 8, 8, 8), good)
		l.runs(on(4), good, disregarded)
		l.runs(on(8, 8), good)
		l.runs(on(8, 8, 8, 8, 8, 8), times(2), good)
	},
	history.Disturbed: func(l *life) {
		l.runs(on(16, 8), trial)
		l.runs(on(4), trial, times(2.5), disregarded)
		l.runs(on(32, 4), trial)
	},
}

func newLife(job string, seed uint64, build func(*life)) *life {
	random := rand.New(rand.NewPCG(seed, 80))
	l := &life{workload: model.Workload{Infrastructure: "aws-ec2", Framework: "mpi", Algorithm: job, Job: job}, hasConsent: true}
	l.parallel = 3000 + 6000*random.Float64()
	l.serial = l.parallel * (0.02 + 0.08*random.Float64())
	build(l)
	return l
}

func (l *life) regarded() []*step {
	return slices.DeleteFunc(slices.Clone(l.steps), func(s *step) bool { return s.isDisregarded })
}

func TestEveryReasonHasACase(t *testing.T) {
	source := must(os.ReadFile("../../../optimizer/sizing/history/verdict.go"))
	declared := regexp.MustCompile(`Verdict += "(.+)"`).FindAllSubmatch(source, -1)
	for _, match := range declared {
		if v := history.Verdict(match[1]); lives[v] == nil || v.Reason() == string(v) {
			t.Errorf("the verdict %s lacks a case or a description", v)
		}
	}
	if len(declared) != len(lives) {
		t.Errorf("%d verdicts are declared, and %d have a case", len(declared), len(lives))
	}
}

func TestARunThatItsOwnerDisregardsChangesNoRecord(t *testing.T) {
	for seed := range uint64(3) {
		h := newHome(t).start()
		for reason, build := range lives {
			l := newLife(string(reason), seed, build)
			h.store(l.regarded())
			summary, support := h.published(l.workload.Job)
			h.store(l.steps)
			for _, s := range l.steps {
				if got := must(h.judge.Verdicts(t.Context(), []model.Run{s.Run}))[0]; (got == reason) != s.isDisregarded {
					t.Errorf("%s, seed %d: %s has the verdict %q", reason, seed, s.Origin, got)
				}
			}
			if summaryNow, supportNow := h.published(l.workload.Job); summary == nil || !proto.Equal(summary, summaryNow) || !proto.Equal(support, supportNow) {
				t.Errorf("%s, seed %d: the summary was\n%v\nand is now\n%v", reason, seed, summary, summaryNow)
			}
		}
	}
}

func TestARememberedJudgementChangesNoVerdict(t *testing.T) {
	h := newHome(t).start()
	for reason, build := range lives {
		l := newLife(string(reason), 1, build)
		h.store(l.steps)
		w := l.steps[0].Workload
		stored := must(h.db.Runs(t.Context(), private.Filter{Workload: &w}))
		counted := func() [][]model.Run {
			return [][]model.Run{must(h.judge.Counted(t.Context(), stored)), must(h.judge.Counted(t.Context(), stored[2:]))}
		}
		before := counted()
		_, whole, err := h.judge.Stored(t.Context(), w)
		if err != nil || !reflect.DeepEqual(whole, before[0]) || !reflect.DeepEqual(counted(), before) {
			t.Errorf("%s: other runs count once the workload has been judged (%v)", reason, err)
		}
	}
}

func TestAStudyPublishesTheSpeedUpsOfItsTable(t *testing.T) {
	h := newHome(t).start()
	coldStart := func(l *life) {
		l.runs(on(1), trial, times(1.6))
		l.runs(on(3, 12, 1, 6), trial)
	}
	studies := map[history.Verdict]func(*life){"cold-start": coldStart}
	for reason, build := range lives {
		studies[reason] = build
	}
	delete(studies, history.Unchecked) // its search is open, and has no final table
	for reason, build := range studies {
		l := newLife(string(reason), 1, build)
		h.store(l.steps)
		goal := &karasuv1.SearchSettings{Workload: wire.FromWorkload(l.steps[0].Workload), MinEfficiency: 0.7, MachineTypes: []string{machineType}}
		table := map[uint32]float64{}
		for _, p := range must(h.advisor.StartSearch(t.Context(), &karasuv1.StartSearchRequest{Settings: goal})).GetScaling().GetPoints() {
			if p.GetRuns() > 0 {
				table[p.GetNodes()] = p.GetSpeedUp()
			}
		}
		summary, _ := h.published(l.workload.Job)
		points := summary.GetConfigurations()
		if len(points) != len(table) || len(table) == 0 {
			t.Errorf("%s: the table is %v, and the summary %v", reason, table, summary)
		}
		for _, p := range points {
			speedUp := math.Exp(points[0].GetLogRuntime() - p.GetLogRuntime())
			if want := table[p.GetScaleOut()]; math.Abs(math.Log(speedUp/want)) > share.LogStep+1e-9 {
				t.Errorf("%s: peers get a speed-up of %.3f on %d nodes, and the owner %.3f", reason, speedUp, p.GetScaleOut(), want)
			}
		}
	}
}

func TestAnotherJobLearnsOnlyFromRunsThatCount(t *testing.T) {
	for _, reason := range []history.Verdict{history.InitialFailure, history.Disturbed, history.Restarted} {
		l := newLife("first", 1, lives[reason])
		var answers []string
		for _, steps := range [][]*step{l.regarded(), l.steps} {
			h := newHome(t).start()
			h.store(steps)
			other := l.workload
			other.Job = "second"
			goal := &karasuv1.SearchSettings{Workload: wire.FromWorkload(other), MachineTypes: []string{machineType}, ScaleOuts: []uint32{4, 8, 16, 32}}
			answers = append(answers, fmt.Sprint(must(h.advisor.Recommend(t.Context(), goal, nil)).GetPredictions()))
		}
		if answers[0] != answers[1] {
			t.Errorf("%s changes the answer from\n%s\nto\n%s", reason, answers[0], answers[1])
		}
	}
}

func TestAVerdictOfTuningAloneRevisesTheRecords(t *testing.T) {
	h, l := newHome(t).start(), newLife("job", 1, lives[history.Forgiven])
	lost := l.steps[len(l.steps)-1].entry
	for _, forgiven := range []bool{false, true} {
		lost.Forgiven = forgiven
		h.store(l.steps)
		must(h.refresh(t.Context(), share.Flush))
		summary, _ := h.published("job")
		hasFailure := slices.ContainsFunc(summary.GetConfigurations(), func(p *karasuv1.ConfigurationSummary) bool { return p.GetFailedRuns() > 0 })
		if summary == nil || hasFailure == forgiven {
			t.Errorf("forgiven: %t; the summary is %v", forgiven, summary)
		}
	}
}

func TestAnUpgradeLiftsNoHold(t *testing.T) {
	superlinearOnlyWithItsSlowTrial := func(l *life) { // as the first trial, it would be a doubt today too
		l.runs(on(2), trial)
		l.runs(on(1), trial, times(20), disregarded)
		l.runs(on(4, 8, 1), trial)
	}
	h := newHome(t)
	h.store(newLife("old", 1, superlinearOnlyWithItsSlowTrial).steps)
	h.upgrade(private.HoldsNeverStored, 0)
	for range 2 { // the hold outlasts a restart, which holds nothing more
		must(h.start().refresh(t.Context(), share.Flush))
		h.store(newLife("new", 1, superlinearOnlyWithItsSlowTrial).steps)
		if summary, _ := h.published("old"); summary != nil {
			t.Errorf("the upgrade publishes %v", summary)
		}
		if summary, _ := h.published("new"); summary == nil {
			t.Error("a job that no earlier release has held is not published")
		}
	}
	must(h.ApproveJobs(t.Context(), connect.NewRequest(&karasuv1.ApproveJobsRequest{Jobs: []string{"old"}})))
	if summary, _ := h.published("old"); len(summary.GetConfigurations()) != 4 || summary.GetConfigurations()[0].GetOkRuns() != 1 {
		t.Errorf("after its approval, the summary is %v", summary)
	}
}

func TestAnUpgradeKeepsTheHoldOfAMixedCurve(t *testing.T) {
	withInput := func(bytes float64) func(*step) { return func(s *step) { s.Workload.InputBytes = bytes } }
	superlinearOnlyAsOneCurve := func(l *life) {
		l.runs(on(1, 2), trial, times(8), withInput(1e9))
		l.runs(on(4, 8, 16), trial, withInput(2e9))
	}
	h := newHome(t)
	h.store(newLife("old", 1, superlinearOnlyAsOneCurve).steps)
	must(h.upgrade(private.HoldsNeverStored, 1).refresh(t.Context(), share.Flush)) // from 0.10.0
	h.store(newLife("new", 1, superlinearOnlyAsOneCurve).steps)
	held, _ := h.published("old")
	if summary, _ := h.published("new"); held != nil || len(summary.GetConfigurations()) != 3 {
		t.Errorf("the old job publishes %v, and the new one %v", held, summary)
	}
}

func TestARenameDrawsNoNewNoise(t *testing.T) {
	h := newHome(t).start(func(c *config.Config) { c.Share.Epsilon = 8 })
	h.store(newLife("old", 1, func(l *life) { l.runs(on(1, 2, 4, 8)) }).steps)
	must(h.refresh(t.Context(), share.Flush))
	before, _ := h.published("old")
	must(0, h.ChangeJob(t.Context(), "new", func() error { return h.MoveJob(t.Context(), &karasuv1.StoredMove{FromJob: "old", ToJob: "new"}) }))
	if after, _ := h.published("new"); before == nil || !proto.Equal(before, after) {
		t.Errorf("the summary was\n%v\nand is now\n%v", before, after)
	}
}

func TestCorrectionsSpendNoMoreThanTheNoiseBudget(t *testing.T) {
	h := newHome(t).start(func(c *config.Config) { c.Share.Epsilon = 8 })
	l := newLife("job", 1, func(l *life) {
		l.runs(on(8, 8, 4, 2), good)
		l.runs(on(4), times(1.8), tuned("late")) // a second would show a change of the job, which moves no ratio
	})
	for round := range 8 {
		for _, late := range l.steps[4:] {
			late.entry.Forgiven = round%2 == 1
		}
		h.store(l.steps)
		must(h.refresh(t.Context(), share.Flush))
	}
	if budget := must(h.Preview(t.Context(), share.Trial{})).GetNoiseBudget(); budget.GetSpent() != budget.GetLimit() {
		t.Errorf("eight corrections leave the budget at %v, want it used up and not exceeded", budget)
	}
}

func TestProductionIsOnASimulationsCurveOnlyIfItAgrees(t *testing.T) {
	h := newHome(t).start()
	l := newLife("job", 1, func(l *life) {
		l.runs(on(4))
		l.runs(on(2), times(2), func(s *step) { s.Origin = job.ProductionOrigin + "before the trials" }, disregarded)
		l.runs(on(1, 2), trial)
		l.runs(on(2), times(1.04))
		l.runs(on(2), times(10), disregarded)
	})
	h.store(l.steps)
	for _, s := range l.steps {
		if got := must(h.judge.Verdicts(t.Context(), []model.Run{s.Run}))[0]; got.Is(history.OtherWork) != s.isDisregarded {
			t.Errorf("%s has the verdict %q", s.Origin, got)
		}
	}
}

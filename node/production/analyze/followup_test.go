package analyze

import (
	"bytes"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/testing/protocmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func times(n int, s synthetic) []synthetic { return slices.Repeat([]synthetic{s}, n) }

// staged is a job on a requested number of executors. Each of its stages has 32 tasks of some seconds.
func staged(executors int, seconds ...float64) synthetic {
	return synthetic{executors: executors, tasks: 32, edits: []edit{conf(platform.KeyInstances, report.Number(uint32(executors))), func(e *model.Execution) {
		e.Graph.Stages, e.Tasks = nil, model.TaskTotals{}
		now := 0.0
		for id, each := range seconds {
			end := now + each*math.Ceil(8/float64(executors))
			e.Graph.Stages = append(e.Graph.Stages, model.Stage{
				ID: id, CallSite: "job.py:" + report.Number(uint32(10*id+12)), Outcome: model.OK, Tasks: 32, Finished: 32,
				TaskSeconds: 32 * each, MaxTaskSeconds: each, StartSeconds: now, EndSeconds: end,
			})
			now, e.Tasks.Count, e.Tasks.Seconds = end, e.Tasks.Count+32, e.Tasks.Seconds+32*each
		}
		lasts(now)(e)
	}}}
}

// lasts sets the runtime, for which all executors are held.
func lasts(seconds float64) edit {
	return func(e *model.Execution) {
		e.End, e.Cluster.CoreSeconds = e.Start.Add(time.Duration(seconds*float64(time.Second))), 4*float64(len(e.Executors))*seconds
		for i := range e.Executors {
			e.Executors[i].RemovedSeconds = e.RuntimeSeconds()
		}
	}
}

func (s synthetic) with(edits ...edit) synthetic { s.edits = slices.Concat(s.edits, edits); return s }

func reads(bytes float64) edit { return func(e *model.Execution) { e.InputBytes = bytes } }

// pausing is busy for half of its runtime, so autoscaling is advised.
func pausing(stageSeconds float64) synthetic {
	return staged(8, stageSeconds).with(conf("spark.shuffle.service.enabled", "true"), lasts(stageSeconds+2400)).timed()
}

// autoscaled releases all executors but one after the first stage.
func autoscaled(e *model.Execution) {
	e.Cluster.DynamicAllocation, e.Cluster.CoreSeconds = true, 4*e.RuntimeSeconds()
	e.Properties["spark.dynamicAllocation.enabled"], e.Properties[platform.KeyMinExecutors] = "true", "1"
	e.Properties["spark.dynamicAllocation.maxExecutors"] = e.Properties[platform.KeyInstances]
	for i := range e.Executors[1:] {
		x := &e.Executors[i+1]
		x.Removed, x.RemovedSeconds = true, e.Graph.Stages[0].EndSeconds+60
		e.Cluster.CoreSeconds += 4 * x.RemovedSeconds
	}
}

func followUps(j *karasuv1.JobAnalysis) string {
	var lines []string
	for _, f := range j.GetFollowUps() {
		lines = append(lines, f.GetText())
	}
	return strings.Join(lines, "\n")
}

func TestEveryChangeIsFollowedUp(t *testing.T) {
	const partitions = "spark.sql.shuffle.partitions"
	large, small, fixed := staged(32, 600, 500), staged(8, 600, 500), pausing(2400)
	for name, c := range map[string]struct {
		history      []synthetic
		advice, want string
	}{
		"shrunk": {
			slices.Concat(times(20, large), times(10, small)), "keep",
			"Since 21 October (32 to 8 executors): $2.04 to $0.518 a run, 18 to 18 minutes. Saved so far: $15.18.",
		},
		"shrunk and slower": {
			slices.Concat(times(20, large), times(10, staged(8, 600, 1300))), "keep over-limit",
			"Since 21 October (32 to 8 executors): $2.04 to $0.894 a run, 18 to 32 minutes. Saved so far: $11.41. The job takes 1.7 times as long.",
		},
		"autoscaled": {
			slices.Concat(times(20, fixed), times(10, fixed.with(autoscaled))), "keep",
			"Since 21 October (8 executors to autoscaling up to 8): $2.26 to $1.32 a run, 80 to 80 minutes. Saved so far: $9.42.",
		},
		"autoscaled and failing": {
			slices.Concat(times(20, fixed), times(2, fixed.with(autoscaled, fails))), "undo harmful-change",
			"Since 21 October (8 executors to autoscaling up to 8): 2 of 2 runs failed. Extra cost so far: $2.64.",
		},
		"autoscaled and costlier": {
			slices.Concat(times(20, fixed), times(10, pausing(7200).with(autoscaled))), "undo harmful-change",
			"Since 21 October (8 executors to autoscaling up to 8): $2.26 to $3.58 a run, 80 to 160 minutes. Extra cost so far: $13.18. The job takes 2.0 times as long.",
		},
		"autoscaling undone": {
			slices.Concat(times(20, fixed), times(2, fixed.with(autoscaled, fails)), times(3, fixed)), "",
			"From 21 October to 23 October (8 executors to autoscaling up to 8): 2 of 2 runs failed. Extra cost: $2.64. The change was undone.",
		},
		"a setting broke it": {
			append(times(5, small), small.with(conf(partitions, "8"), fails)), "undo harmful-change",
			"Since 6 October (spark.sql.shuffle.partitions unset to 8): 1 of 1 run failed. Extra cost so far: $0.518.",
		},
		"the next attempt fails too": {
			append(times(5, small), small.with(conf(partitions, "8"), fails), small.with(conf(partitions, "16"), fails)), "undo harmful-change",
			"From 6 October to 7 October (spark.sql.shuffle.partitions unset to 8): 1 of 1 run failed. Extra cost: $0.518.\n" +
				"Since 7 October (spark.sql.shuffle.partitions unset to 16): 1 of 1 run failed. Extra cost so far: $0.518.",
		},
		"costlier, after a failure long ago": {
			slices.Concat(times(5, small), times(1, small.with(fails)), times(9, small), times(2, staged(8, 900, 750).with(conf(partitions, "8")))), "undo harmful-change",
			"Since 16 October (spark.sql.shuffle.partitions unset to 8): $0.518 to $0.777 a run, 18 to 28 minutes. Extra cost so far: $0.518.",
		},
		"a setting without effect": {
			slices.Concat(times(9, small), times(9, small.with(conf(partitions, "400")))), "keep",
			"Since 10 October (spark.sql.shuffle.partitions unset to 400): $0.518 to $0.518 a run, 18 to 18 minutes. These runs do not confirm a difference in cost.",
		},
		"grown": {
			slices.Concat(times(20, small), times(2, large)), "shrink harmful-change",
			"Since 21 October (8 to 32 executors): $0.518 to $2.04 a run, 18 to 18 minutes. Extra cost so far: $3.04.",
		},
		"shrunk with the input": {
			slices.Concat(times(20, large), times(2, staged(8, 200, 170).with(reads(3e9)))), "keep",
			"Since 21 October (32 to 8 executors): the input changed too, from 10 GB to 3.0 GB, so the runs cannot be compared.",
		},
		"regressed": {
			slices.Concat(times(20, small), times(10, staged(8, 600, 1500))), "keep",
			"1.9x slower since 2026-10-21 (10 runs): $0.518 to $0.989 a run, 18 to 35 minutes. Stage 1 (job.py:22) went from 8m20s to 25m0s.",
		},
		"driver regressed": {
			slices.Concat(times(20, small), times(10, small.with(lasts(1600)))), "",
			"1.5x slower since 2026-10-21 (10 runs): $0.518 to $0.753 a run, 18 to 27 minutes. The time outside stages went from 0s to 8m20s.",
		},
		"grown input": {
			slices.Concat(times(20, small), times(10, staged(8, 1800, 1500).with(reads(3e10)))), "keep",
			"Since 21 October (10 GB to 30 GB of input): $0.518 to $1.55 a run, 18 to 55 minutes.",
		},
		"more executors every Sunday": {slices.Repeat(append(times(6, small), large), 3), "", ""},
		"an early failure": {append(times(9, small), small.with(fails, func(e *model.Execution) {
			e.Executors, e.Cluster.MaxExecutors, e.Cluster.Hosts, e.Cluster.CoreSeconds = e.Executors[:2], 2, 2, e.Cluster.CoreSeconds/4
		})), "keep", ""},
	} {
		t.Run(name, func(t *testing.T) {
			var executions []*model.Execution
			for i, s := range c.history {
				executions = append(executions, s.execution(i))
			}
			list := fleet(t, serviceOf(executions), nil)
			j := list.GetJobs()[0]
			if got := followUps(j); got != c.want || !strings.HasPrefix(brief(j.GetAdvice()), c.advice) {
				t.Fatalf("got %s: %s\nwant %s: %s", brief(j.GetAdvice()), got, c.advice, c.want)
			}
			var inList, inJob bytes.Buffer
			report.PrintFleet(&inList, list)
			report.PrintJobAnalysis(&inJob, j)
			for line := range strings.SplitSeq(c.want, "\n") {
				if !strings.Contains(inList.String(), line) || !strings.Contains(inJob.String(), line) {
					t.Errorf("the line is missing from:\n%s\n%s", &inList, &inJob)
				}
			}
			db := openStore(t)
			putExecutions(t, db, executions...)
			if diff := cmp.Diff(fleet(t, New(db, catalog.Builtin(), nil), nil), list, protocmp.Transform()); diff != "" {
				t.Errorf("-store +logs:\n%s", diff)
			}
		})
	}
}

func TestAHarmfulChangeIsNotProposedAgain(t *testing.T) {
	fixed := pausing(2400)
	if a := analyzeRuns(t, nil, times(20, fixed)...).GetAdvice(); a.GetAction() != report.ActionAutoscale {
		t.Fatalf("the advice before the change is %s", brief(a))
	}
	for name, harmful := range map[string]synthetic{"failed": fixed.with(autoscaled, fails), "cost more": pausing(7200).with(autoscaled)} {
		a := analyzeRuns(t, nil, slices.Concat(times(20, fixed), times(2, harmful), times(3, fixed))...).GetAdvice()
		explained := a.GetAction() != report.ActionKeep || strings.Contains(a.GetReason().GetText(), "the job "+name+" after that change")
		if a.GetAction() == report.ActionAutoscale || a.GetAction() == report.ActionUndo || !explained {
			t.Errorf("after it %s: %s. %s", name, brief(a), a.GetReason().GetText())
		}
	}
}

func TestTheCostIsThatOfThePresentAllocation(t *testing.T) {
	j := analyzeRuns(t, nil, slices.Concat(times(20, pausing(2400)), times(10, pausing(2460).with(autoscaled)))...)
	if want := j.GetHistory()[29].GetCostUsd(); !near(j.GetCostUsd(), want) || math.Abs(j.GetMonthlyCostUsd()/(want*j.GetRunsPerMonth())-1) > 0.02 {
		t.Errorf("$%g a run and $%g a month, but the latest runs cost $%g", j.GetCostUsd(), j.GetMonthlyCostUsd(), want)
	}
}

func TestUndoingRestoresTheFormerSettings(t *testing.T) {
	const partitions = "spark.sql.shuffle.partitions"
	before := staged(8, 600).with(conf(partitions, "200"))
	after := staged(4, 600).with(conf(partitions, "8"), conf("spark.speculation", "true"), fails)
	a := analyzeRuns(t, nil, before, before, after).GetAdvice()
	flags, rest := report.ConfFlags(a.GetSettings()), a.GetClusterChange().GetText()
	if flags != "--conf spark.executor.instances=8 --conf "+partitions+"=200" || rest != "Remove spark.speculation." || a.GetTrial() {
		t.Errorf("%s; %s", flags, rest)
	}
}

func TestTheFlagsAloneUndoAutoscaling(t *testing.T) {
	const enabled = "spark.dynamicAllocation.enabled"
	fixed := pausing(2400)
	history := slices.Concat(times(9, fixed), times(3, pausing(7200).with(autoscaled)))
	if got := brief(analyzeRuns(t, nil, history...).GetAdvice()); got != "undo harmful-change dynamicAllocation.enabled=false" {
		t.Error(got)
	}
	undone := fixed.with(conf(enabled, "false"), conf(platform.KeyMinExecutors, "1"))
	j := analyzeRuns(t, nil, append(history, undone, undone)...)
	if all := j.GetFollowUps(); len(all) != 1 || !all[0].GetUndone() || Totals(j).GetConfirmedSavingUsd() > 0 {
		t.Error(followUps(j))
	}
}

func TestADoubtfulReleaseThatFailedIsNotSuggestedAgain(t *testing.T) {
	// The executors' time does not fit the runtime, so the replay cannot explain the run.
	odd := pausing(2400).with(func(e *model.Execution) { e.Graph.Stages[0].EndSeconds += 1200 })
	suggested := func(history ...synthetic) bool {
		return strings.Contains(brief(analyzeRuns(t, nil, history...).GetAdvice()), string(report.FindingReplayDoubt))
	}
	if !suggested(odd, odd) || suggested(odd, odd, odd.with(autoscaled, fails), odd) {
		t.Error("autoscaling must be suggested before it has failed, and only then")
	}
}

func TestAnUpgradeIsNoChange(t *testing.T) {
	// Releases up to 0.3.0 stored neither task groups nor this setting.
	old, timeout := staged(8, 600).with(dynamic), "spark.dynamicAllocation.executorIdleTimeout"
	history := slices.Concat(times(5, old), times(5, old.with(conf(timeout, "10min")).timed()))
	if j := analyzeRuns(t, nil, history...); len(j.GetFollowUps()) > 0 {
		t.Error(followUps(j))
	}
	j := analyzeRuns(t, nil, append(history, old.with(conf(timeout, "60s")).timed())...)
	if !strings.Contains(followUps(j), "(executorIdleTimeout 10min to 60s)") {
		t.Errorf("a later change is missed: %q", followUps(j))
	}
}

func TestAChangeThatCuredFailuresStays(t *testing.T) {
	before, after := staged(8, 600), staged(8, 900).with(conf("spark.sql.shuffle.partitions", "800"))
	j := analyzeRuns(t, nil, slices.Concat(times(6, before), times(3, before.with(fails)), times(6, after))...)
	if j.GetAdvice().GetAction() == "undo" || !strings.Contains(followUps(j), "Fewer runs fail") {
		t.Errorf("%s: %s", brief(j.GetAdvice()), followUps(j))
	}
}

func TestConfirmedSavingsStandApart(t *testing.T) {
	shrunk := slices.Concat(schedule("a", staged(32, 600, 500), 0, 1, 20), schedule("a", staged(8, 600, 500), 20, 1, 10))
	got := report.FleetHeadline(fleet(t, serviceOf(shrunk, schedule("b", oversized(), 0, 1, 30)), nil).GetTotals())
	if !strings.Contains(got, "\nConfirmed saving: $15.18 so far, from changes to 1 job.\nPossible saving: $2.10 of") {
		t.Error(got)
	}
}

func TestAFrequentJobIsFollowedBeyondItsSampleOfLogs(t *testing.T) {
	const hour = 1.0 / 24
	tuned := staged(8, 300).with(conf("spark.sql.shuffle.partitions", "800"))
	db := openStore(t)
	putExecutions(t, db, slices.Concat(schedule("a", staged(8, 600), 0, hour, 96), schedule("a", tuned, 4, hour, 96))...)
	all := fleet(t, New(db, catalog.Builtin(), nil), nil).GetJobs()[0].GetFollowUps()
	if len(all) != 1 {
		t.Fatal(all)
	}
	// The runs between two sampled logs with different settings belong to neither side.
	if f, each := all[0], all[0].GetAfter().GetCostUsd(); f.GetCause() != "settings" || f.GetSavedUsd() > 96.01*each || f.GetSavedUsd() < 72*each {
		t.Error(f)
	}
}

// noisy returns 40 runs whose runtime varies by itself and with the input, which peaks once a week.
func noisy(random *rand.Rand, edits func(day int) []edit) (out []synthetic) {
	noise, spread, peak := 0.3*random.Float64(), 0.4*random.Float64(), []float64{1, 1, 4}[random.IntN(3)]
	for day := range 40 {
		input := math.Exp(spread * random.NormFloat64())
		if day%7 == 6 {
			input *= peak
		}
		seconds := 600 * input * math.Exp(noise*random.NormFloat64())
		out = append(out, staged(8, seconds, seconds/2).with(reads(1e10*input)).with(edits(day)...))
	}
	return out
}

func TestASteadyJobRaisesNoAlarm(t *testing.T) {
	if testing.Short() {
		t.Skip("analyses 300 jobs")
	}
	const partitions = "spark.sql.shuffle.partitions"
	const jobs = 300
	var reported []string
	for seed := range uint64(jobs) {
		random := rand.New(rand.NewPCG(seed, 38))
		changeDay := 5 + random.IntN(35)
		edits := []func(day int) []edit{
			func(int) []edit { return nil },
			func(day int) []edit { return []edit{conf(partitions, report.Number(uint32(200+day)))} },
			func(day int) []edit {
				return []edit{conf(partitions, report.Number(uint32(200+min(day/changeDay, 1))))}
			},
		}
		kind := seed % 3
		j := analyzeRuns(t, nil, noisy(random, edits[kind])...)
		alarm := slices.ContainsFunc(j.GetFollowUps(), func(f *karasuv1.FollowUp) bool {
			ineffective := kind == 2 && f.GetCause() == "settings" && f.SavedUsd == nil && f.GetVerdict() != "costlier"
			return !ineffective
		})
		if alarm {
			reported = append(reported, followUps(j))
		}
		if j.GetAdvice().GetAction() == report.ActionUndo || Totals(j).GetConfirmedLossUsd() > 0 {
			t.Errorf("seed %d: %s: %s", seed, brief(j.GetAdvice()), followUps(j))
		}
	}
	// Chance alone exceeds three standard errors for one job in 370.
	if len(reported) > jobs/200 {
		t.Errorf("%d of %d steady jobs have changed: %q", len(reported), jobs, reported)
	}
}

func TestASavingIsNeverMoreThanTheTrueOne(t *testing.T) {
	for seed := range uint64(40) {
		random := rand.New(rand.NewPCG(seed, 39))
		var history []synthetic
		var truth float64
		growth := []float64{0.7, 1, 1.3}[seed%3] // of the input, on the day of the change
		for day := range 30 {
			executors, input := 32, math.Exp(0.1*random.NormFloat64())
			if day >= 20 {
				executors, input = 8, input*growth
			}
			seconds := 600 * input * math.Exp(0.05*random.NormFloat64())
			history = append(history, staged(executors, seconds).with(reads(1e10*input)))
			truth += float64(32-executors) * (4*0.033 + 20*0.00375) * seconds / 3600
		}
		j := analyzeRuns(t, nil, history...)
		if got := Totals(j).GetConfirmedSavingUsd(); got > 1.15*truth || got < 0.6*truth {
			t.Errorf("seed %d: the true saving is $%.2f. %s", seed, truth, followUps(j))
		}
	}
}

func TestRecordedChanges(t *testing.T) {
	for name, want := range map[string]struct{ what, verdict string }{
		"cached":     {"4 to 2 executors", "cheaper"},
		"delta":      {"4 executors to autoscaling up to 2", "cheaper"},
		"dynamic":    {"a maximum of 4 to 2 executors, minExecutors 3 to 1", "cheaper"},
		"gaps":       {"4 executors to autoscaling up to 2", "cheaper"},
		"held":       {"4 executors to autoscaling up to 2", "cheaper"},
		"hotkeys":    {"4 executors to autoscaling up to 3", "cheaper"},
		"spread":     {"4 executors to autoscaling up to 2", "cheaper"},
		"threads":    {"4 executors to autoscaling up to 4", "cheaper"},
		"waves":      {"3 to 2 executors", "unclear"},
		"partitions": {"spark.sql.adaptive.coalescePartitions.enabled unset to false, spark.sql.shuffle.partitions unset to 8", "failed"},
	} {
		t.Run(name, func(t *testing.T) {
			s, _, err := ReadLogs(t.Context(), []string{modeltest.Recorded(t, name)}, LogOptions{})
			must(t, err)
			j, err := s.Job(t.Context(), &karasuv1.AnalyzeJobRequest{Job: name})
			must(t, err)
			if len(j.GetFollowUps()) != 1 {
				t.Fatalf("follow-ups: %q", followUps(j))
			}
			f, before, after := j.GetFollowUps()[0], j.GetHistory()[0], j.GetHistory()[1]
			t.Log(f.GetText())
			if !strings.Contains(f.GetText(), "("+want.what+")") || f.GetVerdict() != want.verdict || f.GetStart() != after.GetStart() {
				t.Errorf("%s: %s", f.GetVerdict(), f.GetText())
			}
			if undo := j.GetAdvice().GetAction() == "undo"; undo != (want.verdict == "failed") {
				t.Errorf("the advice is %s", brief(j.GetAdvice()))
			}
			if want.verdict == "failed" {
				return
			}
			// These first runs waited much longer for their executors, which the change did not cause.
			longerWait := map[string]float64{"delta": 40, "spread": 35, "threads": 77}[name]
			if got := before.GetRuntimeSeconds() - f.GetBefore().GetRuntimeSeconds(); math.Abs(got-longerWait) > 1 {
				t.Errorf("the first run is compared at %.1f s less than its runtime, want %g s", got, longerWait)
			}
			costBefore := before.GetCostUsd() * f.GetBefore().GetRuntimeSeconds() / before.GetRuntimeSeconds()
			if !near(f.GetBefore().GetCostUsd(), costBefore) {
				t.Errorf("%v describes %v", f.GetBefore(), before)
			}
			if side := f.GetAfter(); !near(side.GetCostUsd(), after.GetCostUsd()) || !near(side.GetRuntimeSeconds(), after.GetRuntimeSeconds()) {
				t.Errorf("%v describes %v", side, after)
			}
			if f.SavedUsd != nil {
				t.Errorf("one earlier run confirms a saving of $%g", f.GetSavedUsd())
			}
		})
	}
}

// Without input sizes, less shuffled data shows that the job had less to do.
func TestLessDataIsNoSaving(t *testing.T) {
	shuffling := func(bytes float64) edit {
		return func(e *model.Execution) { e.InputBytes, e.Tasks.ShuffleWriteBytes = 0, bytes }
	}
	before, after := staged(8, 1200).with(shuffling(40e9)), staged(6, 600).with(shuffling(20e9))
	j := analyzeRuns(t, nil, slices.Concat(times(8, before), times(8, after))...)
	if len(j.GetFollowUps()) != 1 || j.GetFollowUps()[0].SavedUsd != nil {
		t.Errorf("follow-ups: %s", followUps(j))
	}
}

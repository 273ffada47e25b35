package tuning

import (
	"math"
	"strings"
	"testing"
	"time"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

func TestATrialThatEndsEarlyIsRejected(t *testing.T) {
	for _, c := range []struct {
		stages int
		result karasuv1.RunResult
	}{{1, unknown}, {2, unknown}, {0, succeeded}} {
		s := newSimulated(t, 1, 40, 3600, steady)
		s.next("baseline")
		r := s.complete(s.begin("trial"), c.stages)
		r.Result = c.result
		if res := s.finish(r); res.GetRun().GetResult() != failed || res.GetTuning().GetSpentRuns() <= 0 || res.GetTuning().GetSavings().GetSavedUsd() >= 0 {
			t.Errorf("%v: %v", c, res)
		}
		s.next("fallback")
		for range 6 {
			if e := s.next(""); e.GetConfiguration().GetScaleOut() <= r.GetConfiguration().GetScaleOut() {
				t.Errorf("%v: %s", c, table(s.get()))
			}
		}
	}
}

func TestThePlatformOutranksTheLog(t *testing.T) {
	s := newSimulated(t, 1, 40, 3600, steady)
	s.next("baseline")
	r := s.complete(s.begin("trial"), 3)
	r.Result = unknown
	before := s.finish(r).GetRun()
	r.Result, r.Execution = failed, nil
	if after := s.finish(r).GetRun(); before.GetVerdict() != "good" || after.GetVerdict() != "lost" || !s.finish(r).GetDuplicate() {
		t.Errorf("%v, then %v", before, after)
	}
}

func TestACompletedLogIsLinkedAgainAndCountsFromSubmission(t *testing.T) {
	s := newSimulated(t, 1, 40, 600, steady)
	r := s.begin("baseline")
	r.Result = unknown
	s.finish(r)
	s.now = s.now.Add(7 * time.Minute)
	partial, whole := s.execution(r, 40, 0), s.execution(r, 40, 3)
	whole.Origin, whole.Quality.Events = partial.Origin, 9
	s.imports(partial)
	s.imports(whole)
	if e := s.get().GetHistory()[0]; math.Abs(e.GetRuntimeSeconds()-whole.RuntimeSeconds()) > 0.01 || math.Abs(e.GetOverheadSeconds()-420) > 0.01 || !e.GetMissedDeadline() {
		t.Error(e)
	}
}

func TestContextsAddUp(t *testing.T) {
	s := newSimulated(t, 1, 40, 1200, steady)
	for day := range 10 {
		r := s.complete(s.begin(""), 1)
		first := s.execution(r, r.GetConfiguration().GetScaleOut(), 3)
		if r.RuntimeSeconds += first.RuntimeSeconds(); day%2 == 0 {
			m, _ := wire.FromExecution(first)
			r.OtherExecutions = append(r.OtherExecutions, m)
		}
		s.finish(r)
		s.imports(first)
		if e := s.get().GetHistory()[day]; math.Abs(e.GetRuntimeSeconds()-r.GetRuntimeSeconds()) > 0.01 || e.GetVerdict() != "good" {
			t.Fatal(table(s.get()))
		}
	}
	if status := s.get(); status.GetLastGood().GetScaleOut() >= 40 {
		t.Error(table(status))
	}
}

func TestSuspensionOutlastsDeletionsAndRestarts(t *testing.T) {
	d := newDaily(t)
	d.days(8)
	d.failUntilSuspended()
	for _, e := range d.get().GetHistory() {
		if e.GetResult() == failed {
			if _, _, err := d.db.DeleteRuns(t.Context(), []string{e.GetStoredRunId()}); err != nil {
				t.Fatal(err)
			}
		}
	}
	d.restart()
	d.factor = 0.5
	if s := d.days(59); s.GetState() != "suspended" || s.GetLastGood().GetScaleOut() != 32 || s.GetSavings().GetFailures() != 3 || !strings.Contains(s.GetReason(), "tune resume") {
		t.Fatal(table(s))
	}
	d.change(&karasuv1.UpdateTuningRequest{Paused: new(false), Unpin: true})
	if s := d.days(3); s.GetLastGood().GetScaleOut() == 32 || s.GetHarmedRuns() > 0 {
		t.Error(table(s))
	}
}

func TestStaleControlsEnd(t *testing.T) {
	d := newDaily(t)
	d.days(1)
	d.change(&karasuv1.UpdateTuningRequest{Pin: &karasuv1.Configuration{ScaleOut: 4}})
	d.run("pinned", failed)
	d.request.NoTrial = true
	d.run("fallback", succeeded)
	d.request.NoTrial, d.request.Baseline.ScaleOut, d.request.TargetSeconds, d.request.ClearTarget = false, 64, 0, true
	d.run("baseline", succeeded)
	if s := d.get(); s.GetPin() != nil || math.Abs(s.GetTargetSeconds()-1.5*d.seconds(64)) > 1 || s.GetNext().GetScaleOut() < 32 {
		t.Error(table(s))
	}
}

func TestCautionDoesNotEndTuning(t *testing.T) {
	tight := newDaily(t)
	tight.request.TargetSeconds = 1.2 * tight.seconds(32)
	if s := tight.days(25); s.GetLastGood().GetScaleOut() > 22 || s.GetSavings().GetDeadlineMisses() > 0 {
		t.Errorf("a tight target: %s", table(s))
	}
	varying := newDaily(t)
	varying.request.TargetSeconds = 72_000
	for day := range 16 {
		varying.factor = float64(1 + 7*(day%2))
		varying.input = 1e9 * varying.factor
		varying.run("", succeeded)
	}
	if s := varying.get(); s.GetLastGood().GetScaleOut() > 16 {
		t.Errorf("varying input: %s", table(s))
	}
}

func TestAnIgnoredSizeIsNotAccepted(t *testing.T) {
	for _, applies := range []bool{false, true} {
		d := newDaily(t)
		d.request.SizeUnconfirmed = true
		for range 12 {
			r := d.begin("")
			if !applies {
				r.RuntimeSeconds = 600
			}
			d.finish(r)
		}
		if s := d.get(); (s.GetNext().GetScaleOut() < 32) != applies || s.GetExpectedSaving()+s.GetSavings().GetSavedUsd() != 0 {
			t.Errorf("applies %t: %s", applies, table(s))
		}
	}
}

func TestUnseenInputRunsOnTheBaseline(t *testing.T) {
	s := newSimulated(t, 1, 64, 0, steady)
	for range 8 {
		s.next("")
	}
	s.request.InputBytes = 120 << 30
	if got := s.dryRun(); got.GetConfiguration().GetScaleOut() != 64 {
		t.Errorf("20 times the input: %v", got)
	}
}

func TestALateJobTriesTheClosestSize(t *testing.T) {
	for target := 400.0; target < 1000; target += 15 {
		s := newSimulated(t, 1, 3, target, steady)
		s.next("baseline")
		got := s.dryRun()
		if got.GetConfiguration().GetScaleOut() <= 3 && (target > 550 || !strings.Contains(got.GetReason(), "no allowed size")) {
			t.Errorf("target %.0f s: %v", target, got)
		}
	}
}

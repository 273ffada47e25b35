package tuning

import (
	"math"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/optimizer/sizing/params"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// failUntilSuspended fails every run on a chosen size.
func (d *daily) failUntilSuspended() {
	d.t.Helper()
	for range 80 {
		r := d.begin("")
		if r.GetConfiguration().GetScaleOut() != 32 {
			r.Result = failed
		}
		if d.finish(r).GetTuning().GetState() == "suspended" {
			return
		}
	}
	d.t.Fatal(table(d.get()))
}

// suspendedDays counts the runs until a suspension ends, up to a limit.
func (d *daily) suspendedDays(limit int) (days int) {
	for days = 1; days < limit && d.finish(d.begin("suspended")).GetTuning().GetState() == "suspended"; {
		days++
	}
	return days
}

func TestSuspensionsEndAndDouble(t *testing.T) {
	t.Parallel()
	d := newDaily(t)
	d.days(8)
	for _, want := range []int{60, 120} {
		d.failUntilSuspended()
		failedOn := d.get().GetHistory()[len(d.get().GetHistory())-1].GetConfiguration().GetScaleOut()
		if got := d.suspendedDays(130); got != want {
			t.Fatalf("suspended for %d runs, want %d", got, want)
		}
		// The last size has failed only once, and passes its second test. The one below it has failed twice.
		if next := d.days(6).GetLastGood().GetScaleOut(); next < failedOn || next == 32 {
			t.Fatalf("after failing on %d nodes:\n%s", failedOn, table(d.get()))
		}
	}
}

func TestTheAllowanceForTrialsRenews(t *testing.T) {
	t.Parallel()
	d := newDaily(t)
	trialSizes := map[uint32]bool{}
	for _, nodes := range []uint32{2000, 1500, 1100, 700, 450} {
		d.request.Baseline.ScaleOut = nodes
		for range 25 {
			if r := d.run("", succeeded); r.GetState() == stateTrial {
				trialSizes[r.GetConfiguration().GetScaleOut()] = true
			}
		}
	}
	if s := d.get(); len(trialSizes) <= params.MaxTrials || s.GetLastGood().GetScaleOut() > 100 {
		t.Errorf("%d sizes were tried\n%s", len(trialSizes), table(s))
	}
}

func TestASuspensionByAnEarlierReleaseWaitsForResume(t *testing.T) {
	t.Parallel()
	d := newDaily(t)
	d.days(8)
	d.failUntilSuspended()
	state := must(d.db.GetTuning(t.Context(), "orders"))
	d.migrate(state)
	if got := d.suspendedDays(70); got != 70 || strings.Contains(d.get().GetReason(), "more runs") {
		t.Fatalf("suspended for %d runs: %s", got, d.get().GetReason())
	}
	d.change(&karasuv1.UpdateTuningRequest{Paused: new(false)})
	if s := d.get(); s.GetState() == "suspended" {
		t.Error(table(s))
	}
}

func TestASpillingPeakIsNotJudgedByItself(t *testing.T) {
	t.Parallel()
	d := newDaily(t)
	d.request.TargetSeconds = 0
	var slow int
	var paid, untuned float64
	for day := range 77 {
		r, gb := d.begin(""), 100.0
		if day >= 21 && d.now.Weekday() == time.Sunday {
			gb = 500
		}
		seconds := func(nodes float64) float64 {
			if gb > 100 && nodes < 28 {
				return 4 * (600 + 2*gb + 50*gb/nodes)
			}
			return 600 + 2*gb + 50*gb/nodes
		}
		nodes := float64(r.GetConfiguration().GetScaleOut())
		r.RuntimeSeconds, r.InputBytes = seconds(nodes), gb*1e9
		paid, untuned = paid+nodes*seconds(nodes), untuned+32*seconds(32)
		if verdict := d.finish(r).GetRun().GetVerdict(); seconds(nodes) > 2*seconds(32) {
			if slow++; verdict == "good" {
				t.Errorf("day %d: %.1f times the baseline's runtime is good", day, seconds(nodes)/seconds(32))
			}
		}
	}
	s := d.get()
	reported := s.GetSavings().GetSavedUsd() / s.GetSavings().GetBaselineCostUsd()
	if truth := 1 - paid/untuned; slow > 3 || math.Abs(reported-truth) > 0.05 {
		t.Errorf("%d slow runs; reported %.2f, true %.2f\n%s", slow, reported, truth, table(s))
	}
}

func TestAnUnverifiedRunClaimsNoSaving(t *testing.T) {
	d := newDaily(t)
	d.request.TargetSeconds, d.input = 0, 1e11
	d.days(12)
	d.input, d.factor = 4e11, 2
	if e := d.run("settled", succeeded); !strings.Contains(table(d.get()), "succeeded unverified") || e.GetBaselineCostUsd() > e.GetCostUsd() {
		t.Fatal(e)
	}
	d.run("fallback", succeeded)
	if e := d.get().GetHistory()[12]; e.GetVerdict() != "good" {
		t.Errorf("after a baseline run of its kind: %v", e)
	}
}

func TestAMissIsWithdrawnIfTheBaselineDoesAsBadly(t *testing.T) {
	for _, c := range []struct {
		target, thenFactor float64
		want               string
	}{{0, 3, "good"}, {0, 1, "late"}, {1200, 3, "excused"}, {1200, 1, "late"}} {
		d := newDaily(t)
		d.request.TargetSeconds = c.target
		d.days(12)
		d.factor = 3
		if e := d.run("settled", succeeded); e.GetVerdict() != "late" {
			t.Fatal(e)
		}
		d.factor = c.thenFactor
		d.run("fallback", succeeded)
		if e := d.get().GetHistory()[12]; e.GetVerdict() != c.want {
			t.Errorf("%+v: %v", c, e)
		}
	}
}

func TestAPeakKeepsItsSizeWhenItCrossesMidnight(t *testing.T) {
	for name, c := range map[string]struct{ usual, shift time.Duration }{
		"daylight saving": {0, -time.Hour},
		"late start":      {23*time.Hour + 30*time.Minute, 40 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newDaily(t)
			d.request.TargetSeconds, d.now = 3900, d.now.Add(c.usual)
			for day := range 56 {
				if day == 40 {
					d.now = d.now.Add(c.shift)
				}
				d.request.NoTrial = day < 15
				r, gb := d.begin(""), 40.0
				if day%7 == 2 {
					gb = 600
				}
				r.RuntimeSeconds = 300 + 150*gb/float64(r.GetConfiguration().GetScaleOut())
				d.finish(r)
			}
			if s := d.get(); s.GetSavings().GetDeadlineMisses() > 0 || s.GetOffPeak().GetScaleOut() > 4 || strings.Contains(s.GetPeaks(), " and ") {
				t.Error(table(s))
			}
		})
	}
}

func TestExtraCostIsShownAtOnce(t *testing.T) {
	d := newDaily(t)
	d.request.TargetSeconds, d.request.Baseline.ScaleOut = 1000, 4
	if s := d.days(4); s.GetLastGood().GetScaleOut() <= 4 || s.GetSavings().GetSavedUsd() >= 0 || s.GetSavings().GetUnpricedRuns() > 0 {
		t.Error(table(s))
	}
}

func TestATimeoutOnlyLimitsShrinking(t *testing.T) {
	for _, limit := range []float64{500, 700, 900, 1e9} {
		d := newDaily(t)
		d.request.TargetSeconds, d.request.LimitSeconds = 0, limit
		for range 12 {
			e := d.run("", succeeded)
			nodes := e.GetConfiguration().GetScaleOut()
			if nodes > 32 || nodes < 32 && e.GetRuntimeSeconds() > min(limit, 1.5*d.seconds(32)) {
				t.Fatalf("with a timeout of %g s:\n%s", limit, table(d.get()))
			}
		}
		if shrunk := d.get().GetLastGood().GetScaleOut() < 32; limit >= 900 && !shrunk {
			t.Errorf("with a timeout of %g s:\n%s", limit, table(d.get()))
		}
	}
}

func TestABackfillIsNoChangeOfTheJob(t *testing.T) {
	d := newDaily(t)
	d.request.TargetSeconds = 0
	before := d.days(40).GetLastGood().GetScaleOut()
	var reports []*karasuv1.FinishRunRequest
	for range 8 {
		d.now = d.now.Add(time.Second - 24*time.Hour)
		r := d.begin("")
		r.RuntimeSeconds = 1.45 * d.seconds(32)
		reports = append(reports, r)
	}
	for _, r := range reports {
		must(d.FinishRun(t.Context(), connect.NewRequest(r)))
	}
	if s := d.get(); s.GetLastGood().GetScaleOut() != before || s.GetReopened() != "" {
		t.Error(table(s))
	}
}

func TestALaterSlowdownDoesNotInflateEarlierSavings(t *testing.T) {
	d := newDaily(t)
	d.request.TargetSeconds, d.request.Baseline.ScaleOut = 0, 16
	for day, factor := range []float64{1.02, 1.02, 0.98, 1.96, 2.03, 2.02, 2.01, 1.98, 2} {
		r := d.begin("")
		r.RuntimeSeconds = factor * (900 + 4800/float64(r.GetConfiguration().GetScaleOut()))
		d.finish(r)
		if runs := d.get().GetHistory(); day > 0 && runs[1].GetBaselineCostUsd() > 1.2*runs[0].GetCostUsd() {
			t.Fatal(table(d.get()))
		}
	}
}

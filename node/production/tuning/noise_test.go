package tuning

import (
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// settledNodes returns the size that a job runs on after some days, of which some are almost twice as slow on any size.
func settledNodes(t *testing.T, isSlow func(day int) bool) (uint32, *daily) {
	d := newDaily(t)
	d.input = 1e11
	for day := range 50 {
		if d.factor = 1; isSlow(day) {
			d.factor = 1.9
		}
		d.run("", succeeded)
	}
	return d.get().GetLastGood().GetScaleOut(), d
}

func TestOneSlowDayDoesNotVetoASize(t *testing.T) {
	t.Parallel()
	calm, _ := settledNodes(t, func(int) bool { return false })
	for _, slowDay := range []int{0, 2, 20} {
		if nodes, d := settledNodes(t, func(day int) bool { return day == slowDay }); nodes > calm+1 {
			t.Errorf("%d nodes after a slow day %d, and %d without it\n%s", nodes, slowDay, calm, table(d.get()))
		}
	}
}

func TestFrequentSlowDaysKeepTheirMargin(t *testing.T) {
	t.Parallel()
	nodes, d := settledNodes(t, func(day int) bool { return day%9 == 4 })
	if d.factor = 1.9; d.seconds(nodes) > d.request.GetTargetSeconds() || d.get().GetSavings().GetDeadlineMisses() > 2 {
		t.Error(table(d.get()))
	}
}

func TestARunThatTheBaselineWouldHaveMissedIsExcused(t *testing.T) {
	t.Parallel()
	for factor, want := range map[float64]string{1.5: "late", 4: "excused"} {
		d := newDaily(t)
		d.input = 1e11
		d.days(14)
		d.factor = factor
		if r := d.run("settled", succeeded); r.GetVerdict() != want {
			t.Errorf("%g times as slow: %v", factor, r)
		}
		d.factor = 1
		d.run("fallback", succeeded)
	}
}

func TestALaterShortBaselineRunWithdrawsAVerdict(t *testing.T) {
	t.Parallel()
	d := newDaily(t)
	d.days(12)
	d.factor = 0.02
	if r := d.run("settled", succeeded); r.GetVerdict() != "lost" {
		t.Fatal(r)
	}
	d.factor = 1
	d.run("fallback", succeeded)
	d.change(&karasuv1.UpdateTuningRequest{Pin: d.request.GetBaseline()})
	d.factor = 0.02
	d.run("pinned", succeeded)
	if r := d.get().GetHistory()[12]; r.GetVerdict() != "idle" {
		t.Errorf("the job has short runs on its own size too:\n%s", table(d.get()))
	}
}

// The baseline's runtime sets the default deadline and the saving, so any two of its first runs may be slow.
func TestSlowFirstBaselineRunsDoNotRaiseTheDefaultDeadline(t *testing.T) {
	t.Parallel()
	for fastRun := range 3 {
		d := newDaily(t)
		d.request.TargetSeconds, d.input = 0, 1e11
		baselineRuns, slowRuns := 0, 0
		for range 25 {
			r := d.begin("")
			nodes := r.GetConfiguration().GetScaleOut()
			if nodes == 32 {
				if baselineRuns < 3 && baselineRuns != fastRun {
					r.RuntimeSeconds *= 1.7
				}
				baselineRuns++
			}
			if d.seconds(nodes) > 1.5*d.seconds(32) {
				slowRuns++
			}
			d.finish(r)
		}
		if slowRuns > 3 {
			t.Errorf("%d runs were too slow if only baseline run %d was fast\n%s", slowRuns, fastRun+1, table(d.get()))
		}
	}
}

func TestOneLateFirstRunDoesNotWriteOffTheBaseline(t *testing.T) {
	t.Parallel()
	for factor, input := range map[float64]float64{1.6: 0, 2.2: 0, 3: 1e11} {
		d := newDaily(t)
		d.request.TargetSeconds, d.input, d.factor = 900, input, factor
		d.run("baseline", succeeded)
		d.factor = 1
		s := d.days(24)
		if next := d.begin(""); next.GetConfiguration().GetScaleOut() > 32 || s.GetSavings().GetUnpricedRuns() > 0 {
			t.Errorf("%g times as slow: %s", factor, table(s))
		}
	}
}

func TestALateBaselineIsNotRepeatedWithoutReason(t *testing.T) {
	t.Parallel()
	d := newDaily(t)
	d.request.Baseline.ScaleOut = 3
	if s := d.days(40); s.GetSavings().GetDeadlineMisses() != 1 || s.GetLastGood().GetScaleOut() <= 3 {
		t.Error(table(s))
	}
}

package tuning

import (
	"fmt"
	"math"
	"testing"
	"time"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestQuietDaysDoNotGrowAJob(t *testing.T) {
	for first := range 7 {
		t.Run(fmt.Sprint(first), func(t *testing.T) {
			t.Parallel()
			d := newDaily(t)
			d.now, d.request.Baseline.ScaleOut = d.now.AddDate(0, 0, first), 16
			var paid, untuned float64
			for range 42 {
				if d.factor = 1; d.now.Weekday() >= time.Friday { // the run is on the next day
					d.factor = 0.25
				}
				r := d.run("", succeeded)
				paid, untuned = paid+float64(r.GetConfiguration().GetScaleOut())*r.GetRuntimeSeconds(), untuned+16*d.seconds(16)
			}
			if paid > untuned*(1+2.0/42) {
				t.Errorf("tuning cost %.0f%% more\n%s", 100*(paid/untuned-1), table(d.get()))
			}
		})
	}
}

func TestAGrowingJobGrowsInTime(t *testing.T) {
	d := newDaily(t)
	for day := range 70 {
		r, growth := d.begin(""), math.Pow(1.02, float64(day))
		r.InputBytes, r.RuntimeSeconds = 1e11*growth, 300+2500*growth/float64(r.GetConfiguration().GetScaleOut())
		d.finish(r)
	}
	if s := d.get(); s.GetSavings().GetDeadlineMisses() > 0 || s.GetSavings().GetSavedUsd() <= 0 {
		t.Error(table(s))
	}
}

func TestSkippingTheLastStageIsNoSaving(t *testing.T) {
	s := newSimulated(t, 1, 64, 0, steady)
	s.next("baseline")
	if r := s.finish(s.complete(s.begin("trial"), 2)).GetRun(); r.GetVerdict() != "lost" {
		t.Error(r)
	}
}

func TestRecommendNeedsNoTargetBesideOtherJobs(t *testing.T) {
	d := newDaily(t)
	d.request.TargetSeconds, d.request.Framework, d.request.Algorithm = 0, "spark", "sql"
	for _, job := range []string{"orders", "returns"} {
		d.request.Job = job
		d.days(10)
	}
	if _, err := d.advisor.Recommend(t.Context(), &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: "orders"}}, nil); err != nil {
		t.Error(err)
	}
}

package metrics

import (
	"strings"
	"testing"

	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestSavingsNameJobsOnlyOnRequest(t *testing.T) {
	tuned := func() []*karasuv1.TuningStatus {
		return []*karasuv1.TuningStatus{
			{Job: "orders", Savings: &karasuv1.RealisedSavings{SavedUsd: 5}}, {Job: "users", Savings: &karasuv1.RealisedSavings{SavedUsd: -2}},
		}
	}
	for _, names := range []bool{false, true} {
		_, body := serve(t, newMetrics(t, Source{Tuning: tuned, JobNames: names}), Health{})("/metrics")
		if !strings.Contains(body, "\nkarasu_tuned_saved_usd 3\n") || strings.Contains(body, "orders") != names ||
			strings.Contains(body, `karasu_tuned_job_saved_usd{job_name="users"} -2`) != names {
			t.Errorf("with job names %t:\n%s", names, body)
		}
	}
}

func TestSuspendedJobsAreCounted(t *testing.T) {
	tuned := func() []*karasuv1.TuningStatus {
		return []*karasuv1.TuningStatus{{Job: "orders", State: string(policy.Suspended)}, {Job: "users", State: "settled"}}
	}
	if _, body := serve(t, newMetrics(t, Source{Tuning: tuned}), Health{})("/metrics"); !strings.Contains(body, "\nkarasu_tuning_suspended_jobs 1\n") {
		t.Error(body)
	}
}

func TestSavingsWithoutPricesAreExportedByUnit(t *testing.T) {
	saved := func(job, unit string, hours float64) *karasuv1.TuningStatus {
		return &karasuv1.TuningStatus{Job: job, Savings: &karasuv1.RealisedSavings{Hours: []*karasuv1.SavedHours{{CostUnit: unit, Saved: hours, Cost: 7, Margin: 2}}}}
	}
	tuned := func() []*karasuv1.TuningStatus {
		return []*karasuv1.TuningStatus{saved("md", "core-hours", 6000), saved("cfd", "core-hours", 227), saved("bert", "gpu-hours", 40)}
	}
	_, body := serve(t, newMetrics(t, Source{Tuning: tuned, JobNames: true}), Health{})("/metrics")
	for _, want := range []string{
		`karasu_tuned_saved_hours{unit="core-hours"} 6227`, `karasu_tuned_saved_hours{unit="gpu-hours"} 40`, `karasu_tuned_cost_hours{unit="core-hours"} 14`,
		`karasu_tuned_saved_margin_hours{unit="gpu-hours"} 2`, `karasu_tuned_job_saved_hours{job_name="cfd",unit="core-hours"} 227`,
	} {
		if !strings.Contains(body, "\n"+want+"\n") {
			t.Errorf("%s is missing from:\n%s", want, body)
		}
	}
}

package tuning

import (
	"math"
	"testing"
	"time"

	"github.com/karasu-project/karasu/node/runs/jobs"
)

func TestANewVersionKeepsTheSavingsAndMeasuresItsOwnBaseline(t *testing.T) {
	for _, factor := range []float64{0.3, 1.8} {
		d := newDaily(t)
		before := d.days(30).GetSavings().GetSavedUsd()
		version := jobs.NewVersion{Workload: must(d.jobs.Open(t.Context(), "orders")).LatestRun().Workload, Start: d.now.Add(time.Hour)}
		if err := d.ChangeJob(t.Context(), "orders", "orders", func() error { return d.jobs.BeginVersion(t.Context(), version) }); err != nil {
			t.Fatal(err)
		}
		d.factor = factor
		if first := d.run("", succeeded); !first.GetOnBaseline() {
			t.Errorf("the first run of the new version has %v", first.GetConfiguration())
		}
		if after := d.get().GetSavings().GetSavedUsd(); before <= 0 || math.Abs(after-before) > 1e-6 {
			t.Errorf("savings of $%.2f have become $%.2f", before, after)
		}
		status := d.days(30)
		for _, e := range status.GetHistory() {
			if e.GetMissedDeadline() || e.GetResult() != succeeded {
				t.Fatalf("with a factor of %g, a run was late or lost:\n%s", factor, table(status))
			}
		}
		if factor < 1 && status.GetLastGood().GetScaleOut() > 8 {
			t.Errorf("the faster version is not tuned:\n%s", table(status))
		}
	}
}

func TestANewVersionOfADepartedScriptAwaitsItsSearch(t *testing.T) {
	for _, hasDeparted := range []bool{false, true} {
		d := newDaily(t)
		d.days(2)
		d.request.ScriptHasDeparted = hasDeparted
		if d.days(1).GetFollowsStudy() {
			t.Fatal("the job awaits a search before it has a new version")
		}
		version := jobs.NewVersion{Workload: must(d.jobs.Open(t.Context(), "orders")).LatestRun().Workload, Start: d.now.Add(time.Hour)}
		must(0, d.ChangeJob(t.Context(), "orders", "orders", func() error { return d.jobs.BeginVersion(t.Context(), version) }))
		// A size counts as the user's choice unless it is stated only because of the script.
		if got := d.days(1).GetFollowsStudy(); got != hasDeparted {
			t.Errorf("with a departed script %t, the job follows its search: %t", hasDeparted, got)
		}
	}
}

package tuning

import (
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/node/runs/jobs"
)

func TestTheStatusSaysHowToForgetASlowSpell(t *testing.T) {
	const command = "karasu jobs set orders --new-version --since "
	d := newDaily(t)
	d.days(25)
	d.factor = 2
	if reason := d.days(14).GetReason(); strings.Contains(reason, command) {
		t.Fatalf("the spell has not ended: %s", reason)
	}
	lastSlowDay := d.now
	d.factor = 1
	reason := d.days(12).GetReason()
	_, since, _ := strings.Cut(reason, command)
	start, err := time.Parse(time.RFC3339, since)
	if err != nil || start.Before(lastSlowDay) || start.After(lastSlowDay.Add(48*time.Hour)) {
		t.Fatalf("the spell ended after %s: %s", lastSlowDay, reason)
	}
	version := jobs.NewVersion{Workload: must(d.jobs.Open(t.Context(), "orders")).LatestRun().Workload, Start: start}
	if err := d.ChangeJob(t.Context(), "orders", "orders", func() error { return d.jobs.BeginVersion(t.Context(), version) }); err != nil {
		t.Fatal(err)
	}
	if reason := d.days(1).GetReason(); strings.Contains(reason, command) {
		t.Errorf("the spell is not forgotten: %s", reason)
	}
}

package tuning

import (
	"testing"
	"time"

	"github.com/karasu-project/karasu/node/base/watchdog"
)

func TestAStuckJobDoesNotEndTheRefreshOfOthers(t *testing.T) {
	d := newDaily(t)
	for _, job := range []string{"a-stuck", "orders"} {
		d.request.Job = job
		d.run("", succeeded)
	}
	d.now = d.now.AddDate(1, 0, 0) // both are due
	var w watchdog.Watchdog
	ctx := w.Watch(t.Context())
	d.refreshPatience = 0

	unlock := must(d.locks.Lock(t.Context(), "a-stuck"))
	for range 2 {
		must(0, d.Refresh(ctx))
		if late := d.refreshes["orders"]; late != nil {
			<-late.done
		}
	}
	if d.due(d.jobs.Summary("orders")) {
		t.Error("the job after the stuck one was not refreshed")
	}
	stuck := 0
	for _, task := range w.StartedBefore(time.Now().Add(time.Hour)) {
		if task.Job == "a-stuck" {
			stuck++
		}
	}
	if stuck != 1 {
		t.Errorf("the watchdog lists the stuck job %d times, want once", stuck)
	}

	unlock()
	d.awaitRefreshes()
	if d.due(d.jobs.Summary("a-stuck")) {
		t.Error("the job was not refreshed once it was free")
	}
}

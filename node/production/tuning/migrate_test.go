package tuning

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestAnUpgradeKeepsAWeeklyPeak(t *testing.T) {
	t.Parallel()
	// The day of the first run decides which trials fall on a peak before it is known.
	for _, firstDay := range []time.Weekday{time.Monday, time.Thursday, time.Saturday} {
		d := newDaily(t)
		d.request.TargetSeconds = 3000
		d.now = d.now.AddDate(0, 0, int(firstDay-d.now.Weekday())-1)
		for range 49 {
			r := d.begin("")
			if d.now.Weekday() == time.Sunday {
				r.RuntimeSeconds *= 3
			}
			d.finish(r)
		}
		before := d.get()
		if before.GetPeaks() != "on Sundays" || proto.Equal(before.GetOffPeak(), before.GetNext()) {
			t.Fatalf("from %s, the peak got no size of its own:\n%s", firstDay, table(before))
		}

		state := must(d.db.GetTuning(t.Context(), "orders")) // release 0.3.0 stored no forecasts
		for _, e := range state.GetStatus().GetHistory() {
			e.Expected = nil
		}
		d.migrate(state)

		after := d.get()
		if after.GetPeaks() != before.GetPeaks() || !proto.Equal(after.GetOffPeak(), before.GetOffPeak()) || !proto.Equal(after.GetLastGood(), before.GetLastGood()) {
			t.Errorf("from %s: peaks %q on %v and others on %v, want %v and %v",
				firstDay, after.GetPeaks(), after.GetLastGood(), after.GetOffPeak(), before.GetLastGood(), before.GetOffPeak())
		}
	}
}

// migrate stores a state as that of an earlier release, and passes it through the migrations.
func (d *daily) migrate(state *karasuv1.StoredTuning) {
	ctx, job := d.t.Context(), state.GetStatus().GetJob()
	MarkIfOnlyObserved(state)
	must(0, d.db.PutTuning(ctx, state, nil, nil))
	d.jobs.Remember(state)
	must(0, d.MigrateLedger(ctx, job))
	must(0, d.MigrateSlowdowns(ctx, job))
}

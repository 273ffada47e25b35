package tuning

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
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
		state.HasSlowdowns = false
		for _, e := range state.GetStatus().GetHistory() {
			e.Expected = nil
		}
		must(0, d.db.PutTuning(t.Context(), state, nil, nil))

		after := d.get()
		if after.GetPeaks() != before.GetPeaks() || !proto.Equal(after.GetOffPeak(), before.GetOffPeak()) || !proto.Equal(after.GetLastGood(), before.GetLastGood()) {
			t.Errorf("from %s: peaks %q on %v and others on %v, want %v and %v",
				firstDay, after.GetPeaks(), after.GetLastGood(), after.GetOffPeak(), before.GetLastGood(), before.GetOffPeak())
		}
	}
}

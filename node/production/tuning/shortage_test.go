package tuning

import (
	"testing"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func (d *daily) miss(state string) *karasuv1.Configuration {
	d.t.Helper()
	r := d.begin(state)
	r.Result, r.RuntimeSeconds, r.Shortage = excused, 0, karasuv1.Shortage_SHORTAGE_BUSY
	d.finish(r)
	d.finish(r) // a client repeats a report whose answer was lost
	return r.GetConfiguration()
}

func TestATrialIsRepeatedAfterAShortageButNotForEver(t *testing.T) {
	d := newDaily(t)
	runs := 0
	for ; runs < 10 && d.days(1).GetState() != stateTrial; runs++ {
	}
	before := d.get()
	for range maxMissedTrials - 1 {
		d.miss(stateTrial)
		if after := d.get(); !proto.Equal(after, before) {
			t.Fatalf("a shortage has changed the status from\n%v\nto\n%v", before, after)
		}
	}
	missed := d.miss(stateTrial)
	if after := d.get(); proto.Equal(after.GetNext(), missed) || after.GetSavings().GetFailures() > 0 {
		t.Errorf("after %d shortages of %v: %v", maxMissedTrials, missed, after)
	}
	d.wantStored(runs + 1)
}

func TestAShortageIsValidated(t *testing.T) {
	d := newDaily(t)
	r := d.begin("")
	r.Shortage = karasuv1.Shortage_SHORTAGE_BUSY
	if _, err := d.FinishRun(t.Context(), connect.NewRequest(r)); err == nil {
		t.Error("a run has succeeded without machines")
	}
	d.request.DryRun, d.request.UnavailableMachineTypes = true, []string{"no such\nname"}
	if _, err := d.BeginRun(t.Context(), connect.NewRequest(d.request)); err == nil {
		t.Error("an invalid name is accepted")
	}
}

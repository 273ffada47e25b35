package tuning

import (
	"math/rand/v2"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/testing/protocmp"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// listed returns the job's entry in the list of tuned jobs, after comparing it with the job's own status.
func (d *daily) listed() *karasuv1.TuningStatus {
	d.t.Helper()
	entry := must(d.ListTunings(d.t.Context(), connect.NewRequest(&karasuv1.ListTuningsRequest{}))).Msg.GetTunings()[0]
	onlyInStatus := protocmp.IgnoreFields(entry, "history", "peer_weight", "backtest", "ruled_out", "peers")
	if diff := cmp.Diff(d.get(), entry, protocmp.Transform(), protocmp.IgnoreEmptyMessages(), onlyInStatus); diff != "" {
		d.t.Fatalf("-status +list:\n%s", diff)
	}
	return entry
}

func TestTheListShowsThatOtherRunsWaitForATrial(t *testing.T) {
	t.Parallel()
	d := newDaily(t)
	d.days(1)
	d.begin(stateTrial)
	if state := d.listed().GetState(); state != "waiting" {
		t.Errorf("the job is listed as %s during its trial", state)
	}
}

func TestTheListAlwaysAgreesWithTheStatus(t *testing.T) {
	t.Parallel()
	for seed := range uint64(3) {
		d, random := newDaily(t), rand.New(rand.NewPCG(seed, 49))
		for range 20 {
			d.request.NoTrial = random.IntN(5) == 0
			r := d.begin("")
			d.listed()
			if random.IntN(8) == 0 {
				r.Result = failed
			}
			d.finish(r)
			d.listed()
		}
	}
}

func TestTheStatusSaysIfNobodyHasSetTheDeadline(t *testing.T) {
	t.Parallel()
	for _, target := range []float64{0, 2400} {
		d := newDaily(t)
		d.request.TargetSeconds = target
		if text := table(d.days(2)); !strings.Contains(text, "Deadline:") || strings.Contains(text, "by default") != (target == 0) {
			t.Errorf("with a target of %g s:\n%s", target, text)
		}
	}
}

package tuning

import (
	"cmp"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	asWritten = karasuv1.Conventions_CONVENTIONS_AS_WRITTEN
	managed   = karasuv1.Conventions_CONVENTIONS_MANAGED
)

func TestOnlyJobsWhoseSizeWasNeverAppliedAreMarked(t *testing.T) {
	for name, c := range map[string]struct {
		settings              *karasuv1.BeginRunRequest
		lastUnconfirmed, want bool
	}{
		"0.5.0":                              {&karasuv1.BeginRunRequest{SizeUnconfirmed: true}, true, true},
		"0.6.0, which confirmed it":          {&karasuv1.BeginRunRequest{SizeUnconfirmed: true}, false, false},
		"observed by Airflow":                {&karasuv1.BeginRunRequest{SizeUnconfirmed: true, ObserveOnly: true}, true, false},
		"as written, and confirmed by a log": {&karasuv1.BeginRunRequest{Conventions: asWritten, SizeUnconfirmed: true}, false, true},
		"as written, with a placeholder":     {&karasuv1.BeginRunRequest{Conventions: asWritten}, false, false},
		"managed":                            {&karasuv1.BeginRunRequest{Conventions: managed, SizeUnconfirmed: true}, true, false},
	} {
		state := &karasuv1.StoredTuning{Settings: c.settings, Status: &karasuv1.TuningStatus{History: []*karasuv1.TunedRun{{SizeUnconfirmed: c.lastUnconfirmed}}}}
		if MarkIfOnlyObserved(state); state.GetOnlyObserved() != c.want {
			t.Errorf("%s: the job is marked: %t", name, state.GetOnlyObserved())
		}
	}
}

// Each request is what karasu run sends for a job whose earlier runs had no confirmed size.
func TestAnObservedJobIsNotResizedUntilItIsResumed(t *testing.T) {
	t.Parallel()
	own := &karasuv1.Configuration{MachineType: "m5.xlarge", ScaleOut: 32}
	const none, ownSize, tuned = "no size", "its own size", "other sizes"
	for name, c := range map[string]struct {
		request *karasuv1.BeginRunRequest
		want    string
	}{
		"sbatch":                    {&karasuv1.BeginRunRequest{SlurmWithoutPlaceholder: new(true), Baseline: own, SizeUnstated: true}, none},
		"sbatch of an unknown size": {&karasuv1.BeginRunRequest{SlurmWithoutPlaceholder: new(true)}, none},
		"another command":           {&karasuv1.BeginRunRequest{SlurmWithoutPlaceholder: new(false), Baseline: own}, tuned},
	} {
		d := newDaily(t)
		d.request.SizeUnconfirmed = true
		d.days(1)
		d.migrate(must(d.db.GetTuning(t.Context(), "orders")))
		d.request = c.request
		d.request.Job = "orders"
		sizes := func() (got string) {
			for range 8 {
				r := d.begin("")
				r.RuntimeSeconds, r.OnBaseline = d.seconds(cmp.Or(r.GetConfiguration(), own).GetScaleOut()), proto.Equal(cmp.Or(r.GetConfiguration(), own), own)
				switch forOutage := d.finish(r).GetTuning().GetLastGood(); {
				case r.GetConfiguration() == nil && forOutage == nil:
					got = cmp.Or(got, none)
				case r.GetOnBaseline() && proto.Equal(forOutage, own):
					got = ownSize
				default:
					return tuned
				}
			}
			return got
		}
		if got := sizes(); got != c.want {
			t.Errorf("%s: the job gets %s, want %s\n%s", name, got, c.want, table(d.get()))
		}
		if c.want == tuned {
			continue
		}
		dryRun := proto.CloneOf(d.request)
		dryRun.DryRun = true
		if reason := must(d.BeginRun(t.Context(), connect.NewRequest(dryRun))).Msg.GetReason(); !strings.Contains(reason, "karasu tune resume --job orders") {
			t.Errorf("%s: the reason is %q", name, reason)
		}
		d.change(&karasuv1.UpdateTuningRequest{Paused: new(false)})
		if got := sizes(); got != tuned {
			t.Errorf("%s: after it is resumed, the job gets %s", name, got)
		}
	}
}

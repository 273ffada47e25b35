package tuning

import (
	"testing"

	"connectrpc.com/connect"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestLimitsThatRunsReportApplyToLaterRuns(t *testing.T) {
	d := newDaily(t)
	report := func(result karasuv1.RunResult, limit float64) {
		r := d.begin("")
		r.Result, r.LimitSeconds = result, limit
		d.finish(r)
	}
	want := func(requested, effective float64) {
		t.Helper()
		request := &karasuv1.BeginRunRequest{Job: "orders", DryRun: true, LimitSeconds: requested}
		if got := must(d.BeginRun(t.Context(), connect.NewRequest(request))).Msg.GetLimitSeconds(); got != effective {
			t.Errorf("with a requested limit of %g, the limit is %g, want %g", requested, got, effective)
		}
	}
	report(succeeded, 2000)
	report(succeeded, 2200)
	report(failed, 100)
	want(0, 2000)
	want(9000, 2000)
	want(1500, 1500)
	for range limitRuns {
		report(succeeded, 0)
	}
	want(0, 0)
}

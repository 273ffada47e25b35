package wrapper

import (
	"context"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// recordingDaemon keeps the latest report.
type recordingDaemon struct {
	flakyDaemon
	report *karasuv1.FinishRunRequest
}

func (d *recordingDaemon) FinishRun(ctx context.Context, r *connect.Request[karasuv1.FinishRunRequest]) (*connect.Response[karasuv1.FinishRunResponse], error) {
	d.report = r.Msg
	return d.flakyDaemon.FinishRun(ctx, r)
}

func TestARunDuringWhichTheComputerSlept(t *testing.T) {
	for _, c := range []struct {
		slept  time.Duration
		script string
		timing model.Timing
		billed float64
	}{
		{time.Second, "true", model.TimingMeasured, 0},
		{40 * time.Minute, "true", model.TimingClockGap, 0},
		{-time.Hour, "true", model.TimingClockGap, 0},
		{40 * time.Minute, "echo 2400 >$KARASU_RUNTIME_FILE", model.TimingMeasured, 2400},
		{40 * time.Minute, "echo 9000 >$KARASU_RUNTIME_FILE", model.TimingClockGap, 0},
	} {
		d := new(recordingDaemon)
		j := &Job{
			Request: &karasuv1.BeginRunRequest{Job: "orders", Baseline: ownSize}, Command: []string{"sh", "-c", c.script},
			Daemon: d, Spool: NewSpool(t.TempDir(), ""), Note: t.Logf, simulatedSleep: c.slept,
		}
		if _, err := j.Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		if r := d.report; model.Timing(r.GetTiming()) != c.timing || r.GetBilledSeconds() != c.billed || r.GetRuntimeSeconds() < c.billed {
			t.Errorf("%s after a sleep of %s: reported %v", c.script, c.slept, r)
		}
	}
}

func TestATrialDuringWhichTheComputerSlept(t *testing.T) {
	for script, want := range map[string]model.Timing{"true": model.TimingClockGap, "echo 2400 >$KARASU_RUNTIME_FILE": model.TimingStated} {
		trial := &Trial{dir: t.TempDir()}
		s := &supervisor{trial: trial}
		s.order.Argv, s.order.Env, s.order.Waits = []string{"sh", "-c", script}, []string{runtimeVariable + "=" + trial.path(runtimeFile)}, true
		end := s.run(t.Context(), &Job{Note: t.Logf, simulatedSleep: 40 * time.Minute})
		s.unwatch()
		if end.Kind != Completed || end.Timing != want {
			t.Errorf("%s: got %+v", script, end)
		}
	}
}

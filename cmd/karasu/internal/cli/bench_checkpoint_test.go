package cli

import (
	"encoding/json"
	"path/filepath"
	"testing"

	"github.com/karasu-project/karasu/cmd/karasu/internal/bench"
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/optimizer/checkpoint/replay"
)

func TestBenchCheckpoint(t *testing.T) {
	t.Parallel()
	data := filepath.Dir(filepath.Dir(modeltest.Data(t, "stages/tpc.jsonl")))
	env := func(string) string { return "" }
	for _, bad := range [][]string{{"--parts", "guess"}, {"--every", "0"}} {
		if _, _, code := karasu(env, append([]string{"bench", "checkpoint", "--data", data}, bad...)...); code != cmdutil.ExitUsage {
			t.Errorf("%v: exit code %d", bad, code)
		}
	}
	if _, stderr, code := karasu(env, "bench", "checkpoint", "--data", t.TempDir()); code != cmdutil.ExitUsage {
		t.Errorf("no data: exit code %d: %s", code, stderr)
	}
	if testing.Short() {
		t.Skip("replays public graphs")
	}
	stdout, stderr, code := karasu(env, "bench", "checkpoint", "--data", data, "--every", "40", "--json")
	var report bench.CheckpointReport
	if err := json.Unmarshal([]byte(stdout), &report); err != nil || code != cmdutil.ExitOK {
		t.Fatalf("%v, exit code %d: %s", err, code, stderr)
	}
	if len(report.Predictors) == 0 || len(report.Predicted) != 16 || len(report.Restart) == 0 || len(report.Latency) == 0 {
		t.Errorf("%d predictors, %d plans from predictions, %d restarts, %d latencies",
			len(report.Predictors), len(report.Predicted), len(report.Restart), len(report.Latency))
	}
	if len(report.Advice) != 5 || report.Advice[0].Runs != 102 || report.Advice[2].Runs != 173 {
		t.Fatalf("want advice for one and three cuts on all queries and iterative runs, and on failed queries: %+v", report.Advice)
	}
	if r := report.Advice[4]; r.Data != "tpc-100x-fails" || r.Cuts != 1 || r.Runs != 102 || r.Worthwhile <= r.Runs/2 {
		t.Errorf("want the default advice to be worth it for most failed queries: %+v", r)
	}
	for _, r := range report.Predicted {
		if r.MeanRatio < 0 || r.MeanRatio > 1+1e-9 || r.Graphs == 0 || r.Plan == replay.PlanResolved && r.Broken > 0 {
			t.Errorf("%+v", r)
		}
	}
	for _, r := range report.Optimality {
		if r.MeanRatio > 1+1e-9 || r.MinRatio < 0 || r.Freed < 0 || r.Freed > 1 {
			t.Errorf("%+v", r)
		}
	}
}

package jobs_test

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

func TestPruneKeepsWhatIsNeeded(t *testing.T) {
	ctx, now := t.Context(), time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)
	ok := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	db, err := private.Open(t.TempDir(), private.Options{})
	ok(err)
	defer func() { ok(db.Close()) }()
	// series returns n runs, newest first; ages are in days.
	series := func(job string, n, newest, every int) (runs []model.Run) {
		for i := range n {
			runs = append(runs, model.Run{
				Workload:       model.Workload{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "sort", Job: job},
				Configuration:  model.Configuration{MachineType: "m5.xlarge", ScaleOut: 4},
				RuntimeSeconds: float64(600 + i), Outcome: model.OK, Start: now.AddDate(0, 0, -newest-i*every),
			})
		}
		return runs
	}
	tuned, unapproved, undated := series("tuned", 600, 0, 1), series("unapproved", 300, 0, 1), series("undated", 50, 0, 1)
	unapproved[299].AutoNamed = true
	for i := range 10 {
		undated[i].Start = time.Time{}
	}
	state := &karasuv1.StoredTuning{Settings: &karasuv1.BeginRunRequest{}, Status: &karasuv1.TuningStatus{
		Job: "tuned", History: []*karasuv1.TunedRun{{RunId: "baseline", StoredRunId: tuned[599].ID()}},
	}}
	for _, runs := range [][]model.Run{tuned, unapproved, undated, series("daily", 300, 0, 1), series("monthly", 36, 0, 30), series("retired", 150, 400, 1)} {
		ok(db.PutTuning(ctx, state, runs, nil))
	}
	for _, age := range []int{10, 300} {
		start := now.AddDate(0, 0, -age)
		e := model.Execution{Origin: fmt.Sprint("spark/", age), Framework: "spark", Start: start, End: start.Add(time.Minute), Outcome: model.OK}
		_, err := db.PutExecution(ctx, e, private.Hints{}, func(model.Execution, private.Hints) *model.Run { return nil })
		ok(err)
	}

	remove := func(ids []string) error { _, _, err := db.DeleteRuns(ctx, ids); return err }
	const history = 100 * 24 * time.Hour
	done, err := jobs.Prune(ctx, db, now.AddDate(0, 0, -199), history, remove)
	ok(err)
	want := map[string]uint32{"daily": 100, "monthly": 6, "retired": 49, "tuned": 99, "unapproved": 99}
	if !maps.Equal(done.GetRuns(), want) || done.GetUnmatchedExecutions() != 1 {
		t.Errorf("pruned %v, want %v and one application", done, want)
	}
	if pending, err := db.Unapproved(ctx); !pending["unapproved"] {
		t.Errorf("the job no longer needs approval: %v", err)
	}
	if again, err := jobs.Prune(ctx, db, now.AddDate(0, 0, -199), history, remove); err != nil || len(again.GetRuns()) > 0 || again.GetUnmatchedExecutions() > 0 {
		t.Errorf("the second time: %v, %v", again, err)
	}
}

package private

import (
	"context"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
)

// A job counts cores because of one run. The process ends just after the transaction that deletes that run.
func TestAChangeOfUnitCompletesAfterACrash(t *testing.T) {
	t.Parallel()
	readAll := func(ctx context.Context, db *DB) error {
		return db.ReadInOneUnit(ctx, "md", func() error { return nil })
	}
	for name, resume := range map[string]func(context.Context, *DB) error{
		"start":   func(ctx context.Context, db *DB) error { return db.FinishChanges(ctx, nil) },
		"refresh": func(ctx context.Context, db *DB) error { return db.FinishSizes(ctx) },
		"answer":  readAll,
	} {
		dir, ctx := t.TempDir(), t.Context()
		db, err := Open(dir, Options{})
		must(t, err)
		var runs []model.Run
		for i, cpus := range []int{8, 32, 64} {
			runs = append(runs, model.Run{
				Workload:      model.Workload{Infrastructure: "aws-ec2", Framework: "mpi", Algorithm: "gromacs", Job: "md"},
				Configuration: model.Configuration{MachineType: "c5.4xlarge-1cpu", ScaleOut: cpus}, Allocation: model.Allocation{CPUs: cpus},
				RuntimeSeconds: float64(64_000 / cpus), Outcome: model.OK, Start: time.Date(2026, 3, 1+i, 10, 0, 0, 0, time.UTC),
			})
		}
		_, _, err = db.AddRuns(ctx, runs)
		must(t, err)
		_, err = db.updateUnchecked(func(t *indexTxn) error { return deleteRun(t, runs[0].ID()) })
		must(t, err)
		must(t, db.Close())

		db, err = Open(dir, Options{})
		must(t, err)
		must(t, resume(ctx, db))
		left, err := db.Runs(ctx, Filter{Job: "md"})
		must(t, err)
		if len(left) != 2 || left[0].Configuration.String() != "2xc5.4xlarge" || len(db.jobs.unfinished()) > 0 {
			t.Errorf("%s: the runs are %+v", name, left)
		}
		must(t, db.Close())
	}
}

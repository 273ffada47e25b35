package private_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// dying is a context that ends after some checks, as a process that is killed between two transactions does.
type dying struct {
	context.Context //nolint:containedctx // it is a context
	checks          *int
}

func (d dying) Err() error {
	if *d.checks--; *d.checks < 0 {
		return context.Canceled
	}
	return nil
}

func succeed(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func nameAsPseudonym(w model.Workload) string { return w.Job }

// describeJob returns what a change must move as a whole.
func describeJob(t *testing.T, db *private.DB, name string) string {
	runs, runsErr := db.Runs(t.Context(), private.Filter{Job: name})
	approvals, approvalsErr := db.Approvals(t.Context())
	succeed(t, runsErr, approvalsErr)
	_, err := db.GetSearch(t.Context(), name)
	return fmt.Sprintf("%d runs, search %t, approved %t", len(runs), err == nil, approvals.Covers(name))
}

func TestAnInterruptedChangeIsWholeOrAbsent(t *testing.T) {
	const runs, whole, absent = 300, "300 runs, search true, approved true", "0 runs, search false, approved false"
	for wantedNew, change := range map[string]func(context.Context, *private.DB) error{
		whole: func(ctx context.Context, db *private.DB) error {
			return db.MoveJob(ctx, &karasuv1.StoredMove{FromJob: "old", ToJob: "new"}, nameAsPseudonym)
		},
		absent: func(ctx context.Context, db *private.DB) error { return db.DeleteJob(ctx, "old") },
	} {
		// survives returns the number of checks that the change has left unused.
		survives := func(checks int) int {
			dir, ctx := t.TempDir(), t.Context()
			db := open(t, dir)
			var stored []model.Run
			for n := range runs {
				stored = append(stored, run("old", n))
			}
			add(t, db, runs, 0, stored...)
			_, err := db.Retract(ctx, "old", "", false)
			succeed(t, err, db.PutSearch(ctx, search("old"), nil), db.Approve(ctx, private.Approvals{Jobs: []string{"old"}}))
			interruption := change(dying{ctx, &checks}, db)
			succeed(t, db.Close())

			db = open(t, dir)
			held, err := db.Unapproved(ctx)
			succeed(t, err, db.FinishChanges(ctx, nameAsPseudonym))
			want := [2]string{absent, wantedNew}
			if hasNotBegun := interruption != nil && !held["old"]; hasNotBegun {
				want = [2]string{whole, absent}
			}
			if got := [2]string{describeJob(t, db, "old"), describeJob(t, db, "new")}; got != want {
				t.Errorf("the old and the new job have %q, want %q", got, want)
			}
			retracted, err := db.Retracted(ctx)
			succeed(t, err)
			hasFollowed := slices.Contains(retracted.Jobs, "new") && db.InheritedPseudonym(run("new", 0).Workload) == "old"
			if hasFollowed != (want[1] == whole) || !slices.Contains(retracted.Jobs, "old") {
				t.Errorf("the retractions are %v, or the pseudonym is lost", retracted.Jobs)
			}
			checked(t, db, dir)
			return checks
		}
		needed := math.MaxInt - survives(math.MaxInt)
		const transactions = 7
		survives(0)
		for missing := range transactions {
			survives(needed - 1 - missing)
		}
	}
}

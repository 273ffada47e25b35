package node_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// TestRetractionsAtOnce: of jobs that are retracted at one time nothing is shared once all
// calls have returned, and all is shared again once they are let at one time.
func TestRetractionsAtOnce(t *testing.T) {
	const jobs = 8
	app := startNode(t, "acme", nil, node.Options{})
	var runs []model.Run
	for i := range jobs {
		for _, r := range pagerankRuns() {
			r.Workload.Job = fmt.Sprint("job-", i)
			runs = append(runs, r)
		}
	}
	if _, _, err := app.Importer().ImportRuns(t.Context(), runs); err != nil {
		t.Fatal(err)
	}
	for round := range 10 {
		undo := round%2 == 1
		var all errgroup.Group
		for i := range jobs {
			all.Go(func() error {
				_, err := app.Publication().Retract(t.Context(), &karasuv1.RetractShareRequest{Job: fmt.Sprint("job-", i), Undo: undo})
				return err
			})
		}
		if err := all.Wait(); err != nil {
			t.Fatal(err)
		}
		want := 0
		if undo {
			want = jobs
		}
		if n := usableOf(app, app.Network().ID()); n != want {
			t.Fatalf("round %d: %d jobs are shared, want %d", round, n, want)
		}
	}
}

// fleeting is a context that ends after it was asked so many times.
type fleeting struct {
	context.Context
	left atomic.Int64
}

func (f *fleeting) Err() error {
	if f.left.Add(-1) < 0 {
		return context.Canceled
	}
	return f.Context.Err()
}

// TestRetractAndLeave: who retracts and gives up waiting finds it either not done or
// withdrawn soon.
func TestRetractAndLeave(t *testing.T) {
	app := startNode(t, "acme", nil, node.Options{})
	if _, _, err := app.Importer().ImportRuns(t.Context(), pagerankRuns()); err != nil {
		t.Fatal(err)
	}
	shared := func() int { return usableOf(app, app.Network().ID()) }
	for calls := range int64(12) {
		eventually(t, "the job is shared", func() bool { return shared() == 1 })
		ctx := &fleeting{Context: t.Context()}
		ctx.left.Store(calls)
		_, err := app.Publication().Retract(ctx, &karasuv1.RetractShareRequest{Job: "weekly"})
		res, listed := app.Publication().Retract(t.Context(), &karasuv1.RetractShareRequest{})
		if listed != nil {
			t.Fatal(listed)
		}
		if len(res.GetJobs()) == 0 {
			if err == nil {
				t.Fatalf("after %d calls: no error, and nothing retracted", calls)
			}
			continue
		}
		eventually(t, fmt.Sprintf("the job is withdrawn although the caller left (after %d calls: %v)", calls, err), func() bool { return shared() == 0 })
		if _, err := app.Publication().Retract(t.Context(), &karasuv1.RetractShareRequest{Job: "weekly", Undo: true}); err != nil {
			t.Fatal(err)
		}
	}
}

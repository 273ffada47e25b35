package private_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// slower returns a replacement that doubles the runtime of a run.
func slower(r model.Run) private.Replacement {
	id := r.ID()
	r.RuntimeSeconds *= 2
	return private.Replacement{IDs: []string{id}, Runs: []model.Run{r}}
}

// numberedRuns gives every other run an origin, so that its ID does not depend on its result.
func numberedRuns(job string, n int) []model.Run {
	runs := make([]model.Run, n)
	for i := range runs {
		runs[i] = run(job, i)
		if i%2 == 1 {
			runs[i].Origin = fmt.Sprintf("spark/%s-%d", job, i)
		}
	}
	return runs
}

// A request with one fault, wherever that is, changes nothing. One without changes exactly its runs.
func TestReplacingIsAllOrNothing(t *testing.T) {
	dir := t.TempDir()
	db := open(t, dir)
	faults := []struct {
		spoil func(*private.Replacement)
		want  error
	}{
		{func(*private.Replacement) {}, nil},
		{func(r *private.Replacement) { r.IDs = append(r.IDs, r.IDs[0]) }, nil},
		{func(r *private.Replacement) { r.IDs[0] = model.OriginID("spark/unknown") }, private.ErrNoRun},
		{func(r *private.Replacement) { r.IDs[0] = r.IDs[0][:8] }, model.ErrInvalid},
		{func(r *private.Replacement) { r.Runs[0].RuntimeSeconds = -1 }, model.ErrInvalid},
		{func(r *private.Replacement) { r.Runs = nil }, model.ErrInvalid},
		{func(r *private.Replacement) { r.IDs = make([]string, private.MaxBatch+1) }, private.ErrTooLarge},
	}
	for seed := range 3 * len(faults) {
		random := rand.New(rand.NewPCG(uint64(seed), 0))
		job, fault := fmt.Sprint("job", seed), faults[seed%len(faults)]
		want := numberedRuns(job, 6)
		add(t, db, len(want), 0, want...)
		var request []private.Replacement
		for _, i := range random.Perm(len(want))[:1+random.IntN(len(want))] {
			r := slower(want[i])
			request = append(request, r)
			if fault.want == nil {
				want[i] = r.Runs[0]
			}
		}
		fault.spoil(&request[random.IntN(len(request))])
		if _, err := db.ReplaceRuns(t.Context(), request); !errors.Is(err, fault.want) {
			t.Errorf("seed %d: error %v, want %v", seed, err, fault.want)
		}
		got, err := db.Runs(t.Context(), private.Filter{Job: job})
		if diff := cmp.Diff(want, got); diff != "" || err != nil {
			t.Errorf("seed %d: %v (-want +got):\n%s", seed, err, diff)
		}
	}
	checked(t, db, dir)
}

func TestReplaceAWholeBatch(t *testing.T) {
	db := open(t, t.TempDir())
	runs := numberedRuns("a", private.MaxBatch)
	add(t, db, len(runs), 0, runs...)
	search := &karasuv1.Search{Settings: &karasuv1.SearchSettings{Workload: wire.FromWorkload(runs[0].Workload)}, Runs: []*karasuv1.Run{wire.FromRun(runs[0])}}
	if err := db.PutSearch(t.Context(), search, nil); err != nil {
		t.Fatal(err)
	}
	var request []private.Replacement
	for _, r := range runs {
		request = append(request, slower(r))
	}
	add(t, db, 1, 0, request[2].Runs...)
	done, err := db.ReplaceRuns(t.Context(), request)
	if diff := cmp.Diff(private.Replaced{Deleted: len(runs), Added: len(runs) - 1, Unchanged: 1}, done); diff != "" || err != nil {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
	if search, err = db.GetSearch(t.Context(), "a"); len(search.GetRuns()) != 0 || err != nil {
		t.Errorf("the search keeps an old version: %v, %v", search, err)
	}
}

func TestARunWithALogIsNotReplaced(t *testing.T) {
	db := open(t, t.TempDir())
	put(t, db, execution("app-1", model.OK, 10), private.Hints{}, naming("a"))
	before, err := db.Runs(t.Context(), private.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	done, err := db.ReplaceRuns(t.Context(), []private.Replacement{slower(before[0])})
	if !slices.Equal(done.Kept, []string{before[0].ID()}) || done.Deleted+done.Added != 0 || err != nil {
		t.Errorf("%+v, %v; want the run to be kept", done, err)
	}
}

func TestAReplacedTrialRemainsOne(t *testing.T) {
	db, ctx, runs := open(t, t.TempDir()), t.Context(), numberedRuns("job", 2)
	_, _, errAdd := db.AddRuns(ctx, runs)
	errMark := db.MarkTrials(ctx, []string{runs[0].ID()})
	_, errReplace := db.ReplaceRuns(ctx, []private.Replacement{slower(runs[0]), slower(runs[1])})
	stored, errRead := db.Runs(ctx, private.Filter{Job: "job"})
	if err := errors.Join(errAdd, errMark, errReplace, errRead); err != nil {
		t.Fatal(err)
	}
	if len(stored) != 2 || !stored[0].Trial || stored[1].Trial {
		t.Errorf("stored: %+v", stored)
	}
}

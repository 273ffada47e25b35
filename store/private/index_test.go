package private

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/internal/kv"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// randomRun draws from few workloads and start times, so that they collide. Some runs
// are too large to be copied into the index.
func randomRun(rng *rand.Rand) model.Run {
	pick := func(names ...string) string { return names[rng.IntN(len(names))] }
	r := model.Run{
		Workload: model.Workload{
			Infrastructure: "aws-ec2", Framework: "spark", Algorithm: pick("sort", "grep"), Job: pick("a", "ab", "b"), Dataset: pick("", "d"),
			InputBytes: float64(rng.IntN(9)) * 1e9,
		},
		Configuration:  model.Configuration{MachineType: "m5.xlarge", ScaleOut: 1 + rng.IntN(3)},
		RuntimeSeconds: 1 + 1e5*rng.Float64(), Outcome: model.Outcome(1 + rng.IntN(3)),
	}
	if day := rng.Int64N(9); day > 0 {
		r.Start = time.Unix(1e9+day*86400, 0).UTC()
	}
	if rng.IntN(4) == 0 {
		r.Origin = fmt.Sprint(strings.Repeat("x", maxInlineRun), rng.Int())
	}
	return r
}

func testExecution(n int) model.Execution {
	return model.Execution{Origin: fmt.Sprint("spark/", n), Framework: "spark", Start: time.Unix(1e9, 0), End: time.Unix(1e9+5, 0), Outcome: model.OK}
}

// scanRuns reads all runs without any index.
func scanRuns(t *testing.T, db *DB) (runs []model.Run) {
	t.Helper()
	must(t, db.kv.View(func(txn *kv.Txn) error {
		return txn.Each([]byte{runPrefix}, func(key, value []byte) error {
			r, err := decodeRun(key, value)
			runs = append(runs, r)
			return err
		})
	}))
	slices.SortStableFunc(runs, func(a, b model.Run) int { return a.Start.Compare(b.Start) })
	return runs
}

func checkQueries(t *testing.T, db *DB, pageSize int) {
	t.Helper()
	all := scanRuns(t, db)
	for _, f := range []Filter{{}, {Latest: 7}, {Job: "a"}, {Job: "a", Latest: 2}, {Algorithm: "sort", Latest: 9}, {Workload: &all[0].Workload}, {Job: "none"}} {
		want := slices.DeleteFunc(slices.Clone(all), func(r model.Run) bool { return !f.Match(r.Workload) })
		workloads, err := db.SelectWorkloads(t.Context(), f)
		must(t, err)
		if d := cmp.Diff(CountWorkloads(want), workloads, cmpopts.IgnoreFields(WorkloadCount{}, "Revision")); d != "" {
			t.Fatalf("%+v: %s", f, d)
		}
		total := len(want)
		if f.Latest > 0 {
			want = want[max(0, total-f.Latest):]
		}
		var page Page
		for chunk := range slices.Chunk(want, pageSize) {
			page, err = db.PageRuns(t.Context(), f, page.Next, pageSize)
			if err != nil || page.Total != total || !reflect.DeepEqual(chunk, page.Runs) {
				t.Fatalf("%+v: total %d, want %d: %v %s", f, page.Total, total, err, cmp.Diff(chunk, page.Runs))
			}
		}
		if page.Next != "" {
			t.Fatalf("%+v: the last page has a token", f)
		}
	}
	matched, unmatched := 0, 0
	must(t, db.EachExecutionOf(t.Context(), Filter{Framework: "spark"}, func(StoredExecution) error { matched++; return nil }))
	must(t, db.EachUnmatched(t.Context(), func(StoredExecution) error { unmatched++; return nil }))
	if c, err := db.Counts(t.Context()); err != nil || c.Runs != len(all) || c.Unmatched != unmatched || c.Executions != matched+unmatched || c.Workloads != len(CountWorkloads(all)) {
		t.Fatalf("%+v, %v; want %d runs, %d unmatched", c, err, len(all), unmatched)
	}
}

func checkSound(t *testing.T, dir string) {
	t.Helper()
	if r, err := Fsck(t.Context(), dir); err != nil || !r.OK() {
		t.Fatalf("fsck: %+v, %v", r, err)
	}
}

func TestIndexesAgreeWithAFullScan(t *testing.T) {
	rng, dir, ctx := rand.New(rand.NewPCG(1, 2)), t.TempDir(), t.Context()
	name := func(e model.Execution, _ Hints) *model.Run {
		if rng.IntN(3) == 0 {
			return nil
		}
		r := randomRun(rng)
		r.Origin = e.Origin
		return &r
	}
	for range 3 {
		db, err := Open(dir, Options{})
		must(t, err)
		for range 20 {
			imported := randomRun(rng)
			imported.Origin = testExecution(rng.IntN(12)).Origin
			_, _, err = db.AddRuns(ctx, []model.Run{randomRun(rng), randomRun(rng), imported})
			must(t, err)
			_, err = db.PutExecution(ctx, testExecution(rng.IntN(12)), Hints{}, name)
			must(t, err)
			if all := scanRuns(t, db); rng.IntN(5) == 0 {
				_, err = db.Rename(ctx, name)
			} else {
				_, _, err = db.DeleteRuns(ctx, []string{all[rng.IntN(len(all))].ID()})
			}
			must(t, err)
			checkQueries(t, db, 1+rng.IntN(8))
		}
		must(t, db.Close())
		checkSound(t, dir)
	}
}

func TestRevisionsFollowChanges(t *testing.T) {
	dir := t.TempDir()
	db, err := Open(dir, Options{})
	must(t, err)
	defer func() { must(t, db.Close()) }()
	put := func(n int, events int64) []Job {
		e, r := testExecution(n), randomRun(rand.New(rand.NewPCG(1, 2)))
		e.Quality.Events, r.Origin, r.Workload.Job = events, e.Origin, strconv.Itoa(n)
		_, err := db.PutExecution(t.Context(), e, Hints{}, func(model.Execution, Hints) *model.Run { return &r })
		must(t, err)
		jobs, err := db.Jobs(t.Context())
		must(t, err)
		return jobs
	}
	put(0, 1)
	before := put(1, 1)
	must(t, db.Close())
	db, err = Open(dir, Options{})
	must(t, err)
	if after := put(1, 1); !slices.Equal(before, after) || db.unsavedRuns.Load() != 0 {
		t.Errorf("after a restart and a repeated import: %v, want %v; %d runs read", after, before, db.unsavedRuns.Load())
	}
	if after := put(1, 2); after[0] != before[0] || after[1] == before[1] {
		t.Errorf("after replacing the second execution: %v, before %v", after, before)
	}
	if got, err := db.JobExecutions(t.Context(), "1", 5); err != nil || len(got) != 1 || got[0].Execution.Quality.Events != 2 {
		t.Errorf("executions: %+v, %v", got, err)
	}
}

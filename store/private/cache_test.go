package private

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestCache(t *testing.T) {
	dir, run := t.TempDir(), randomRun(rand.New(rand.NewPCG(1, 1)))
	db, err := Open(dir, Options{})
	must(t, err)
	restart := func() {
		must(t, db.Close())
		checkSound(t, dir)
		db, err = Open(dir, Options{})
		must(t, err)
	}
	_, _, err = db.AddRuns(t.Context(), []model.Run{run})
	must(t, err)
	workloads, err := db.Workloads(t.Context())
	must(t, err)
	revision := workloads[0].Revision
	expect := func(when string, kind CacheKind, revision uint64, want string) {
		t.Helper()
		var got string
		if found := db.Cached(kind, run.Workload, revision, &got); got != want || found != (want != "") {
			t.Errorf("%s: got %q, %t; want %q", when, got, found, want)
		}
	}
	must(t, db.Cache(CachedDrafts, run.Workload, revision, "result"))
	expect("pending", CachedDrafts, revision, "result")
	restart()
	expect("after a restart", CachedDrafts, revision, "result")
	expect("another revision", CachedDrafts, revision+1, "")
	expect("another kind", CachedSummary, revision, "")
	db.cache.program[0]++
	expect("another program", CachedDrafts, revision, "")
	db.cache.program[0]--

	must(t, db.Cache(CachedSummary, run.Workload, revision, "pending"))
	_, _, err = db.DeleteRuns(t.Context(), []string{run.ID()})
	must(t, err)
	restart()
	expect("stored before the deletion", CachedDrafts, revision, "")
	expect("pending at the deletion", CachedSummary, revision, "")
	must(t, db.Close())
}

// Job records and inherited pseudonyms share the cache's prefix, but cannot be computed again.
func TestTheCacheNeverDropsJobRecords(t *testing.T) {
	dir, run := t.TempDir(), randomRun(rand.New(rand.NewPCG(1, 1)))
	db, err := Open(dir, Options{})
	must(t, err)
	runs := make([]model.Run, indexBatch/int(cacheKinds)+2) // their results overflow the pending ones
	for i := range runs {
		runs[i] = run
		runs[i].Origin, runs[i].Workload.Job, runs[i].Workload.Dataset = "", "old", strconv.Itoa(i)
	}
	_, _, err = db.AddRuns(t.Context(), runs)
	must(t, err)
	must(t, db.MoveJob(t.Context(), &karasuv1.StoredMove{FromJob: "old", ToJob: "new"}, func(model.Workload) string { return "inherited" }))
	must(t, db.EditJob(t.Context(), "new", func(record *karasuv1.StoredJob) { record.Versions = []*karasuv1.StoredVersion{{StartUnixMillis: 1}} }))
	runs, err = db.Runs(t.Context(), Filter{Job: "new"})
	must(t, err)
	survives := func(event string) {
		t.Helper()
		must(t, db.Close())
		checkSound(t, dir)
		db, err = Open(dir, Options{})
		must(t, err)
		if len(db.JobRecord("new").GetVersions()) != 1 || db.jobs.pseudonym(idOf(runs[0].Workload)) != "inherited" {
			t.Fatalf("%s has dropped the job's record or its pseudonym", event)
		}
	}

	db.cache.program[0]++
	for _, r := range runs {
		for kind := range cacheKinds {
			must(t, db.Cache(kind, r.Workload, db.Revision(r.Workload), "result"))
		}
	}
	must(t, db.SetNamedBy("rules"))
	survives("the full cache of another program")
	must(t, db.SetNamedBy("rules"))
	survives("an upgrade")
	must(t, db.update(func(txn *indexTxn) error { return txn.dropCache(idOf(runs[0].Workload)) }))
	survives("clearing a workload's results")
	_, _, err = db.DeleteRuns(t.Context(), []string{runs[1].ID()})
	must(t, err)
	survives("deleting another workload")
	must(t, db.Close())
}

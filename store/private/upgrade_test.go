package private

import (
	"maps"
	"slices"
	"testing"

	"github.com/karasu-project/karasu/model"
)

// namedAs names every execution as a run of the job "orders", after an edit. A nil edit leaves
// the executions without a run.
func namedAs(edit func(*model.Run)) Namer {
	return func(e model.Execution, _ Hints) *model.Run {
		if edit == nil {
			return nil
		}
		run := &model.Run{
			Workload:       model.Workload{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "sort", Job: "orders", InputBytes: 1e9},
			Configuration:  model.Configuration{MachineType: "exec-4c-16g", ScaleOut: 4},
			RuntimeSeconds: 100, Outcome: model.OK, Origin: e.Origin,
		}
		edit(run)
		return run
	}
}

func unchanged(*model.Run)   {}
func autoNamed(r *model.Run) { r.AutoNamed = true }

// reopened stores an execution, lets prepare change the database, and opens it again.
func reopened(t *testing.T, name Namer, prepare func(*DB)) (*DB, string) {
	t.Helper()
	dir := t.TempDir()
	db, err := Open(dir, Options{})
	must(t, err)
	_, err = db.PutExecution(t.Context(), testExecution(1), Hints{}, name)
	must(t, err)
	prepare(db)
	must(t, db.Close())
	db, err = Open(dir, Options{})
	must(t, err)
	t.Cleanup(func() { must(t, db.Close()) })
	return db, dir
}

// asEarlierRelease records that another program named the executions.
func asEarlierRelease(t *testing.T, db *DB) {
	t.Helper()
	db.cache.program[0]++
	must(t, db.SetNamedBy("rules"))
}

func expectPending(t *testing.T, db *DB, when string, want ...string) {
	t.Helper()
	pending, err := db.Unapproved(t.Context())
	must(t, err)
	if got := slices.Sorted(maps.Keys(pending)); !slices.Equal(got, want) {
		t.Errorf("%s: %q await approval, want %q", when, got, want)
	}
}

func TestUpgradeHoldsWhatItAdds(t *testing.T) {
	for name, c := range map[string]struct {
		before, after func(*model.Run)
		held          []string
	}{
		"a log becomes a run":     {nil, unchanged, []string{"orders"}},
		"a machine type is named": {unchanged, func(r *model.Run) { r.Configuration.MachineType = "m8i.xlarge" }, []string{"orders"}},
		"an algorithm is found":   {unchanged, func(r *model.Run) { r.Workload.Algorithm = "kmeans" }, []string{"orders"}},
		"a job is split":          {autoNamed, func(r *model.Run) { r.AutoNamed, r.Workload.Job = true, "orders@dev" }, []string{"orders@dev"}},
		"a rule starts to match":  {autoNamed, unchanged, []string{"orders"}},
		"the input becomes known": {func(r *model.Run) { r.Workload.InputBytes = 0 }, unchanged, []string{"orders"}},
		"a failure is a success":  {func(r *model.Run) { r.Outcome = model.Failed }, unchanged, []string{"orders"}},
		"utilisation is read":     {unchanged, func(r *model.Run) { r.Metrics.CPU = &model.Percentiles{} }, []string{"orders"}},
		"utilisation is dropped":  {func(r *model.Run) { r.Metrics.CPU = &model.Percentiles{} }, unchanged, nil},
		"nothing changes":         {unchanged, unchanged, nil},
		"values are corrected":    {unchanged, func(r *model.Run) { r.RuntimeSeconds, r.Workload.InputBytes = 90, 2e9 }, nil},
		"a success is a failure":  {unchanged, func(r *model.Run) { r.Outcome = model.Failed }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db, _ := reopened(t, namedAs(c.before), func(db *DB) {
				must(t, db.Approve(t.Context(), Approvals{All: true}))
				asEarlierRelease(t, db)
			})
			_, err := db.Rename(t.Context(), namedAs(c.after))
			must(t, err)
			expectPending(t, db, "after the upgrade", c.held...)
			must(t, db.Approve(t.Context(), Approvals{Jobs: c.held}))
			expectPending(t, db, "after the approval")
		})
	}
}

func TestUpgradeHoldFollowsItsRuns(t *testing.T) {
	db, dir := reopened(t, namedAs(nil), func(db *DB) { asEarlierRelease(t, db) })
	_, err := db.Rename(t.Context(), namedAs(unchanged))
	must(t, err)
	must(t, db.SetNamedBy("rules"))
	_, err = db.Rename(t.Context(), namedAs(func(r *model.Run) { r.Workload.Job = "renamed" }))
	must(t, err)
	expectPending(t, db, "after a rename", "renamed")

	must(t, db.ReleaseHolds(t.Context(), []string{"renamed"}))
	expectPending(t, db, "after the release")
	if approvals, err := db.Approvals(t.Context()); err != nil || len(approvals.Jobs) > 0 {
		t.Errorf("releasing a hold stored the approvals %q (%v)", approvals.Jobs, err)
	}
	must(t, db.Close())
	checkSound(t, dir)
}

func TestRulesNeedNoApprovalWithoutAnUpgrade(t *testing.T) {
	db, _ := reopened(t, namedAs(nil), func(db *DB) {
		must(t, db.SetNamedBy("rules"))
		must(t, db.kv.Update(forgetNamingSettings))
	})
	if db.NamedBy("rules") {
		t.Error("the settings were not forgotten")
	}
	_, err := db.Rename(t.Context(), namedAs(unchanged))
	must(t, err)
	expectPending(t, db, "after a new rule")
}

func TestUpgradeDoesNotHoldUnapprovedJobs(t *testing.T) {
	db, _ := reopened(t, namedAs(nil), func(db *DB) { asEarlierRelease(t, db) })
	_, err := db.Rename(t.Context(), namedAs(autoNamed))
	must(t, err)
	expectPending(t, db, "after the upgrade", "orders")
	must(t, db.SetNamedBy("rules"))
	_, err = db.Rename(t.Context(), namedAs(unchanged))
	must(t, err)
	expectPending(t, db, "after the user wrote a rule")
}

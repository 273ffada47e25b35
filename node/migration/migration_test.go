package migration_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/testing/protocmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/migration"
	"github.com/karasu-project/karasu/node/share"
	training "github.com/karasu-project/karasu/node/training/elastic"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

func TestEachMigrationStoresTheRightValue(t *testing.T) {
	home, ctx := oldHome(t), t.Context()
	check(open(ctx, home, node.Options{}))
	withStore(home, func(db *private.DB) {
		expect := func(what string, holds bool, got any) {
			t.Helper()
			if !holds {
				t.Errorf("want %s, but got %+v", what, got)
			}
		}
		logbook := must(db.GetLogbook(ctx, "searched"))
		command := logbook.GetSetup().GetMeasuredCommand()
		expect("a hash of the command", len(command) > 0 && !bytes.Contains(command, []byte(credential)), string(command))
		expect("all trials charged to the only version", logbook.TrialsBeforeVersion != nil && logbook.GetTrialsBeforeVersion() == 0, logbook)
		expect("the logbook's rate", db.JobRecord("billed").GetBilling().GetRates()["2xbatch"] == 96, db.JobRecord("billed"))

		observed, killed, process := must(db.GetTuning(ctx, "observed")), must(db.GetTuning(ctx, "killed")), must(db.GetTuning(ctx, "process"))
		expect("only one observed job", observed.GetOnlyObserved() && !killed.GetOnlyObserved(), observed)
		entry := killed.GetStatus().GetHistory()[0]
		expect("a killed run that awaits its verdict", entry.GetKilled() && entry.GetVerdict() == "pending", entry)
		expect("a whole node as the baseline", process.GetStatus().GetBaseline().GetMachineType() == "batch", process)

		e := must(db.GetExecution(ctx, model.OriginID("spark/serverless"))).Execution
		expect("a truncated serverless log", e.Cluster.Platform == "dataproc-serverless" && e.Quality.Truncated, e)

		var f training.Finished
		check(json.Unmarshal(must(db.ElasticJobs(ctx, true))[0].State, &f))
		expect("8 GPUs that are not published", f.Summary.WorkerGPUs == 8 && f.WithoutAddedGPUs != nil && f.WithoutAddedGPUs.WorkerGPUs == 0, f)

		s := must(db.GetSearch(ctx, "searched"))
		expect("a goal with only the target", proto.Equal(s.GetStated(), &karasuv1.SearchSettings{TargetSeconds: 1200}) && s.GetTargetOnRequest(), s.GetStated())
		expect("the result 8xm5.xlarge", proto.Equal(s.GetResult().GetConfiguration(), size(8)), s.GetResult())
		for _, job := range []string{"searched", "unknown-type"} {
			runs := must(db.Runs(ctx, private.Filter{Job: job}))
			expect("three trials", len(runs) == 3 && !slices.ContainsFunc(runs, func(r model.Run) bool { return !r.Trial }), runs)
		}

		approved := must(db.ApprovedRuns(ctx, model.OriginID(workload("flat").Identity())))
		expect("the approved runtimes", bytes.Count(approved, []byte("[900]")) == 3, string(approved))
	})
	var published []string
	for _, job := range must(node.PreviewHome(ctx, home, share.Trial{})).GetPrivateJobNames() {
		published = append(published, job)
	}
	if slices.Contains(published, "held") || !slices.Contains(published, "flat") {
		t.Errorf("the jobs %q are published; want the approved one, but not the one that was held", published)
	}
}

// fuse is a context that is cancelled once it has been asked often enough whether it is.
type fuse struct {
	context.Context //nolint:containedctx // it is one
	cancel          context.CancelFunc
	left            atomic.Int64
}

func newFuse(ctx context.Context, checks int64) *fuse {
	f := new(fuse)
	f.Context, f.cancel = context.WithCancel(ctx)
	f.left.Store(checks)
	return f
}

func (f *fuse) Err() error {
	if f.left.Add(-1) < 0 {
		f.cancel()
	}
	return f.Context.Err()
}

func restored(t *testing.T, home config.Home) config.Home {
	file := must(os.Open(filepath.Join(home.DataDir, migration.BackupFile)))
	defer func() { check(file.Close()) }()
	target := homeIn(filepath.Join(t.TempDir(), "restored"))
	must(target.Restore(t.Context(), file))
	return target
}

func TestAnInterruptedMigrationEndsLikeAnUninterruptedOne(t *testing.T) {
	old, ctx := oldHome(t), t.Context()
	whole, counter := copyOf(t, old), newFuse(ctx, math.MaxInt64)
	check(open(counter, whole, node.Options{}))
	checks := math.MaxInt64 - counter.left.Load()
	before, want := contents(ctx, old), contents(ctx, whole)

	// Each start gets a little further than the one before, so that every step is interrupted.
	random, interruptedIn := rand.New(rand.NewPCG(1, 2)), map[int]bool{}
	const homes, maxStarts = 2, 200
	var steps int
	for range homes {
		home, isDone := copyOf(t, old), false
		for start, allowed, done := 0, int64(0), 0; !isDone; start++ {
			if start == maxStarts {
				t.Fatalf("the migration has not ended after %d starts", start)
			}
			allowed += 1 + random.Int64N(checks/20)
			err := open(newFuse(ctx, allowed), home, node.Options{})
			if isDone = err == nil; !isDone && !errors.Is(err, context.Canceled) {
				t.Fatal(err)
			}
			withStore(home, func(db *private.DB) {
				state := must(db.MigrationState())
				if state.Done > done {
					allowed = 0
				}
				done, steps, interruptedIn[state.Done] = state.Done, state.Target, true
			})
		}
		if d := cmp.Diff(want, contents(ctx, home), protocmp.Transform()); d != "" {
			t.Errorf("the interruptions have changed the result:\n%s", d)
		}
		rolledBack := restored(t, home)
		if d := cmp.Diff(before, contents(ctx, rolledBack), protocmp.Transform()); d != "" {
			t.Errorf("the backup is not of the unmigrated home:\n%s", d)
		}
		check(open(ctx, rolledBack, node.Options{}))
		if d := cmp.Diff(want, contents(ctx, rolledBack), protocmp.Transform()); d != "" {
			t.Errorf("the restored backup is migrated otherwise:\n%s", d)
		}
	}
	t.Logf("starts ended after these numbers of steps: %v", interruptedIn)
	if len(interruptedIn) < steps*2/3 {
		t.Errorf("only %d of %d steps were interrupted", len(interruptedIn), steps)
	}
}

// A process can be killed after a step's last write, and before the store has counted the step.
func TestEveryStepCanBeRepeated(t *testing.T) {
	old, ctx := oldHome(t), t.Context()
	check(open(ctx, old, node.Options{}))
	want := contents(ctx, old)
	withStore(old, func(db *private.DB) {
		check(db.SetMigrationState(private.MigrationState{Target: must(db.MigrationState()).Target}))
	})
	check(open(ctx, old, node.Options{}))
	if d := cmp.Diff(want, contents(ctx, old), protocmp.Transform()); d != "" {
		t.Error(d)
	}
}

func TestTheBackupReplacesAStaleOneAndHasTheCatalog(t *testing.T) {
	home := oldHome(t)
	const catalog = "cloud,machine_type,vcpus,memory_gib\non-premises,big,64,256\n"
	settings := strings.Replace(string(must(os.ReadFile(home.ConfigFile()))), "[catalog]\n", "", 1) + "\n[catalog]\nfile = \"machines.csv\"\n"
	for name, text := range map[string]string{"machines.csv": catalog, "config.toml": settings, migration.BackupFile: "of an earlier migration"} {
		check(os.WriteFile(filepath.Join(home.DataDir, name), []byte(text), 0o600))
	}
	check(open(t.Context(), home, node.Options{}))
	if got, err := os.ReadFile(filepath.Join(restored(t, home).ConfigDir, "machines.csv")); string(got) != catalog {
		t.Errorf("the restored catalog is %q: %v", got, err)
	}
}

func TestANewHomeIsNeitherMigratedNorBackedUp(t *testing.T) {
	home := newHome(t)
	for range 2 {
		check(open(t.Context(), home, node.Options{Migrating: func(done, _ int) { t.Errorf("a migration is at %d%%", done) }}))
	}
	if backups := must(filepath.Glob(filepath.Join(home.DataDir, "*.tar.gz"))); len(backups) > 0 {
		t.Errorf("the home has the backups %q", backups)
	}
}

func TestAHomeThatALaterReleaseHasBegunToMigrateIsRefused(t *testing.T) {
	home := newHome(t)
	check(open(t.Context(), home, node.Options{}))
	withStore(home, func(db *private.DB) {
		state := must(db.MigrationState())
		state.Target++
		check(db.SetMigrationState(state))
	})
	if err := open(t.Context(), home, node.Options{}); !errors.Is(err, private.ErrFormat) {
		t.Errorf("got %v, want %v", err, private.ErrFormat)
	}
}

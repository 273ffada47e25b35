package migration_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/node/runs/doubt"
	training "github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/elastic"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

const credential = "hunter2"

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func day(n int) time.Time { return time.Date(2026, 1, 1+n, 2, 0, 0, 0, time.UTC) }

func workload(job string) model.Workload {
	return model.Workload{Infrastructure: "aws-ec2", Framework: "mpi", Algorithm: job, Job: job}
}

func size(nodes int) *karasuv1.Configuration {
	return &karasuv1.Configuration{MachineType: "m5.xlarge", ScaleOut: uint32(nodes)}
}

// runsOf takes pairs of nodes and seconds, one for each day.
func runsOf(job string, areTrials bool, pairs ...int) (runs []model.Run) {
	for i := 0; i < len(pairs); i += 2 {
		runs = append(runs, model.Run{
			Workload: workload(job), Configuration: must(wire.ToConfiguration(size(pairs[i]))), RuntimeSeconds: float64(pairs[i+1]),
			Outcome: model.OK, Start: day(1 + i/2), Trial: areTrials,
		})
	}
	return runs
}

func homeIn(dir string) config.Home {
	return config.Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir}
}

func newHome(t *testing.T) config.Home {
	home := homeIn(t.TempDir())
	check(home.Init("acme", config.InitOptions{Listen: []string{"/ip4/127.0.0.1/tcp/0"}}))
	return home
}

func copyOf(t *testing.T, home config.Home) config.Home {
	dir := t.TempDir()
	check(os.CopyFS(dir, os.DirFS(home.DataDir)))
	check(os.Chmod(homeIn(dir).IdentityFile(), 0o600))
	return homeIn(dir)
}

func withStore(home config.Home, use func(*private.DB)) {
	db := must(private.Open(home.PrivateDir(), private.Options{}))
	defer func() { check(db.Close()) }()
	use(db)
}

// open builds and closes a node, which migrates its home.
func open(ctx context.Context, home config.Home, o node.Options) error {
	o.Network, o.NoAPI = new(p2p.Loopback()), true
	app, err := node.New(ctx, home, must(config.Load(home)), o)
	if err != nil {
		return err
	}
	return app.Stop(context.WithoutCancel(ctx))
}

// oldHome has something for each migration but the first, which it has passed, and that of the spool.
func oldHome(t *testing.T) config.Home {
	home, ctx := newHome(t), t.Context()
	withStore(home, func(db *private.DB) {
		must(db.Secret(ctx))
		storeOldLedgers(ctx, db)
		storeOldSearches(ctx, db)

		must(db.PutExecution(ctx, model.Execution{
			Origin: "spark/serverless", Framework: "spark", Start: day(1), End: day(2), Outcome: model.OK,
			Properties: map[string]string{"spark.master": "dataproc"}, Quality: model.Quality{Notes: []string{"too many stages (1)"}},
		}, private.Hints{}, func(model.Execution, private.Hints) *model.Run { return nil }))

		job := elastic.Job{ID: "resnet", Topic: workload("resnet").Topic(), MachineType: "p5en.48xlarge", Mode: elastic.AllReduce}
		summary := elastic.Summary{Own: true, Topic: job.Topic, MachineType: job.MachineType, Mode: job.Mode, Reports: 9}
		finished := training.Finished{At: day(1), State: elastic.JobState{Job: job}, Summary: summary}
		check(db.FinishElasticJob(ctx, day(1), private.ElasticJob{ID: job.ID, State: must(json.Marshal(finished))}))

		// The first job is superlinear only with its first trial, which releases up to 0.7.0 counted.
		for _, runs := range [][]model.Run{runsOf("held", true, 1, 130000, 2, 3500, 4, 2000, 8, 1250, 1, 6500), runsOf("flat", false, 2, 900, 4, 900, 8, 900)} {
			_, _, err := db.AddRuns(ctx, runs)
			check(err)
		}
		check(db.Decide(ctx, []string{doubt.Doubt{Kind: doubt.Flat}.ID(workload("flat"))}, private.Dismissed))
		check(db.SetMigrationState(private.MigrationState{Done: 1, Target: 1}))
	})
	return home
}

func storeOldLedgers(ctx context.Context, db *private.DB) {
	store := func(job string, own, baseline *karasuv1.Configuration, entry *karasuv1.TunedRun) {
		entry.RunId, entry.StartUnixMillis, entry.Generation, entry.Configuration, entry.OnBaseline = "1", wire.FromTime(day(1)), 1, baseline, true
		check(db.PutTuning(ctx, &karasuv1.StoredTuning{
			Status:   &karasuv1.TuningStatus{Job: job, Baseline: baseline, History: []*karasuv1.TunedRun{entry}},
			Settings: &karasuv1.BeginRunRequest{Baseline: own}, Generation: 1,
		}, nil, nil))
	}
	store("observed", size(4), size(4), &karasuv1.TunedRun{Result: karasuv1.RunResult_RUN_RESULT_SUCCEEDED, Verdict: "good", SizeUnconfirmed: true})
	store("killed", size(4), size(4), &karasuv1.TunedRun{Result: karasuv1.RunResult_RUN_RESULT_UNKNOWN, Note: "karasu run was killed"})
	oneNode, itsPart := &karasuv1.Configuration{MachineType: "batch", ScaleOut: 1}, &karasuv1.Configuration{MachineType: "batch-4cpu", ScaleOut: 1}
	store("process", oneNode, itsPart, &karasuv1.TunedRun{Result: karasuv1.RunResult_RUN_RESULT_SUCCEEDED, Verdict: "good"})
}

func storeOldSearches(ctx context.Context, db *private.DB) {
	store := func(job, machineType string, logbook *karasuv1.Logbook) {
		runs := runsOf(job, false, 8, 800, 4, 1500, 24, 500)
		s := &karasuv1.Search{CreatedUnixMillis: wire.FromTime(day(0)), Settings: &karasuv1.SearchSettings{
			Workload: wire.FromWorkload(workload(job)), Objective: "cost", Method: "evidence", TargetSeconds: 1200,
			MachineTypes: []string{machineType}, ScaleOuts: []uint32{4, 8, 24},
		}}
		for _, r := range runs {
			s.Runs = append(s.Runs, wire.FromRun(r))
		}
		check(db.PutSearch(ctx, s, logbook, runs...))
	}
	store("searched", "m5.xlarge", &karasuv1.Logbook{
		Setup:  &karasuv1.TrialSetup{MeasuredCommand: fmt.Appendf(nil, `{"Command":["etl",%q]}`, credential)},
		Trials: []*karasuv1.LoggedTrial{{Id: "1", Phase: karasuv1.TrialPhase_TRIAL_PHASE_SETTLED, Configuration: size(8), Uncounted: true}},
	})
	store("unknown-type", "gone.xlarge", nil) // it cannot be evaluated
	script := &karasuv1.ScriptRequest{BillingRates: map[string]float64{"2xbatch": 96}}
	check(db.PutLogbook(ctx, "billed", &karasuv1.Logbook{Terms: &karasuv1.TrialTerms{Script: script}}))
}

// contents returns all that a migration may change.
func contents(ctx context.Context, home config.Home) (all map[string]any) {
	withStore(home, func(db *private.DB) {
		all = map[string]any{
			"runs": must(db.Runs(ctx, private.Filter{})), "searches": must(db.ListSearches(ctx)), "state": must(db.MigrationState()),
			"holds": must(db.Holds(ctx)).ByID, "approvals": must(db.Approvals(ctx)), "training": must(db.ElasticJobs(ctx, true)),
			"execution": must(db.GetExecution(ctx, model.OriginID("spark/serverless"))), "bill": db.JobRecord("billed"),
			"approved runs": string(must(db.ApprovedRuns(ctx, model.OriginID(workload("flat").Identity())))),
		}
		check(db.EachTuning(ctx, func(s *karasuv1.StoredTuning) { all["ledger of "+s.GetStatus().GetJob()] = s }))
		check(db.EachLogbook(ctx, func(job string, l *karasuv1.Logbook) { all["logbook of "+job] = l }))
	})
	return all
}

package sharing

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

const machineType = "c5.4xlarge"

// home is an organisation's stores, with its publisher and its advisor.
type home struct {
	*testing.T
	db *private.DB
	*Service
	advisor *advisor.Advisor
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// newHome opens the private store.
func newHome(t *testing.T) *home {
	db := must(private.Open(t.TempDir(), private.Options{}))
	t.Cleanup(func() { _ = db.Close() })
	return &home{T: t, db: db}
}

func (h *home) start(change ...func(*config.Config)) *home {
	shared := must(commons.OpenDB(h.TempDir(), commons.Options{}))
	h.Cleanup(func() { _ = shared.Close() })
	key, _, err := crypto.GenerateEd25519Key(rand.Reader)
	signer, settings := must(commons.NewSigner(must(key, err), nil)), config.Default("acme")
	for _, f := range change {
		f(&settings)
	}
	store, machines := jobs.Share(h.db), catalog.Builtin()
	h.Service = must(New(h.Context(), Options{
		Config: settings, Private: store, Commons: shared, Signer: signer, Catalog: machines, Lookup: MachineLookup(machines),
		Hold: OpenHold(filepath.Join(h.TempDir(), "hold")), NoiseFile: filepath.Join(h.TempDir(), "noise.json"), RetractionsFile: filepath.Join(h.TempDir(), "retractions.json"), Logger: slog.New(slog.DiscardHandler),
		Ignores:  func(users.User) bool { return false },
		Finished: func() []elastic.Finished { return nil }, Publish: func(context.Context, []*commons.Record) error { return nil },
	}))
	h.advisor = must(advisor.New(advisor.Options{
		Organisation: "acme", Self: signer.Writer, Runs: store, Commons: shared, RuntimeModels: commons.NewRuntimeModels(shared), Catalog: machines,
		Lookup: MachineLookup(machines), Pseudonyms: h.publisher.Pseudonyms, Join: func(context.Context, model.Topic) {}, Now: time.Now,
	}))
	h.Cleanup(h.advisor.Close)
	return h
}

// upgrade starts the home as one of a release that stored no holds, and had inherited those of so many changes of the rules.
func (h *home) upgrade(coverage private.HoldCoverage, inheritedChanges int) *home {
	notes := private.HoldNotes{Coverage: coverage, Inherited: map[string]bool{}}
	for _, rule := range formerRules[len(formerRules)-inheritedChanges:] {
		notes.Inherited[rule.change] = true
	}
	must(0, h.start().MigrateHolds(h.Context(), notes, func(int, int) {}))
	must(0, h.MigrateApprovals(h.Context(), func(int, int) {}))
	return h
}

// published returns the summary and the support model that peers would receive of a job, or nil.
func (h *home) published(job string) (summary *karasuv1.RunSummary, support *karasuv1.SupportModel) {
	preview := must(h.Preview(h.Context(), share.Trial{}))
	for _, r := range preview.GetRecords() {
		if preview.GetPrivateJobNames()[r.GetSummary().GetWorkload()] == job {
			summary = r.GetSummary()
		}
		if preview.GetPrivateJobNames()[r.GetModel().GetWorkload()] == job {
			support = r.GetModel()
		}
	}
	return summary, support
}

// step is one run in the life of a job.
type step struct {
	model.Run
	// entry is set for a tuned run, and isSession for one with the log of a notebook.
	entry     *karasuv1.TunedRun
	isSession bool
	// isDisregarded marks the runs that a case is about.
	isDisregarded bool
	// beginsCheck marks the first trial of a check that is still pending.
	beginsVersion, beginsCheck bool
	// hasConsent is true if the user agrees to publish the name of the run's algorithm.
	hasConsent bool
}

// life builds a job whose runtime follows Amdahl's law. It runs once a day.
type life struct {
	workload         model.Workload
	serial, parallel float64
	steps            []*step
	hasConsent       bool
}

// baseline is the number of nodes that a tuned job has without Karasu.
const baseline = 8

func (l *life) run(nodes int) *step {
	s := &step{Run: model.Run{
		Workload: l.workload, Configuration: model.Configuration{MachineType: machineType, ScaleOut: nodes}, Outcome: model.OK,
		RuntimeSeconds: l.serial + l.parallel/float64(nodes), Start: time.Date(2026, 1, 1+len(l.steps), 2, 0, 0, 0, time.UTC),
		Origin: fmt.Sprintf("test/%s/%d", l.workload.Job, len(l.steps)),
	}, hasConsent: l.hasConsent}
	l.steps = append(l.steps, s)
	return s
}

// runs adds a run on each size, and applies some changes to it.
func (l *life) runs(sizes []int, changes ...func(*step)) {
	for _, nodes := range sizes {
		s := l.run(nodes)
		for _, change := range changes {
			change(s)
		}
	}
}

func on(sizes ...int) []int { return sizes }

func disregarded(s *step) { s.isDisregarded = true }
func trial(s *step)       { s.Trial = true }
func failed(s *step)      { s.Outcome = model.Failed }
func session(s *step)     { s.isSession, s.Workload.Framework = true, "spark" }

func times(factor float64) func(*step) { return func(s *step) { s.RuntimeSeconds *= factor } }
func timed(t model.Timing) func(*step) { return func(s *step) { s.Timing = t } }

// tuned enters a run in the ledger. It must follow the run's other changes.
func tuned(verdict string) func(*step) {
	return func(s *step) {
		s.entry = &karasuv1.TunedRun{
			RunId: s.Origin, StoredRunId: s.ID(), StartUnixMillis: wire.FromTime(s.Start), Configuration: wire.FromConfiguration(s.Configuration),
			RuntimeSeconds: s.RuntimeSeconds, OnBaseline: s.Configuration.ScaleOut == baseline, Verdict: verdict, Generation: 1,
			Result: map[model.Outcome]karasuv1.RunResult{
				model.OK: karasuv1.RunResult_RUN_RESULT_SUCCEEDED, model.Failed: karasuv1.RunResult_RUN_RESULT_FAILED, model.Timeout: karasuv1.RunResult_RUN_RESULT_CANCELLED,
			}[s.Outcome],
			TimedOut: s.Outcome == model.Timeout,
		}
	}
}

// store adds some runs of one job, and replaces its ledger with their entries.
func (h *home) store(steps []*step) {
	status := &karasuv1.TuningStatus{Job: steps[0].Workload.Job, Baseline: &karasuv1.Configuration{MachineType: machineType, ScaleOut: baseline}}
	if steps[0].hasConsent {
		must(0, h.db.Consent(h.Context(), []model.Topic{steps[0].Workload.Topic()}))
	}
	var runs []model.Run
	for _, s := range steps {
		if s.beginsVersion {
			must(0, jobs.LoaderOf(h.advisor.Runs).BeginVersion(h.Context(), jobs.NewVersion{Workload: s.Workload, Start: s.Start}))
		}
		if s.beginsCheck {
			check := &karasuv1.StoredCheck{SinceUnixMillis: wire.FromTime(s.Start), Awaited: wire.FromConfiguration(s.Configuration)}
			must(0, h.db.PutSearch(h.Context(), &karasuv1.Search{Settings: &karasuv1.SearchSettings{Workload: wire.FromWorkload(s.Workload)}, Check: check}, nil))
		}
		if s.entry != nil {
			status.History = append(status.History, s.entry)
		}
		if !s.isSession {
			runs = append(runs, s.Run)
			continue
		}
		log := model.Execution{
			Origin: s.Origin, Framework: "spark", Start: s.Start, End: s.Start.Add(s.Runtime()), Outcome: s.Outcome,
			Tags: map[string]string{model.TagCompute: "all-purpose"}, User: "analyst",
		}
		must(h.db.PutExecution(h.Context(), log, private.Hints{}, func(model.Execution, private.Hints) *model.Run { return &s.Run }))
	}
	_, _, err := h.db.AddRuns(h.Context(), runs)
	if err == nil && len(status.GetHistory()) > 0 {
		err = h.db.PutTuning(h.Context(), &karasuv1.StoredTuning{Status: status, Settings: &karasuv1.BeginRunRequest{}, Generation: 1}, nil, nil)
	}
	if err != nil {
		h.Fatal(err)
	}
}

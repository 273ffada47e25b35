package tuning

import (
	"context"
	"crypto/rand"
	"log/slog"
	"testing"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/runs/importer"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
)

// daily is a job that runs once a day on 32 nodes and would meet its deadline on 5.
type daily struct {
	*Service
	t       testing.TB
	now     time.Time
	request *karasuv1.BeginRunRequest
	// factor multiplies the runtime, and input is reported after the run.
	factor, input float64
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newDaily(t testing.TB) *daily { return newDailyOn(t, catalog.Builtin()) }

func newDailyOn(t testing.TB, machines *catalog.Catalog) *daily {
	d := &daily{t: t, now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), factor: 1, request: &karasuv1.BeginRunRequest{
		Job: "orders", TargetSeconds: 1200, Baseline: &karasuv1.Configuration{MachineType: "m5.xlarge", ScaleOut: 32},
	}}
	db, shared := must(private.Open(t.TempDir(), private.Options{})), must(commons.OpenDB(t.TempDir(), commons.Options{}))
	a := must(advisor.New(advisor.Options{
		Organisation: "acme", Self: func() commons.Writer { return commons.Writer{} }, Runs: jobs.Share(db), Commons: shared, RuntimeModels: commons.NewRuntimeModels(shared),
		Catalog: machines, Pseudonyms: share.NewPseudonymizer(make([]byte, 32)), Join: func(context.Context, model.Topic) {}, Now: func() time.Time { return d.now },
		Lookup: func(infrastructure, name string) (model.Resources, bool, bool) {
			r, known := machines.ResourcesOf(infrastructure, name)
			return r, true, known
		},
	}))
	t.Cleanup(func() { a.Close(); _, _ = db.Close(), shared.Close() })
	d.Service = must(New(t.Context(), db, a, must(importer.New(config.Home{}, config.Default("acme"), machines, db, slog.New(slog.DiscardHandler)))))
	return d
}

// begin starts the next day's run, checks its state unless that is empty, and returns the
// report of its success.
func (d *daily) begin(state string) *karasuv1.FinishRunRequest {
	d.t.Helper()
	r := proto.CloneOf(d.request)
	r.RunId, d.now = rand.Text(), d.now.Add(24*time.Hour)
	a := must(d.BeginRun(d.t.Context(), connect.NewRequest(r))).Msg
	if state != "" && a.GetState() != state {
		d.t.Fatalf("want state %s: %v", state, a)
	}
	c := a.GetConfiguration()
	return &karasuv1.FinishRunRequest{Run: r, Configuration: c, Result: succeeded, RuntimeSeconds: d.seconds(c.GetScaleOut()), InputBytes: d.input}
}

func (d *daily) seconds(nodes uint32) float64 { return d.factor * (500 + 3000/float64(max(nodes, 1))) }

func (d *daily) finish(r *karasuv1.FinishRunRequest) *karasuv1.FinishRunResponse {
	return must(d.FinishRun(d.t.Context(), connect.NewRequest(r))).Msg
}

func (d *daily) run(state string, result karasuv1.RunResult) *karasuv1.TunedRun {
	d.t.Helper()
	r := d.begin(state)
	r.Result = result
	return d.finish(r).GetRun()
}

func (d *daily) days(n int) *karasuv1.TuningStatus {
	for range n {
		d.run("", succeeded)
	}
	return d.get()
}

func (d *daily) get() *karasuv1.TuningStatus {
	return must(d.GetTuning(d.t.Context(), connect.NewRequest(&karasuv1.GetTuningRequest{Job: "orders"}))).Msg.GetTuning()
}

func (d *daily) change(r *karasuv1.UpdateTuningRequest) {
	r.Job = "orders"
	must(d.UpdateTuning(d.t.Context(), connect.NewRequest(r)))
}

// log returns the event log of a run on executors of 4 cores and 16 GiB.
func (d *daily) log(r *karasuv1.FinishRunRequest, executors uint32) model.Execution {
	id := r.GetRun().GetRunId()
	return model.Execution{
		Origin: "spark/" + id, Framework: "spark", Name: "main.py", Start: d.now, End: d.now.Add(duration(d.seconds(executors))), Outcome: model.OK, Jobs: 1,
		Properties: map[string]string{naming.PropertyJob: "orders", naming.PropertyRun: id},
		Cluster:    model.Cluster{Manager: "yarn", MaxExecutors: int(executors), ExecutorCores: 4, ExecutorMemoryBytes: 16 << 30},
	}
}

func (d *daily) imports(x model.Execution) {
	must(d.importer.ImportExecutions(d.t.Context(), []model.Execution{x}, naming.Hints{}))
	must(0, d.Refresh(d.t.Context()))
}

func (d *daily) wantStored(n int) {
	d.t.Helper()
	if got := must(d.db.CountRuns(d.t.Context())); got != n {
		d.t.Fatalf("%d runs are stored, want %d: %v", got, n, d.get())
	}
}

func (d *daily) restart() { d.Service = must(New(d.t.Context(), d.db, d.advisor, d.importer)) }

func (s *Service) Savings(job string) *karasuv1.RealisedSavings {
	return s.jobs.Summary(job).GetStatus().GetSavings()
}

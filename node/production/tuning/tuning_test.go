package tuning

import (
	"bytes"
	"errors"
	"math"
	"math/rand/v2"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/production/analyze"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

func table(s *karasuv1.TuningStatus) string {
	var w bytes.Buffer
	report.PrintTuning(&w, s)
	return w.String()
}

func TestSettlesAndReopensAfterDrift(t *testing.T) {
	d := newDaily(t)
	d.run("baseline", succeeded)
	before := d.days(22)
	t.Log(table(before))
	if before.GetState() != "settled" || before.GetNext().GetScaleOut() > 8 || before.GetSavings().GetDeadlineMisses() > 0 || before.GetReopened() != "" {
		t.Fatal("want it settled on at most 8 nodes without a miss")
	}
	d.factor = 0.4
	faster := d.days(20)
	t.Log(table(faster))
	if faster.GetReopened() == "" || faster.GetNext().GetScaleOut() >= before.GetNext().GetScaleOut() {
		t.Fatal("want fewer nodes after the job became faster")
	}
	d.factor = 1.3
	slower := d.days(20)
	t.Log(table(slower))
	if n := slower.GetLastGood().GetScaleOut(); d.seconds(n) > 1200 || n > 16 || slower.GetSavings().GetDeadlineMisses() != 1 {
		t.Fatal("want a small size within the deadline after one miss")
	}
}

func TestSavingsAreAtEqualInput(t *testing.T) {
	for _, target := range []float64{0, 2400} {
		d, random, want := newDaily(t), rand.New(rand.NewPCG(1, 2)), 0.0
		d.request.TargetSeconds = target
		for day := range 20 {
			if d.factor = math.Exp(0.3 * random.NormFloat64()); day == 0 {
				d.factor = 1.8 // comparing with this day would overstate the savings
			}
			d.input = d.factor * 1e11
			if e := d.run("", succeeded); e.GetConfiguration().GetScaleOut() > 32 {
				t.Errorf("an oversized job was made larger: %v", e)
			}
			want += *jobs.Machines(d.advisor.Catalog, "aws")("m5.xlarge").Cost(32, d.seconds(32))
		}
		t.Log(want, table(d.get()))
		if s := d.Savings("orders"); math.Abs(s.GetBaselineCostUsd()/want-1) > 0.05 || s.GetSavedUsd() < 0.3*want {
			t.Errorf("target %g: want a baseline cost of %.2f and 30%% saved: %v", target, want, s)
		}
	}
}

func TestFailures(t *testing.T) {
	d := newDaily(t)
	d.run("baseline", succeeded)
	d.run("trial", failed)
	d.run("fallback", failed) // a bug
	d.run("fallback", succeeded)
	if s := d.Savings("orders"); s.GetSavedUsd() != 0 || s.GetFailures() != 2 {
		t.Fatalf("a bug was charged to tuning: %v", s)
	}
	d.wantStored(3)
	trial := d.run("trial", failed)
	d.run("fallback", succeeded)
	if s := d.Savings("orders"); s.GetSavedUsd() != -trial.GetCostUsd() || trial.GetCostUsd() == 0 {
		t.Fatalf("the failed trial was not charged: %v", s)
	}
	for range 8 {
		if proto.Equal(d.run("", succeeded).GetConfiguration(), trial.GetConfiguration()) {
			t.Fatal("the failed configuration was repeated")
		}
	}
}

func TestAMemoryLimitIsApproachedInSteps(t *testing.T) {
	d := newDaily(t)
	d.request.TargetSeconds = 100_000
	for range 12 {
		r := d.begin("")
		if r.GetConfiguration().GetScaleOut() < 7 {
			r.Result = failed
		}
		d.finish(r)
	}
	if s := d.get(); s.GetNext().GetScaleOut() >= 2*7 || s.GetSavings().GetFailures() > 2 {
		t.Error(table(s))
	}
}

func TestResumeReopensEndedTrials(t *testing.T) {
	d := newDaily(t)
	d.run("baseline", succeeded)
	rejected := map[uint32]bool{}
	for range 2 {
		r := d.begin("trial")
		rejected[r.GetConfiguration().GetScaleOut()], r.RuntimeSeconds = true, 1250
		d.finish(r)
		d.run("fallback", succeeded)
	}
	if s := table(d.get()); !strings.Contains(s, "karasu tune resume --job orders") {
		t.Error(s)
	}
	d.change(&karasuv1.UpdateTuningRequest{Pin: &karasuv1.Configuration{ScaleOut: 24}})
	d.run("pinned", succeeded)
	d.change(&karasuv1.UpdateTuningRequest{Paused: new(false), Unpin: true})
	for range 8 {
		if e := d.run("", succeeded); rejected[e.GetConfiguration().GetScaleOut()] {
			t.Fatalf("a rejected size was retried: %v", e)
		}
	}
	if s := d.get(); s.GetNext().GetScaleOut() != 24 {
		t.Error(table(s))
	}
	d.change(&karasuv1.UpdateTuningRequest{Paused: new(false), Unpin: true}) // with no pin to end
	d.run("trial", succeeded)
	if s := d.days(8); s.GetNext().GetScaleOut() > 8 || s.GetSavings().GetDeadlineMisses() != 2 || s.GetSavings().GetUnpricedRuns() > 0 {
		t.Error(table(s))
	}
}

func TestALateBaselineGrows(t *testing.T) {
	d := newDaily(t)
	d.request.Baseline.ScaleOut = 3
	if s := d.days(8); d.seconds(s.GetLastGood().GetScaleOut()) > 1200 {
		t.Error(table(s))
	}
}

// newSpark returns a job of unknown size after its first run.
func newSpark(t *testing.T) *daily {
	d := newDaily(t)
	d.request.Baseline = nil
	r := d.begin("baseline")
	r.RuntimeSeconds = d.seconds(32) + 10
	r.Execution, _ = wire.FromExecution(d.log(r, 32))
	if got := jobs.Configuration(d.finish(r).GetTuning().GetBaseline()).String(); got != "32xexec-4c-16g" {
		t.Fatalf("baseline %s", got)
	}
	return d
}

func TestLogsExplainFailures(t *testing.T) {
	for name, c := range map[string]struct {
		oom    int
		reason string
		want   karasuv1.RunResult
	}{"full disk": {0, "", failed}, "spot": {0, "Container released on a *lost* node", excused}, "memory": {1, "", failed}} {
		d := newSpark(t)
		r := d.begin("trial")
		x := d.log(r, r.GetConfiguration().GetScaleOut())
		r.Result, x.Outcome, x.OOM.Heap, x.Executors = failed, model.Failed, c.oom, []model.Executor{{ID: "1", Removed: true, Reason: c.reason}}
		r.Execution, _ = wire.FromExecution(x)
		if e := d.finish(r).GetRun(); e.GetResult() != c.want || e.GetLostNode() != (c.reason != "") {
			t.Errorf("%s: %v", name, e)
		}
		d.run("fallback", succeeded)
	}
}

func TestARunCountsOnce(t *testing.T) {
	d := newSpark(t)
	for i, order := range []string{"report first", "log first", "untagged", "detached"} {
		r := d.begin("")
		x := d.log(r, r.GetConfiguration().GetScaleOut())
		switch order {
		case "log first":
			d.imports(x)
		case "untagged":
			delete(x.Properties, "spark.karasu.run")
		case "detached":
			r.RuntimeSeconds, r.MayBeDetached = 5, true
		}
		if res := d.finish(r); res.GetDuplicate() || (res.GetRun().GetResult() == unknown) != (order == "detached") {
			t.Fatalf("%s: %v", order, res)
		}
		d.imports(x)
		if res := d.finish(r); !res.GetDuplicate() || !res.GetRun().GetImported() || res.GetRun().GetRuntimeSeconds() < 500 {
			t.Fatalf("%s: %v", order, res)
		}
		d.wantStored(i + 2)
	}
	if !must(d.db.Unapproved(t.Context()))["orders"] {
		t.Error("the job can be published without approval")
	}
	if _, _, err := d.db.DeleteRuns(t.Context(), []string{d.get().GetHistory()[4].GetStoredRunId()}); err != nil || len(d.get().GetHistory()) != 4 {
		t.Errorf("a deleted run still counts: %v", err)
	}
}

func TestAJobThatIgnoresItsSizeIsPaused(t *testing.T) {
	d := newSpark(t)
	r := d.begin("trial")
	r.Execution, _ = wire.FromExecution(d.log(r, 32))
	if s := d.finish(r).GetTuning(); !s.GetPaused() || s.GetSavings().GetSavedUsd() != 0 {
		t.Error(s)
	}
}

func TestOnlyAMatchingLogConfirmsASize(t *testing.T) {
	for extra := range uint32(2) {
		d := newSpark(t)
		d.request.NoTrial = true
		d.days(2) // a saving needs three baseline runs
		d.request.NoTrial, d.request.SizeUnconfirmed = false, true
		r := d.begin("trial")
		before := d.finish(r).GetTuning().GetSavings().GetSavedUsd()
		d.imports(d.log(r, r.GetConfiguration().GetScaleOut()+extra))
		if after := d.Savings("orders").GetSavedUsd(); before != 0 || (after > 0) != (extra == 0) {
			t.Errorf("%d extra executors: saved $%g before the log, $%g after", extra, before, after)
		}
	}
}

func TestDynamicAllocationIsTunedByItsMaximum(t *testing.T) {
	d := newDaily(t)
	d.request.Baseline = &karasuv1.Configuration{MachineType: "exec-4c-16g", ScaleOut: 200}
	for day := range uint32(8) {
		r := d.begin("")
		peak := min(r.GetConfiguration().GetScaleOut(), 32) - day%2
		x := d.log(r, peak)
		x.Cluster.DynamicAllocation, x.Cluster.CoreSeconds = true, 0.8*4*float64(peak)*d.seconds(peak)
		r.RuntimeSeconds = d.seconds(peak)
		r.Execution, _ = wire.FromExecution(x)
		if e := d.finish(r).GetRun(); math.Abs(e.GetMeanScaleOut()-0.8*float64(peak)) > 0.01 || day > 0 && !proto.Equal(e.GetConfiguration(), r.GetConfiguration()) {
			t.Fatal(e)
		}
	}
	if s := d.get(); s.GetBaseline().GetScaleOut() != 32 || s.GetLastGood().GetScaleOut() > 16 {
		t.Error(table(s))
	}
}

func TestDynamicRunsCountAsInAnalyze(t *testing.T) {
	d := newDaily(t)
	d.request.Baseline = nil
	imports := func(r *karasuv1.FinishRunRequest, peak uint32, limit string) {
		x := d.log(r, peak)
		x.Origin, x.Properties["spark.dynamicAllocation.maxExecutors"] = d.now.Format(time.DateOnly), limit
		x.Cluster.DynamicAllocation, x.Cluster.CoreSeconds = true, 3*float64(peak)*d.seconds(peak)
		d.imports(x)
		d.now = d.now.Add(24 * time.Hour)
	}
	imports(nil, 8, "8")
	imports(nil, 32, "200")
	imports(nil, 20, "200")
	r := d.begin("baseline")
	d.finish(r)
	imports(r, 24, "200")
	imports(nil, 12, "200") // without the wrapper

	l, counts := must(d.open(t.Context(), "orders")), map[int]uint32{}
	for _, run := range must(l.review(t.Context(), false)).job.All {
		counts[run.Configuration.ScaleOut]++
	}
	if r.GetConfiguration().GetScaleOut() != 32 || l.status.GetBaseline().GetScaleOut() != 32 || counts[32] != 4 || counts[8] != 1 {
		t.Errorf("baseline %v, then %v; runs by size %v", r.GetConfiguration(), l.status.GetBaseline(), counts)
	}
	for _, p := range must(analyze.New(d.db, d.advisor.Catalog, nil).Job(t.Context(), &karasuv1.AnalyzeJobRequest{Job: "orders"})).GetScaling() {
		if n := counts[int(p.GetScaleOut())]; n != p.GetRuns() {
			t.Errorf("size %d: tuning counts %d runs, analyze %d", p.GetScaleOut(), n, p.GetRuns())
		}
	}
}

func TestControls(t *testing.T) {
	d := newDaily(t)
	d.request.VaryMachineType = true
	d.run("baseline", succeeded)
	d.change(&karasuv1.UpdateTuningRequest{Paused: new(true)})
	d.run("paused", succeeded)
	d.change(&karasuv1.UpdateTuningRequest{Pin: &karasuv1.Configuration{ScaleOut: 17}})
	if got := jobs.Configuration(d.run("pinned", succeeded).GetConfiguration()).String(); got != "17xm5.xlarge" {
		t.Errorf("pinned to %s", got)
	}
	d.change(&karasuv1.UpdateTuningRequest{Paused: new(false), Unpin: true, Bounds: &karasuv1.TuningBounds{MinNodes: 12, MachineTypes: []string{"c5.xlarge"}}})
	if s := d.days(8); jobs.Configuration(s.GetNext()).String() != "12xc5.xlarge" {
		t.Error(table(s))
	}
	saved := d.Savings("orders").GetSavedUsd()
	d.request.Baseline.ScaleOut = 40
	if e := d.run("baseline", succeeded); e.GetConfiguration().GetScaleOut() != 40 || d.Savings("orders").GetSavedUsd() != saved {
		t.Errorf("after a new baseline: %s", table(d.get()))
	}
	d.change(&karasuv1.UpdateTuningRequest{Forget: true})
	if d.wantStored(12); len(must(New(t.Context(), d.db, d.advisor, d.importer)).Statuses()) != 0 {
		t.Error("the job is still tuned")
	}
}

func TestInvalidReportsStoreNothing(t *testing.T) {
	d := newDaily(t)
	valid := d.begin("baseline")
	for i, damage := range []func(*karasuv1.FinishRunRequest){
		func(r *karasuv1.FinishRunRequest) { r.Run = nil },
		func(r *karasuv1.FinishRunRequest) { r.Run.RunId = "" },
		func(r *karasuv1.FinishRunRequest) { r.Run.BudgetUsd = math.NaN() },
		func(r *karasuv1.FinishRunRequest) { r.Result = 99 },
		func(r *karasuv1.FinishRunRequest) { r.RuntimeSeconds = math.Inf(1) },
		func(r *karasuv1.FinishRunRequest) { r.StartUnixMillis = 5 },
		func(r *karasuv1.FinishRunRequest) { r.InputBytes = -1 },
		func(r *karasuv1.FinishRunRequest) { r.Configuration.ScaleOut = 0 },
		func(r *karasuv1.FinishRunRequest) { r.Execution, _ = wire.FromExecution(d.log(nil, 2)) },
	} {
		r := proto.CloneOf(valid)
		damage(r)
		if _, err := d.FinishRun(t.Context(), connect.NewRequest(r)); !errors.Is(err, model.ErrInvalid) {
			t.Errorf("case %d: %v", i, err)
		}
	}
	d.wantStored(0)
}

func TestStateSurvivesABackup(t *testing.T) {
	d, dir, backup := newDaily(t), filepath.Join(t.TempDir(), "db"), new(bytes.Buffer)
	d.days(3)
	must(0, errors.Join(d.db.Backup(t.Context(), backup), private.Restore(t.Context(), dir, backup)))
	if r := must(private.Fsck(t.Context(), dir)); !r.OK() {
		t.Fatal(r)
	}
	db := must(private.Open(dir, private.Options{}))
	defer func() { _ = db.Close() }()
	if got := must(db.GetTuning(t.Context(), "orders")); !proto.Equal(got, must(d.db.GetTuning(t.Context(), "orders"))) {
		t.Error(got)
	}
}

// fullHistory returns a settled job with as many runs as the history holds.
func fullHistory(t testing.TB) *daily {
	d := newDaily(t)
	d.days(10)
	l := must(d.open(t.Context(), "orders"))
	for i := range maxHistory - 10 {
		d.now = d.now.Add(24 * time.Hour)
		e := l.enter(&karasuv1.BeginRunRequest{RunId: strconv.Itoa(i)}, d.now)
		l.assign(e, l.status.GetLastGood(), "settled")
		e.Result, e.RuntimeSeconds = succeeded, d.seconds(e.GetConfiguration().GetScaleOut())
	}
	must(0, l.update(t.Context()))
	return d
}

func TestSavingsOutliveTheHistory(t *testing.T) {
	d := fullHistory(t)
	before := d.Savings("orders").GetSavedUsd()
	s := d.days(3)
	if len(s.GetHistory()) != maxHistory || s.GetSavings().GetRuns() != maxHistory+3 || s.GetSavings().GetSavedUsd() <= before || s.GetSavings().GetUnpricedRuns() > 0 {
		t.Error(before, table(s))
	}
}

func TestRunsThatLeaveTheHistoryAreMarked(t *testing.T) {
	d := fullHistory(t)
	d.days(3)
	v := must(must(d.open(t.Context(), "orders")).view(t.Context()))
	for i, r := range history.Chronological(v.all.Runs) {
		if r.Archived != (i < 3) {
			t.Fatalf("run %d is archived: %t", i+1, r.Archived)
		}
	}
}

// BenchmarkBeginAndFinish measures the daemon's share of a run with a full history.
func BenchmarkBeginAndFinish(b *testing.B) {
	d := fullHistory(b)
	for b.Loop() {
		d.run("", succeeded)
	}
}

package tuning

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform/definition"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// List prices in USD per hour. A platform's fee is not discounted on the spot market.
const (
	spotShare     = 0.4
	m5OnEMR       = 0.192 + 0.048
	spotM5OnEMR   = spotShare*0.192 + 0.048
	r5LargeOnEMR  = 1.008 + 0.252
	n2OnDataproc  = 0.1942 + 0.04
	preemptibleN2 = spotShare*0.1942 + 0.04
)

// billedJob is a definition with its true runtime and price on n workers.
type billedJob struct {
	format, text     string
	serial, parallel float64
	usdPerHour       func(n float64) float64
	// queueSeconds are not billed. With reportsBilled, the client reports the rest as billed.
	queueSeconds  float64
	reportsBilled bool
}

func emrCluster(primary string, core, task int, market string) string {
	return fmt.Sprintf(`{Instances: {InstanceGroups: [{InstanceRole: MASTER, InstanceType: %s, InstanceCount: 1},
		{InstanceRole: CORE, InstanceType: m5.xlarge, InstanceCount: %d},
		{InstanceRole: TASK, InstanceType: m5.xlarge, InstanceCount: %d, Market: %s}]}}`, primary, core, task, market)
}

// sixThenSpot prices a driver, up to six on-demand workers, and at least one spot worker.
func sixThenSpot(onDemand, spot float64) func(float64) float64 {
	return func(n float64) float64 {
		kept := min(6, n-1)
		return (1+kept)*onDemand + (n-kept)*spot
	}
}

var queuedGlue = billedJob{
	format: "glue", text: `{WorkerType: G.1X, NumberOfWorkers: 21}`, serial: 300, parallel: 12000, queueSeconds: 600,
	usdPerHour: func(n float64) float64 { return 0.44 * (n + 1) },
}

// tune makes the requests of the Airflow policy, and returns what the runs truly cost and saved.
func (j billedJob) tune(d *daily, days int) (spent, saved float64) {
	resize := func(to *karasuv1.Configuration) *karasuv1.ResizeDefinitionResponse {
		request := &karasuv1.ResizeDefinitionRequest{Format: j.format, Definition: "# YAML\n" + j.text, Configuration: to}
		return must(definition.Service{Catalog: d.advisor.Catalog}.ResizeDefinition(d.t.Context(), connect.NewRequest(request))).Msg
	}
	seconds := func(c *karasuv1.Configuration) float64 { return j.serial + j.parallel/float64(c.GetScaleOut()) }
	cost := func(c *karasuv1.Configuration) float64 {
		return j.usdPerHour(float64(c.GetScaleOut())) * seconds(c) / 3600
	}
	own := resize(nil)
	d.request = &karasuv1.BeginRunRequest{
		Job: "orders", Framework: "spark", Infrastructure: own.GetInfrastructure(), Baseline: own.GetPresent(), Pricing: own.GetPricing(),
	}
	for range days {
		r := d.begin("")
		r.Configuration = resize(r.GetConfiguration()).GetApplied()
		r.RuntimeSeconds = j.queueSeconds + seconds(r.GetConfiguration())
		if j.reportsBilled {
			r.BilledSeconds = seconds(r.GetConfiguration())
		}
		d.finish(r)
		spent += cost(r.GetConfiguration())
		saved += cost(own.GetPresent()) - cost(r.GetConfiguration())
	}
	return spent, saved
}

func TestSavingsFollowTheDefinition(t *testing.T) {
	billedGlue := queuedGlue
	billedGlue.reportsBilled = true
	for name, job := range map[string]billedJob{
		"on demand": {
			format: "emr", text: emrCluster("m5.xlarge", 6, 14, "ON_DEMAND"), serial: 1800, parallel: 36000,
			usdPerHour: func(n float64) float64 { return (n + 1) * m5OnEMR },
		},
		"spot task nodes": {
			format: "emr", text: emrCluster("m5.xlarge", 6, 14, "SPOT"), serial: 1800, parallel: 36000, usdPerHour: sixThenSpot(m5OnEMR, spotM5OnEMR),
		},
		"on-demand nodes are removed after the spot nodes": {
			format: "emr", text: emrCluster("m5.xlarge", 6, 2, "SPOT"), serial: 3000, parallel: 2000, usdPerHour: sixThenSpot(m5OnEMR, spotM5OnEMR),
		},
		"secondary workers": {
			format: "dataproc", text: `{workerConfig: {numInstances: 6, machineTypeUri: n2-standard-4}, secondaryWorkerConfig: {numInstances: 14}}`,
			serial: 1800, parallel: 36000, usdPerHour: sixThenSpot(n2OnDataproc, preemptibleN2),
		},
		"large primary node": {
			format: "emr", text: emrCluster("r5.4xlarge", 2, 6, "ON_DEMAND"), serial: 1800, parallel: 14400,
			usdPerHour: func(n float64) float64 { return n*m5OnEMR + r5LargeOnEMR },
		},
		"large driver": {
			format: "databricks", text: `{node_type_id: m5.xlarge, driver_node_type_id: r5.4xlarge, num_workers: 8, aws_attributes: {availability: ON_DEMAND}}`,
			serial: 1800, parallel: 14400,
			usdPerHour: func(n float64) float64 { return n*(0.192+0.685*0.15) + 1.008 + 3.6*0.15 },
		},
		"Flex": {
			format: "glue", text: `{WorkerType: G.1X, NumberOfWorkers: 21, ExecutionClass: FLEX}`, serial: 1800, parallel: 36000, reportsBilled: true,
			usdPerHour: func(n float64) float64 { return 0.29 * (n + 1) },
		},
		"queue": billedGlue,
	} {
		t.Run(name, func(t *testing.T) {
			d := newDaily(t)
			spent, saved := job.tune(d, 30)
			got, tolerance := d.get().GetSavings(), 0.01*spent
			if math.Abs(got.GetSavedUsd()-saved) > tolerance || math.Abs(got.GetCostUsd()-spent) > tolerance {
				t.Errorf("spent $%.2f and saved $%.2f, but reported %v", spent, saved, got)
			}
			if saved < -tolerance {
				t.Errorf("tuning lost $%.2f", -saved)
			}
		})
	}
}

func TestStoredRunsHaveTheDefinitionsPrice(t *testing.T) {
	d := newDaily(t)
	job := billedJob{format: "emr", text: emrCluster("m5.xlarge", 6, 14, "SPOT"), serial: 1800, parallel: 36000, usdPerHour: sixThenSpot(m5OnEMR, spotM5OnEMR)}
	want, _ := job.tune(d, 12)
	got, machine := 0.0, jobs.Machines(d.advisor.Catalog, "aws-emr")("m5.xlarge")
	for _, r := range must(d.jobs.Runs(t.Context(), "orders")) {
		got += *machine.Spent(&r)
	}
	if math.Abs(got-want) > 1e-6 {
		t.Errorf("the stored runs cost $%.2f, want $%.2f", got, want)
	}
}

func TestASavingWithoutAPriceIsWithheld(t *testing.T) {
	unknownPrimary := queuedGlue
	unknownPrimary.format, unknownPrimary.text = "emr", emrCluster("z9.huge", 6, 14, "ON_DEMAND")
	for reason, job := range map[string]billedJob{"billed time": queuedGlue, "driver's machine type": unknownPrimary} {
		d := newDaily(t)
		job.tune(d, 12)
		got := d.get().GetSavings()
		if got.GetTrials() == 0 || got.GetSavedUsd() != 0 || got.GetUnpricedRuns() != 12 || !strings.Contains(got.GetWithheldReason(), reason) {
			t.Errorf("%s: %v", reason, got)
		}
	}
}

func TestBilledTimeIsNotComparedWithTimeInAQueue(t *testing.T) {
	d, job := newDaily(t), queuedGlue
	job.tune(d, 12)
	job.reportsBilled = true
	job.tune(d, 3)
	if got := d.get().GetSavings(); got.GetSavedUsd() != 0 {
		t.Errorf("reported %v\n%s", got, table(d.get()))
	}
}

func TestStartingToReportBilledTimeIsNoSaving(t *testing.T) {
	d := newDaily(t)
	d.request.TargetSeconds = 2000
	queued := func(reportsBilled bool) *karasuv1.TunedRun {
		r := d.begin("")
		if reportsBilled {
			r.BilledSeconds = r.GetRuntimeSeconds()
		}
		r.RuntimeSeconds += 600
		return d.finish(r).GetRun()
	}
	for range 12 {
		queued(false)
	}
	if got := queued(true); got.GetOnBaseline() || got.BaselineCostUsd != nil || got.GetUnpricedReason() != unbilledBaselineReason {
		t.Error(got)
	}
}

func TestASavingSaysWhenItPricedWallTime(t *testing.T) {
	for billed, want := range map[bool]uint32{false: 12, true: 0} {
		d := newDaily(t)
		for range 12 {
			r := d.begin("")
			if billed {
				r.BilledSeconds = r.GetRuntimeSeconds()
			}
			d.finish(r)
		}
		got := d.get().GetSavings()
		headline := report.SavingsHeadline(got)
		says := strings.HasSuffix(headline, ". Wall time was priced for 12 runs, which may include a wait in a queue.")
		if got.GetSavedUsd() <= 0 || got.GetWallTimeRuns() != want || says == billed {
			t.Errorf("billed is %t: %s\n%v", billed, headline, got)
		}
	}
}

func TestTimeInAQueueCountsTowardsTheDeadline(t *testing.T) {
	d := newDaily(t)
	r := d.begin("baseline")
	r.RuntimeSeconds, r.BilledSeconds = 1300, 700
	if got := d.finish(r).GetRun(); got.GetRuntimeSeconds() != 700 || got.GetOverheadSeconds() != 600 || !got.GetMissedDeadline() {
		t.Error(got)
	}
}

func TestARequestReplacesTheLimitAndThePricing(t *testing.T) {
	d := newDaily(t)
	stated := &karasuv1.Pricing{Groups: []*karasuv1.WorkerGroup{{Workers: 32, Spot: true}}}
	for _, want := range []*karasuv1.BeginRunRequest{{LimitSeconds: 1e9, Pricing: stated}, {LimitSeconds: 900, Pricing: stated}, {}} {
		d.request.LimitSeconds, d.request.Pricing = want.GetLimitSeconds(), want.GetPricing()
		d.days(1)
		got := must(d.db.GetTuning(t.Context(), "orders")).GetSettings()
		if got.GetLimitSeconds() != want.GetLimitSeconds() || !proto.Equal(got.GetPricing(), want.GetPricing()) {
			t.Errorf("the settings are %v, want %v", got, want)
		}
	}
}

func TestInvalidTimesAndPricingAreRejected(t *testing.T) {
	d := newDaily(t)
	for name, r := range map[string]*karasuv1.FinishRunRequest{
		"negative limit":        {Run: &karasuv1.BeginRunRequest{LimitSeconds: -1}},
		"limit of NaN":          {Run: &karasuv1.BeginRunRequest{LimitSeconds: math.NaN()}},
		"infinite limit":        {Run: &karasuv1.BeginRunRequest{LimitSeconds: math.Inf(1)}},
		"negative step limit":   {LimitSeconds: -1},
		"negative DPU seconds":  {DpuSeconds: -1},
		"negative billed time":  {BilledSeconds: -1},
		"group below a minimum": {Run: &karasuv1.BeginRunRequest{Pricing: &karasuv1.Pricing{Groups: []*karasuv1.WorkerGroup{{Minimum: 1}}}}},
		"too many drivers":      {Run: &karasuv1.BeginRunRequest{Pricing: &karasuv1.Pricing{Drivers: math.MaxUint32}}},
		"escape in the reason":  {Run: &karasuv1.BeginRunRequest{Pricing: &karasuv1.Pricing{UnknownReason: "\x1b[2J"}}},
	} {
		r.Run = cmp.Or(r.GetRun(), &karasuv1.BeginRunRequest{})
		r.Run.Job, r.Run.RunId, r.Result, r.RuntimeSeconds = "orders", rand.Text(), succeeded, time.Hour.Seconds()
		if _, err := d.FinishRun(t.Context(), connect.NewRequest(r)); !errors.Is(err, model.ErrInvalid) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestAnObservedJobAnnouncesNoTrial(t *testing.T) {
	d := newDaily(t)
	d.request.ObserveOnly = true
	d.days(8)
	d.change(&karasuv1.UpdateTuningRequest{Pin: &karasuv1.Configuration{ScaleOut: 8}})
	got := d.days(1)
	if got.GetSavings().GetTrials() > 0 || got.GetNext().GetScaleOut() != 32 || got.GetReason() != observedReason {
		t.Error(table(got))
	}
	d.request.ObserveOnly = false
	d.run("pinned", succeeded)
}

func TestACommandThatStatesItsBilledTimeHasWaitedForItsJob(t *testing.T) {
	for billed, want := range map[float64]karasuv1.RunResult{0: unknown, 2: succeeded} {
		d := newDaily(t)
		r := d.begin("baseline")
		r.RuntimeSeconds, r.BilledSeconds, r.MayBeDetached = 6, billed, true
		if got := d.finish(r).GetRun(); got.GetResult() != want {
			t.Errorf("billed for %g s: %v", billed, got)
		}
	}
}

func TestASchedulersTimeIncludesNoQueue(t *testing.T) {
	d := newDaily(t)
	for range 12 {
		r := d.begin("")
		r.ExcludesQueue = true
		d.finish(r)
	}
	if got := d.get().GetSavings(); got.GetSavedUsd() <= 0 || got.GetWallTimeRuns() > 0 {
		t.Error(got)
	}
}

// Glue grants this job at most four executors, so asking for fewer than its 32 saves nothing.
func TestWorkersThatGlueDidNotBillAreNoSaving(t *testing.T) {
	const seconds, billedDPUs, usdPerDPUHour = 900, 5, 0.44
	for _, isCeiling := range []bool{false, true} {
		d := newDaily(t)
		d.request.Infrastructure, d.request.SizeIsCeiling = "aws-glue", isCeiling
		d.request.Baseline = &karasuv1.Configuration{MachineType: "exec-4c-16g", ScaleOut: 32}
		for range 8 {
			r := d.begin("")
			dpus := min(billedDPUs, float64(r.GetConfiguration().GetScaleOut()+1))
			r.RuntimeSeconds = seconds * billedDPUs / dpus
			r.BilledSeconds, r.DpuSeconds = r.GetRuntimeSeconds(), seconds*billedDPUs
			if got, want := d.finish(r).GetRun().GetCostUsd(), r.GetDpuSeconds()/3600*usdPerDPUHour; math.Abs(got-want) > 0.001 {
				t.Errorf("a run on %v costs $%.3f, want $%.3f", r.GetConfiguration(), got, want)
			}
		}
		if saved := d.get().GetSavings().GetSavedUsd(); saved > 0.001 {
			t.Errorf("$%.2f are saved:\n%s", saved, table(d.get()))
		}
	}
}

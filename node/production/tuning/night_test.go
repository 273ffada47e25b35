package tuning

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestAJobWithoutRetriesMakesNoTrialAndKeepsItsSize(t *testing.T) {
	d := newDaily(t)
	d.request.CannotRepeat = true
	for _, run := range d.days(8).GetHistory() {
		if !run.GetOnBaseline() {
			t.Fatalf("a new job got %v", run)
		}
	}

	d.request.CannotRepeat = false
	settled := d.days(20).GetLastGood()
	d.request.CannotRepeat = true
	d.factor = 0.4 // a smaller size would now be in time
	kept := 0
	for range 15 {
		run := d.run("", succeeded)
		if run.GetState() == stateTrial {
			t.Fatalf("the job made the trial %v", run)
		}
		if proto.Equal(run.GetConfiguration(), settled) {
			kept++
		}
	}
	if settled.GetScaleOut() == 32 || kept < 8 {
		t.Errorf("the job had settled on %v, and kept that in %d runs: %v", settled, kept, d.get())
	}

	d.change(&karasuv1.UpdateTuningRequest{Pin: &karasuv1.Configuration{ScaleOut: 3}})
	d.run("pinned", failed)
	d.run("pinned", succeeded)
}

func TestTheLogOfAGlueRunCountsOnce(t *testing.T) {
	d := newDaily(t)
	d.request.GlueJob, d.request.Infrastructure = "etl-orders", "aws-glue"
	d.request.Baseline = &karasuv1.Configuration{MachineType: "exec-4c-16g", ScaleOut: 32}
	logOf := func(r *karasuv1.FinishRunRequest, glueJob string) model.Execution {
		x := d.log(r, r.GetConfiguration().GetScaleOut())
		x.Origin += glueJob
		x.Properties, x.Tags, x.Cluster.Platform = nil, map[string]string{model.TagJob: glueJob}, "glue"
		return x
	}
	first := d.begin("")
	d.finish(first)
	d.imports(logOf(first, "etl-orders"))
	d.wantStored(1)

	second := d.begin("")
	d.imports(logOf(second, "etl-orders")) // before the task has ended
	d.finish(second)
	d.wantStored(2)

	// Neither another job at the same time nor a run by hand is the task's.
	d.imports(logOf(second, "etl-refunds"))
	byHand := logOf(second, "etl-orders")
	byHand.Origin, byHand.Start, byHand.End = "spark/by-hand", byHand.Start.Add(5*time.Hour), byHand.End.Add(5*time.Hour)
	d.imports(byHand)
	if logs := must(d.db.JobExecutions(t.Context(), "orders", 10)); len(logs) != 2 {
		t.Errorf("the task has %d logs", len(logs))
	}

	d.request.Job, d.request.GlueJob = "user:ada/orders", "etl-payroll"
	d.imports(logOf(d.begin(""), "etl-payroll"))
	if logs := must(d.db.JobExecutions(t.Context(), d.request.GetJob(), 10)); len(logs) > 0 {
		t.Error("a site's user has got a log of the operator")
	}
}

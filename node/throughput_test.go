package node_test

import (
	"bytes"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/throughput"
	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/elastic"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

const gib = 1 << 30

// trainingJob asks for workers of 8 cores and 8 GiB.
func trainingJob(id, infrastructure, machineType string) elastic.Job {
	return elastic.Job{
		ID: id, Topic: model.Topic{Infrastructure: infrastructure, Framework: "tensorflow", Algorithm: "cnn"}, MachineType: machineType,
		Mode: throughput.Async, Batch: 16, Bounds: elastic.Bounds{MaxWorkers: 14, MaxServers: 2},
		Current: elastic.Plan{
			Workers: elastic.Group{Pod: elastic.Resources{CPU: 8, Memory: 8 * gib}},
			Servers: elastic.Group{Pod: elastic.Resources{CPU: 8, Memory: 8 * gib}},
		},
	}
}

// train runs jobs to their end, whose servers take so many pushes a second.
func train(t *testing.T, app *node.App, jobs int, j elastic.Job, most float64) {
	t.Helper()
	name := j.ID
	for n := range jobs {
		j.ID = fmt.Sprintf("%s-%d", name, n)
		if _, err := app.Elastic().Start(t.Context(), j); err != nil {
			t.Fatal(err)
		}
		begin, step := time.Now().Add(-time.Hour), int64(0)
		for i, workers := range []int{1, 1, 2, 2, 4, 4} {
			speed := 4 * float64(workers) / math.Hypot(1, 4*float64(workers)/most)
			step += int64(60 * speed)
			r := elastic.Report{
				Job: j.ID, Time: begin.Add(time.Duration(i) * time.Minute), Step: step, StepsPerSecond: speed, Workers: workers, Servers: 1,
				Pods: []elastic.PodUsage{{Name: "janedoeuser-worker-0", Role: elastic.Worker, Memory: 12 * gib}},
			}
			if taken, err := app.Elastic().Report(t.Context(), r); err != nil || taken.Taken != 1 {
				t.Fatalf("%+v, %v", taken, err)
			}
		}
		if _, err := app.Elastic().Finish(t.Context(), j.ID); err != nil {
			t.Fatal(err)
		}
	}
}

func throughputsOf(t *testing.T, app *node.App) []*commons.Record {
	t.Helper()
	all, err := app.Commons().All(shared)
	if err != nil {
		t.Fatal(err)
	}
	var out []*commons.Record
	for _, r := range all {
		if r.Kind == karasuv1.RecordKind_RECORD_KIND_THROUGHPUT {
			out = append(out, r)
		}
	}
	return out
}

func preview(t *testing.T, app *node.App, j elastic.Job) elastic.Decision {
	t.Helper()
	d, err := app.Elastic().Preview(t.Context(), j)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// TestTrainingJobsTeachPeers: the jobs of one organisation make another one's start with a
// better size and memory, as soon as they have finished, and on a machine type that its own
// have never run on. Every byte that leaves is read for what is private.
func TestTrainingJobsTeachPeers(t *testing.T) {
	var sent tap
	var homes []config.Home
	remember := func(h *config.Home, _ *config.Config) { homes = append(homes, *h) }
	author := startNode(t, "acme", func(h *config.Home, c *config.Config) {
		remember(h, c)
		c.Share.Policy, c.Share.Throughput = share.Both, true
	}, node.Options{Tap: sent.see})
	reader := startNode(t, "globex", remember, node.Options{})
	connect(t, reader, author)

	job := trainingJob("a", "aws-ec2", "t2.2xlarge")
	alone := preview(t, reader, job)
	if !strings.Contains(alone.Reason, "no history") || alone.Plan.Workers.Replicas != 1 || alone.Plan.Workers.Pod.Memory != 8*gib {
		t.Fatalf("alone %+v", alone)
	}
	train(t, author, 3, trainingJob("nightlyrevenue", "aws-ec2", "t2.2xlarge"), 20)
	eventually(t, "the record leaves without a restart", func() bool { return len(throughputsOf(t, reader)) == 1 })
	told := preview(t, reader, job)
	if !strings.Contains(told.Reason, "jobs of cnn of 1 other organisation") || told.Plan.Workers.Replicas != 4 {
		t.Errorf("by peers' history: %s, %+v", told.Reason, told.Plan)
	}
	// 12 GiB, rounded up a little, and the margin.
	if m := told.Plan.Workers.Pod.Memory; m < 1.5*12*gib || m > 1.5*13.1*gib {
		t.Errorf("%.1f GiB of memory for workers that need 12", m/gib)
	}
	// The same training model elsewhere, on a type that jobs of another one tell of.
	train(t, author, 3, trainingJob("nightlyrevenue-2", "aws-ec2", "t2.xlarge"), 8)
	train(t, author, 3, trainingJob("nightlyrevenue-3", "aws-ec2", "bespokemachine-rackhostname"), 8)
	eventually(t, "it follows further jobs", func() bool {
		r := throughputsOf(t, reader)
		if len(r) != 1 {
			return false
		}
		known, err := commons.DecodeThroughput(r[0])
		return err == nil && len(known.Jobs) == 3 && len(known.Factors) == 3
	})
	elsewhere := preview(t, reader, trainingJob("b", "gcp", "t2.xlarge"))
	if !strings.Contains(elsewhere.Reason, "of 1 other organisation") {
		t.Errorf("on another infrastructure: %s", elsewhere.Reason)
	}
	if own := preview(t, author, job); !strings.Contains(own.Reason, "own jobs of cnn") {
		t.Errorf("the author's: %s", own.Reason)
	}

	haystacks := map[string][]byte{"sent bytes": sent.sent()}
	for _, app := range []*node.App{author, reader} {
		for _, r := range throughputsOf(t, app) {
			haystacks["record "+r.Key] = r.Envelope
		}
	}
	for _, h := range homes {
		for path, content := range files(t, h.CommonsDir()) {
			haystacks[path] = content
		}
	}
	if n := len(haystacks["sent bytes"]); n < 1000 {
		t.Errorf("the tap saw only %d bytes", n)
	}
	for name, content := range haystacks {
		content = bytes.ToLower(content)
		for _, secret := range secrets() {
			if bytes.Contains(content, []byte(secret)) {
				t.Errorf("%s holds %q", name, secret)
			}
		}
	}
	found := false
	for _, content := range files(t, homes[0].PrivateDir()) {
		found = found || bytes.Contains(content, []byte("nightlyrevenue-2"))
	}
	if !found {
		t.Error("the private store does not hold the jobs' names in the clear, so this test proves nothing")
	}
}

// TestJobsOfOneSizeEachTeachPeers: what leaves of jobs that never changed their size is the
// knee that they tell of together.
func TestJobsOfOneSizeEachTeachPeers(t *testing.T) {
	author := startNode(t, "acme", nil, node.Options{})
	for workers, speed := range map[int]float64{2: 5.2, 4: 6.7, 8: 7.7} {
		j := trainingJob(fmt.Sprintf("fixed-%d", workers), "aws-ec2", "t2.2xlarge")
		j.Current.Workers.Replicas = workers
		if _, err := author.Elastic().Start(t.Context(), j); err != nil {
			t.Fatal(err)
		}
		for m := range 30 {
			r := elastic.Report{Job: j.ID, Time: time.Now().Add(time.Duration(m-60) * time.Minute), Step: int64(m), StepsPerSecond: speed, Workers: workers, Servers: 1}
			if _, err := author.Elastic().Report(t.Context(), r); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := author.Elastic().Finish(t.Context(), j.ID); err != nil {
			t.Fatal(err)
		}
	}
	res, err := author.Publication().Preview(t.Context(), share.Trial{Throughput: true})
	if err != nil || len(res.GetRecords()) != 1 {
		t.Fatalf("%+v, %v", res, err)
	}
	if jobs := res.GetRecords()[0].GetThroughput().GetJobs(); len(jobs) != 1 || math.Abs(math.Log(jobs[0].GetKnee()/2)) > .4 {
		t.Errorf("%+v, want a knee of about 2 units", jobs)
	}
}

// TestTrainingJobsStay: with the policy off, or without the switch, nothing of training
// jobs leaves, however many have finished; the preview says what would.
func TestTrainingJobsStay(t *testing.T) {
	author := startNode(t, "acme", nil, node.Options{})
	train(t, author, 3, trainingJob("nightlyrevenue", "aws-ec2", "t2.2xlarge"), 20)
	for _, trial := range []share.Trial{{}, {Mode: share.Off, Throughput: true}, {Mode: share.Summaries, Throughput: true}} {
		res, err := author.Publication().Preview(t.Context(), trial)
		if err != nil || len(res.GetRecords()) != 0 {
			t.Errorf("%+v: %d records would leave, %v", trial, len(res.GetRecords()), err)
		}
	}
	res, err := author.Publication().Preview(t.Context(), share.Trial{Throughput: true})
	if err != nil || len(res.GetRecords()) != 1 || len(res.GetRecords()[0].GetThroughput().GetJobs()) != 1 {
		t.Fatalf("%+v, %v", res, err)
	}
	if all, err := author.Commons().All(shared); err != nil || len(all) != 0 {
		t.Errorf("%d records are shared, %v", len(all), err)
	}
	// A job that the user takes back is none of them, nor in the preview but by name.
	if _, err := author.Publication().Retract(t.Context(), &karasuv1.RetractShareRequest{Job: "nightlyrevenue-1"}); err != nil {
		t.Fatal(err)
	}
	res, err = author.Publication().Preview(t.Context(), share.Trial{Throughput: true})
	if err != nil || len(res.GetRecords()) != 0 || len(res.GetWithheld()) != 2 || res.GetWithheld()[1].GetJob() != "nightlyrevenue-1" {
		t.Errorf("%+v, %v", res, err)
	}
}

// TestWhatNodesAcceptPlans: the bounds of records are within those of what jobs are
// planned from, so that no record that is accepted keeps a job from its start.
func TestWhatNodesAcceptPlans(t *testing.T) {
	reader := startNode(t, "globex", nil, node.Options{})
	largest := commons.TrainingSummary{
		Mode: throughput.Async, MachineType: strings.Repeat("m", 2*model.MaxSlug), Batch: math.MaxInt32, WorkerCores: commons.MaxTrainingCores,
		Knee: commons.MaxKneeUnits, KneeSD: commons.MaxLogSD, Cap: commons.MaxCap, CapSD: commons.MaxLogSD,
		WorkerMemory: commons.MaxTrainingMemory, ServerMemory: commons.MaxTrainingMemory,
		Workers: commons.MaxTrainingReplicas, Servers: commons.MaxTrainingReplicas, Jobs: 1 << 30, Reports: 1 << 30,
	}
	least := commons.TrainingSummary{Mode: throughput.Async, Knee: math.SmallestNonzeroFloat64, Cap: math.SmallestNonzeroFloat64, WorkerMemory: math.SmallestNonzeroFloat64, Jobs: 1, Reports: 1}
	m, err := commons.EncodeThroughput(&commons.Throughput{
		Family:  commons.ThroughputFamily,
		Factors: []throughput.Factor{{Mode: throughput.Async, MachineType: "m", Log: commons.MaxLogFactor, SD: commons.MaxLogSD}, {Mode: throughput.Async, MachineType: "n", Log: -commons.MaxLogFactor}},
		Jobs:    []commons.TrainingSummary{least, largest},
	})
	if err != nil {
		t.Fatal(err)
	}
	receive(t, reader, trainingJob("a", "aws-ec2", "t2.2xlarge").Topic, karasuv1.RecordKind_RECORD_KIND_THROUGHPUT, commons.ThroughputKey(commons.ThroughputFamily), m)
	d := preview(t, reader, trainingJob("a", "aws-ec2", "t2.2xlarge"))
	if !strings.Contains(d.Reason, "of 1 other organisation") || d.Plan.Validate() != nil {
		t.Errorf("%+v", d)
	}
}

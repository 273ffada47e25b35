package share_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/throughput"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/node/share/sharetest"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// trained is a fake TrainingSource.
type trained struct {
	jobs []share.TrainedJob
	fail error
}

func (s *trained) Trained(context.Context) ([]share.TrainedJob, error) { return s.jobs, s.fail }

// trainedOn returns n training jobs with the given algorithm and machine type. Each job's Knee and Cap are
// 10% larger than those of the previous job.
func trainedOn(algorithm, machineType string, n int, cap float64) []share.TrainedJob {
	var out []share.TrainedJob
	for i := range n {
		grown := math.Pow(1.1, float64(i))
		out = append(out, share.TrainedJob{
			Topic: model.Topic{Infrastructure: "aws-ec2", Framework: "tensorflow", Algorithm: algorithm},
			TrainingSummary: commons.TrainingSummary{
				Mode: throughput.Async, MachineType: machineType, Batch: 16, WorkerCores: 8, Knee: 2 * grown, KneeSD: .1, Cap: cap * grown, CapSD: .05,
				WorkerMemory: 3e9 + 1e8*float64(i), Workers: 4 + i, Servers: 1, Reports: 100,
			},
		})
	}
	return out
}

func throughputPublisher(t *testing.T, jobs ...share.TrainedJob) (*published, *trained) {
	t.Helper()
	p, source := newPublisher(t), &trained{jobs: jobs}
	p.Policy.Throughput, p.Training = true, source
	return p, source
}

// throughputsOf filters the given records, keeping only throughput records and their retractions.
func throughputsOf(records []*commons.Record) []*commons.Record {
	var out []*commons.Record
	for _, r := range records {
		if strings.HasPrefix(r.Key, "throughput/") {
			out = append(out, r)
		}
	}
	return out
}

func TestThroughputFollowsTheJobs(t *testing.T) {
	public, own := "m4.large", "secretmachine"
	p, source := throughputPublisher(t, append(trainedOn("cnn", public, 3, 20), trainedOn("cnn", own, 4, 10)...)...)
	first := throughputsOf(p.refresh(t, nil))
	if len(first) != 1 || first[0].Kind != karasuv1.RecordKind_RECORD_KIND_THROUGHPUT || first[0].Revision != 1 || first[0].Topic.Algorithm != "cnn" {
		t.Fatalf("published %+v", first)
	}
	if err := commons.ValidateBody(first[0]); err != nil {
		t.Error(err)
	}
	if bytes.Contains(first[0].Envelope, []byte("secret")) {
		t.Error("the record names the organisation's own machine type")
	}
	got, err := commons.DecodeThroughput(first[0])
	if err != nil {
		t.Fatal(err)
	}
	if len(got.Jobs) != 2 || len(got.Factors) != 2 {
		t.Fatalf("%+v", got)
	}
	s := got.Jobs[1]
	if got.Jobs[0].MachineType == public {
		s = got.Jobs[0]
	}
	// Each published value is a coarsely rounded median over the jobs, and its standard deviation includes
	// the variation between jobs. Memory is the exception: it is the maximum over the jobs, rounded up.
	if s.MachineType != public || s.Knee != 2.18 || s.Cap != 22.6 || s.Workers != 5 || s.Servers != 1 || s.WorkerCores != 8 || s.Jobs != 4 || s.Reports != 256 {
		t.Errorf("%+v", s)
	}
	if want := math.Hypot(.1, 1.4826*math.Log(1.1)); s.KneeSD < want || s.KneeSD > want*math.Sqrt2 {
		t.Errorf("sd of the knee %g, want %g", s.KneeSD, want)
	}
	if s.WorkerMemory < 3.2e9 || s.WorkerMemory > 3.2e9*math.Exp2(1./8) || s.ServerMemory != 0 {
		t.Errorf("memory %g and %g", s.WorkerMemory, s.ServerMemory)
	}
	if again := throughputsOf(p.refresh(t, nil)); len(again) != 0 {
		t.Errorf("published %d records of the same jobs", len(again))
	}
	source.jobs = append(source.jobs, trainedOn("cnn", public, 6, 40)...)
	if again := throughputsOf(p.refresh(t, nil)); len(again) != 1 || again[0].Revision != 2 {
		t.Errorf("published %+v of more jobs", again)
	}
	// An error while reading the jobs must not retract the record. The record is retracted only when too
	// few jobs remain.
	source.fail = errors.New("broken disk")
	p.records = nil
	if _, err := sharetest.Refresh(t.Context(), p.Publisher, threeRuns()); !errors.Is(err, source.fail) || len(throughputsOf(p.records)) != 0 || len(p.records) == 0 {
		t.Errorf("published %+v, %v: want all else, and that error", p.records, err)
	}
	source.jobs, source.fail = source.jobs[:2], nil
	if last := throughputsOf(p.refresh(t, threeRuns())); len(last) != 1 || last[0].Kind != karasuv1.RecordKind_RECORD_KIND_RETRACTION {
		t.Errorf("published %+v with two jobs left", last)
	}
}

// TestGPUJobsArePublishedSeparately checks that GPU jobs have their own record, so that Karasu versions
// without GPU support do not mistake them for CPU jobs.
func TestGPUJobsArePublishedSeparately(t *testing.T) {
	jobs := trainedOn("cnn", "m4.large", 6, 20)
	for i := range jobs[:3] {
		jobs[i].Mode, jobs[i].WorkerGPUs, jobs[i].Knee, jobs[i].Cap, jobs[i].Communication = throughput.AllReduce, 8, 0, 0, .4
	}
	p, _ := throughputPublisher(t, jobs...)
	got := map[string]commons.TrainingSummary{}
	for _, r := range throughputsOf(p.refresh(t, nil)) {
		if err := commons.ValidateBody(r); err != nil {
			t.Error(err)
		}
		x, err := commons.DecodeThroughput(r)
		if err != nil || len(x.Jobs) != 1 {
			t.Fatalf("%+v: %v", x, err)
		}
		got[x.Family] = x.Jobs[0]
	}
	with, without := got[commons.GPUThroughputFamily], got[commons.ThroughputFamily]
	if with.WorkerGPUs != 8 || math.Abs(math.Log(with.Communication/.4)) > .05 || without.WorkerGPUs != 0 || without.Knee == 0 {
		t.Errorf("with GPUs %+v, without %+v", with, without)
	}
}

func TestThroughputLeavesByChoice(t *testing.T) {
	for _, c := range []struct {
		name     string
		change   func(*share.Policy)
		jobs     []share.TrainedJob
		want     int
		withheld string
	}{
		{"both", func(*share.Policy) {}, trainedOn("cnn", "m4.large", 3, 20), 1, ""},
		{"models", func(p *share.Policy) { p.Mode = share.Models }, trainedOn("cnn", "m4.large", 3, 20), 1, ""},
		{"not by default", func(p *share.Policy) { *p = share.DefaultPolicy() }, trainedOn("cnn", "m4.large", 3, 20), 0, ""},
		{"summaries", func(p *share.Policy) { p.Mode = share.Summaries }, trainedOn("cnn", "m4.large", 3, 20), 0, ""},
		{"off", func(p *share.Policy) { p.Mode = share.Off }, trainedOn("cnn", "m4.large", 3, 20), 0, ""},
		{"off for the topic", func(p *share.Policy) {
			p.Overrides = []share.Override{{Match: func(t model.Topic) bool { return t.Algorithm == "cnn" }, Mode: share.Off}}
		}, trainedOn("cnn", "m4.large", 3, 20), 0, ""},
		{"few jobs", func(*share.Policy) {}, trainedOn("cnn", "m4.large", 2, 20), 0, "training jobs: 2 of 2 finished jobs are withheld; the minimum is 3 with the same mode, machine type and batch"},
		{"more asked for", func(p *share.Policy) { p.MinimumRuns = 5 }, trainedOn("cnn", "m4.large", 4, 20), 0, "4 of 4 finished jobs are withheld; the minimum is 5 with the same mode, machine type and batch"},
		{"some", func(*share.Policy) {}, append(trainedOn("cnn", "m4.large", 3, 20), trainedOn("cnn", "r4.large", 1, 20)...), 1, "1 of 4 finished jobs"},
		{"noise", func(p *share.Policy) { p.Epsilon = 1 }, trainedOn("cnn", "m4.large", 3, 20), 0, "without the noise that share.epsilon requires"},
	} {
		t.Run(c.name, func(t *testing.T) {
			p, _ := throughputPublisher(t, c.jobs...)
			c.change(&p.Policy)
			if got := throughputsOf(p.refresh(t, nil)); len(got) != c.want {
				t.Errorf("published %+v, want %d", got, c.want)
			}
			preview, err := sharetest.Preview(t.Context(), p.Publisher, nil, share.Trial{})
			if err != nil {
				t.Fatal(err)
			}
			var reasons []string
			for _, w := range preview.Withheld {
				reasons = append(reasons, w.Reason)
			}
			if got := strings.Join(reasons, "\n"); !strings.Contains(got, c.withheld) || (got == "") != (c.withheld == "") {
				t.Errorf("withheld %q, want %q", got, c.withheld)
			}
		})
	}
}

// A summary omits a measurement, such as Knee, if fewer than Policy.MinimumRuns jobs have it, or if peers
// would reject its value.
func TestThroughputOfFewFigures(t *testing.T) {
	jobs := trainedOn("cnn", "m4.large", 4, 20)
	for i := range jobs[:2] {
		jobs[i].Knee, jobs[i].KneeSD, jobs[i].Cap, jobs[i].CapSD = 0, 0, 0, 0
	}
	for i := range jobs {
		jobs[i].WorkerMemory = 1 << 50
	}
	p, _ := throughputPublisher(t, jobs...)
	got, err := commons.DecodeThroughput(throughputsOf(p.refresh(t, nil))[0])
	if err != nil {
		t.Fatal(err)
	}
	if s := got.Jobs[0]; s.Knee != 0 || s.KneeSD != 0 || s.Cap != 0 || s.CapSD != 0 || s.WorkerMemory != 0 || s.Workers != 6 {
		t.Errorf("%+v", s)
	}
}

// Machine factors, the relative throughputs of machine types, are estimated from all of a framework's
// jobs, whatever their batch size. Factors can therefore be published even if too few jobs share a setup
// to form a summary. Each machine type still needs Policy.MinimumRuns jobs.
func TestThroughputFactors(t *testing.T) {
	var jobs []share.TrainedJob
	for i, algorithm := range []string{"cnn", "cnn", "cnn", "rnn", "rnn", "rnn"} {
		for _, m := range []struct {
			name string
			cap  float64
		}{{"m4.large", 10}, {"m4.xlarge", 40}} {
			j := trainedOn(algorithm, m.name, 1, m.cap*float64(1+i/3))
			j[0].Batch = 16 + i // vary the batch size, so that no group is large enough for a summary
			jobs = append(jobs, j...)
		}
	}
	jobs = append(jobs, trainedOn("rnn", "r4.large", 2, 99)...)
	p, _ := throughputPublisher(t, jobs...)
	records := throughputsOf(p.refresh(t, nil))
	if len(records) != 2 {
		t.Fatalf("%d records, want one of each algorithm", len(records))
	}
	for _, r := range records {
		got, err := commons.DecodeThroughput(r)
		if err != nil {
			t.Fatal(err)
		}
		if len(got.Jobs) != 0 || len(got.Factors) != 2 || got.Factors[1].MachineType != "m4.xlarge" {
			t.Fatalf("%+v", got)
		}
		if d := got.Factors[1].Log - got.Factors[0].Log; math.Abs(d-math.Log(4)) > .02 {
			t.Errorf("factors differ by e^%.3f, want a factor of 4", d)
		}
	}
}

// If there are more job summaries than fit in a record, the summaries with the most jobs are published.
func TestThroughputIsBounded(t *testing.T) {
	var jobs []share.TrainedJob
	for i := range commons.MaxTrainingSummaries + 10 {
		some := trainedOn("cnn", "m4.large", 3+i%2, 20)
		for k := range some {
			some[k].Batch = 1 + i
		}
		jobs = append(jobs, some...)
	}
	p, _ := throughputPublisher(t, jobs...)
	preview, err := sharetest.Preview(t.Context(), p.Publisher, nil, share.Trial{})
	if err != nil {
		t.Fatal(err)
	}
	if len(preview.Records) != 1 || len(preview.Records[0].Draft.Throughput.GetJobs()) != commons.MaxTrainingSummaries {
		t.Fatalf("%d records", len(preview.Records))
	}
	// Each summary covers three or four jobs. The ten summaries that do not fit must all be of the smaller
	// kind, so 30 jobs are withheld.
	if want := fmt.Sprintf("training jobs: 30 of %d finished jobs", len(jobs)); len(preview.Withheld) != 1 || !strings.HasPrefix(preview.Withheld[0].Reason, want) {
		t.Errorf("withheld %+v, want %q", preview.Withheld, want)
	}
}

package elastic_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model/throughput"
	service "github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/elastic"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// most says how many workers a job may have.
func most(workers uint32) *karasuv1.ElasticJob {
	return &karasuv1.ElasticJob{Id: "a", Bounds: &karasuv1.ElasticBounds{MaxWorkers: workers}}
}

// TestNewBoundsAreOnDisk before they are acknowledged: a service that begins without the end of
// the one before knows them, and why the plan changed. What the disk did not take is not known.
func TestNewBoundsAreOnDisk(t *testing.T) {
	s, c, store := fresh(t)
	job := training("a")
	job.Current.Workers.Replicas = 8
	start(t, s, job)
	d, err := s.AmendAs(t.Context(), most(5), false)
	if err != nil || d.Plan.Workers.Replicas != 5 {
		t.Fatalf("%+v, %v: want 5 workers", d, err)
	}
	again := newService(t, service.Options{Store: store, Now: c.Now})
	if diff := equal(s.Jobs()[0].Job, again.Jobs()[0].Job); diff != "" {
		t.Error(diff)
	}
	if diff := equal(d, again.Jobs()[0].Decided()); diff != "" {
		t.Error(diff)
	}
	store.fail = private.ErrDiskFull
	before := s.Jobs()
	if _, err := s.AmendAs(t.Context(), most(3), false); !errors.Is(err, private.ErrDiskFull) {
		t.Errorf("on a full disk: %v", err)
	}
	if diff := equal(before, s.Jobs()); diff != "" {
		t.Error(diff)
	}
}

// TestOnlyWhatIsNamedChanges, but where the whole job is described: then a bound that is gone is
// none, or its machine type's.
func TestOnlyWhatIsNamedChanges(t *testing.T) {
	s, _, _ := fresh(t)
	s.Machine = catalog.Builtin().Lookup
	job := training("a")
	job.MachineType = "p3.2xlarge" // whose GPU this job was not told to have
	start(t, s, job)
	want := job.Bounds
	for _, step := range []struct {
		whole  bool
		expect func(*elastic.Bounds)
	}{
		{false, func(b *elastic.Bounds) { b.MaxWorkers = 20 }},
		{true, func(b *elastic.Bounds) { *b = elastic.Bounds{MaxWorkers: 20, MaxPodCPU: 8, MaxPodMemory: 61 * gib} }},
	} {
		step.expect(&want)
		if _, err := s.AmendAs(t.Context(), most(20), step.whole); err != nil {
			t.Fatal(err)
		}
		if diff := equal(want, s.Jobs()[0].Job.Bounds); diff != "" {
			t.Errorf("whole: %t: %s", step.whole, diff)
		}
	}
}

// TestMoreWorkersAtOnce: the answer to a higher bound has them already, where they pay.
func TestMoreWorkersAtOnce(t *testing.T) {
	s, c, _ := fresh(t)
	job := training("a")
	job.Bounds.MaxWorkers = 2
	start(t, s, job)
	play(t, s, c, "a", 0, 40)
	d, err := s.AmendAs(t.Context(), most(14), false)
	if err != nil || d.Kind != elastic.Grow || d.Plan.Workers.Replicas <= 2 {
		t.Errorf("%+v, %v: want more than 2 workers", d, err)
	}
	all := s.Jobs()[0].Decisions
	if told := all[len(all)-2]; !strings.HasPrefix(told.Reason, "max_workers is 14 instead of 2") {
		t.Errorf("the decision before tells %q", told.Reason)
	}
}

// TestLengthIsInTheUnitNamedLast: steps beside samples would change nothing.
func TestLengthIsInTheUnitNamedLast(t *testing.T) {
	s, _, _ := fresh(t)
	start(t, s, training("a")) // by samples
	for _, m := range []*karasuv1.ElasticJob{{Id: "a", TotalSteps: 5e6}, {Id: "a", TotalSamples: 8e7}, most(20), {Id: "a", TotalSteps: 5e6, TotalSamples: 8e7}} {
		before := s.Jobs()[0].Job
		if _, err := s.AmendAs(t.Context(), m, false); err != nil {
			t.Fatal(err)
		}
		steps, samples := int64(m.GetTotalSteps()), m.GetTotalSamples()
		if steps == 0 && samples == 0 {
			steps, samples = before.TotalSteps, before.TotalSamples
		}
		if j := s.Jobs()[0].Job; j.TotalSteps != steps || j.TotalSamples != samples {
			t.Errorf("%v: %d steps, %g samples", m, j.TotalSteps, j.TotalSamples)
		}
	}
}

// TestBoundsOfPodsThatNobodySized cut the plan and nothing else: once they are put right, the job has
// what it would have had, and the next one is not as small as a bound that is gone.
func TestBoundsOfPodsThatNobodySized(t *testing.T) {
	for machineType, mode := range map[string]throughput.Mode{"p4d.24xlarge": elastic.AllReduce, "m5.4xlarge": elastic.Async} {
		for name, x := range map[string]struct{ mistake, right elastic.Bounds }{
			"cores":                   {elastic.Bounds{MaxPodCPU: 1}, elastic.Bounds{MaxPodCPU: 16}},
			"memory":                  {elastic.Bounds{MaxPodMemory: gib}, elastic.Bounds{MaxPodMemory: 1100 * gib}},
			"more than a machine has": {elastic.Bounds{MaxPodCPU: 1}, elastic.Bounds{MaxPodCPU: 1000}},
		} {
			s, c, _ := fresh(t)
			s.Machine = catalog.Builtin().Lookup
			begins := func(id string, b elastic.Bounds) elastic.Plan {
				t.Helper()
				job := training(id)
				job.Mode, job.MachineType, job.Current, job.Bounds = mode, machineType, elastic.Plan{}, b
				job, _ = s.OnMachine(job)
				return start(t, s, s.Sized(job)).Plan
			}
			want, unbounded := begins("right", x.right), begins("unbounded", elastic.Bounds{})
			begins("a", x.mistake)
			d, err := s.Amend(t.Context(), "a", func(j *elastic.Job) error {
				j.Bounds.MaxPodCPU, j.Bounds.MaxPodMemory = max(x.right.MaxPodCPU, j.Bounds.MaxPodCPU), max(x.right.MaxPodMemory, j.Bounds.MaxPodMemory)
				return nil
			})
			if err != nil || !d.Plan.Equal(want) {
				t.Errorf("%s on %s: %+v, %v; want %+v", name, machineType, d.Plan, err, want)
			}
			c.minutes(1)
			if _, err := s.Report(t.Context(), elastic.Report{Job: "a", Time: at(1), Step: 60, StepsPerSecond: 1, Workers: 1}); err != nil {
				t.Fatal(err)
			}
			if _, err := s.Finish(t.Context(), "a"); err != nil {
				t.Fatal(err)
			}
			if next := begins("next", elastic.Bounds{}); next.Workers.Pod != unbounded.Workers.Pod || next.Servers.Pod != unbounded.Servers.Pod {
				t.Errorf("%s on %s, the next job: %+v; want %+v", name, machineType, next, unbounded)
			}
		}
	}
}

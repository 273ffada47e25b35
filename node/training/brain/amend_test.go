package brain_test

import (
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect"

	brainv1 "github.com/karasu-project/karasu/proto/brain"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// TestRepeatedLimitsUndoNothing: a master repeats its limits in each request, and the user's change of
// them stays, also over a restart of the daemon. New ones count, but for those that contradict the
// user's: these do not keep a plan from the master.
func TestRepeatedLimitsUndoNothing(t *testing.T) {
	d := newDaemon(t)
	c := d.dial(t)
	allows := func(most string, want int) {
		t.Helper()
		m := askOOM("u-1", "job_stage_worker_running", podName("worker", 0))
		d.set(d.clock().Add(10 * time.Minute))
		m.Config = &brainv1.OptimizeConfig{CustomizedConfig: map[string]string{"karasu.max_workers": most}}
		if optimize(t, c, m) == nil {
			t.Errorf("no plan after an OOM, with max_workers %s repeated", most)
		}
		if s, err := d.jobs.Job("u-1"); err != nil || s.Job.Bounds.MaxWorkers != want {
			t.Errorf("max_workers is %d, want %d: %v", s.Job.Bounds.MaxWorkers, want, err)
		}
	}
	amend := func(b *karasuv1.ElasticBounds) {
		t.Helper()
		if _, err := d.jobs.AmendAs(t.Context(), &karasuv1.ElasticJob{Id: "u-1", Bounds: b}, false); err != nil {
			t.Fatal(err)
		}
	}
	persist(t, c, runtimeOf("u-1", noon, 60, 1, 8, 1, 6))
	allows("8", 8)
	amend(&karasuv1.ElasticBounds{MinWorkers: 10, MaxWorkers: 16})
	allows("8", 16)
	d.restart(t)
	c = d.dial(t)
	allows("8", 16)
	allows("12", 12)
	allows("9", 12) // below the user's least
}

// TestHalvesOfALengthAtOnce: epochs and the size of the data set come in two messages, and make a
// length together in whatever order.
func TestHalvesOfALengthAtOnce(t *testing.T) {
	d := newDaemon(t)
	for i := range 30 {
		id := podName("u", i)
		epochs, samples := metrics(id, brainv1.MetricsType_Training_Hyper_Params), metrics(id, brainv1.MetricsType_Training_Set_Feature)
		epochs.TrainingHyperParams = &brainv1.TrainingHyperParams{Epoch: 3, BatchSize: 16}
		samples.TrainingSetFeature = &brainv1.TrainingSetFeature{DatasetSize: 1000}
		tell := func(m *brainv1.JobMetrics) {
			if _, err := d.brain.PersistMetrics(t.Context(), connect.NewRequest(m)); err != nil {
				t.Error(err)
			}
		}
		tell(runtimeOf(id, noon, 60, 1, 8, 1, 6))
		var both sync.WaitGroup
		both.Go(func() { tell(epochs) })
		both.Go(func() { tell(samples) })
		both.Wait()
		if s, err := d.jobs.Job(id); err != nil || s.Job.TotalSamples != 3000 {
			t.Fatalf("job %d has %g samples, want 3000: %v", i, s.Job.TotalSamples, err)
		}
	}
}

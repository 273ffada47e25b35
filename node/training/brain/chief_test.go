package brain_test

import "testing"

// TestChiefIsNotCountedTwice: a master takes its chief out of the first plan's workers, but adds
// it to the workers of every later plan.
func TestChiefIsNotCountedTwice(t *testing.T) {
	d := newDaemon(t)
	c := d.dial(t)
	workers := func(stage string) int64 {
		return optimize(t, c, ask("job", stage)).GetResource().GetTaskGroupResources()["worker"].GetCount()
	}
	if first, later := workers("job_stage_create"), workers("job_stage_worker_initial"); later != first-1 {
		t.Errorf("before any report: %d workers beside the chief, after a first plan of %d", later, first)
	}
	report := runtimeOf("job", noon, 100, 10, 4, 2, 4)
	report.RuntimeInfo.RunningPods[0].PodName = podName("chief", 0)
	persist(t, c, report)
	if n := workers("job_stage_worker_running"); n != 3 {
		t.Errorf("a chief and 3 workers are told to run %d workers", n)
	}
	d.restart(t)
	c = d.dial(t)
	if n := workers("job_stage_worker_running"); n != 3 {
		t.Errorf("after a restart they are told to run %d workers", n)
	}
}

package brain_test

import "testing"

func TestPodsWithoutASizeGetTheDefaultOne(t *testing.T) {
	const cores, memory = 8, 32 << 30
	c := newDaemon(t).dial(t)
	groups := optimize(t, c, ask("job", "job_stage_create")).GetResource().GetTaskGroupResources()
	for _, role := range []string{"worker", "ps"} {
		if pod := groups[role].GetResource(); pod.GetCpu() != cores || pod.GetMemory() != memory {
			t.Errorf("the first plan's %s: %v", role, pod)
		}
	}
	groups = optimize(t, c, askOOM("job", "job_stage_worker_running", podName("worker", 0))).GetResource().GetTaskGroupResources()
	if pod := groups["worker"].GetResource(); pod.GetCpu() != cores || pod.GetMemory() <= memory {
		t.Errorf("a worker after an OOM kill: %v", pod)
	}
}

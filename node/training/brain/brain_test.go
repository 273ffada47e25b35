package brain_test

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/training/brain"
	brainv1 "github.com/karasu-project/karasu/proto/brain"
)

// TestJobGrows: a job that scales is given more workers, within its bounds, also over a
// restart of the daemon in between, and what it ends with tells the next one.
func TestJobGrows(t *testing.T) {
	d := newDaemon(t)
	c := d.dial(t)
	const uuid = "u-1"
	m := metrics(uuid, brainv1.MetricsType_Training_Hyper_Params)
	m.TrainingHyperParams = &brainv1.TrainingHyperParams{BatchSize: 512, MaxSteps: 4_000_000}
	persist(t, c, m)
	m = metrics(uuid, brainv1.MetricsType_Customized_Data)
	m.CustomizedData = `{"init_training_time": 12.5, "nested": [1], "karasu.algorithm": "deepfm", "karasu.max_workers": 9}`
	persist(t, c, m)
	persist(t, c, resource(uuid, 2, 2))

	workers, step, peak := 2, int64(0), 0
	for minute := range 90 {
		now := noon.Add(time.Duration(minute) * time.Minute)
		d.set(now)
		speed := 20 * float64(workers) / (1 + float64(workers)/30)
		step += int64(60 * speed)
		persist(t, c, runtimeOf(uuid, now, step, float32(speed), workers, 2, 6))
		if minute%5 == 4 {
			if p := optimize(t, c, ask(uuid, "job_stage_ps_running")); p != nil && p.GetResource().GetTaskGroupResources()["worker"] != nil {
				t.Errorf("minute %d: a stage of servers is answered with workers: %v", minute, p)
			}
			p := optimize(t, c, ask(uuid, "job_stage_worker_running"))
			workers = int(p.GetResource().GetTaskGroupResources()["worker"].GetCount())
		}
		if peak = max(peak, workers); workers < 1 || workers > 9 {
			t.Fatalf("minute %d: %d workers, want 1 to 9", minute, workers)
		}
		if minute == 45 {
			if peak == 2 {
				t.Fatal("no growth within 45 min")
			}
			d.restart(t)
			c = d.dial(t)
		}
	}
	k := known(t, c, uuid)
	if k.State != "running" || k.Reports != 90 || k.Job.Topic.Algorithm != "deepfm" || k.Job.Batch != 512 || k.Plan.Workers.Replicas != workers {
		t.Errorf("known: %+v, want 90 reports of deepfm on %d workers", k, workers)
	}
	m = metrics(uuid, brainv1.MetricsType_Job_Exit_Reason)
	m.JobExitReason = "Completed"
	persist(t, c, m)
	persist(t, c, m)
	if k := known(t, c, uuid); k.State != "finished" {
		t.Errorf("after its end: %+v", k)
	}

	next := ask("u-2", "job_stage_create")
	alone := optimize(t, c, next).GetResource().GetTaskGroupResources()["worker"].GetCount()
	next.Config = &brainv1.OptimizeConfig{CustomizedConfig: map[string]string{"karasu.algorithm": "deepfm"}}
	next.Jobs[0].Uid = "u-3"
	if got := optimize(t, c, next).GetResource().GetTaskGroupResources()["worker"].GetCount(); got <= alone {
		t.Errorf("the next job of the model starts with %d workers, one of another model with %d", got, alone)
	}
}

// TestNewLimitsOfAMasterCount: a master that starts again and tells other limits, also to a daemon
// that has started again, has them kept to; what contradicts the job's bounds changes nothing.
func TestNewLimitsOfAMasterCount(t *testing.T) {
	d := newDaemon(t)
	c := d.dial(t)
	limits := func(text string) *brainv1.JobMetrics {
		m := metrics("u-1", brainv1.MetricsType_Customized_Data)
		m.CustomizedData = text
		return m
	}
	workers := func(m *brainv1.OptimizeRequest) int64 {
		return 1 + optimize(t, c, m).GetResource().GetTaskGroupResources()["worker"].GetCount() // the master adds its chief
	}
	persist(t, c, limits(`{"karasu.min_workers": 3, "karasu.max_workers": 9}`))
	persist(t, c, runtimeOf("u-1", noon, 60, 1, 8, 1, 6))
	d.restart(t)
	c = d.dial(t)
	persist(t, c, limits(`{"karasu.max_workers": 6}`))
	if n := workers(ask("u-1", "job_stage_worker_running")); n != 6 {
		t.Errorf("%d workers, want the 6 that there may be now", n)
	}
	_, err := c.PersistMetrics(t.Context(), connect.NewRequest(limits(`{"karasu.max_workers": 2}`)))
	if connect.CodeOf(err) != connect.CodeInvalidArgument || !strings.Contains(err.Error(), "min_workers 3 is above max_workers 2") {
		t.Errorf("limits that contradict each other: %v", err)
	}
	m := ask("u-1", "job_stage_worker_running")
	m.Config = &brainv1.OptimizeConfig{CustomizedConfig: map[string]string{"karasu.max_workers": "4"}}
	if n := workers(m); n != 4 {
		t.Errorf("%d workers, want the 4 that the request allows", n)
	}
	steps := metrics("u-1", brainv1.MetricsType_Training_Hyper_Params)
	steps.TrainingHyperParams = &brainv1.TrainingHyperParams{MaxSteps: 5000}
	persist(t, c, steps)
	if state, err := d.jobs.Job("u-1"); err != nil || state.Job.TotalSteps != 5000 || state.Job.Bounds.MinWorkers != 3 {
		t.Errorf("%+v, %v: want 5000 steps and the bounds that nobody changed", state.Job, err)
	}
}

func TestGPUsComeBackAsAskedFor(t *testing.T) {
	c := newDaemon(t).dial(t)
	m := resource("u-1", 2, 1)
	m.Resource = strings.Replace(m.GetResource(), `"memory":16384`, `"memory":16384,"gpu_num":4,"gpu_type":"nvidia.com/gpu"`, 1)
	persist(t, c, m)
	persist(t, c, runtimeOf("u-1", noon, 60, 1, 2, 1, 6))
	got := optimize(t, c, ask("u-1", "job_stage_worker_running")).GetResource().GetTaskGroupResources()["worker"].GetResource()
	if got.GetGpu() != 4 || got.GetGpuType() != "nvidia.com/gpu" {
		t.Errorf("workers of %v, want 4 GPUs", got)
	}
}

// TestLateTwiceOutOfOrder: what comes again or late changes nothing, also after the end.
func TestLateTwiceOutOfOrder(t *testing.T) {
	d := newDaemon(t)
	c := d.dial(t)
	const uuid = "u-1"
	report := func(minute int) *brainv1.JobMetrics {
		return runtimeOf(uuid, noon.Add(time.Duration(minute)*time.Minute), int64(100*minute), 5, 2, 1, 4)
	}
	d.set(noon.Add(5 * time.Minute))
	for _, minute := range []int{1, 3, 3, 2, 1, 4, 3} {
		persist(t, c, report(minute))
	}
	if k := known(t, c, uuid); k.Reports != 3 {
		t.Errorf("%d reports count, want 3", k.Reports)
	}
	end := metrics(uuid, brainv1.MetricsType_Job_Exit_Reason)
	end.JobExitReason = "WorkerOOM"
	persist(t, c, end)
	last, err := d.jobs.Last(uuid)
	if err != nil || len(last.State.Events) != 1 {
		t.Errorf("events %v of the job that ended, error %v; want one", last.State.Events, err)
	}
	persist(t, c, report(5))
	persist(t, c, report(14))
	if k := known(t, c, uuid); k.State != "finished" {
		t.Errorf("late reports began the job again: %+v", k)
	}
	_, err = c.Optimize(t.Context(), connect.NewRequest(ask(uuid, "job_stage_worker_running")))
	if connect.CodeOf(err) != connect.CodeFailedPrecondition {
		t.Errorf("plan of a job that has ended: %v", err)
	}
	d.set(noon.Add(20 * time.Minute))
	persist(t, c, report(20))
	if k := known(t, c, uuid); k.State != "running" || k.Reports != 1 {
		t.Errorf("a report long after the end does not begin the job again: %+v", k)
	}
}

// TestOutOfMemory: both roles get more, once for each pod that ran out of it.
func TestOutOfMemory(t *testing.T) {
	c := newDaemon(t).dial(t)
	const uuid = "u-1"
	persist(t, c, resource(uuid, 3, 2))
	worker, server := podName("worker", 0), podName("ps", 1)
	for range 3 {
		r := optimize(t, c, askOOM(uuid, "job_stage_create", worker, server)).GetResource()
		got := []int64{r.GetTaskGroupResources()["worker"].GetResource().GetMemory(), r.GetPodResources()[server].GetMemory(), r.GetTaskGroupResources()["worker"].GetCount()}
		if want := []int64{24 * gib, 48 * gib, 3}; !slices.Equal(got, want) {
			t.Fatalf("memory of worker and server, and workers: %v, want %v", got, want)
		}
	}
	m := askOOM(uuid, "job_stage_ps_initial", "master-of-all")
	m.Jobs[0].State.Pods["master-of-all"].Type = "ps"
	m.Jobs[0].State.Pods["master-of-all"].Resource = &brainv1.PodResource{Memory: 60 * gib}
	if got := optimize(t, c, m).GetResource().GetPodResources()["master-of-all"].GetMemory(); got != 90*gib {
		t.Errorf("memory of a server that ran out of 60 GiB: %d, want 90 GiB", got)
	}
	m = askOOM(uuid, "job_stage_create", podName("evaluator", 0))
	if p := optimize(t, c, m); p.GetResource().GetPodResources()[podName("evaluator", 0)] != nil {
		t.Errorf("an evaluator is planned: %v", p)
	}
}

// TestOutOfMemoryOfAllWorkers is one incident, though the master asks for each as it exits.
func TestOutOfMemoryOfAllWorkers(t *testing.T) {
	d := newDaemon(t)
	c := d.dial(t)
	const uuid = "u-1"
	persist(t, c, resource(uuid, 10, 1))
	persist(t, c, runtimeOf(uuid, noon, 100, 5, 10, 1, 14))
	for i := range 10 {
		d.set(noon.Add(time.Hour + time.Duration(i)*time.Second))
		r := optimize(t, c, askOOM(uuid, "job_stage_worker_running", podName("worker", i))).GetResource()
		if got := r.GetTaskGroupResources()["worker"].GetResource().GetMemory(); got != 24*gib {
			t.Fatalf("worker %d: each gets %d GiB, want 24 instead of 16", i, got/gib)
		}
	}
}

// TestServersStage: without a change there is no plan of servers, so that the master goes
// on to workers.
func TestServersStage(t *testing.T) {
	c := newDaemon(t).dial(t)
	persist(t, c, resource("u-1", 2, 3))
	if p := optimize(t, c, ask("u-1", "job_stage_ps_initial")); p.GetResource().GetTaskGroupResources()["ps"].GetCount() != 3 {
		t.Errorf("first plan of servers: %v", p)
	}
	if p := optimize(t, c, ask("u-1", "job_stage_ps_running")); p != nil {
		t.Errorf("the same again: %v", p)
	}
	if p := optimize(t, c, ask("u-1", "")); len(p.GetResource().GetTaskGroupResources()) != 2 {
		t.Errorf("whole plan: %v", p)
	}
}

// TestAlgorithmIsNoName: the name of a job is not what its training model is called.
func TestAlgorithmIsNoName(t *testing.T) {
	c := newDaemon(t).dial(t)
	names := map[string]bool{}
	for _, uuid := range []string{"u-1", "u-2"} {
		persist(t, c, runtimeOf(uuid, noon, 1, 1, 1, 1, 1))
		names[known(t, c, uuid).Job.Topic.Algorithm] = true
	}
	if len(names) != 1 {
		t.Errorf("two jobs of one name are of models %v, want one", names)
	}
	for name := range names {
		if strings.Contains(name, "ctr") || !strings.HasPrefix(name, "job-") {
			t.Errorf("model %q tells the name of the job", name)
		}
	}
}

// TestManyDescriptions: descriptions without end do not grow without end.
func TestManyDescriptions(t *testing.T) {
	d := newDaemon(t)
	m := metrics("", brainv1.MetricsType_Type)
	m.Type = "alps"
	known := func(uuid string) bool {
		res, err := d.brain.GetJobMetrics(t.Context(), connect.NewRequest(&brainv1.JobMetricsRequest{JobUuid: uuid}))
		return err == nil && res.Msg.GetResponse().GetSuccess()
	}
	name := func(i int) string { return "u-" + time.Duration(i).String() }
	for i := range 5000 {
		m.JobMeta.Uuid = name(i)
		if _, err := d.brain.PersistMetrics(t.Context(), connect.NewRequest(m)); err != nil {
			t.Fatal(err)
		}
	}
	if known(name(0)) || !known(name(4999)) {
		t.Error("want the oldest description forgotten and the newest kept")
	}
}

// TestOnlyGRPC: pages in a browser speak HTTP/1 and get nowhere.
func TestOnlyGRPC(t *testing.T) {
	d := newDaemon(t)
	s := brain.NewServer("127.0.0.1:0", d.brain)
	if err := s.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Stop(context.WithoutCancel(t.Context())) }()
	var protocols http.Protocols
	protocols.SetHTTP1(true)
	client := &http.Client{Transport: &http.Transport{Protocols: &protocols}}
	res, err := client.Post("http://"+s.Addr().String()+"/brain.Brain/get_job_metrics", "application/json", strings.NewReader(`{"jobUuid":"x"}`))
	if err == nil {
		defer func() { _ = res.Body.Close() }()
		if res.StatusCode == http.StatusOK {
			t.Error("HTTP/1 is answered")
		}
	}
}

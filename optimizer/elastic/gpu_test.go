package elastic

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

// onGPUs is an all-reduce job whose workers have so many GPUs each.
func onGPUs(id string, gpus int) Job {
	j := ring{compute: .5}.job(id)
	j.Current.Workers.Pod = Resources{CPU: 96, Memory: 488 * gibibyte, GPU: gpus}
	return j
}

func TestSizesAreCountedInGPUs(t *testing.T) {
	j := onGPUs("a", 8)
	j.Bounds = Bounds{}
	if sizes := j.sizes(); !slices.Equal(sizes, []int{1, 2, 3, 4, 5, 6, 7, 8}) {
		t.Errorf("sizes %v of 8 GPUs each, want as many as 64 GPUs", sizes)
	}
	j.Bounds.MaxGPUs = 24
	if sizes := j.sizes(); !slices.Equal(sizes, []int{1, 2, 3}) {
		t.Errorf("sizes %v within 24 GPUs", sizes)
	}
	j.Bounds.MaxGPUs = 4
	if err := j.Validate(); !errors.Is(err, ErrInvalid) {
		t.Errorf("a worker above the bound: %v", err)
	}
}

// TestOneWorkerIsTheLeastOfAStart: however many GPUs it has, the figures behind the plan allow it.
func TestOneWorkerIsTheLeastOfAStart(t *testing.T) {
	d := start(t, newController(t), onGPUs("a", 8), Knowledge{})
	i := slices.IndexFunc(d.Evidence, func(e Evidence) bool { return e.Name == "most units at the start" })
	if d.Plan.Workers.Replicas != 1 || i < 0 || d.Evidence[i].Value != 8 {
		t.Errorf("%d workers of 8 GPUs by %+v", d.Plan.Workers.Replicas, d.Evidence)
	}
}

func TestJobsShareTheGPUsOfTheCluster(t *testing.T) {
	c, cluster := newController(t), Cluster{GPU: 8}
	with := map[string]int{"a": 1, "b": 1, "cores-only": 0}
	r := ring{compute: .5, send: .05, overlap: 1}
	for id, gpus := range with {
		j := onGPUs(id, gpus)
		j.Current.Workers.Pod.CPU = 8
		if _, err := c.Start(begin, j, Knowledge{}, cluster); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := c.Start(begin, onGPUs("large", 16), Knowledge{}, cluster); !errors.Is(err, ErrInvalid) {
		t.Errorf("a job that takes more GPUs than there are: %v", err)
	}
	for m := 1; m < 200; m++ {
		for id := range with {
			s, _ := c.Job(id)
			n := s.Plan.Workers.Replicas
			speed, _ := r.steps(n)
			observe(t, c, Report{Job: id, Time: minutes(float64(m)), Step: int64(m * 60), StepsPerSecond: speed, Workers: n})
		}
		decisions, err := c.Allocate(minutes(float64(m)), cluster)
		if err != nil {
			t.Fatal(err)
		}
		if n := decisions[0].Plan.Workers.Replicas + decisions[1].Plan.Workers.Replicas; n > 8 {
			t.Fatalf("minute %d: plans of %d GPUs where 8 are", m, n)
		}
	}
	var sizes []int
	for _, s := range c.State().Jobs {
		sizes = append(sizes, s.Plan.Workers.Replicas)
		if s.Plan.Workers.Pod.GPU != with[s.Job.ID] {
			t.Errorf("%s has pods of %+v", s.Job.ID, s.Plan.Workers.Pod)
		}
	}
	if sizes[0]+sizes[1] < 7 || sizes[2] < 14 {
		t.Errorf("%v workers: want all GPUs used, and a job without them not held up", sizes)
	}
}

// TestNoCoresAreGivenBackForAGPU: with cores to spare and all GPUs taken, a job without them
// keeps its workers when one comes that needs a GPU, and makes room for one that needs cores.
func TestNoCoresAreGivenBackForAGPU(t *testing.T) {
	for name, x := range map[string]struct {
		cluster Cluster
		gives   bool
	}{
		"GPUs are short":  {Cluster{CPU: 10_000, GPU: 8}, false},
		"cores are short": {Cluster{CPU: 41*8 + 96, GPU: 16}, true},
	} {
		c := newController(t)
		wide, taken := endless(40), onGPUs("gpus", 8)
		wide.Bounds, taken.Current.Workers.Replicas = Bounds{}, 1
		for _, j := range []Job{wide, taken} {
			if _, err := c.Start(begin, j, Knowledge{}, x.cluster); err != nil {
				t.Fatal(err)
			}
		}
		for m := 1.; m <= 60; m++ {
			observe(t, c, report(m, "a", 40, law(40, 60), m))
		}
		if _, err := c.Start(minutes(60), onGPUs("new", 1), Knowledge{}, x.cluster); err != nil {
			t.Fatal(err)
		}
		all, err := c.Allocate(minutes(60), x.cluster)
		if err != nil {
			t.Fatal(err)
		}
		alone, err := c.Decide(minutes(62), "a", x.cluster)
		if err != nil {
			t.Fatal(err)
		}
		if gave := alone.Plan.Workers.Replicas < 40; all[0].Changes() != x.gives || gave != x.gives {
			t.Errorf("%s: %s; alone: %s", name, all[0].Reason, alone.Reason)
		}
	}
}

func TestJobsWithGPUsLearnNothingFromThoseWithout(t *testing.T) {
	known := Summary{Own: true, Topic: topicOf("cnn"), MachineType: "t2.2xlarge", Mode: AllReduce, Batch: 16, WorkerCores: 8, Communication: .05, WorkerMemory: gibibyte, Reports: 99}
	withGPUs := known
	withGPUs.WorkerGPUs = 1
	for _, c := range []struct {
		name  string
		gpus  int
		known Summary
		from  string
	}{
		{"both without", 0, known, fromOwn}, {"both with", 1, withGPUs, fromOwn},
		{"history without", 1, known, fromNobody}, {"history with", 0, withGPUs, fromNobody},
	} {
		control := newController(t)
		d := start(t, control, onGPUs("a", c.gpus), Knowledge{Jobs: []Summary{c.known}})
		if s, _ := control.Job("a"); s.History != c.from || (d.Plan.Workers.Replicas > 1) != (c.from == fromOwn) && c.gpus > 0 {
			t.Errorf("%s: %d workers by %s, want %s", c.name, d.Plan.Workers.Replicas, s.History, c.from)
		}
	}
}

// TestOwnJobsOnManyGPUsTeachTheStart: three jobs ran on up to 8 workers of 8 GPUs, nearly eight
// times as fast as on one, and the next one does not begin at a single worker.
func TestOwnJobsOnManyGPUsTeachTheStart(t *testing.T) {
	c := newController(t)
	var known Knowledge
	for _, id := range []string{"a", "b", "c"} {
		j := onGPUs(id, 8)
		j.Bounds = Bounds{}
		start(t, c, j, Knowledge{})
		for i, n := range []int{1, 2, 4, 8} {
			for m := range 20 {
				r := report(float64(20*i+m+1), id, n, .9, 0) // steps a second of all
				r.Servers = 0
				observe(t, c, r)
			}
		}
		s, err := c.Finish(id)
		if err != nil {
			t.Fatal(err)
		}
		known.Jobs = append(known.Jobs, s)
	}
	j := onGPUs("next", 8)
	j.Bounds = Bounds{}
	if d := start(t, c, j, known); d.Plan.Workers.Replicas != 8 {
		t.Errorf("%s; want the 8 that were measured", d.Reason)
	}
}

func TestGPUsThatOnlyReportsNameCount(t *testing.T) {
	c := newController(t)
	start(t, c, onGPUs("a", 0), Knowledge{})
	observe(t, c, Report{Job: "a", Time: minutes(1), StepsPerSecond: 2, Workers: 1, Pods: []PodUsage{{Name: "w", Role: Worker, GPU: 4}}})
	s, _ := c.Job("a")
	if s.Plan.Workers.Pod.GPU != 4 || s.Job.units(1) != 4 {
		t.Errorf("a worker of %+v is %g units, want 4", s.Plan.Workers.Pod, s.Job.units(1))
	}
	decide(t, c, 2, "a")
	if summary, _ := c.Finish("a"); summary.WorkerGPUs != 4 {
		t.Errorf("later jobs learn of %d GPUs", summary.WorkerGPUs)
	}
}

// TestReportsCorrectTheGPUs: of a job that was said or taken to have other GPUs than its
// workers report, and what earlier jobs with GPUs taught still counts.
func TestReportsCorrectTheGPUs(t *testing.T) {
	c := newController(t)
	start(t, c, onGPUs("a", 8), Knowledge{})
	before, _ := c.Job("a")
	observe(t, c, Report{Job: "a", Time: minutes(1), StepsPerSecond: 2, Workers: 1, Pods: []PodUsage{{Name: "w", Role: Worker, GPU: 4}}})
	if s, _ := c.Job("a"); s.Plan.Workers.Pod.GPU != 4 || s.Job.units(1) != 4 || s.Prior != before.Prior {
		t.Errorf("a worker of %+v is %g units, want 4", s.Plan.Workers.Pod, s.Job.units(1))
	}
}

// TestGPUsThatOnlyReportsNameKeepTheBound: a plan that turns out to have more GPUs than the job
// may have is lowered at once.
func TestGPUsThatOnlyReportsNameKeepTheBound(t *testing.T) {
	c := newController(t)
	j := endless(12)
	j.Bounds.MaxGPUs = 16
	start(t, c, j, Knowledge{})
	observe(t, c, report(1, "a", 12, 12, 1, PodUsage{Name: "w", Role: Worker, GPU: 4}))
	d := decide(t, c, 1, "a")
	if d.Kind != Shrink || d.Plan.Workers.Replicas != 4 || d.Reason != "4 workers instead of 12: each has 4 GPUs, and the job's maximum is 16" {
		t.Errorf("%+v", d)
	}
	if d := decide(t, c, 2, "a"); d.Changes() {
		t.Errorf("again: %+v", d)
	}
}

// TestReportedGPUsAreBelieved where not even the fewest workers keep the bound by them: these run,
// over a restart, too.
func TestReportedGPUsAreBelieved(t *testing.T) {
	c := newController(t)
	j := onGPUs("a", 4)
	j.Bounds = Bounds{MinWorkers: 2, MaxGPUs: 12}
	j.Current.Workers.Replicas = 3
	start(t, c, j, Knowledge{})
	observe(t, c, Report{Job: "a", Time: minutes(1), StepsPerSecond: 2, Workers: 3, Pods: []PodUsage{{Name: "w", Role: Worker, GPU: 8}}})
	d := decide(t, c, 2, "a")
	if want := "2 workers instead of 3, the minimum allowed: each has 8 GPUs, and the job's maximum is 12"; d.Plan.Workers.Replicas != 2 || d.Plan.Workers.Pod.GPU != 8 || d.Reason != want {
		t.Errorf("%+v: %s", d.Plan, d.Reason)
	}
	again, err := restore(DefaultPolicy(), c.State())
	if err != nil {
		t.Fatal(err)
	}
	if d := decide(t, again, 4, "a"); d.Changes() {
		t.Errorf("again: %s", d.Reason)
	}
	j.Current.Workers.Pod.GPU = 8
	if err := j.Validate(); err == nil || !strings.Contains(err.Error(), "max_gpus 12 is too low for 2 workers of 8 GPUs, the job's minimum") {
		t.Errorf("described so: %v", err)
	}
}

// TestGPUsAreKeptBeforeMemoryIsRepaired, and the memory is by the next decision.
func TestGPUsAreKeptBeforeMemoryIsRepaired(t *testing.T) {
	c := newController(t)
	j := endless(12)
	j.Bounds.MaxGPUs = 16
	start(t, c, j, Knowledge{})
	observe(t, c, report(1, "a", 12, 12, 1, PodUsage{Name: "w", Role: Worker, GPU: 4}))
	notice(t, c, Event{Job: "a", Time: minutes(1), Kind: OutOfMemory, Role: Worker})
	for m, want := range []Kind{Shrink, Memory} {
		if d := decide(t, c, float64(m+1), "a"); d.Kind != want || d.Plan.Workers.Replicas != 4 {
			t.Errorf("%s: %s; want %s", d.Kind, d.Reason, want)
		}
	}
}

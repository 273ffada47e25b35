package elastic_test

import (
	"slices"
	"strings"
	"testing"

	service "github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/elastic"
	"github.com/karasu-project/karasu/store/private"
)

// TestOnMachine: what nobody asked for fits on the machine type; what does not is said.
func TestOnMachine(t *testing.T) {
	s := newService(t, service.Options{Store: nowhere{}, Now: (&clock{begin}).Now, Machine: catalog.Builtin().Lookup})
	job := training("a")
	job.Bounds, job.Current, job.MachineType = elastic.Bounds{}, elastic.Plan{}, "t2.medium"
	bounded, notes := s.OnMachine(job)
	got := s.WithDefaults(bounded).Current.Workers.Pod
	if want := (elastic.Resources{CPU: 2, Memory: 4 * gib}); got != want || len(notes) > 0 {
		t.Errorf("%+v, %q", got, notes)
	}
	job.Current.Workers.Pod.Memory = 8 * gib
	bounded, notes = s.OnMachine(job)
	if len(notes) != 1 || notes[0] != "a worker of the requested size does not fit on t2.medium, which has 2 cores and 4 GiB" || bounded.Bounds.MaxPodMemory != 8*gib {
		t.Errorf("%+v, %q", bounded.Bounds, notes)
	}
	job.MachineType = "nonsense.9"
	bounded, notes = s.OnMachine(job)
	if len(notes) != 1 || !strings.HasPrefix(notes[0], `machine type "nonsense.9" was not found`) || bounded.Bounds != job.Bounds {
		t.Errorf("%+v, %q", bounded.Bounds, notes)
	}
	for _, c := range []struct {
		machineType string
		most, want  int
		note        string
	}{
		{"p3.8xlarge", 0, 4, "a worker has the GPUs of p3.8xlarge (4)"},
		{"p3.8xlarge", 2, 4, "a worker has the GPUs of p3.8xlarge (4)"},
		{"trn1.2xlarge", 0, 0, "trn1.2xlarge has accelerators, and no GPU count was specified: planning without GPUs"},
	} {
		job.MachineType, job.Bounds.MaxGPUs = c.machineType, c.most
		equipped, notes := s.OnMachine(job)
		if got := equipped.Current.Workers.Pod.GPU; got != c.want || !slices.Contains(notes, c.note) {
			t.Errorf("%s: %d GPUs, %q", c.machineType, got, notes)
		}
	}
	job.MachineType, job.Bounds.MaxGPUs, job.NoGPU = "p3.8xlarge", 0, true
	if j, notes := s.OnMachine(job); j.Current.Workers.Pod.GPU != 0 || len(notes) > 0 {
		t.Errorf("said to have none: %d GPUs, %q", j.Current.Workers.Pod.GPU, notes)
	}
	// Who has all GPUs of a machine has it alone.
	for _, c := range []struct {
		name string
		pod  elastic.Resources
		want elastic.Resources
	}{
		{"all GPUs", elastic.Resources{}, elastic.Resources{CPU: 96, Memory: 1152 * gib, GPU: 8}},
		{"half of them", elastic.Resources{GPU: 4}, elastic.Resources{CPU: 32, Memory: 128 * gib, GPU: 4}},
		{"asked for less", elastic.Resources{CPU: 64, Memory: 512 * gib}, elastic.Resources{CPU: 64, Memory: 512 * gib, GPU: 8}},
	} {
		job.MachineType, job.NoGPU, job.Bounds, job.Current.Workers.Pod = "p4d.24xlarge", false, elastic.Bounds{}, c.pod
		bounded, _ := s.OnMachine(job)
		if got := s.WithDefaults(bounded).Current.Workers.Pod; got != c.want {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
	}
	job.MachineType, job.Current.Workers.Pod = "g5.48xlarge", elastic.Resources{GPU: 16}
	if _, notes := s.OnMachine(job); !slices.Equal(notes, []string{"a worker of the requested size does not fit on g5.48xlarge, which has 8 GPUs, 192 cores and 768 GiB"}) {
		t.Errorf("twice the GPUs of a machine: %q", notes)
	}
	// Over HTTP as well.
	_, answer := ask(service.Handler(s), "POST", "/jobs",
		`{"id":"b","topic":{"infrastructure":"aws","framework":"tensorflow","algorithm":"cnn"},"mode":"async","machine_type":"t2.medium"}`)
	if !strings.Contains(answer, `"workers":{"replicas":4,"pod":{"cpu":2,"memory":4294967296}}`) {
		t.Error(answer)
	}
}

// TestZeroGPUsAreNone where a job that begins, now or in the past, says so; where it says nothing,
// a worker has those of its machine type.
func TestZeroGPUsAreNone(t *testing.T) {
	s, _, _ := fresh(t)
	s.Machine = catalog.Builtin().Lookup
	for name, c := range map[string]struct {
		pod  string
		want int
	}{"none": {`{"gpu":0}`, 0}, "unsaid": {`{"cpu":8}`, 8}} {
		job := `"mode":"allreduce","machine_type":"p3.16xlarge","topic":{"infrastructure":"aws-ec2","framework":"pytorch","algorithm":"resnet"},` +
			`"current":{"workers":{"replicas":1,"pod":` + c.pod + `}}}`
		for path, line := range map[string]string{
			"/jobs":   `{"job":"` + name + `",` + job,
			"/report": `{"job":"past-` + name + `","kind":"start","time":"2026-02-01T08:00:00Z",` + job,
		} {
			if code, answer := ask(service.Handler(s), "POST", path, line); code != 200 {
				t.Fatalf("%s: %s", line, answer)
			}
		}
		for _, id := range []string{name, "past-" + name} {
			if state, err := s.Job(id); err != nil || state.Job.Current.Workers.Pod.GPU != c.want {
				t.Errorf("%s: %d GPUs, want %d: %v", id, state.Job.Current.Workers.Pod.GPU, c.want, err)
			}
		}
	}
}

// TestJobsWithoutTheirGPUsStillTeach: those that an earlier version kept, which knew no GPUs of machine
// types, whether they had finished or still ran when this one began.
func TestJobsWithoutTheirGPUsStillTeach(t *testing.T) {
	before, c, store := fresh(t)
	for _, id := range []string{"finished", "runs"} {
		job := training(id)
		job.MachineType = "p3.2xlarge"
		start(t, before, job)
		c.now = begin
		play(t, before, c, id, 1, 30)
	}
	finish := func(s *service.Service, id string) {
		t.Helper()
		if _, err := s.Finish(t.Context(), id); err != nil {
			t.Fatal(err)
		}
	}
	finish(before, "finished")
	if err := service.MigrateGPUs(t.Context(), store.Store.(*private.DB), catalog.Builtin(), func(int, int) {}); err != nil {
		t.Fatal(err)
	}
	s := newService(t, service.Options{Store: store, Now: c.Now, Machine: catalog.Builtin().Lookup})
	if state, err := s.Job("runs"); err != nil || state.Plan.Workers.Pod.GPU != 1 {
		t.Errorf("plan of one that runs: %+v, %v", state.Plan, err)
	}
	next := training("next")
	next.MachineType = "p3.2xlarge"
	next, _ = s.OnMachine(next)
	for _, want := range []string{"based on 1 own job of cnn", "based on 2 own jobs of cnn"} {
		if d, err := s.Preview(t.Context(), next); err != nil || !strings.Contains(d.Reason, want) {
			t.Errorf("%s, %v; want %s", d.Reason, err, want)
		}
		if want == "based on 1 own job of cnn" {
			finish(s, "runs")
		}
	}
}

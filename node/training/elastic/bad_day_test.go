package elastic_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	service "github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

func allReduce(id string, workers int) elastic.Job {
	j := training(id)
	j.Mode, j.GlobalBatch, j.FixedSize = elastic.AllReduce, 1024, true
	j.Bounds = elastic.Bounds{MaxWorkers: 16}
	j.Current = elastic.Plan{Workers: elastic.Group{Replicas: workers, Pod: elastic.Resources{CPU: 8, Memory: 8 * gib}}}
	return j
}

func TestASlowWorkerAndTheSlowdownAreNotedOnce(t *testing.T) {
	now := &clock{begin}
	s := newService(t, service.Options{Store: nowhere{}, Now: now.Now})
	if _, err := s.Start(t.Context(), allReduce("a", 4)); err != nil {
		t.Fatal(err)
	}
	var notes []string
	var step int64
	for minute := range 20 {
		slowest := 1.
		if minute >= 8 {
			slowest = 4
		}
		*now = clock{now.Now().Add(time.Minute)}
		step += int64(60 / slowest)
		r := elastic.Report{Job: "a", Time: now.Now(), Step: step, StepsPerSecond: 1 / slowest, Workers: 4}
		for name, seconds := range map[string]float64{"host1": 1, "host2": 1, "host3": slowest, "host4": 1} {
			r.Pods = append(r.Pods, elastic.PodUsage{Name: name, Role: elastic.Worker, StepSeconds: seconds})
		}
		_, more, err := s.Tell(t.Context(), service.News{Reports: []elastic.Report{r}})
		if err != nil {
			t.Fatal(err)
		}
		notes = append(notes, more...)
	}
	want := []string{
		`job "a": it became 75% slower on the same 4 workers`,
		`job "a": worker "host3" takes 4.0 times as long per step as the median worker: replace its host`,
	}
	if !slices.Equal(notes, want) {
		t.Errorf("%q, want %q", notes, want)
	}
}

func TestASizeThatRanOutOfMemoryIsRememberedAfterARestart(t *testing.T) {
	options := service.Options{Store: openDB(t, t.TempDir()), Now: (&clock{begin}).Now}
	s := newService(t, options)
	if _, err := s.Start(t.Context(), allReduce("a", 2)); err != nil {
		t.Fatal(err)
	}
	_, notes, err := s.Tell(t.Context(), service.News{Events: []elastic.Event{{Job: "a", Time: begin, Kind: elastic.OutOfGPUMemory}}})
	if err != nil || len(notes) != 1 || !strings.Contains(notes[0], "more workers than 2") {
		t.Fatal(notes, err)
	}
	if _, err := s.Finish(t.Context(), "a"); err != nil {
		t.Fatal(err)
	}
	d, err := newService(t, options).Preview(t.Context(), allReduce("b", 0))
	if err != nil || d.Plan.Workers.Replicas != 4 {
		t.Errorf("%s, %v", d.Reason, err)
	}
}

func TestAnUnknownMachineTypeNeedsAGPUCount(t *testing.T) {
	s := newService(t, service.Options{Store: nowhere{}, Now: (&clock{begin}).Now, Machine: catalog.Builtin().Lookup})
	for id, c := range map[string]struct{ fields, want string }{
		"absent":  {``, `the GPUs of a worker are unknown`},
		"eight":   {`,"current":{"workers":{"pod":{"gpu":8}}}`, `"gpu":8`},
		"none":    {`,"current":{"workers":{"pod":{"gpu":0}}}`, `"kind":"start"`},
		"running": {`,"current":{"workers":{"replicas":2}}`, `"replicas":2`},
	} {
		body := `{"id":"` + id + `","topic":{"infrastructure":"aws","framework":"pytorch","algorithm":"cnn"},"mode":"allreduce","machine_type":"p9.48xlarge"`
		if _, answer := ask(service.Handler(s), "POST", "/jobs", body+c.fields+"}"); !strings.Contains(answer, c.want) {
			t.Errorf("%s: %s", id, answer)
		}
	}
}

func TestCurrentGPUMachinesHaveTheirGPUs(t *testing.T) {
	s := newService(t, service.Options{Store: nowhere{}, Now: (&clock{begin}).Now, Machine: catalog.Builtin().Lookup})
	for _, c := range []struct {
		infrastructure, machineType string
		gpus                        int
	}{
		{"aws-ec2", "p5en.48xlarge", 8}, {"aws-ec2", "p6-b200.48xlarge", 8}, {"aws-ec2", "g6e.12xlarge", 4},
		{"azure-vm", "Standard_ND96isr_H100_v5", 8}, {"gcp-gce", "a4-highgpu-8g", 8}, {"gcp-gce", "g4-standard-96", 2},
		{"azure-vm", "Standard_NC64as_T4_v3", 4}, {"azure-vm", "Standard_NV72ads_A10_v5", 2},
		{"azure-vm", "Standard_NC12s_v3", 2}, {"azure-vm", "Standard_ND96isr_MI300X_v5", 8},
	} {
		j := allReduce("a", 0)
		j.Topic.Infrastructure, j.MachineType = c.infrastructure, c.machineType
		if j, _ = s.OnMachine(j); j.Current.Workers.Pod.GPU != c.gpus {
			t.Errorf("%s: %d GPUs, want %d", c.machineType, j.Current.Workers.Pod.GPU, c.gpus)
		}
	}
}

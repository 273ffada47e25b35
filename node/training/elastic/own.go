package elastic

import (
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/optimizer/elastic"
)

// before are the own jobs that trained the model of a job in its mode, have finished and told
// something.
func (s *Service) before(j elastic.Job) (out []elastic.Job) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.finished {
		o := f.State.Job
		if f.Summary.Reports > 0 && o.Mode == j.Mode && o.Topic.Framework == j.Topic.Framework && o.Topic.Algorithm == j.Topic.Algorithm {
			o.Current.Workers.Pod.GPU = f.Summary.WorkerGPUs // also of those that were stored without
			out = append(out, o)
		}
	}
	return out
}

// Sized fills in the sizes of pods of which nobody asked for any: those that own jobs of the
// training model had on this machine type, where these agree, or else those of [Service.WithDefaults].
func (s *Service) Sized(j elastic.Job) elastic.Job {
	type sizes struct{ worker, server elastic.Resources }
	agreed := map[sizes]bool{}
	var last sizes
	for _, o := range s.before(j) {
		if strings.EqualFold(o.MachineType, j.MachineType) && o.Current.Workers.Pod.GPU == j.Current.Workers.Pod.GPU {
			last = sizes{o.Current.Workers.Pod, o.Current.Servers.Pod}
			agreed[last] = true
		}
	}
	if len(agreed) != 1 {
		return s.WithDefaults(j)
	}
	fill := func(pod *elastic.Resources, had elastic.Resources) {
		if pod.CPU == 0 && pod.Memory == 0 {
			pod.CPU, pod.Memory = had.CPU, had.Memory
		}
	}
	fill(&j.Current.Workers.Pod, last.worker)
	if j.Mode.Servers() {
		fill(&j.Current.Servers.Pod, last.server)
	}
	return s.WithDefaults(j)
}

// Unlike says in a sentence that own jobs of the training model tell a job nothing, as they had
// GPUs and it has none. It is empty where that is not so, or where somebody said that it has none.
func (s *Service) Unlike(j elastic.Job) string {
	jobs := s.before(j)
	for _, o := range jobs {
		if o.Current.Workers.Pod.GPU == 0 {
			return ""
		}
	}
	if len(jobs) == 0 || j.Current.Workers.Pod.GPU > 0 || j.NoGPU {
		return ""
	}
	return fmt.Sprintf("this job has no GPUs, and own jobs of %s (%d) had some: specify its machine type or GPUs per worker to use that history", j.Topic.Algorithm, len(jobs))
}

package elastic

import (
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

// What a pod gets where nobody said how large it is: the size that knees are counted in, of
// each GPU that it has, with what clouds' general machine types have a core.
const (
	DefaultPodCores  = elastic.UnitCores
	DefaultCoreBytes = 4 << 30
)

// WithDefaults fills in the sizes of pods that nobody asked for, up to what the machine type has.
// The job's bounds are for its plans to keep: where these change, sizes are as if they had always
// been so.
func (s *Service) WithDefaults(j elastic.Job) elastic.Job {
	most := s.machineOf(j)
	fill := func(pod *elastic.Resources) {
		if pod.CPU == 0 {
			pod.CPU = min(float64(DefaultPodCores*max(pod.GPU, 1)), most.CPU)
		}
		if pod.Memory == 0 {
			pod.Memory = min(pod.CPU*DefaultCoreBytes, most.Memory)
		}
	}
	fill(&j.Current.Workers.Pod)
	if j.Mode.Servers() {
		fill(&j.Current.Servers.Pod)
	}
	return j
}

// Assumed says in a sentence what of a plan rests on what [Service.Sized] filled in: what nobody
// asked for. It is empty where nothing does.
func (s *Service) Assumed(asked, filled elastic.Job, plan elastic.Plan) string {
	var pods []string
	note := func(what string, asked, filled, planned elastic.Resources) {
		var sizes []string
		if asked.CPU == 0 && planned.CPU == filled.CPU {
			sizes = append(sizes, fmt.Sprintf("%g cores", planned.CPU))
		}
		if asked.Memory == 0 && planned.Memory == filled.Memory {
			sizes = append(sizes, units.FormatMemory(planned.Memory))
		}
		if len(sizes) > 0 {
			pods = append(pods, fmt.Sprintf("a %s (%s)", what, strings.Join(sizes, ", ")))
		}
	}
	note("worker", asked.Current.Workers.Pod, filled.Current.Workers.Pod, plan.Workers.Pod)
	if asked.Mode.Servers() {
		note("parameter server", asked.Current.Servers.Pod, filled.Current.Servers.Pod, plan.Servers.Pod)
	}
	if len(pods) == 0 {
		return ""
	}
	usual, said := s.WithDefaults(asked).Current, ""
	if filled.Current.Workers != usual.Workers || filled.Current.Servers != usual.Servers {
		said = fmt.Sprintf(": based on own jobs of %s", asked.Topic.Algorithm)
	}
	return fmt.Sprintf("default size for %s%s", strings.Join(pods, " and "), said)
}

package elastic

import (
	"fmt"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

// OnMachine bounds the pods of a job by what its machine type has, where the job has no
// bound of its own and its user asked for no more, so that what is planned fits. A worker has
// the GPUs of its machine where nobody said how many. The notes say, a sentence each, what is
// taken for granted, that the type is not known or that what was asked for does not fit.
func (s *Service) OnMachine(j elastic.Job) (bounded elastic.Job, notes []string) {
	if j.MachineType == "" || s.Machine == nil {
		return j, nil
	}
	m, err := s.Machine(j.Topic.Infrastructure, j.MachineType)
	if err != nil {
		return j, []string{fmt.Sprintf("machine type %q was not found, so pods may not fit on it: %v", model.Clip(j.MachineType), err)}
	}
	memory := m.MemoryGiB * (1 << 30)
	pods := []elastic.Resources{j.Current.Workers.Pod}
	if j.Mode.Servers() {
		pods = append(pods, j.Current.Servers.Pod)
	}
	most := elastic.Resources{CPU: m.VCPUs, Memory: memory}
	for i, pod := range pods {
		if pod.CPU > m.VCPUs || pod.Memory > memory || m.GPUs > 0 && pod.GPU > m.GPUs { // others may have some attached
			has := fmt.Sprintf("%g cores and %s", m.VCPUs, units.FormatMemory(memory))
			if m.GPUs > 0 {
				has = fmt.Sprintf("%d GPUs, %s", m.GPUs, has)
			}
			notes = append(notes, fmt.Sprintf("a %s of the requested size does not fit on %s, which has %s", []string{"worker", "parameter server"}[i], j.MachineType, has))
		}
		most.CPU, most.Memory = max(most.CPU, pod.CPU), max(most.Memory, pod.Memory)
	}
	if worker := &j.Current.Workers.Pod; worker.GPU == 0 && !j.NoGPU {
		worker.GPU = m.GPUs
		switch {
		case worker.GPU > 0:
			notes = append(notes, fmt.Sprintf("a worker has the GPUs of %s (%d)", j.MachineType, worker.GPU))
		case m.Accelerated:
			notes = append(notes, fmt.Sprintf("%s has accelerators, and no GPU count was specified: planning without GPUs", j.MachineType))
		}
	}
	notes = append(notes, wholeMachine(&j, m)...)
	if j.Bounds.MaxPodCPU == 0 {
		j.Bounds.MaxPodCPU = min(most.CPU, elastic.MaxCores)
	}
	if j.Bounds.MaxPodMemory == 0 {
		j.Bounds.MaxPodMemory = min(most.Memory, elastic.MaxBytes)
	}
	return j, notes
}

// CheckMachine rejects a job whose launch would need a guess: its machine type is not in the
// catalog, is named like one with GPUs, and the job does not state those. A job that is running already passes, so that it can
// still report. The error wraps elastic.ErrInvalid.
func (s *Service) CheckMachine(j elastic.Job) error {
	statesGPUs := j.NoGPU || j.Current.Workers.Pod.GPU > 0
	running := j.Current.Workers.Replicas > 0
	if j.MachineType == "" || s.Machine == nil || statesGPUs || running {
		return nil
	}
	if _, err := s.Machine(j.Topic.Infrastructure, j.MachineType); err != nil && catalog.Builtin().Accelerated(j.Topic.Infrastructure, j.MachineType) {
		return fmt.Errorf("the GPUs of a worker are unknown: specify them with --worker-gpu or the field gpu (0 for none), "+
			"or describe the type: %s: %w", err.Error(), elastic.ErrInvalid)
	}
	return nil
}

// machine looks up the machine type of a job; false where none is told or known.
func (s *Service) machine(j elastic.Job) (m catalog.MachineType, known bool) {
	if s.Machine == nil || j.MachineType == "" {
		return m, false
	}
	m, err := s.Machine(j.Topic.Infrastructure, j.MachineType)
	return m, err == nil
}

// price returns the catalog price of a job's machine type, if it has one.
func (s *Service) price(j elastic.Job) elastic.Price {
	m, _ := s.machine(j)
	p := elastic.Price{Machine: podOn(m), USDPerHour: m.USDPerHour}
	p.Machine.GPU = min(m.GPUs, elastic.MaxGPUs)
	return p
}

// machineOf is the most that a pod of a job can have on its machine type, as far as that is known.
func (s *Service) machineOf(j elastic.Job) elastic.Resources {
	if m, known := s.machine(j); known {
		return podOn(m)
	}
	return elastic.Resources{CPU: elastic.MaxCores, Memory: elastic.MaxBytes}
}

// podOn is a pod that has all of a machine but its GPUs.
func podOn(m catalog.MachineType) elastic.Resources {
	return elastic.Resources{CPU: min(m.VCPUs, elastic.MaxCores), Memory: min(m.MemoryGiB*(1<<30), elastic.MaxBytes)}
}

// wholeMachine gives a worker that has all GPUs of its machine what else that has, where nobody said
// how much: no other worker could use it.
func wholeMachine(j *elastic.Job, m catalog.MachineType) (notes []string) {
	worker := &j.Current.Workers.Pod
	if m.GPUs == 0 || worker.GPU != m.GPUs || worker.CPU > 0 && worker.Memory > 0 {
		return nil
	}
	has := podOn(m)
	if worker.CPU == 0 {
		worker.CPU = has.CPU
	}
	if worker.Memory == 0 {
		worker.Memory = has.Memory
	}
	return []string{fmt.Sprintf("a worker has all cores and memory of %s, as it has all GPUs", j.MachineType)}
}

// alike lists the machine types of other jobs that have about what the one of a job has.
func (s *Service) alike(j elastic.Job, others []elastic.Summary) []string {
	if s.Alike == nil || j.MachineType == "" {
		return nil
	}
	var out []string
	seen := map[string]bool{"": true, j.MachineType: true}
	for _, o := range others {
		if !seen[o.MachineType] && s.Alike(j.Topic.Infrastructure, j.MachineType, o.Topic.Infrastructure, o.MachineType) {
			out = append(out, o.MachineType)
		}
		seen[o.MachineType] = true
	}
	return out
}

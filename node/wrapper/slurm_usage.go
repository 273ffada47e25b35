package wrapper

import (
	"cmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform/slurm"
)

// Runtimes cannot show whether a job has used what it got. Slurm's accounting sometimes can.
//
// Several tasks are assumed to spread over their GPUs, and a job on whole nodes to use all GPUs that it asks for. The
// format of gres/gpuutil was checked against Slurm's source, and not on real GPUs.

const (
	// With less than minCPUSeconds, Slurm has probably not seen the program's processes.
	minCPUSeconds = 5
	// clearlyBusier is the growth in busy CPUs that is beyond noise.
	clearlyBusier = 1.2
	// severalGPUs is a utilisation that one GPU cannot reach, with a margin for samples from different moments.
	severalGPUs = 1.1
)

// busyCPUs returns the mean number of CPUs that the trial's program kept busy, or 0 if that is unknown.
func (t SizedEnding) busyCPUs() float64 {
	seconds := min(t.Seconds(), t.WallSeconds)
	if seconds == 0 || t.Slurm.CPUSeconds < max(minCPUSeconds, model.MinBusyCores*seconds) {
		return 0
	}
	return t.Slurm.CPUSeconds / seconds
}

// use is what Slurm shows of the resources that a larger size has added.
type use int

const (
	useUnknown use = iota
	used
	unused
)

func (s sizeStep) use(unit slurm.Unit) use {
	a, b := s.from.Slurm, s.to.Slurm
	before, after := s.from.busyCPUs(), s.to.busyCPUs()
	switch {
	case unit == slurm.GPU && b.BusyGPUs > severalGPUs*float64(s.from.Size):
		return used
	case unit == slurm.GPU: // more tasks and CPUs may share the same GPUs
		return useUnknown
	case b.Tasks > a.Tasks && s.to.showsRanks():
		return used
	case before == 0, after == 0:
		return useUnknown
	case after >= clearlyBusier*before:
		return used
	case b.Nodes > max(b.TaskNodes, 1): // Slurm does not see ranks that ssh has started
		return useUnknown
	}
	return unused
}

// showsRanks is false for a launcher such as mpirun, which has one task on each node whatever its ranks.
func (t SizedEnding) showsRanks() bool { return t.Slurm.Tasks > t.Slurm.TaskNodes }

// leavesCoresIdle reports whether a trial used far fewer cores than its machine type has.
func (s series) leavesCoresIdle(t SizedEnding) bool {
	r := t.Slurm
	if mayUseGPUs := cmp.Or(s.layout.GPUs, r.GPUs, r.Node.GPUs) > 0; mayUseGPUs {
		return false
	}
	cpus := s.layout.CPUs
	if s.layout.Unit == slurm.Node {
		cpus = r.CPUs / t.Size
	}
	needed := model.IdleShare * float64(cpus) / float64(max(r.Node.Threads, 1))
	busy := t.busyCPUs()
	asksForFewer := s.statedCPUsPerNode > 0 && float64(s.statedCPUsPerNode) < needed
	if asksForFewer { // only its CPU time can show that it starts further threads
		return busy < needed*float64(t.Size)
	}
	return busy > 0 && busy < needed // Slurm may see only the first node
}

// mayUseOneGPU reports whether the CPUs that a step has added with its GPUs could explain its speed-up.
func (s series) mayUseOneGPU(step sizeStep) bool {
	if isUnrecorded := step.to.Slurm.BusyGPUs == 0; isUnrecorded && s.hasWorkerPerGPU {
		return false
	}
	isOneTask := s.layout.Unit == slurm.GPU && s.layout.OneNode
	gotMoreCPUs := step.to.Slurm.CPUs > step.from.Slurm.CPUs || s.layout.HoldsNodes && !s.layout.SiteChoosesCPUs
	isFaster := step.speedUp() > 1 && !step.isFlat()
	return isOneTask && gotMoreCPUs && isFaster && step.to.Slurm.BusyGPUs < severalGPUs
}

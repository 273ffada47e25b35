package facts

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Billing returns what the latest log states about the price. It applies to every candidate.
func (j *Job) Billing() model.Billing {
	neverSucceeded := j.Latest.Outcome != model.OK
	for _, r := range slices.Backward(j.Window) {
		if r.Logged() && (r.Outcome == model.OK || neverSucceeded) {
			return r.Billing
		}
	}
	return j.Latest.Billing
}

// Machine returns what the catalog knows of a configuration's machine type, at the job's rate.
func (j *Job) Machine(c model.Configuration) cluster.Machine {
	m, known := j.machines[c.MachineType]
	if !known && c.MachineType != "" {
		m = j.catalog(c.MachineType).Billed(j.Billing())
		j.machines[c.MachineType] = m
	}
	return m
}

// Price is [cluster.Machine.Cost] for a configuration's machine type.
func (j *Job) Price(c model.Configuration, workers, seconds float64) *float64 {
	return j.Machine(c).Cost(workers, seconds)
}

// Cores measures the size of a configuration: its total [model.Resources.WorkingCores], which count the GPUs of a
// machine that has any, and else its vCPUs. A node of an unknown type counts as 1.
func (j *Job) Cores(c model.Configuration) float64 {
	return float64(c.ScaleOut) * cmp.Or(j.Machine(c).WorkingCores(), 1)
}

// VCPUs is [Job.Cores] for what is billed in core hours or divided among tasks, where GPUs do not count.
func (j *Job) VCPUs(c model.Configuration) float64 {
	return float64(c.ScaleOut) * cmp.Or(j.Machine(c).VCPUs, 1)
}

// KindOfGPU is [search.KindOfGPU] for a configuration.
func (j *Job) KindOfGPU(c model.Configuration) string {
	return search.KindOfGPU(c.MachineType, j.Machine(c).Resources)
}

// GPUMemoryGiB returns the memory of all of a configuration's GPUs, or 0 if it is unknown.
func (j *Job) GPUMemoryGiB(c model.Configuration) float64 {
	return float64(c.ScaleOut) * j.Machine(c).GPUMemoryGiB()
}

// MemoryGrowth returns how many times the memory of from a configuration has. A failure may be for a lack of either
// kind of memory, so that of the GPUs counts instead if it is known and grows more. A chip of unknown variant has its
// smallest memory where the job has failed, and its largest as another candidate.
func (j *Job) MemoryGrowth(from, c model.Configuration) float64 {
	growth := j.MemoryGiB(c) / j.MemoryGiB(from)
	if before := j.GPUMemoryGiB(from); before > 0 {
		after := j.GPUMemoryGiB(c)
		if spec, isKnown := j.Machine(c).GPU(); isKnown && spec.Name != j.Machine(from).GPUModel {
			after *= spec.MaxMemoryGiB / spec.MemoryGiB
		}
		return max(growth, after/before)
	}
	return growth
}

// MemoryGiB returns a configuration's total memory. A node of an unknown type counts as 1.
func (j *Job) MemoryGiB(c model.Configuration) float64 {
	return float64(c.ScaleOut) * cmp.Or(j.Machine(c).MemoryGiB, 1)
}

// LeastTriedMemoryGiB returns the smallest total memory with which the job has completed. It needs such a run.
func (j *Job) LeastTriedMemoryGiB() float64 { return slices.Min(calc.Map(j.TriedSizes, j.MemoryGiB)) }

// CoresPerGiB rises as a configuration has less memory per vCPU.
func (j *Job) CoresPerGiB(c model.Configuration) float64 { return j.Cores(c) / j.MemoryGiB(c) }

// Shrinks reports whether a configuration has fewer vCPUs than the job's own.
func (j *Job) Shrinks(c model.Configuration) bool { return j.Cores(c) < j.Cores(j.Own()) }

// Grows reports whether a configuration has more vCPUs than the job's own.
func (j *Job) Grows(c model.Configuration) bool { return j.Cores(c) > j.Cores(j.Own()) }

// SameExecutorCores reports whether two executor shapes differ at most in memory.
func (j *Job) SameExecutorCores(a, b model.Configuration) bool {
	return cluster.InExecutors(a) && cluster.InExecutors(b) && j.Machine(a).VCPUs == j.Machine(b).VCPUs
}

// Executors returns how many executors a logged run would have had on a configuration.
func (j *Job) Executors(r *history.Run, c model.Configuration) float64 {
	return math.Floor(float64(r.Log.Cluster.MaxExecutors)*j.usedFactor(r, c) + calc.Epsilon)
}

// Slots returns the task slots that a profiled run would have had on a configuration.
func (j *Job) Slots(r *history.Run, c model.Configuration) float64 {
	return max(1, math.Round(r.Log.Profile.Slots*j.usedFactor(r, c)))
}

func (j *Job) usedFactor(r *history.Run, c model.Configuration) float64 {
	return r.UsedFactor(j.VCPUs(c) / j.VCPUs(r.Configuration))
}

// Platform returns the service that the job's latest log shows, or else that of its infrastructure label.
func (j *Job) Platform() cluster.Platform {
	log := j.Latest.Log
	for _, r := range slices.Backward(j.Window) {
		if log != nil {
			break
		}
		log = r.Log
	}
	labelled := cluster.PlatformOf(j.Latest.Workload.Infrastructure)
	if log == nil {
		return labelled
	}
	if logged := cluster.PlatformOf(log.Cluster.Platform); logged.Name != "" {
		return logged
	}
	return labelled
}

// Offered reports whether the job has completed on a configuration's machine type, or its platform is known to offer it.
func (j *Job) Offered(c model.Configuration) bool {
	return cluster.InExecutors(c) || j.TriedType(c) || j.Platform().OffersMachine(j.machineType(c))
}

// GrantedBytes returns the memory that a node of a configuration gives to containers; 0 is unknown.
func (j *Job) GrantedBytes(c model.Configuration) float64 {
	return max(j.Platform().Grant(j.machineType(c)).MemoryGiB*params.GiB, 0)
}

func (j *Job) machineType(c model.Configuration) catalog.MachineType {
	return catalog.MachineType{Name: c.MachineType, Resources: j.Machine(c).Resources}
}

// DriverNeedsNode reports whether the driver runs on a worker, and leaves no capacity for an executor there.
func (j *Job) DriverNeedsNode(c model.Configuration) bool {
	v, node := j.Latest.Log, j.Machine(c).MemoryGiB*params.GiB
	driverOnWorker := v != nil && v.DriverBytes > 0 && !j.Platform().Managed()
	if !driverOnWorker || cluster.InExecutors(c) || node == 0 {
		return false
	}
	capacity := max(j.GrantedBytes(c), min(v.Cluster.HostMemoryBytes, node))
	return v.DriverBytes+v.Cluster.ExecutorMemoryBytes > capacity
}

// ShufflePerWorker returns the bytes that each of a number of workers may have to store, if the
// size of its disk is unknown.
func (j *Job) ShufflePerWorker(workers int) (bytes float64) {
	if j.Platform().KnowsDisk() {
		return 0
	}
	for _, r := range calc.Filter(j.Window, (*history.Run).Logged) {
		bytes = max(bytes, r.Log.StageDiskBytes/float64(workers))
	}
	return bytes
}

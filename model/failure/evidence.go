package failure

import (
	"maps"
	"math"
	"math/bits"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/gpu"
)

// measure is a quantity of a size that a constraint can concern.
type measure int

const (
	totalMemory measure = iota
	memoryPerNode
	memoryPerRank
	ranks
	ranksPerNode
	nodes
	totalGPUMemory
	memoryPerGPU
	measures
)

func (m measure) isMemory() bool    { return m <= memoryPerRank || m.isGPUMemory() }
func (m measure) isGPUMemory() bool { return m == totalGPUMemory || m == memoryPerGPU }

// unknownGPUMemory stands for the GPU memory of a size without GPUs of a known model. It is above every threshold, so
// that no failure there is put down to GPU memory, and no success there speaks against a need for it.
const unknownGPUMemory = 1 << 30

// point has a size's value of each measure. Memory is in GiB.
type point [measures]float64

// failedGPUs has the names of the GPU models on which a job has failed.
type failedGPUs map[string]bool

// memoryGiB returns what one GPU is assumed to have. A bare "a100" may have 40 or 80 GB. A failure on it shows only
// that the job needs more than 40, and until it has failed, it may fit a job that needs 80.
func (f failedGPUs) memoryGiB(spec gpu.Spec) float64 {
	if f[spec.Name] {
		return spec.MemoryGiB
	}
	return spec.MaxMemoryGiB
}

// pointOf assumes one rank for each accelerator, or else for each vCPU.
func pointOf(s Size, failedOn failedGPUs) (_ point, isKnown bool) {
	r, count := s.Resources, float64(s.Configuration.ScaleOut)
	width := math.Ceil(r.VCPUs)
	if r.Accelerators > 0 {
		width = float64(r.Accelerators)
	}
	at := point{
		totalMemory: count * r.MemoryGiB, memoryPerNode: r.MemoryGiB, memoryPerRank: r.MemoryGiB / width,
		ranks: count * width, ranksPerNode: width, nodes: count,
		totalGPUMemory: unknownGPUMemory, memoryPerGPU: unknownGPUMemory,
	}
	if spec, isKnown := r.GPU(); isKnown {
		at[memoryPerGPU] = failedOn.memoryGiB(spec)
		at[totalGPUMemory] = count * float64(max(r.Accelerators, 1)) * at[memoryPerGPU]
	}
	isInvalid := func(value float64) bool { return !(value > 0) || math.IsInf(value, 1) }
	return at, !slices.ContainsFunc(at[:], isInvalid)
}

// failureSet has one bit for each of [evidence.failed].
type failureSet uint64

// maxFailedSizes is the capacity of a [failureSet], and maxSizes keeps likelihoods from underflowing. Of more sizes, an
// even sample is used.
const maxFailedSizes, maxSizes = 64, 256

func (s failureSet) count() int     { return bits.OnesCount64(uint64(s)) }
func (s failureSet) has(i int) bool { return s&(1<<i) != 0 }

// evidence is what one job's runs show. A size counts once however often it ran, because most failures recur.
type evidence struct {
	failed, survived []point
	// failedOn has the configuration of each failed point.
	failedOn   []model.Configuration
	failedGPUs failedGPUs
	// lackedMemory are the failures with that stated cause.
	lackedMemory failureSet
	// rankCounts has the outcomes on each number of ranks, and orderedCounts the same from the smallest number.
	rankCounts    map[float64]rankCount
	orderedCounts []rankCount
}

// rankCount has the outcomes of the sizes with one number of ranks.
type rankCount struct {
	// isAccepted is true if such a size did not fail, or failed for a lack of memory.
	isAccepted bool
	failures   failureSet
}

// outcome is the prevailing one of a size.
type outcome struct {
	on                   model.Configuration
	at                   point
	failed, lackedMemory bool
}

func evidenceOf(runs []Run) *evidence {
	var sizes []Size
	failureLead, lackedMemory := map[Size]int{}, map[Size]bool{}
	for _, r := range runs {
		if _, isSeen := failureLead[r.Size]; !isSeen {
			sizes = append(sizes, r.Size)
		}
		if r.Failed {
			failureLead[r.Size]++
			lackedMemory[r.Size] = lackedMemory[r.Size] || r.LackedMemory
		} else {
			failureLead[r.Size]--
		}
	}
	gpus := failedGPUs{}
	for size, lead := range failureLead {
		if lead > 0 {
			gpus[size.Resources.GPUModel] = true
		}
	}
	var outcomes []outcome
	for _, size := range sizes {
		if at, isKnown := pointOf(size, gpus); isKnown {
			outcomes = append(outcomes, outcome{size.Configuration, at, failureLead[size] > 0, lackedMemory[size]})
		}
	}
	return newEvidence(outcomes, gpus)
}

// newEvidence does not depend on the order of the outcomes, which it changes.
func newEvidence(outcomes []outcome, gpus failedGPUs) *evidence {
	slices.SortStableFunc(outcomes, func(a, b outcome) int { return slices.Compare(a.at[:], b.at[:]) })
	e := &evidence{failedGPUs: gpus, rankCounts: map[float64]rankCount{}}
	var failures []outcome
	for _, o := range evenSample(outcomes, maxSizes) {
		if o.failed {
			failures = append(failures, o)
			continue
		}
		e.survived = append(e.survived, o.at)
		e.rankCounts[o.at[ranks]] = rankCount{isAccepted: true}
	}
	for i, o := range evenSample(failures, maxFailedSizes) {
		count := e.rankCounts[o.at[ranks]]
		count.failures |= 1 << i
		if o.lackedMemory {
			e.lackedMemory |= 1 << i
			count.isAccepted = true
		}
		e.failed = append(e.failed, o.at)
		e.failedOn = append(e.failedOn, o.on)
		e.rankCounts[o.at[ranks]] = count
	}
	for _, n := range slices.Sorted(maps.Keys(e.rankCounts)) {
		e.orderedCounts = append(e.orderedCounts, e.rankCounts[n])
	}
	return e
}

func evenSample[T any](all []T, limit int) []T {
	if len(all) <= limit {
		return all
	}
	sample := make([]T, limit)
	for i := range sample {
		sample[i] = all[i*len(all)/limit]
	}
	return sample
}

// knowsGPUMemory reports whether some size has GPUs of a known model.
func (e *evidence) knowsGPUMemory() bool {
	isKnown := func(at point) bool { return at[memoryPerGPU] != unknownGPUMemory }
	return slices.ContainsFunc(e.failed, isKnown) || slices.ContainsFunc(e.survived, isKnown)
}

func (e *evidence) allFailures() failureSet { return 1<<len(e.failed) - 1 }

// observedValues returns the distinct values of each measure, in ascending order.
func (e *evidence) observedValues() (values [measures][]float64) {
	points := slices.Concat(e.failed, e.survived)
	for m := range values {
		values[m] = make([]float64, len(points))
		for i := range points {
			values[m][i] = points[i][m]
		}
		slices.Sort(values[m])
		values[m] = slices.Compact(values[m])
	}
	return values
}

package search

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
	"github.com/karasu-project/karasu/model/gpu"
)

// KindOfGPU identifies the accelerators of a machine type: by their model if that is stated, and else by the type's
// family. It returns "" for a machine without accelerators.
func KindOfGPU(machineType string, r model.Resources) string {
	if !r.Accelerated {
		return ""
	}
	return cmp.Or(r.GPUModel, Family(machineType), machineType)
}

// mostHaveRatedGPUs reports whether more than half of the candidates have GPUs whose specification is known.
func mostHaveRatedGPUs(candidates []Candidate) bool {
	rated := 0
	for i := range candidates {
		if _, isRated := candidates[i].Resources.GPU(); isRated {
			rated++
		}
	}
	return 2*rated > len(candidates)
}

// paramsFor returns the method's parameters for the kind of machine among which a problem chooses.
func (m *Evidence) paramsFor(p *Problem) ensemble.Params {
	if !p.MostlyAccelerated() {
		return m.params
	}
	return m.params.OnGPUs(mostHaveRatedGPUs(p.Candidates))
}

// mayHaveFasterGPUs reports whether a candidate could be several times faster than the job's runs suggest, because
// it has a kind of GPU on which the job has no runtime. A score cannot rule that out: a job in double precision is
// faster on a V100 than on an L40S. Only a tried model that is at least equal in every rate does.
func (s *state) mayHaveFasterGPUs(c *Candidate) bool {
	kind := KindOfGPU(c.Configuration.MachineType, c.Resources)
	spec, isRated := c.Resources.GPU()
	return kind != "" && !slices.ContainsFunc(s.history.points, func(tried point) bool {
		theirs, areRated := tried.resources.GPU()
		return KindOfGPU(tried.configuration.MachineType, tried.resources) == kind || isRated && areRated && hasEveryRateOf(theirs, spec)
	})
}

func hasEveryRateOf(a, b gpu.Spec) bool {
	ours, theirs := a.LogRates(), b.LogRates()
	for i := range ours {
		if ours[i] < theirs[i] {
			return false
		}
	}
	return true
}

// MeasuredGPU says which of a pool's organisations have completed a job on one kind of GPU.
type MeasuredGPU struct {
	// Resources are those of one node with such GPUs.
	Resources model.Resources
	// Comparing counts the organisations that have completed the same job on another kind too.
	Comparing int
}

// measuredGPUs returns what some jobs have measured, by [KindOfGPU].
func measuredGPUs(jobs []*ensemble.RelatedJob) map[string]MeasuredGPU {
	type vote struct{ kind, owner string }
	out, hasVoted := map[string]MeasuredGPU{}, map[vote]bool{}
	for _, job := range jobs {
		nodes := map[string]model.Resources{}
		for _, p := range job.Summary.Points {
			if kind := KindOfGPU(p.Configuration.MachineType, p.Resources); kind != "" && p.Outcome() == model.OK {
				nodes[kind] = p.Resources
			}
		}
		for kind, node := range nodes {
			measured := MeasuredGPU{node, out[kind].Comparing}
			if v := (vote{kind, job.Owner}); len(nodes) > 1 && !hasVoted[v] {
				hasVoted[v] = true
				measured.Comparing++
			}
			out[kind] = measured
		}
	}
	return out
}

// HasMeasured reports whether a job of the pool has completed on a machine type's kind of GPU, or on a variant of its chip.
func (sources *Sources) HasMeasured(machineType string, r model.Resources) bool {
	if _, isMeasured := sources.GPUs[KindOfGPU(machineType, r)]; isMeasured {
		return true
	}
	spec, isRated := r.GPU()
	for _, measured := range sources.GPUs {
		if theirs, _ := measured.Resources.GPU(); isRated && theirs.Chip == spec.Chip {
			return true
		}
	}
	return false
}

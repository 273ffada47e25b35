package ensemble

import (
	"unique"

	"github.com/karasu-project/karasu/model"
)

// The prior about GPUs, which the forecaster, the pool and a search share. A model that is in the built-in table is
// called rated. Its score is the geometric mean of its memory bandwidth and its peak FP32 and FP16 rates.
const (
	// gpuScoreSlope is the change in log runtime per unit of log score. It is fitted to three programs of 14 owners.
	gpuScoreSlope = -0.7
	// gpuScoreSlopeSD is how much that slope differs between jobs. It is the same as for the score of a processor.
	gpuScoreSlopeSD = 0.3
	// ratedGPUSD is the standard deviation of a job's log runtime on a model around what its score implies. Those three
	// programs have 0.25, but others have up to 0.45, and a search that trusts the score too much stays on a slow model.
	ratedGPUSD = 0.4
	// unratedGPUSD is the same for a model without a score. Two of those differ by a factor of about two. It is assumed.
	unratedGPUSD = 0.5
	// fastFP64SD is how much a program's log runtime may differ on all chips with fast double precision together,
	// besides their score. It was chosen on a table in which one benchmark of dgemm is bound by that rate.
	fastFP64SD = 0.7
)

// GPUGroups returns the machine family and the series of a node whose GPUs have a stated model, and otherwise
// empty strings. The host does not matter. The family is the model, and the series its chip, so that runs on one
// variant of the A100 say something about the other.
func GPUGroups(r model.Resources) (family, series string) {
	const prefix = "gpu " // no name of a machine type has a space
	if !r.Accelerated || r.GPUModel == "" {
		return "", ""
	}
	if spec, isRated := r.GPU(); isRated {
		return prefix + spec.Name, prefix + spec.Chip
	}
	return prefix + r.GPUModel, prefix + r.GPUModel
}

// OnGPUs returns the parameters for a choice among machines with GPUs, whose families differ far more than those of
// processors do. areRated is true if [Point.LogScore] is the score of the GPUs.
func (p Params) OnGPUs(areRated bool) Params {
	if ignoresFamilies := p.FamilySD == 0; ignoresFamilies {
		return p
	}
	p.FamilySD = unratedGPUSD
	if areRated {
		p.FamilySD, p.ScoreMean, p.ScoreSD = ratedGPUSD, gpuScoreSlope, gpuScoreSlopeSD
	}
	p.PopulationFamilySD = p.FamilySD
	return p
}

// describeGPUs sets a site's family and expected speed by the model of its GPUs. It reports whether the model is stated.
func (s *site) describeGPUs(r model.Resources) bool {
	family, series := GPUGroups(r)
	if family == "" {
		return false
	}
	s.family, s.series = unique.Make(family), unique.Make(series)
	if spec, isRated := r.GPU(); isRated {
		s.hasRatedGPUs, s.hasFastFP64, s.gpuScore = true, spec.HasFastFP64, spec.LogScore()
		s.slowness = gpuScoreSlope * s.gpuScore
	}
	return true
}

// gpuCovariance is the part of the covariance between two sites with GPUs that is due to their models.
func gpuCovariance(a, b *site) float64 {
	if !a.hasRatedGPUs || !b.hasRatedGPUs {
		if a.family == b.family {
			return unratedGPUSD * unratedGPUSD
		}
		return 0
	}
	const halfVariance = ratedGPUSD * ratedGPUSD / 2 // one half for the chip, and one for its variant
	k := gpuScoreSlopeSD * gpuScoreSlopeSD * a.gpuScore * b.gpuScore
	if a.series == b.series {
		k += halfVariance
	}
	if a.family == b.family {
		k += halfVariance
	}
	return k
}

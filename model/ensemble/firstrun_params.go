package ensemble

import (
	"fmt"
	"math"

	"github.com/karasu-project/karasu/model"
)

// FirstRunParams is the prior of [Pool.Forecast]. KneeVCPUs and CliffGiB describe a job with 100 GB of
// input, and are scaled for other input sizes.
type FirstRunParams struct {
	// KneeVCPUs is the knee of the median job. The knee is the number of vCPUs at which half of a job's
	// runtime is serial.
	KneeVCPUs float64
	// KneeGrowth sets how the knee grows with the input: knee ∝ inputSize^KneeGrowth.
	KneeGrowth float64
	// CliffShare is the fraction of jobs that have a memory cliff.
	CliffShare float64
	// CliffGiB is the median location of a memory cliff, in GiB of total memory.
	CliffGiB float64
	// CliffGrowth sets how a memory cliff's location grows with the input: memory ∝ inputSize^CliffGrowth.
	CliffGrowth float64
	// CliffSD is the standard deviation, across jobs, of the log memory at which the cliff lies.
	CliffSD float64
	// UnknownCliffShare locates the typical memory cliff if the input size is unknown. The cliff then lies
	// at this fraction of the memory of a typical cluster for the job.
	UnknownCliffShare float64
	// RelatedSD is how much the new job may differ from a related job that has been scaled to the same
	// input size. It is the scale of the difference in both log(knee) and log(memory at the cliff).
	RelatedSD float64
	// Style is that of the job's framework. The other fields describe [model.Caching] programs.
	Style model.Style
}

// These are the parts of the first-run prior that [FirstRunParams] cannot change.
const (
	referenceInputBytes = 100e9
	// The typical cliff is at most this multiple of the input, for a program that caches and for one that
	// does not. CliffGrowth alone would give 100 MB a need of 5 GiB.
	cachedPerInput, uncachedPerInput = 8, 1
	// A compute-bound program has this fraction of CliffShare, and a knee that is this many times higher.
	computeCliffFactor, computeKneeFactor = 0.15, 2
	// Without an input size or a deadline, a typical cluster for a new job is this many times as large as the
	// smallest candidate, times the square root of that one's nodes. A list that starts with several
	// nodes suggests a larger job.
	typicalOverSmallest = 1.8
	// With a deadline, it lies this far from the smallest candidate towards the largest, in log vCPUs.
	typicalWithDeadline = 2.0 / 3
	// cliffWidth is the range of log memory over which a memory cliff's effect sets in.
	cliffWidth = 0.35
	// sharpWidth replaces it for a steep cliff, such as that of a cache that no longer fits.
	sharpWidth = 0.2
	// backgroundRisk is the probability that a run fails although it has enough memory.
	backgroundRisk = 0.02
	// timeWeight adds a slight preference for speed, so that the faster of two equally cheap clusters
	// wins. The objective is multiplied by runtime^timeWeight, so halving the runtime is worth 3.5% of the
	// objective.
	//
	// When minimising the cost of a job without a memory cliff, the smallest cluster would otherwise always
	// win. With timeWeight, the best cluster has timeWeight * knee vCPUs. The preference fades as
	// organisations measure which cluster is cheapest.
	timeWeight = 0.05
	// assumedDeadlines is the number of possible deadlines that the forecast averages over, if the real
	// deadline cannot be checked (see NewJob.UncheckedTarget).
	assumedDeadlines = 5
	// deadlineBlur smooths the boundary between meeting and missing an assumed deadline. The probability
	// of meeting it is logistic((log deadline - log runtime) / deadlineBlur).
	deadlineBlur = 0.08
	// lateExcess replaces MaxExcess as the relative regret of a late or failed run when
	// NewJob.UncheckedTarget is set. The penalty is lower because a late run still reveals the job's
	// runtime.
	lateExcess = 1.2
	// drawCount is the number of scenarios that represent a forecast.
	drawCount = 256
)

// MaxExcess caps a run's relative regret, which is objective / best objective - 1. A failed run is charged
// this maximum.
const MaxExcess = 2

func (p *FirstRunParams) validate() error {
	for _, v := range []float64{p.KneeVCPUs, p.CliffGiB, p.CliffSD, p.UnknownCliffShare} {
		if !(v > 0) || math.IsInf(v, 0) {
			return fmt.Errorf("%w: a scale of the first run is %g, must be above zero and finite", ErrInvalid, v)
		}
	}
	for _, v := range []float64{p.KneeGrowth, p.CliffGrowth, p.CliffShare, p.RelatedSD} {
		if !(v >= 0 && v <= 1) {
			return fmt.Errorf("%w: a hyperparameter of the first run is %g, must be between 0 and 1", ErrInvalid, v)
		}
	}
	return nil
}

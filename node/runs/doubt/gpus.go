package doubt

import (
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/gpu"
)

const (
	// minScoreRatio is how much stronger a model's specifications must be for any program to notice.
	minScoreRatio = 2
	// minUpset is how many times as fast the weaker model must be. A job that hardly uses its GPU follows the
	// machine's other parts, which differ by less.
	minUpset = 1.5
	// minOutlier is how many times as fast a model must be as every one that is at least as strong.
	minOutlier = 3
)

// OfGPUs doubts a comparison that contradicts the specifications of its models of GPU.
func OfGPUs(points []model.Point) []Doubt {
	const contradicts = "they contradict the specifications of the GPUs: %s is %.2f times as fast as %s %s"
	if p, found := invertedPair(points); found {
		return []Doubt{{Kind: Inverted, Finding: fmt.Sprintf(contradicts, p.weaker.Configuration, p.upset(), "the much stronger", p.stronger.Configuration)}}
	}
	if p, found := outlier(points); found {
		return []Doubt{{Kind: Inverted, Finding: fmt.Sprintf(contradicts, p.weaker.Configuration, p.upset(), "the stronger", p.stronger.Configuration)}}
	}
	return nil
}

// invertedPair returns the worst pair in which a weaker model is clearly faster than a much stronger one. That must hold
// for at least half of such pairs, because a misread column affects all of them, and an odd machine only a few.
func invertedPair(points []model.Point) (worst unequalPair, found bool) {
	pairs, upsets := unequalPairs(points, minScoreRatio), 0
	for _, pair := range pairs {
		if pair.upset() >= minUpset {
			upsets++
		}
		if pair.upset() > worst.upset() {
			worst = pair
		}
	}
	return worst, upsets > 0 && 2*upsets >= len(pairs)
}

// outlier returns a model that is several times as fast as every one that is at least as strong, with the fastest of
// those. A job that runs out of memory on that model without an exit code looks like this.
func outlier(points []model.Point) (_ unequalPair, found bool) {
	pairs := unequalPairs(points, 1)
	for _, pair := range pairs {
		isClosest := !slices.ContainsFunc(pairs, func(other unequalPair) bool {
			return other.weaker.Configuration == pair.weaker.Configuration && other.upset() < pair.upset()
		})
		if isClosest && pair.upset() >= minOutlier {
			return pair, true
		}
	}
	return unequalPair{}, false
}

// unequalPair is two completed sizes with equally many GPUs, one of which should be faster.
type unequalPair struct{ weaker, stronger model.Point }

// upset returns how many times as fast the weaker is.
func (p unequalPair) upset() float64 { return math.Exp(p.stronger.LogRuntime - p.weaker.LogRuntime) }

// unequalPairs returns those whose models differ, by at least a ratio of their scores.
func unequalPairs(points []model.Point, minRatio float64) (pairs []unequalPair) {
	gpus := func(p model.Point) int { return p.Configuration.ScaleOut * p.Resources.Accelerators }
	for _, weaker := range points {
		weak, isKnown := gpu.Lookup(weaker.Resources.GPUModel)
		if !isKnown || weaker.OK == 0 || gpus(weaker) == 0 {
			continue
		}
		for _, stronger := range points {
			strong, isKnown := gpu.Lookup(stronger.Resources.GPUModel)
			if isKnown && stronger.OK > 0 && gpus(stronger) == gpus(weaker) && isStronger(strong, weak, minRatio) {
				pairs = append(pairs, unequalPair{weaker, stronger})
			}
		}
	}
	return pairs
}

// isStronger allows for programs in double precision, in which an old P100 beats an RTX 4090.
func isStronger(a, b gpu.Spec, minRatio float64) bool {
	mayLoseInFP64 := b.HasFastFP64 && !a.HasFastFP64
	return a.Name != b.Name && !mayLoseInFP64 && a.LogScore()-b.LogScore() >= math.Log(minRatio)
}

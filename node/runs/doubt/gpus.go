package doubt

import (
	"fmt"
	"math"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/gpu"
)

const (
	// minScoreRatio is how much stronger a model's specifications must be for any program to notice.
	minScoreRatio = 2
	// minUpset is how many times as fast the weaker model must be. A job that hardly uses its GPU follows the
	// machine's other parts, which differ by less.
	minUpset = 1.5
)

// OfGPUs doubts a comparison in which weaker models of GPU are clearly faster than much stronger ones. That must hold
// for at least half of such pairs, because a misread column affects all of them, and an odd machine only a few.
func OfGPUs(points []model.Point) []Doubt {
	pairs := unequalPairs(points)
	upsets, worst := 0, unequalPair{}
	for _, pair := range pairs {
		if pair.upset() >= minUpset {
			upsets++
		}
		if pair.upset() > worst.upset() {
			worst = pair
		}
	}
	if upsets == 0 || 2*upsets < len(pairs) {
		return nil
	}
	finding := fmt.Sprintf("they contradict the specifications of the GPUs: %s is %.2f times as fast as the much stronger %s",
		worst.weaker.Configuration, worst.upset(), worst.stronger.Configuration)
	return []Doubt{{Kind: Inverted, Finding: finding}}
}

// AgreesWithSpecifications reports whether no model is faster than a much stronger one. Unlike the absence of a
// doubt, that leaves a margin for the rounding of a published record.
func AgreesWithSpecifications(points []model.Point) bool {
	for _, pair := range unequalPairs(points) {
		if pair.upset() > 1 {
			return false
		}
	}
	return true
}

// unequalPair is two completed sizes with equally many GPUs, one of which should be much faster.
type unequalPair struct{ weaker, stronger model.Point }

// upset returns how many times as fast the weaker is.
func (p unequalPair) upset() float64 { return math.Exp(p.stronger.LogRuntime - p.weaker.LogRuntime) }

func unequalPairs(points []model.Point) (pairs []unequalPair) {
	gpus := func(p model.Point) int { return p.Configuration.ScaleOut * p.Resources.Accelerators }
	for _, weaker := range points {
		weak, isKnown := gpu.Lookup(weaker.Resources.GPUModel)
		if !isKnown || weaker.OK == 0 || gpus(weaker) == 0 {
			continue
		}
		for _, stronger := range points {
			strong, isKnown := gpu.Lookup(stronger.Resources.GPUModel)
			if isKnown && stronger.OK > 0 && gpus(stronger) == gpus(weaker) && isMuchStronger(strong, weak) {
				pairs = append(pairs, unequalPair{weaker, stronger})
			}
		}
	}
	return pairs
}

// isMuchStronger allows for programs in double precision, in which an old P100 beats an RTX 4090.
func isMuchStronger(a, b gpu.Spec) bool {
	mayLoseInFP64 := b.HasFastFP64 && !a.HasFastFP64
	return !mayLoseInFP64 && a.LogScore()-b.LogScore() >= math.Log(minScoreRatio)
}

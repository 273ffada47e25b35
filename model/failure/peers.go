package failure

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"

	"github.com/karasu-project/karasu/model"
)

// These bound the time to fit a model. The first peers are used, and an even sample of their sizes.
const maxPeers, maxPeerSizes = 24, 32

// sharedByProgram is, for each constraint, the probability that a job has its program's usual one rather than one of its
// own. It also bounds the weight of any number of peers. Memory depends most on the input, and the form least.
var sharedByProgram = [constraints]float64{minimum: 0.7, maximum: 0.8, form: 0.9}

// Peer is another job of the same program.
type Peer struct {
	// Owner identifies its organisation. The jobs of one owner share one vote.
	Owner   string
	Summary *model.Summary
}

// witness is a peer's evidence at the input of the modelled job.
type witness struct {
	*evidence
	owner string
	// informs is true for the constraints that the modelled job takes from it.
	informs [constraints]bool
}

// informedConstraints decides which of a peer's constraints say something about a job.
func informedConstraints(job Job, own *evidence, theirBytes float64) [constraints]bool {
	// A peer that failed on small sizes may only have had a larger problem. Its minimum chooses where a search starts,
	// but must not keep a job that works from its cheapest sizes, unless the two inputs can be compared.
	findsOwnMinimum := job.IsSearched && len(own.survived) > 0
	knowsBothInputs := job.InputBytes > 0 && theirBytes > 0
	// A job with more input can probably be divided among more ranks.
	hasMoreInput := inputGrowth(theirBytes, job.InputBytes) > 1
	return [constraints]bool{minimum: knowsBothInputs || !findsOwnMinimum, maximum: !hasMoreInput, form: true}
}

func witnessesOf(job Job, own *evidence, peers []Peer) (witnesses []witness) {
	for _, peer := range peers {
		if len(witnesses) == maxPeers {
			break
		}
		if comparesSizes := len(peer.Summary.Points) > 1; !comparesSizes || peer.Summary.Validate() != nil {
			continue
		}
		growth := inputGrowth(peer.Summary.InputBytes(), job.InputBytes)
		e := evidenceOfSummary(peer.Summary, growth)
		if mayBeBroken := len(e.survived) == 0; !mayBeBroken {
			witnesses = append(witnesses, witness{e, peer.Owner, informedConstraints(job, own, peer.Summary.InputBytes())})
		}
	}
	return witnesses
}

// inputGrowth is 1 if either size is unknown, or if they may be equal. Published sizes are rounded to powers of two.
func inputGrowth(theirBytes, ownBytes float64) float64 {
	if theirBytes == 0 || ownBytes == 0 || max(ownBytes/theirBytes, theirBytes/ownBytes) <= math.Sqrt2 {
		return 1
	}
	return ownBytes / theirBytes
}

func evidenceOfSummary(s *model.Summary, inputGrowth float64) *evidence {
	points, gpus := evenSample(s.Points, maxPeerSizes), failedGPUs{}
	for _, p := range points {
		if p.Outcome() == model.Failed {
			gpus[p.Resources.GPUModel] = true
		}
	}
	var outcomes []outcome
	for _, p := range points {
		at, isKnown := pointOf(Size{p.Configuration, p.Resources}, gpus)
		if mightHaveFailedLater := p.Outcome() == model.Timeout; mightHaveFailedLater || !isKnown {
			continue
		}
		at[totalMemory] *= inputGrowth
		at[totalGPUMemory] *= inputGrowth
		outcomes = append(outcomes, outcome{at: at, failed: p.Outcome() == model.Failed})
	}
	return newEvidence(outcomes, gpus)
}

// informedBy returns the prior of one more job of the witnesses' program.
func (p *prior) informedBy(witnesses []witness) prior {
	if len(witnesses) == 0 {
		return *p
	}
	jobsOf := map[string]float64{}
	for _, w := range witnesses {
		jobsOf[w.owner]++
	}
	// usual becomes the posterior of the program's usual constraints.
	var usual [constraints][]float64
	for c, hypotheses := range p.hypotheses {
		for _, h := range hypotheses {
			usual[c] = append(usual[c], h.weight)
		}
	}
	for _, w := range witnesses {
		theirs := condition(*p, w.evidence)
		for c := range constraints {
			if w.informs[c] {
				p.update(usual[c], c, theirs, 1/jobsOf[w.owner])
			}
		}
	}
	informed := *p
	for c, shared := range sharedByProgram {
		informed.hypotheses[c] = slices.Clone(p.hypotheses[c])
		for i := range informed.hypotheses[c] {
			h := &informed.hypotheses[c][i]
			h.weight = shared*usual[c][i] + (1-shared)*h.weight
		}
	}
	return informed
}

// update conditions the probabilities of a program's usual constraint on one of its jobs, which has a share of a vote.
func (p *prior) update(usual []float64, c constraint, job *Model, vote float64) {
	shared := sharedByProgram[c]
	for i, posterior := range job.marginals(c, len(usual)) {
		likelihoodRatio := posterior / p.hypotheses[c][i].weight
		usual[i] *= math.Pow(shared*likelihoodRatio+1-shared, vote)
	}
	floats.Scale(1/floats.Sum(usual), usual)
}

package search

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
)

// MaxEvidenceSupports bounds the supports that one evidence-weighted ensemble
// computes with exactly. Of more, the first are used: see [SelectSupports].
const MaxEvidenceSupports = 64

// Weights of what makes a support worth an exact computation, beside its class.
const (
	// rankWeight is of the rank correlation with the target's own runs, in [-1, 1].
	rankWeight = 1.0
	// sizeWeight is of the likeness of input sizes, in [0, 1]; unknown counts half.
	sizeWeight = 1.0
	// sizeScale is the difference in doublings at which likeness falls to 1/e.
	sizeScale = 3.0
	// pointsWeight is of the number of configurations, in [0, 1].
	pointsWeight = 0.5
	// enoughPoints is how many configurations count in full.
	enoughPoints = 20
)

// SelectSupports returns the limit most promising supports for a target, the most
// promising first, by description and a cheap score, without any model. Supports of
// a nearer class come first. Within a class authors take turns, so that no author
// can crowd out the others with many records; an author's supports are ordered by
// rank correlation with the target's runs, likeness of input size and number of
// configurations. It takes 10,000 supports in some milliseconds and is deterministic.
func SelectSupports(p *Problem, all []Support, observed []Observation, limit int) []Support {
	type entry struct {
		index, class, turn int
		score              float64
		hash               uint64
	}
	entries, own := make([]entry, 0, len(all)), rankRuns(observed)
	for i := range all {
		s := &all[i]
		class := int(classOf(s, p.Topic))
		if measuredConfigurations(&s.Summary) < 2 {
			class -= int(ensemble.Same) + 1 // no relative runtimes: after all that have some
		}
		entries = append(entries, entry{index: i, class: class, score: promise(p, &s.Summary, own), hash: s.ContentHash()})
	}
	byScore := func(a, b entry) int {
		// The hash breaks ties without favouring any size of cluster.
		if c := cmp.Or(b.class-a.class, a.turn-b.turn, cmp.Compare(b.score, a.score), cmp.Compare(a.hash, b.hash)); c != 0 {
			return c
		}
		return cmp.Or(compareSupports(&all[a.index], &all[b.index]), cmp.Compare(a.index, b.index))
	}
	slices.SortFunc(entries, byScore)
	type lane struct {
		class  int
		author string
	}
	turns := map[lane]int{}
	for i := range entries {
		l := lane{entries[i].class, all[entries[i].index].OwnerID()}
		entries[i].turn = turns[l]
		turns[l]++
	}
	slices.SortFunc(entries, byScore)
	out := make([]Support, 0, min(limit, len(entries)))
	for _, e := range entries[:min(limit, len(entries))] {
		out = append(out, all[e.index])
	}
	return out
}

// promise scores a support within its class.
func promise(p *Problem, s *model.Summary, own []rankedRuns) float64 {
	score := rankWeight * rankCorrelation(s.Points, own)
	likeness := 0.5
	if theirs := s.InputBytes(); p.InputBytes > 0 && theirs > 0 {
		likeness = math.Exp(-math.Abs(math.Log2(p.InputBytes/theirs)) / sizeScale)
	}
	return score + sizeWeight*likeness + pointsWeight*min(1, float64(len(s.Points))/enoughPoints)
}

// rankedRuns are the target's runs on one configuration.
type rankedRuns struct {
	Observation
	seconds []float64
	// slower counts, for each earlier configuration, the pairs of runs in which this one is
	// slower, minus those in which it is faster.
	slower []int
}

// rankRuns compares all pairs of runs once, so that a support costs only pairs of configurations.
func rankRuns(observed []Observation) (own []rankedRuns) {
	for _, o := range observed {
		if o.RuntimeSeconds <= 0 || o.Outcome == model.Failed {
			continue
		}
		i := slices.IndexFunc(own, func(r rankedRuns) bool { return r.Configuration == o.Configuration && r.Resources == o.Resources })
		if i < 0 {
			i, own = len(own), append(own, rankedRuns{Observation: o, slower: make([]int, len(own))})
		}
		own[i].seconds = append(own[i].seconds, o.RuntimeSeconds)
	}
	for i, r := range own {
		slices.Sort(r.seconds)
		for j := range i {
			r.slower[j] = pairsAbove(r.seconds, own[j].seconds) - pairsAbove(own[j].seconds, r.seconds)
		}
	}
	return own
}

// pairsAbove counts the pairs in which the value from a exceeds that from b. Both must be sorted.
func pairsAbove(a, b []float64) (pairs int) {
	below := 0
	for _, value := range a {
		for below < len(b) && b[below] < value {
			below++
		}
		pairs += below
	}
	return pairs
}

// rankCorrelation is Kendall's tau between the target's runtimes and the support's
// at the nearest of its configurations; 0 below two runs.
func rankCorrelation(points []model.Point, own []rankedRuns) float64 {
	theirs, found := make([]float64, len(own)), make([]bool, len(own))
	runs, sum := 0, 0
	for i, r := range own {
		if theirs[i], found[i] = nearest(points, r.Observation); !found[i] {
			continue
		}
		runs += len(r.seconds)
		for j, n := range r.slower {
			if found[j] {
				sum += n * cmp.Compare(theirs[i], theirs[j])
			}
		}
	}
	return float64(sum) / float64(max(runs*(runs-1)/2, 1))
}

// nearest returns the log runtime at the point that is most like the observation's
// configuration, in doublings of cores, cores a node and memory a core.
func nearest(points []model.Point, o Observation) (logRuntime float64, ok bool) {
	ratio := func(a, b float64) float64 { return max(a, b) / min(a, b) }
	best := math.Inf(1)
	for i := range points {
		q := &points[i]
		if !q.Observed() {
			continue
		}
		d := ratio(float64(q.Configuration.ScaleOut)*q.Resources.VCPUs, float64(o.Configuration.ScaleOut)*o.Resources.VCPUs) *
			ratio(q.Resources.VCPUs, o.Resources.VCPUs) *
			ratio(q.Resources.MemoryGiB*o.Resources.VCPUs, o.Resources.MemoryGiB*q.Resources.VCPUs)
		if d < best {
			best, logRuntime = d, q.LogRuntime
		}
	}
	return logRuntime, !math.IsInf(best, 1)
}

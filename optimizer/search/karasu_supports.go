package search

import (
	"crypto/sha256"
	"math"
	"slices"
	"sync"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
	"github.com/karasu-project/karasu/model/gp"
)

const (
	// MaxKarasuSupports bounds the support models of one ranking-weighted ensemble.
	// 50 take 5 ms a suggestion.
	MaxKarasuSupports = 50
	// cachedSupports is how many support models a method keeps: those of a few searches.
	// One of ten inputs and 69 candidates takes 4 KB, the largest allowed 0.6 MB.
	cachedSupports = 4 * MaxKarasuSupports
)

// cachedSupport is one support's model and what it says of the candidates that it
// was asked about last.
type cachedSupport struct {
	ensemble.RankedSupport

	mu             sync.Mutex
	at             [sha256.Size]byte
	mean, variance []float64
}

// posterior returns the standardised posterior at the candidates x, whose hash is at.
// The caller must not write to it.
func (c *cachedSupport) posterior(x []float64, at [sha256.Size]byte) (mean, variance []float64, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.mean == nil || c.at != at {
		if c.mean, c.variance, err = c.Model.Posterior(x); err != nil {
			c.mean = nil
			return nil, nil, err
		}
		c.at = at
	}
	return c.mean, c.variance, nil
}

// supportCache keeps support models by the content that they were built from.
type supportCache struct {
	*memo[[sha256.Size]byte, *cachedSupport]
}

func newSupportCache() *supportCache {
	return &supportCache{newMemo[[sha256.Size]byte, *cachedSupport](cachedSupports)}
}

// usable returns the supports of the problem that are alike and have a usable model,
// at most the first [MaxKarasuSupports], and their indices into Problem.Supports.
func (c *supportCache) usable(p *Problem) (used []*cachedSupport, index []int) {
	return firstAlike(p, MaxKarasuSupports, func(s *Support) (*cachedSupport, bool) {
		m := c.support(s)
		return m, m.Model != nil
	})
}

// support returns the support's entry. Its model is nil where it has no usable one.
func (c *supportCache) support(s *Support) *cachedSupport {
	return c.get(hashSupport(s), func() *cachedSupport { return &cachedSupport{RankedSupport: supportModel(s)} })
}

// firstAlike returns what supports that are alike are good for, of at most the first so many
// that are good for something, and their indices into Problem.Supports.
func firstAlike[T any](p *Problem, most int, of func(*Support) (T, bool)) (used []T, index []int) {
	for _, i := range alike(p) {
		if s, ok := of(&p.Supports[i]); ok {
			used, index = append(used, s), append(index, i)
		}
		if len(used) == most {
			break
		}
	}
	return used, index
}

// alike lists the supports with the target's framework and algorithm; where there are
// none, those that share one of the two. Others make searches with a ranking-weighted
// ensemble worse.
func alike(p *Problem) []int {
	best := ensemble.Related
	for i := range p.Supports {
		best = max(best, classOf(&p.Supports[i], p.Topic))
	}
	var out []int
	for i := range p.Supports {
		if classOf(&p.Supports[i], p.Topic) == best {
			out = append(out, i)
		}
	}
	return out
}

// supportModel returns the shared model where it is valid, else one fitted to the
// summary. A bad record of a peer makes no error: it must not stop a search.
func supportModel(s *Support) ensemble.RankedSupport {
	var points []model.Point
	if s.Summary.Validate() == nil {
		points = withBindingStops(s.allPoints())
	}
	out := ensemble.RankedSupport{Scale: spread(points)}
	if s.Model != nil && s.Model.Dimensions == gp.FeatureDimensions {
		out.Model, _ = gp.FromWeights(s.Model) // nil where they are unusable
	}
	if out.Model == nil {
		if g, err := gp.FitPoints(points); err == nil {
			out.Model = g.Standardised()
		}
	}
	return out
}

// withBindingStops returns the [model.Runtimes] of some points. It adds, as if they had completed, the other
// stopped points that a Gaussian process would otherwise predict to be faster than their bound.
func withBindingStops(points []model.Point) []model.Point {
	runtimes, used := model.Runtimes(points), map[model.Configuration]bool{}
	for _, p := range runtimes {
		used[p.Configuration] = true
	}
	omitted := slices.DeleteFunc(slices.Clone(points), func(p model.Point) bool { return !p.IsBound() || used[p.Configuration] })
	if len(omitted) == 0 {
		return runtimes
	}
	g, err := gp.FitPoints(runtimes)
	if err != nil {
		return runtimes
	}
	for _, p := range omitted {
		if mean, _, err := g.Posterior(gp.AppendFeatures(nil, p.Configuration, p.Resources)); err == nil && mean[0] < p.LogRuntime {
			p.OK, p.Timeout = p.Timeout, 0
			runtimes = append(runtimes, p)
		}
	}
	return runtimes
}

// spread is the standard deviation of the points' log runtimes; 0 is unknown.
func spread(points []model.Point) float64 {
	if len(points) < gp.MinSupportPoints {
		return 0
	}
	var mean, sum float64
	for _, p := range points {
		mean += p.LogRuntime
	}
	mean /= float64(len(points))
	for _, p := range points {
		sum += (p.LogRuntime - mean) * (p.LogRuntime - mean)
	}
	return math.Sqrt(sum / float64(len(points)))
}

// hashSupport covers everything that [supportModel] and [supportPairs] read.
func hashSupport(s *Support) [sha256.Size]byte {
	h := sha256.New()
	sum := &s.Summary
	h.Write([]byte(sum.Topic.String() + "\x00" + sum.Pseudonym + "\x00"))
	numbers(h, sum.InputBytes(), flag(sum.Absolute), sum.Level, sum.NoiseScale, float64(len(sum.Points)))
	for _, q := range slices.Concat(sum.Points, s.WithStops) {
		h.Write([]byte(q.Configuration.String() + "\x00"))
		numbers(h, q.Resources.VCPUs, q.Resources.MemoryGiB, q.LogRuntime, float64(q.OK), float64(q.Failed), float64(q.Timeout))
		for _, r := range series(&q.Metrics) {
			if r == nil {
				r = &model.Percentiles{P10: -1}
			}
			numbers(h, r.P10, r.P50, r.P90)
		}
	}
	if w := s.Model; w != nil {
		numbers(h, float64(w.Dimensions), float64(len(w.Inputs)), float64(len(w.Targets)), float64(len(w.LengthScales)), w.SignalSD, w.NoiseSD)
		numbers(h, w.Inputs...)
		numbers(h, w.Targets...)
		numbers(h, w.LengthScales...)
	}
	return [sha256.Size]byte(h.Sum(nil))
}

func hashPoints(x []float64) [sha256.Size]byte {
	h := sha256.New()
	numbers(h, x...)
	return [sha256.Size]byte(h.Sum(nil))
}

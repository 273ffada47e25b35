package forecast

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/calc"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/optimizer/search"
)

const (
	// minCliff is the log slowdown, beyond that of linear scaling, from which it counts as a cliff.
	minCliff = 0.2
	// siblingFailure is the probability that a job fails where all related ones do.
	siblingFailure = 0.5
	// siblingsPerOwner and siblingPoints bound the work for one job. The nearest are used.
	siblingsPerOwner, siblingPoints = 8, 40
	// maxTypeEffect bounds the change of log runtime that a record can claim for a machine type.
	maxTypeEffect = 1.5
	// memoryWitnesses is the number of organisations that can vouch for less memory per vCPU.
	memoryWitnesses = 3
	// siblingSD is the error of a related job's log runtime.
	siblingSD = 0.05
	// A related job votes on a change if its runs explain minKnown of its variance. From minCompared
	// they count as a comparison of two machine types.
	minKnown, minCompared = 0.05, 0.4
)

// sibling is a related job. Its totals are scaled to this job's input, since a cliff moves with it.
type sibling struct {
	*search.Support
	points []siblingPoint
	// process has no sites if fewer than two points have a runtime.
	process *process
}

type siblingPoint struct {
	site
	machineType string
	logRuntime  float64
	failed      bool
}

func (f *Forecaster) findSiblings() {
	scale := func(s *search.Support) float64 { return calc.Ratio(f.job.Input(), s.Summary.InputBytes()) }
	var related []*search.Support
	for i := range f.known.Related {
		if s := &f.known.Related[i]; s.Runtime != nil {
			w := f.job.Latest.Workload
			w.InputBytes = f.job.Input()
			related = append(related, new(s.Predicted(w, f.job.Own(), f.job.Machine(f.job.Own()).Resources)))
		} else if s.Author != "" || s.Summary.Pseudonym != f.job.Latest.Workload.Job {
			related = append(related, s)
		}
	}
	slices.SortStableFunc(related, func(a, b *search.Support) int {
		return cmp.Or(cmp.Compare(calc.LogDistance(scale(a), 1), calc.LogDistance(scale(b), 1)), len(b.Summary.Points)-len(a.Summary.Points))
	})
	taken := map[string]int{}
	for _, support := range related {
		if s := (&sibling{Support: support}); taken[s.owner()] < siblingsPerOwner && f.fitSibling(s, scale(support)) {
			taken[s.owner()]++
			f.siblings = append(f.siblings, *s)
		}
	}
}

// fitSibling reports whether a related job has at least two comparable configurations.
func (f *Forecaster) fitSibling(s *sibling, scale float64) bool {
	if s.Summary.ExactInputBytes == 0 && calc.LogDistance(scale, 1) <= math.Ln2/2 {
		scale = 1 // within the rounding of a published size
	}
	for _, p := range s.Summary.Points {
		if name, n := p.Configuration.MachineType, scale*float64(p.Configuration.ScaleOut); p.Resources.Validate() == nil && p.Resources.Accelerated == f.job.Machine(f.job.Current()).Accelerated {
			s.points = append(s.points, siblingPoint{f.siteOf(name, p.Resources, n*p.Resources.VCPUs, n*p.Resources.MemoryGiB), name, p.LogRuntime, !p.Observed() || p.Failed > p.OK+p.Timeout})
		}
	}
	slices.SortStableFunc(s.points, func(a, b siblingPoint) int { return cmp.Compare(math.Abs(a.cores), math.Abs(b.cores)) })
	s.points = s.points[:min(len(s.points), siblingPoints)]
	if timed := seq.Filter(s.points, func(p siblingPoint) bool { return !p.failed }); len(timed) > 1 {
		s.process = newProcess(seq.Map(timed, func(p siblingPoint) site { return p.site }), seq.Map(timed, func(p siblingPoint) float64 { return p.logRuntime - p.expected() }),
			slices.Repeat([]float64{math.Hypot(siblingSD, math.Sqrt2*s.Summary.NoiseScale)}, len(timed)))
	} else {
		s.process = &process{}
	}
	return len(s.points) > 1
}

// opinions returns the median over each organisation's jobs. A job without an opinion returns false.
func (f *Forecaster) opinions(opinion func(sibling) (float64, bool)) []float64 {
	byOwner := map[string][]float64{}
	for _, s := range f.siblings {
		if v, ok := opinion(s); ok {
			byOwner[s.owner()] = append(byOwner[s.owner()], v)
		}
	}
	return seq.Map(slices.Collect(maps.Values(byOwner)), stats.Median)
}

// vote returns the median of the organisations' opinions, shrunk towards 0 while they are few.
func (f *Forecaster) vote(opinion func(sibling) (float64, bool)) float64 {
	if len(f.siblings) > 0 {
		if all := f.opinions(opinion); len(all) > 0 {
			return trust(len(all)) * stats.Median(all)
		}
	}
	return 0
}

func (s sibling) owner() string { return cmp.Or(s.Owner, s.Author) }

func trust(organisations int) float64 { return float64(organisations) / (float64(organisations) + 0.5) }

// PeerWeights returns each peer organisation's share of the votes on how the job scales.
func (f *Forecaster) PeerWeights() map[string]float64 {
	names, weights := map[string]string{}, map[string]float64{}
	for _, s := range f.siblings {
		if slices.ContainsFunc(s.process.sites, func(x site) bool { return x.cores != s.process.sites[0].cores }) {
			names[s.owner()] = s.Organisation
		}
	}
	for owner, name := range names {
		if owner != "" {
			weights[name] += trust(len(names)) / float64(len(names))
		}
	}
	return weights
}

// prior returns the expected log runtime at a site, up to a constant. Related jobs vote on the
// change of size on the user's machine type, and then on the change of type at equal vCPUs.
func (f *Forecaster) prior(to site) float64 {
	if len(f.siblings) == 0 {
		return to.expected()
	}
	own := f.site(f.job.Own())
	resized := own.sized(to.cores)
	return to.expected() + f.vote(func(s sibling) (float64, bool) {
		if to.cores == 0 {
			return 0, false
		}
		// No record makes fewer workers seem faster, or a cliff arbitrarily steep.
		change, _, known := s.process.between(own, resized)
		return (min(max(genericSlope+change/to.cores, -3), 0) - genericSlope) * to.cores, known >= minKnown
	}) + f.vote(func(s sibling) (float64, bool) {
		change, _, known := s.process.between(resized, to)
		return min(max(change, -maxTypeEffect), maxTypeEffect), known >= minKnown
	})
}

// witnesses counts the organisations with a job that completed on a machine type and whose runs
// compare that with the user's own type.
func (f *Forecaster) witnesses(c model.Configuration) int {
	to := f.site(c)
	return len(f.opinions(func(s sibling) (float64, bool) {
		if !slices.ContainsFunc(s.points, func(p siblingPoint) bool { return !p.failed && p.machineType == c.MachineType }) {
			return 0, false
		}
		_, _, known := s.process.between(f.site(f.job.Own()).sized(to.cores), to)
		return 0, known >= minCompared
	}))
}

// FitsMemory reports whether there is evidence for less memory per vCPU: the job's logs show its
// peak, which [Job.checkMemory] then covers, or enough organisations have managed with as little
// per input byte.
func (f *Forecaster) FitsMemory(c model.Configuration) bool {
	if f.memory.Measured() {
		return true
	}
	const tolerance = 0.1
	to := f.site(c)
	return len(f.opinions(func(s sibling) (float64, bool) {
		return 0, f.job.Input() > 0 && s.Summary.InputBytes() > 0 && slices.ContainsFunc(s.points, func(p siblingPoint) bool {
			return !p.failed && p.memory <= to.memory+tolerance && p.memory-p.cores <= to.memory-to.cores+tolerance
		})
	})) >= memoryWitnesses
}

// cliff returns the additional log runtime and the risk of failure that related jobs met when
// their memory fell as it does from one configuration to the other.
func (f *Forecaster) cliff(from, to model.Configuration) (slowdown, risk float64) {
	if len(f.siblings) == 0 || slices.ContainsFunc(f.anchors, func(a *anchor) bool { return f.job.MemoryGiB(a.on) <= f.job.MemoryGiB(to) }) {
		return 0, 0
	}
	before, after := f.site(from).memory, f.site(to).memory
	nearest := func(points []siblingPoint, memory float64) siblingPoint {
		return seq.MinBy(points, func(p siblingPoint) float64 { return math.Abs(p.memory - memory) })
	}
	step := func(points []siblingPoint) (high, low siblingPoint, comparable bool) {
		high, low = nearest(points, before), nearest(points, after)
		return high, low, !high.failed && low.memory < high.memory && math.Abs(high.memory-before) <= math.Ln2
	}
	slowdown = f.vote(func(s sibling) (float64, bool) { // on one machine type, whose speed then cancels
		on := nearest(s.points, after).machineType
		high, low, ok := step(seq.Filter(s.points, func(p siblingPoint) bool { return p.machineType == on }))
		return min(low.logRuntime-high.logRuntime-(high.cores-low.cores), 2), ok && !low.failed
	})
	if slowdown < minCliff {
		slowdown = 0
	}
	return slowdown, f.vote(func(s sibling) (float64, bool) {
		_, low, ok := step(s.points)
		if low.failed {
			return siblingFailure, ok
		}
		return 0, ok
	})
}

// maxRelatedTypes bounds the machine types that are taken from related jobs.
const maxRelatedTypes = 16

// KnownTypes returns the machine types or executor shapes on which the job has completed, and those
// on which related jobs have most often.
func (f *Forecaster) KnownTypes() []string {
	uses := map[string]int{}
	for _, s := range f.siblings {
		for _, p := range s.points {
			if !p.failed {
				uses[p.machineType]++
			}
		}
	}
	related := slices.SortedFunc(maps.Keys(uses), func(a, b string) int { return cmp.Or(uses[a]-uses[b], cmp.Compare(a, b)) })
	return append(seq.Map(f.anchors, func(a *anchor) string { return a.on.MachineType }), seq.Last(related, maxRelatedTypes)...)
}

// Evidenced reports whether the job or related ones have run on a machine type. Jobs that share only
// a class with it may differ in any way, so those of one organisation are not enough.
func (f *Forecaster) Evidenced(c model.Configuration) bool {
	if slices.ContainsFunc(f.anchors, func(a *anchor) bool { return a.on.MachineType == c.MachineType }) {
		return true
	}
	n := f.witnesses(c)
	return n > 1 || n == 1 && !f.job.CoarselyLabelled()
}

// Organisations counts the other organisations whose records inform the job.
func (f *Forecaster) Organisations() int {
	return len(f.opinions(func(s sibling) (float64, bool) { return 0, s.Author != "" }))
}

// Cliff returns what related jobs met with as little memory per input byte as a configuration has.
func (f *Forecaster) Cliff(c model.Configuration) Cliff {
	switch slowdown, risk := f.cliff(f.nearest(c).on, c); {
	case risk > 0:
		return Failures
	case slowdown > 0:
		return Slowdowns
	}
	return NoCliff
}

// Cliff is what related jobs met with little memory.
type Cliff int

// The kinds of cliffs.
const (
	NoCliff Cliff = iota
	Slowdowns
	Failures
)

// Borrows reports whether other jobs inform the forecast for an untried configuration.
func (f *Forecaster) Borrows(c model.Configuration) bool {
	return f.Of(c).Source == FromGeneralModel || !f.HasStages() && len(f.siblings) > 0
}

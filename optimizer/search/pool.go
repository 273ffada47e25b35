package search

import (
	"cmp"
	"crypto/sha256"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
)

// These bound the time to fit a [Pool].
const (
	// MaxPooledJobs is the limit for all organisations together.
	MaxPooledJobs = 2048
	// MaxPooledJobsPerOwner is the limit for one organisation.
	MaxPooledJobsPerOwner = 16
)

// Omission says why a job with a pool's label is not part of it.
type Omission int

// The reasons.
const (
	// OneConfiguration jobs show no relative runtimes.
	OneConfiguration Omission = iota
	// OtherMachines jobs ran with accelerators while the pool is for machines without, or the reverse.
	OtherMachines
	// DistantInput jobs are separated from most others by a wide gap in input size.
	DistantInput
	// OverOwnerLimit jobs exceed [MaxPooledJobsPerOwner]. OverLimit jobs exceed [MaxPooledJobs], or a smaller
	// sample whose measurements they would only repeat.
	OverOwnerLimit
	OverLimit
	// NeverCompleted jobs may have a bug, so their failures say nothing about sizes.
	NeverCompleted
	omissions
)

// PooledJob is one job that a pool is based on.
type PooledJob struct {
	// Organisation is a display name, and Owner the organisation's identity; "" is one's own.
	Organisation, Owner string
	// InputBytes is 0 if it is unknown.
	InputBytes float64
	// Agreement is the probability that the job follows the same program as the others.
	Agreement float64
	// Workload is the job's pseudonym.
	Workload string
}

// Sources describes the jobs with a pool's label. It must not be modified.
type Sources struct {
	Jobs []PooledJob
	// Omitted counts the other jobs, by [Omission].
	Omitted [omissions]int
	// GPUs has the kinds on which Jobs have completed, by [KindOfGPU].
	GPUs map[string]MeasuredGPU
}

// Pool is the [ensemble.Pool] of the jobs with one framework and algorithm. It is immutable.
type Pool struct {
	model   *ensemble.Pool
	sources Sources
	// offered identifies the jobs that the model was given.
	offered []supportID
}

type supportID struct {
	author, pseudonym string
	topic             model.Topic
}

func (s *Support) id() supportID { return supportID{s.Author, s.Summary.Pseudonym, s.Summary.Topic} }

// NewPool fits a pool with the default constants for the style of the topic's framework. The supports must be
// of the topic's program, and their order has no effect.
func NewPool(topic model.Topic, supports []Support, accelerated bool) (*Pool, error) {
	return newPool(*ensemble.Default().FirstRun, poolKind{model.StyleOf(topic.Framework), model.IsFallbackAlgorithm(topic.Algorithm), accelerated}, supports)
}

// poolKind is what a pool depends on besides its jobs.
type poolKind struct {
	style                model.Style
	isClass, accelerated bool
}

// newPool fits a saturated sample of the jobs. If one of the sample disagrees, it fits them all, because users
// then need to know which others do.
func newPool(params ensemble.FirstRunParams, kind poolKind, supports []Support) (*Pool, error) {
	var unusable Sources
	usable := unusable.usable(Representative(supports), kind.accelerated)
	limit := sufficientJobs(usable)
	sample, err := fitPool(params, kind, usable, limit, unusable)
	disagrees := func(j PooledJob) bool { return !ensemble.Agrees(j.Agreement) }
	if err != nil || limit == MaxPooledJobs || !slices.ContainsFunc(sample.sources.Jobs, disagrees) {
		return sample, err
	}
	return fitPool(params, kind, usable, MaxPooledJobs, unusable)
}

// fitPool fits the first usable jobs, up to a limit.
func fitPool(params ensemble.FirstRunParams, kind poolKind, usable []Support, limit int, unusable Sources) (_ *Pool, err error) {
	p, taken := &Pool{sources: unusable}, map[string]int{}
	var related []ensemble.RelatedJob
	var names []string
	usual := usualInputs(usable)
	for _, s := range usable {
		switch {
		case !usual.admits(s.Summary.InputBytes()):
			p.sources.Omitted[DistantInput]++
		case taken[s.OwnerID()] == MaxPooledJobsPerOwner:
			p.sources.Omitted[OverOwnerLimit]++
		case len(related) == limit:
			p.sources.Omitted[OverLimit]++
		default:
			taken[s.OwnerID()]++
			p.offered, names = append(p.offered, s.id()), append(names, s.Organisation)
			related = append(related, ensemble.RelatedJob{Owner: s.OwnerID(), Summary: s.Summary})
		}
	}
	params.Style = kind.style
	p.model, err = ensemble.NewPool(params, ensemble.PoolOptions{Class: kind.isClass, Accelerated: kind.accelerated, Processor: Processor}, related)
	if err != nil {
		return nil, err
	}
	var contributors []*ensemble.RelatedJob
	for _, c := range p.model.Contributors() {
		job := &related[c.Related]
		contributors = append(contributors, job)
		p.sources.Jobs = append(p.sources.Jobs, PooledJob{names[c.Related], job.Owner, job.Summary.InputBytes(), c.Agreement, job.Summary.Pseudonym})
	}
	if kind.accelerated {
		p.sources.GPUs = measuredGPUs(contributors)
	}
	p.sources.Omitted[OneConfiguration] += len(related) - len(p.sources.Jobs) // the others were stopped runs
	return p, nil
}

// usable returns the valid supports that compare configurations of one kind, and counts the others.
func (sources *Sources) usable(supports []Support, accelerated bool) (kept []Support) {
	for _, s := range supports {
		switch {
		case s.Summary.Validate() != nil:
		case len(s.Summary.Points) < 2:
			sources.Omitted[OneConfiguration]++
		case !slices.ContainsFunc(s.Summary.Points, func(p model.Point) bool { return p.OK > 0 }):
			sources.Omitted[NeverCompleted]++
		case countOfKind(s.Summary.Points, accelerated) < 2:
			sources.Omitted[OtherMachines]++
		default:
			kept = append(kept, s)
		}
	}
	return kept
}

func countOfKind(points []model.Point, accelerated bool) (n int) {
	for i := range points {
		if points[i].Resources.MayBeOfKind(accelerated) {
			n++
		}
	}
	return n
}

// weights converts a forecast's credits to weights of a problem's supports. The jobs that are not among
// those share one weight.
func (p *Pool) weights(credits []ensemble.Credit, supports []Support) (out []Weight) {
	indices, shares, rest := map[supportID]int{}, make([]float64, len(supports)), 0.0
	for i := range slices.Backward(supports) {
		indices[supports[i].id()] = i
	}
	for _, c := range credits {
		if i, listed := indices[p.offered[c.Related]]; listed {
			shares[i] += c.Share
		} else {
			rest += c.Share
		}
	}
	for i, share := range shares {
		if share > 0 {
			out = append(out, Weight{Support: i, Share: share})
		}
	}
	if rest > 0 {
		out = append(out, Weight{Support: OtherPooledJobs, Share: rest})
	}
	return out
}

// SameLabel reports whether the support has a topic's framework and algorithm, even if that is only a class.
func (s *Support) SameLabel(t model.Topic) bool {
	match := s.match(t)
	return match.Framework && match.Algorithm
}

// MostlyAccelerated reports which kind of machine a problem's pool is for.
func (p *Problem) MostlyAccelerated() bool { return ensemble.MostlyAccelerated(p.clusters()) }

func (p *Problem) clusters() []ensemble.Cluster {
	out := make([]ensemble.Cluster, len(p.Candidates))
	for i, c := range p.Candidates {
		out[i] = ensemble.Cluster{Configuration: c.Configuration, Resources: c.Resources}
	}
	return out
}

// poolOf returns the problem's pool, or else fits one to its supports with the same label. Under the label
// of a class, the job's own runs on other data are better evidence than any pool of the class.
func (m *Evidence) poolOf(p *Problem) (*Pool, error) {
	isClass := model.IsFallbackAlgorithm(p.Topic.Algorithm)
	supports := slices.DeleteFunc(slices.Clone(p.Supports), func(s Support) bool { return !s.SameLabel(p.Topic) || s.Author == PredictionAuthor })
	showsOwnScaling := func(s Support) bool { return s.SameJob && len(s.Summary.Points) > 1 }
	if isClass && slices.ContainsFunc(supports, showsOwnScaling) {
		isClass, supports = false, slices.DeleteFunc(supports, func(s Support) bool { return !s.SameJob })
	} else if p.Pool != nil {
		return p.Pool, nil
	}
	kind := poolKind{cmp.Or(p.Style, model.StyleOf(p.Topic.Framework)), isClass, p.MostlyAccelerated()}
	return m.pools.get(poolKey{Digest(supports), kind}, func() func() (*Pool, error) {
		pool, err := newPool(*m.params.FirstRun, kind, supports)
		return func() (*Pool, error) { return pool, err }
	})()
}

// addPool gives an ensemble what the pool expects of the candidates and of the other configurations with runs.
// The supports with the pool's label are credited.
func (m *Evidence) addPool(s *state, config *ensembleConfig) error {
	p := s.problem
	var origin []int
	for k, i := range config.supports {
		if support := &p.Supports[i]; support.SameLabel(p.Topic) && support.Author != PredictionAuthor {
			origin = append(origin, k)
		}
	}
	if m.params.FirstRun == nil || len(origin) == 0 {
		return nil
	}
	pool, err := m.poolOf(p)
	if err != nil {
		return err
	}
	clusters := p.clusters()
	for i := range s.history.points {
		if pt := &s.history.points[i]; pt.candidate < 0 {
			clusters = append(clusters, ensemble.Cluster{Configuration: pt.configuration, Resources: pt.resources})
		}
	}
	config.Pooled = pool.model.Hypothesis(p.InputBytes, clusters)
	if config.Pooled != nil {
		config.Pooled.Origin = origin
	}
	return nil
}

// poolKey identifies what a pool was fitted from.
type poolKey struct {
	supports [sha256.Size]byte
	kind     poolKind
}

// Digest hashes all that a pool uses of some supports, in their order.
func Digest(supports []Support) [sha256.Size]byte {
	var b []byte
	for i := range supports {
		s := &supports[i].Summary
		b = appendNames(b, supports[i].Author, supports[i].Owner, supports[i].Organisation, s.Pseudonym, s.Topic.String())
		b = appendNumbers(b, float64(s.InputSizeLog2), s.ExactInputBytes, s.NoiseScale, float64(len(s.Points)))
		for _, q := range s.Points {
			b = appendNames(b, q.Configuration.MachineType, q.Resources.GPUModel)
			b = appendNumbers(b, float64(q.Configuration.ScaleOut), q.Resources.VCPUs, q.Resources.MemoryGiB, flag(q.Resources.Accelerated))
			b = appendNumbers(b, float64(q.Resources.Accelerators), flag(q.Resources.AcceleratorsUnknown))
			b = appendNumbers(b, q.LogRuntime, float64(q.OK), float64(q.Failed), float64(q.Timeout))
		}
	}
	return sha256.Sum256(b)
}

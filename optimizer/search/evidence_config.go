package search

import (
	"cmp"
	"math"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
)

const (
	// defaultCurveSD is the error of a [Curve] that states none.
	defaultCurveSD = 0.1
	// maxSiblingPoints and maxOtherPoints bound the configurations used of a support with
	// the target's algorithm, and with another. The work grows with their cube.
	maxSiblingPoints, maxOtherPoints = 128, 32
)

// ensembleConfig is what an ensemble is built from, with the supports that were
// usable, as indices into Problem.Supports.
type ensembleConfig struct {
	ensemble.Config
	supports []int
}

func (m *Evidence) config(s *state) *ensembleConfig {
	p := s.problem
	c := &ensembleConfig{Config: ensemble.Config{InputBytes: p.InputBytes, LevelMean: s.logTarget}}
	if math.IsInf(s.logTarget, 1) {
		c.LevelMean, c.LevelSD = defaultLogRuntime, freeLevelSD
		if len(s.history.points) > 0 {
			c.LevelMean = s.history.points[0].logRuntime
		}
	}
	switch {
	case p.LevelSD > 0 && p.LevelDoubt > 0:
		c.Borrowed = &ensemble.Level{Mean: p.LevelMean, SD: p.LevelSD, Share: 1 - p.LevelDoubt}
	case p.LevelSD > 0:
		c.LevelMean, c.LevelSD = p.LevelMean, p.LevelSD
	}
	if p.Curve != nil {
		c.Curve = &ensemble.Curve{SlopeSD: cmp.Or(p.Curve.SlopeSD, defaultCurveSD)}
	}
	enc := newEncoder(p.Candidates)
	add := func(to *[]ensemble.Point, at model.Configuration, r model.Resources) {
		*to = append(*to, enc.point(at, r))
		if p.Curve != nil {
			c.Curve.LogRuntime = append(c.Curve.LogRuntime, p.Curve.LogRuntime(at, r))
		}
	}
	c.Candidates = make([]ensemble.Point, 0, len(p.Candidates))
	for i := range p.Candidates {
		add(&c.Candidates, p.Candidates[i].Configuration, p.Candidates[i].Resources)
	}
	for i := range s.history.points {
		if pt := &s.history.points[i]; pt.candidate < 0 {
			add(&c.Outside, pt.configuration, pt.resources)
		}
	}
	for i := range p.Supports {
		if len(c.Supports) == MaxEvidenceSupports {
			break
		}
		t, ok := supportTrace(&p.Supports[i], p.Topic, m.params.NoiseSD, enc)
		if ok && m.params.Uses(t.Class) {
			c.Supports, c.supports = append(c.Supports, t), append(c.supports, i)
		}
	}
	return c
}

// withoutBroken leaves out the supports with which no ensemble can be built.
func (m *Evidence) withoutBroken(c *ensembleConfig) *ensembleConfig {
	out := &ensembleConfig{Config: c.Config}
	out.Supports, out.Pooled = nil, nil
	for i, t := range c.Supports {
		alone := out.Config
		alone.Supports = []ensemble.Trace{t}
		if _, err := ensemble.New(m.params, alone); err == nil {
			out.Supports, out.supports = append(out.Supports, t), append(out.supports, c.supports[i])
		}
	}
	return out
}

// LabelMatch says whether a support has a target's framework, and whether it has its algorithm.
type LabelMatch struct {
	Target               model.Topic
	Framework, Algorithm bool
}

func (s *Support) match(t model.Topic) LabelMatch {
	if s.Match != nil && s.Match.Target == t {
		return *s.Match
	}
	return LabelMatch{t, s.Summary.Topic.Framework == t.Framework, s.Summary.Topic.Algorithm == t.Algorithm}
}

// SameProgram reports whether the support is known to run the program of a topic: it is of the
// same job, or has the same framework and algorithm. A fallback label names no algorithm.
func (s *Support) SameProgram(t model.Topic) bool { return classOf(s, t) == ensemble.Same }

// classOf says how alike a support and a topic are. Infrastructure does not count: what a
// configuration is made of is in its features.
func classOf(s *Support, t model.Topic) ensemble.Class {
	match := s.match(t)
	framework := match.Framework
	algorithm := match.Algorithm && (s.SameJob || !model.IsFallbackAlgorithm(t.Algorithm))
	switch {
	case framework && algorithm:
		return ensemble.Same
	case framework || algorithm:
		return ensemble.Related
	}
	return ensemble.Unrelated
}

// supportTrace reads a summary as a trace. It is false where the summary is
// invalid or has runtimes on fewer than two configurations: such a support is ignored, since one bad record of
// a peer must not stop a search.
//
// A pseudonym tells workloads of one author apart: another author that uses it
// speaks of a workload of its own.
func supportTrace(support *Support, target model.Topic, noiseSD float64, enc *encoder) (ensemble.Trace, bool) {
	s := &support.Summary
	if s.Validate() != nil {
		return ensemble.Trace{}, false
	}
	t := ensemble.Trace{Class: classOf(support, target), Workload: support.Author + "/" + s.Pseudonym, Centred: !s.Absolute}
	t.InputBytes, t.Owner = s.InputBytes(), support.OwnerID()
	points := model.Runtimes(s.Points)
	measured, limit := len(points), maxOtherPoints
	if t.Class == ensemble.Same {
		limit = maxSiblingPoints
	}
	limit = min(limit, measured)
	t.Points, t.Bound = make([]ensemble.Point, 0, limit), make([]bool, 0, limit)
	t.LogRuntime, t.NoiseVar = make([]float64, 0, limit), make([]float64, 0, limit)
	// Laplace noise of scale b has variance 2 b^2.
	variance := noiseSD*noiseSD + 2*s.NoiseScale*s.NoiseScale
	seen := 0
	for _, q := range points {
		if seen++; seen*limit/measured == len(t.Points) { // thinned evenly
			continue
		}
		t.Points = append(t.Points, enc.point(q.Configuration, q.Resources))
		t.LogRuntime = append(t.LogRuntime, q.LogRuntime+s.Level)
		t.NoiseVar = append(t.NoiseVar, variance)
		t.Bound = append(t.Bound, q.Outcome() == model.Timeout)
	}
	return t, len(t.Points) > 1
}

// measuredConfigurations counts the points of a summary that have a runtime.
func measuredConfigurations(s *model.Summary) int {
	n := 0
	for i := range s.Points {
		if s.Points[i].Observed() {
			n++
		}
	}
	return n
}

// OwnerID identifies the organisation behind a support; "" is one's own.
func (s *Support) OwnerID() string { return cmp.Or(s.Owner, s.Author) }

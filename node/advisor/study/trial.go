package study

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
)

// Trial is the next run of a study.
type Trial struct {
	Size model.Configuration
	// Stop is true if no open size can change the result. Size is then the one that adds most to the curve.
	Stop bool
	// Reason is a clause for users.
	Reason string
}

// Next chooses among at least one open size, which are sorted from the smallest. claimed are the sizes on which
// a run is under way. The smallest size comes first, because efficiency is relative to it.
func (s Study) Next(open, claimed []model.Configuration) Trial {
	if lacksReference := !s.HasResult() || open[0].ScaleOut < s.Curve[0].Nodes; lacksReference {
		return Trial{Size: open[0], Reason: "speed-up and efficiency are relative to the smallest size"}
	}
	isIn := func(sizes []model.Configuration) func(Size) bool {
		return func(size Size) bool { return slices.Contains(sizes, s.configuration(size)) }
	}
	s.undecided = s.undecided.where(isIn(slices.Concat(open, claimed)))
	switch choices := s.nearby().where(isIn(open)); {
	case len(s.undecided) == 0:
		return Trial{Size: s.leastCovered(open, claimed), Stop: true, Reason: s.conclusion()}
	case len(choices) == 0:
		return Trial{Size: open[0], Stop: true, Reason: "the nearest sizes that could be the answer are claimed or unavailable"}
	case s.doubtsBound:
		c := s.configuration(s.witness(choices))
		return Trial{Size: c, Reason: fmt.Sprintf("the run on %s may be an exception, so %s tests whether the job scales further", s.configuration(s.above[0]), c)}
	default:
		c := s.configuration(s.mostDecisive(choices))
		return Trial{Size: c, Reason: fmt.Sprintf("%s may also have a parallel efficiency of at least %s", c, report.Percent(s.minEfficiency))}
	}
}

// mostDecisive returns the largest size that is expected to reach the minimum, or else the smallest. Below a
// size that did not complete, it goes at most halfway, since no curve says where failures begin.
func (s Study) mostDecisive(choices Curve) Size {
	if len(s.above) > 0 && s.above[0].Runs == 0 {
		choices = choices[:(len(choices)+1)/2]
	}
	for _, size := range slices.Backward(choices) {
		startsCurve := !s.OwnCurve && size.Nodes <= secondGrowth*s.result.Nodes
		if s.reaches(size) || startsCurve {
			return size
		}
	}
	return choices[0]
}

// witness returns the size that tests a doubtful bound: a power of two, which suits most programs, if one is
// expected to reach the minimum, and otherwise the nearest.
func (s Study) witness(choices Curve) Size {
	for _, size := range choices {
		isPowerOfTwo := size.Nodes&(size.Nodes-1) == 0
		if isPowerOfTwo && (s.reaches(size) || !s.OwnCurve) {
			return size
		}
	}
	return choices[0]
}

// leastCovered returns the open size with the largest ratio of nodes to the nearest one that is tried or claimed.
// It is within the limit on a step, or else the smallest.
func (s Study) leastCovered(open, claimed []model.Configuration) model.Configuration {
	isCovered := func(size Size) bool { return size.Runs > 0 || slices.Contains(claimed, s.configuration(size)) }
	covered := slices.Concat(s.Curve.where(isCovered), s.above)
	distance := func(c model.Configuration) float64 {
		nearest := math.Inf(1)
		for _, size := range covered {
			nearest = min(nearest, math.Abs(math.Log(float64(c.ScaleOut)/float64(size.Nodes))))
		}
		return nearest
	}
	near := slices.DeleteFunc(slices.Clone(open), func(c model.Configuration) bool { return c != open[0] && c.ScaleOut > MaxGrowth*s.result.Nodes })
	return slices.MaxFunc(near, func(a, b model.Configuration) int { return cmp.Compare(distance(a), distance(b)) })
}

// conclusion says why no untried size can be the answer.
func (s Study) conclusion() string {
	text := fmt.Sprintf("%s is the largest size with a parallel efficiency of at least %s", s.Result(), report.Percent(s.minEfficiency))
	if len(s.above) == 0 {
		return text + ", and no larger candidate is left; to see how much further the job scales, list larger ones with --nodes"
	}
	bound := s.above[0]
	if bound.Runs == 0 {
		return fmt.Sprintf("%s; the job did not complete on %s", text, s.configuration(bound))
	}
	text = fmt.Sprintf("%s; %s has %s", text, s.configuration(bound), report.Efficiency(s.efficiency(bound), s.minEfficiency))
	if hasGap := bound.Nodes > s.result.Nodes+1; hasGap { // a size that is no candidate may reach the minimum too
		text += ", and no size between them is measured"
	}
	return text
}

// Stake says what depends on the trial on a size, or returns "" if nothing does. The study must have a result.
func (s Study) Stake(c model.Configuration) string {
	switch isBound := len(s.above) > 0 && c == s.configuration(s.above[0]); {
	case isBound || c == s.Result():
		return "it decides the result"
	case c == s.configuration(s.Curve[0]):
		return "efficiency is measured against it"
	}
	return ""
}

// Package margin finds the measured sizes that decide a search's result, and says whether the noise between runs
// could change it. It compares only runs, never forecasts, and has no I/O and no messages.
package margin

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
)

const (
	// priorNoise is the standard deviation of a size's log runtime that the job model assumes too. Repeats outweigh
	// it quickly, because most real jobs have far less: it counts as priorWeight of them.
	priorNoise, priorWeight = 0.06, 2
	// z gives 90% intervals.
	z = 1.645
	// Nearly every result has some size near its limit, so an interval must reach clearly across that: by 7.5 points
	// of efficiency, by 5% of a runtime limit, or by a tenth of the objective.
	efficiencySlack, limitSlack, objectiveSlack = 0.075, 1.05, 1.1
)

// Size is a configuration with at least one completed run.
type Size struct {
	model.Configuration
	Seconds []float64
	// Objectives are those of its median run, and LimitSeconds is the longest runtime that the goal allows, or +Inf.
	// A study needs neither.
	Objectives   []float64
	LimitSeconds float64
}

func (s Size) median() float64 { return stats.Median(s.Seconds) }

func (s Size) lateness() float64 { return s.median() / s.LimitSeconds }

// Kind is the quantity that a [CloseCall] is about.
type Kind int

// The kinds.
const (
	// Efficiency is the size's parallel efficiency.
	Efficiency Kind = iota
	// Limit is its typical runtime in seconds.
	Limit
	// Objective is its first objective divided by that of the result.
	Objective
	// Front is the objective in which it compares best with a size of the Pareto front, divided by that size's.
	Front
)

// CloseCall is a size whose 90% interval allows another result.
type CloseCall struct {
	Kind      Kind
	Size      model.Configuration
	Low, High float64
	// Rival and Objective, an index into [Size.Objectives], are set if the interval is that of a ratio.
	Rival     model.Configuration
	Objective int
}

// Margin is how a result was decided.
type Margin struct {
	// Deciding are the sizes whose repeats would test the result. They include those of the close calls.
	Deciding   []model.Configuration
	CloseCalls []CloseCall
}

func (m *Margin) addDeciding(c model.Configuration) {
	if !slices.Contains(m.Deciding, c) {
		m.Deciding = append(m.Deciding, c)
	}
}

func (m *Margin) addCloseCall(c CloseCall) {
	m.addDeciding(c.Size)
	if !slices.Contains(m.CloseCalls, c) {
		m.CloseCalls = append(m.CloseCalls, c)
	}
}

// noise is the standard deviation of a log runtime.
type noise float64

// noiseOf pools the prior with the repeats of all sizes.
func noiseOf(sizes []Size) noise {
	squares, freedom := priorWeight*priorNoise*priorNoise, priorWeight
	for _, s := range sizes {
		mean := 0.0
		for _, seconds := range s.Seconds {
			mean += math.Log(seconds) / float64(len(s.Seconds))
		}
		for _, seconds := range s.Seconds {
			deviation := math.Log(seconds) - mean
			squares += deviation * deviation
		}
		freedom += len(s.Seconds) - 1
	}
	return noise(math.Sqrt(squares / float64(freedom)))
}

// around returns the interval of a value that is proportional to one size's runtime, or to the ratio of two.
func (n noise) around(value float64, sizes ...Size) (low, high float64) {
	variance := 0.0
	for _, s := range sizes {
		variance += float64(n*n) / float64(len(s.Seconds))
	}
	width := math.Exp(z * math.Sqrt(variance))
	return value / width, value * width
}

// OfStudy judges the largest size with a minimum efficiency. The sizes are sorted from the reference, and result is
// an index into them. The reference, the result and the next size always decide.
func OfStudy(sizes []Size, result int, minEfficiency float64) (m Margin) {
	reference, spread := sizes[0], noiseOf(sizes)
	m.addDeciding(reference.Configuration)
	for i := max(result, 1); i < len(sizes); i++ {
		s := sizes[i]
		if i <= result+1 {
			m.addDeciding(s.Configuration)
		}
		efficiency := reference.median() * float64(reference.ScaleOut) / (s.median() * float64(s.ScaleOut))
		low, high := spread.around(efficiency, reference, s)
		mayFallShort := i == result && low < minEfficiency-efficiencySlack
		// This side has no slack: a size that falls short by chance ends the study, and may hide far faster ones.
		mayReach := i > result && high > minEfficiency
		if mayFallShort || mayReach {
			m.addCloseCall(CloseCall{Kind: Efficiency, Size: s.Configuration, Low: low, High: high})
		}
	}
	return m
}

// OfSearch judges the size with the lowest first objective within its limit. result is an index into the sizes, or -1 if
// none has met its limit. The result, the runner-up, and the better size that misses its limit by the least always decide.
func OfSearch(sizes []Size, result int) (m Margin) {
	spread := noiseOf(sizes)
	best := Size{Objectives: []float64{math.Inf(1)}}
	if result >= 0 {
		best = sizes[result]
		m.addDeciding(best.Configuration)
		if call, isClose := spread.mayBeLate(best); isClose {
			m.addCloseCall(call)
		}
	}
	var rivals, late []Size
	for i, s := range sizes {
		switch {
		case i == result:
		case s.lateness() <= 1 && result >= 0:
			rivals = append(rivals, s)
		case s.Objectives[0] < best.Objectives[0]:
			late = append(late, s)
		}
	}
	slices.SortStableFunc(rivals, func(a, b Size) int { return cmp.Compare(a.Objectives[0], b.Objectives[0]) })
	for rank, s := range rivals {
		if call := spread.ratio(Objective, s, best, 0); call.mayWin() {
			m.addCloseCall(call)
		} else if rank == 0 {
			m.addDeciding(s.Configuration)
		}
	}
	slices.SortStableFunc(late, func(a, b Size) int { return cmp.Compare(a.lateness(), b.lateness()) })
	for rank, s := range late {
		if call, isClose := spread.mayBeTimely(s); isClose {
			m.addCloseCall(call)
		} else if rank == 0 {
			m.addDeciding(s.Configuration)
		}
	}
	return m
}

// mayBeLate reports whether a size that is thought to meet its limit may clearly miss it.
func (n noise) mayBeLate(s Size) (_ CloseCall, isClose bool) {
	call := n.runtime(s)
	return call, call.High > limitSlack*s.LimitSeconds
}

// mayBeTimely reports whether a size that is thought to miss its limit may clearly meet it.
func (n noise) mayBeTimely(s Size) (_ CloseCall, isClose bool) {
	call := n.runtime(s)
	return call, call.Low < s.LimitSeconds/limitSlack && call.High > s.LimitSeconds
}

func (n noise) runtime(s Size) CloseCall {
	low, high := n.around(s.median(), s)
	return CloseCall{Kind: Limit, Size: s.Configuration, Low: low, High: high}
}

// ratio returns the interval of one of a size's objectives, divided by that of a rival.
func (n noise) ratio(kind Kind, s, rival Size, objective int) CloseCall {
	low, high := n.around(s.Objectives[objective]/rival.Objectives[objective], s, rival)
	return CloseCall{Kind: kind, Size: s.Configuration, Low: low, High: high, Rival: rival.Configuration, Objective: objective}
}

// mayWin reports whether the size of a ratio, which has lost, may be clearly better than its rival. One that is surely
// better has lost for another reason than noise, such as its risk of being late.
func (c CloseCall) mayWin() bool { return c.Low < 1/objectiveSlack && c.High > 1 }

// mayLose reports whether the size of a ratio may be clearly worse than its rival.
func (c CloseCall) mayLose() bool { return c.High > objectiveSlack }

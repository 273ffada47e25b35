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
	// Objective is that of its median run, and LimitSeconds the longest runtime that the goal allows, or +Inf.
	// A study needs neither.
	Objective, LimitSeconds float64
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
	// Objective is its objective divided by that of the result.
	Objective
)

// CloseCall is a size whose 90% interval allows another result.
type CloseCall struct {
	Kind      Kind
	Size      model.Configuration
	Low, High float64
}

// Margin is how a result was decided.
type Margin struct {
	// Deciding are the sizes whose repeats would test the result. They include those of the close calls.
	Deciding   []model.Configuration
	CloseCalls []CloseCall
}

func (m *Margin) addDeciding(s Size) {
	if !slices.Contains(m.Deciding, s.Configuration) {
		m.Deciding = append(m.Deciding, s.Configuration)
	}
}

func (m *Margin) addCloseCall(kind Kind, s Size, low, high float64) {
	m.addDeciding(s)
	m.CloseCalls = append(m.CloseCalls, CloseCall{kind, s.Configuration, low, high})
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
	m.addDeciding(reference)
	for i := max(result, 1); i < len(sizes); i++ {
		s := sizes[i]
		if i <= result+1 {
			m.addDeciding(s)
		}
		efficiency := reference.median() * float64(reference.ScaleOut) / (s.median() * float64(s.ScaleOut))
		low, high := spread.around(efficiency, reference, s)
		mayFallShort := i == result && low < minEfficiency-efficiencySlack
		// This side has no slack: a size that falls short by chance ends the study, and may hide far faster ones.
		mayReach := i > result && high > minEfficiency
		if mayFallShort || mayReach {
			m.addCloseCall(Efficiency, s, low, high)
		}
	}
	return m
}

// OfSearch judges the size with the lowest objective within its limit. result is an index into the sizes, or -1 if none
// has met its limit. The result, the runner-up, and the better size that misses its limit by the least always decide.
func OfSearch(sizes []Size, result int) (m Margin) {
	spread := noiseOf(sizes)
	best := Size{Objective: math.Inf(1)}
	if result >= 0 {
		best = sizes[result]
		m.addDeciding(best)
		if low, high := spread.around(best.median(), best); high > limitSlack*best.LimitSeconds {
			m.addCloseCall(Limit, best, low, high)
		}
	}
	var rivals, late []Size
	for i, s := range sizes {
		switch {
		case i == result:
		case s.lateness() <= 1 && result >= 0:
			rivals = append(rivals, s)
		case s.Objective < best.Objective:
			late = append(late, s)
		}
	}
	slices.SortStableFunc(rivals, func(a, b Size) int { return cmp.Compare(a.Objective, b.Objective) })
	for rank, s := range rivals {
		// A rival that is surely better has lost for another reason, such as its risk of being late.
		if low, high := spread.around(s.Objective/best.Objective, s, best); low < 1/objectiveSlack && high > 1 {
			m.addCloseCall(Objective, s, low, high)
		} else if rank == 0 {
			m.addDeciding(s)
		}
	}
	slices.SortStableFunc(late, func(a, b Size) int { return cmp.Compare(a.lateness(), b.lateness()) })
	for rank, s := range late {
		if low, high := spread.around(s.median(), s); low < s.LimitSeconds/limitSlack && high > s.LimitSeconds {
			m.addCloseCall(Limit, s, low, high)
		} else if rank == 0 {
			m.addDeciding(s)
		}
	}
	return m
}

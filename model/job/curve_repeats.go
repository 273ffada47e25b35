package job

import (
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
)

// The filter can mistake a change of the job for the effect of a configuration, and the reverse. A measured curve
// therefore takes its changes only from repeats: runs of the same work on the same configuration.

const (
	// minRepeats is the number of repeats from which their noise and their drift are estimated.
	minRepeats = 8
	// clearStep is the difference in ln(runtime) from which a few runs can show a change: 27%.
	clearStep = changeThreshold * priorNoise
	// longestSpell is how far from a single slow run others may have been slow for the same reason.
	longestSpell = 21 * 24 * time.Hour
)

// repeatsIn groups the completed runs that should take equally long after their conversion.
func repeatsIn(runs []*measurement) [][]*measurement {
	completed := slices.DeleteFunc(slices.Clone(runs), func(r *measurement) bool { return r.Outcome != model.OK })
	// A benchmark's input is compared only with itself, and any other with those of the same power of two.
	classOf := map[float64]float64{}
	for _, ofInput := range groupBy(completed, (*measurement).input) {
		input := ofInput[0].work.inputBytes
		classOf[input] = input
		if len(groupBy(ofInput, (*measurement).size)) < benchmarkSizes {
			classOf[input] = math.Exp2(math.Round(math.Log2(input)))
		}
	}
	type key struct {
		size     model.Configuration
		settings string
		input    float64
	}
	return groupBy(completed, func(r *measurement) key { return key{r.Configuration, r.work.settings, classOf[r.work.inputBytes]} })
}

// smallestStep returns the difference in ln(runtime) that noise does not explain.
func smallestStep(repeats [][]*measurement) float64 {
	var differences []float64
	for _, runs := range repeats {
		for i, r := range runs[1:] {
			if r.Start.After(runs[i].Start) {
				differences = append(differences, math.Abs(r.converted-runs[i].converted))
			}
		}
	}
	if len(differences) < minRepeats {
		return clearStep
	}
	// The median difference of two normal values is 0.95 standard deviations.
	return max(changeThreshold*stats.Median(differences), minChange)
}

// stretch is consecutive repeats at one speed.
type stretch []*measurement

func (s stretch) last() *measurement { return s[len(s)-1] }

func (s stretch) count(matches func(*measurement) bool) (n int) {
	for _, r := range s {
		if matches(r) {
			n++
		}
	}
	return n
}

// occasions is like [stretch.count], but counts consecutive runs once.
func (s stretch) occasions(matches func(*measurement) bool) (n int) {
	for i, r := range s {
		if matches(r) && (i == 0 || !matches(s[i-1])) {
			n++
		}
	}
	return n
}

func (s stretch) level() float64 {
	logs := make([]float64, len(s))
	for i, r := range s {
		logs[i] = r.converted
	}
	return stats.Median(logs)
}

// removeDrift takes a steady trend out of the runs, if the stretches show it clearly and it adds up to a change.
func removeDrift(runs []*measurement, stretches []stretch) {
	if !canShowDrift(runs, stretches) {
		return
	}
	repeats, hours := 0, hoursOf(runs)
	// These are the sums of a least-squares line with one slope, and an intercept for each stretch.
	var xx, xy, yy float64
	for _, s := range stretches {
		var meanHour, meanLog float64
		for _, r := range s {
			meanHour += hours[r.index] / float64(len(s))
			meanLog += r.converted / float64(len(s))
		}
		for _, r := range s {
			x, y := hours[r.index]-meanHour, r.converted-meanLog
			xx, xy, yy = xx+x*x, xy+x*y, yy+y*y
		}
		if s.last().Start.After(s[0].Start) {
			repeats += len(s) - 1
		}
	}
	if repeats < minRepeats || xx == 0 {
		return
	}
	slope := xy / xx
	slopeError := math.Sqrt(max(yy-slope*xy, 0) / float64(repeats-1) / xx)
	isClear := math.Abs(slope) > changeThreshold*slopeError
	if !isClear || math.Abs(slope)*hours[len(runs)-1] < minChange {
		return
	}
	for i, r := range runs {
		r.measured -= slope * hours[i]
		r.converted -= slope * hours[i]
	}
}

// canShowDrift reports whether some stretch reaches over enough runs and time to speak for all. The repeats in each cell of a
// benchmark may have a trend of their own, such as a cache that warms up, which begins again in the next cell.
func canShowDrift(runs []*measurement, stretches []stretch) bool {
	const maxExtrapolation, minSpan = 20, 24 * time.Hour
	return slices.ContainsFunc(stretches, func(s stretch) bool {
		reach := s.last().index - s[0].index + 1
		return reach > briefStay && reach*maxExtrapolation >= len(runs) && s.last().Start.Sub(s[0].Start) >= minSpan
	})
}

// hoursOf returns each run's time since the first. A long pause counts as a usual one, since nothing shows a trend in it.
func hoursOf(runs []*measurement) []float64 {
	pauses := make([]float64, len(runs))
	for i := 1; i < len(runs); i++ {
		pauses[i] = runs[i].Start.Sub(runs[i-1].Start).Hours()
	}
	usual, hours := stats.Median(pauses), make([]float64, len(runs))
	for i := 1; i < len(runs); i++ {
		hours[i] = hours[i-1] + min(pauses[i], usual)
	}
	return hours
}

// window is the time between two runs in which the job's speed has changed.
type window struct {
	from, to *measurement
	isSlower bool
}

// mayBeSame reports whether one change can explain two windows.
func (w window) mayBeSame(o window) bool {
	return w.isSlower == o.isSlower && w.from.index < o.to.index && o.from.index < w.to.index
}

// narrowed returns one window for each change, narrowed by all windows that show it.
func narrowed(all []window) (windows []window) {
	byWidth := func(a, b window) int { return (a.to.index - a.from.index) - (b.to.index - b.from.index) }
	for _, seen := range slices.SortedStableFunc(slices.Values(all), byWidth) {
		i := slices.IndexFunc(windows, seen.mayBeSame)
		if i < 0 {
			windows = append(windows, seen)
			continue
		}
		w := &windows[i]
		if seen.from.index > w.from.index {
			w.from = seen.from
		}
		if seen.to.index < w.to.index {
			w.to = seen.to
		}
	}
	return windows
}

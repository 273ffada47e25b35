package job

import (
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
)

// This file has the periods of release 0.12.0, and must not change. Nothing is published from them. That release held
// jobs for doubts about its curve without storing that, so only the same curve shows which holds an upgrade must keep.

// FormerCurve is [Model.Measure] as release 0.12.0 computed it. It takes a weekend or an odd night for a change
// of the job, and serves only to find the doubts of that release.
func (m *Model) FormerCurve(inputBytes float64) map[model.Configuration]float64 {
	runs := m.measurements(inputBytes)
	if len(runs) == 0 {
		return nil
	}
	runs = withoutWeakBounds(inFormerPeriods(runs))
	return m.join(runs, seriesOf(runs, asMeasured), inputBytes)
}

// recentRepeats is the number of earlier repeats with which a run is compared.
const recentRepeats = 5

// inFormerPeriods cuts the history wherever the speed may have changed, and then reunites the pieces in which a repeat
// took equally long. It drops the runs of slow spells, but at least one run remains.
func inFormerPeriods(runs []*measurement) []*measurement {
	repeats := repeatsIn(runs)
	threshold := smallestStep(repeats)
	removeDrift(runs, slices.Concat(tracksOf(repeats, threshold)...))
	tracks := tracksOf(repeats, threshold)
	steps := stepsOf(tracks)
	if len(steps) == 0 {
		return runs
	}
	pieces := cutAt(runs, windowsOf(steps))
	for _, t := range tracks {
		pieces.uniteEqual(t, threshold)
	}
	for _, r := range runs {
		r.work.period = pieces.find(r.index)
	}
	isSpell, isDisturbed := slowSpells(runs, tracks), disturbedRuns(steps)
	usual := slices.DeleteFunc(slices.Clone(runs), func(r *measurement) bool { return isSpell[r.work.period] || isDisturbed[r] })
	if len(usual) == 0 {
		return runs
	}
	return usual
}

// partition is a disjoint-set forest over the indices of runs.
type partition []int

func (p partition) find(i int) int {
	for p[i] != i {
		p[i] = p[p[i]]
		i = p[i]
	}
	return i
}

func (p partition) unite(a, b *measurement) { p[p.find(b.index)] = p.find(a.index) }

// cutAt joins each run to the one before it, unless a change may lie between them.
func cutAt(runs []*measurement, windows []window) partition {
	p := make(partition, len(runs))
	for i := range p {
		p[i] = max(i-1, 0)
	}
	pauseBefore := func(i int) time.Duration {
		if runs[i-1].Trial && runs[i].Trial { // a search checks its own trials for changes
			return 0
		}
		return runs[i].Start.Sub(runs[i-1].Start)
	}
	for _, w := range windows {
		var longest time.Duration
		for i := w.from.index + 1; i <= w.to.index; i++ {
			longest = max(longest, pauseBefore(i))
		}
		for i := w.from.index + 1; i <= w.to.index; i++ {
			if pauseBefore(i) > longest/unlikelyPause {
				p[i] = i
			}
		}
	}
	return p
}

// uniteEqual joins the runs of a track that took equally long.
func (p partition) uniteEqual(t track, threshold float64) {
	var levels []float64
	for _, s := range t {
		level := s.level()
		levels = append(levels, level)
		first := slices.IndexFunc(levels, func(other float64) bool { return math.Abs(other-level) <= threshold/2 })
		for _, r := range s {
			p.unite(t[first][0], r)
		}
	}
}

// slowSpells returns the periods that interrupted a longer and faster one, and are over.
func slowSpells(runs []*measurement, tracks []track) map[int]bool {
	length := map[int]int{}
	for _, r := range runs {
		length[r.work.period]++
	}
	isSpell := map[int]bool{}
	for _, t := range tracks {
		for i := 1; i+1 < len(t); i++ {
			before, during := t[i-1][0].work.period, t[i][0].work.period
			if isSlow := t[i].level() > max(t[i-1].level(), t[i+1].level()); isSlow && length[during] < length[before] {
				isSpell[during] = true
			}
		}
	}
	delete(isSpell, runs[len(runs)-1].work.period)
	return isSpell
}

// disturbedRuns returns the slow stretches that have the same period as their faster repeats. Those are slow spells
// of which only one end was seen.
func disturbedRuns(steps []step) map[*measurement]bool {
	isDisturbed := map[*measurement]bool{}
	for _, s := range steps {
		if min(len(s.slow), len(s.fast)) > 1 && s.from.work.period == s.to.work.period {
			for _, r := range s.slow {
				isDisturbed[r] = true
			}
		}
	}
	return isDisturbed
}

// track is all stretches of one group of repeats, oldest first.
type track []stretch

func tracksOf(repeats [][]*measurement, threshold float64) (tracks []track) {
	for _, runs := range repeats {
		var t track
		from := 0
		for i := 1; i < len(runs); i++ {
			recent := stretch(runs[max(from, i-recentRepeats):i])
			if runs[i].Start.After(recent.last().Start) && math.Abs(runs[i].converted-recent.level()) > threshold {
				t, from = append(t, runs[from:i]), i
			}
		}
		tracks = append(tracks, append(t, runs[from:]))
	}
	return tracks
}

// step is the border between two stretches of a track.
type step struct {
	window
	slow, fast stretch
	// isWeak is true if one disturbed run explains it better than a change of the job, unless other steps confirm it.
	isWeak bool
}

// stepBefore returns the step that leads to a stretch.
func (t track) stepBefore(i int) step {
	before, after := t[i-1], t[i]
	s := step{window: window{before.last(), after[0], after.level() > before.level()}, slow: before, fast: after}
	if s.isSlower {
		s.slow, s.fast = after, before
	}
	switch {
	case min(len(before), len(after)) == 1 && s.slow.level()-s.fast.level() < clearStep:
		s.isWeak = true
	case len(s.slow) > 1:
	case s.isSlower && i == len(t)-1: // no later run shows whether it lasted
		s.isWeak = true
	case !s.isSlower && i == 1: // the first run, which may be a benchmark's
		s.isWeak = len(s.fast) == 1
	default:
		s.isWeak = s.to.Start.Sub(s.from.Start) > longestSpell
	}
	return s
}

// isConfirmedBy reports whether another configuration shows the same change, or the other end of a slow spell.
func (s step) isConfirmedBy(o step) bool {
	endsSpell := !o.isWeak && o.isSlower != s.isSlower && o.slow[0].Start.Sub(s.slow[0].Start).Abs() <= longestSpell
	return o.from.Configuration != s.from.Configuration && (s.mayBeSame(o.window) || endsSpell)
}

// stepsOf returns the steps that may be changes of the job, those with the narrowest windows first.
func stepsOf(tracks []track) []step {
	var all []step
	for _, t := range tracks {
		for i := 1; i < len(t); i++ {
			all = append(all, t.stepBefore(i))
		}
	}
	slices.SortStableFunc(all, func(a, b step) int { return (a.to.index - a.from.index) - (b.to.index - b.from.index) })
	return slices.DeleteFunc(slices.Clone(all), func(s step) bool { return s.isWeak && !slices.ContainsFunc(all, s.isConfirmedBy) })
}

func windowsOf(steps []step) (windows []window) {
	for _, s := range steps {
		windows = append(windows, s.window)
	}
	return narrowed(windows)
}

package job

import (
	"math"
	"slices"
	"time"
)

const (
	// briefStay is the number of runs up to which one slow spell can cover all of them. A nightly job has that many in a week.
	briefStay = 7
	// weekend is the number of consecutive runs that a recurring pattern may affect.
	weekend = 2
	// recurrences is the number of separate occasions from which unusual runs are such a pattern.
	recurrences = 3
	// unlikelyPause is how many times shorter than a window's longest pause one must be, not to be suspected of the change.
	unlikelyPause = 4
)

// setPeriods begins a new period wherever repeats change their speed for good, and removes a steady drift. Weekends and
// odd nights are left to the medians. It returns the repeats between the changes, and the difference in ln(runtime)
// that noise does not explain.
func setPeriods(runs []*measurement) (stretches []stretch, threshold float64) {
	repeats := repeatsIn(runs)
	h := history{runs: runs, repeats: repeats, threshold: smallestStep(repeats), repeatsOf: map[*measurement]stretch{}}
	for _, same := range repeats {
		for _, r := range same {
			h.repeatsOf[r] = same
		}
	}
	stretches, _ = h.splitAll()
	removeDrift(runs, stretches)
	stretches, changes := h.splitAll()

	beginsPeriod, period := h.locate(changes), 0
	for i, r := range runs {
		if beginsPeriod[i] {
			period++
		}
		r.work.period = period
	}
	return stretches, h.threshold
}

// history is a job's runs, oldest first.
type history struct {
	runs      []*measurement
	repeats   [][]*measurement
	threshold float64
	// repeatsOf has the group of repeats that each completed run belongs to.
	repeatsOf map[*measurement]stretch
}

// splitAll cuts each group of repeats at its lasting changes, and returns the pieces and the times between them.
func (h history) splitAll() (stretches []stretch, changes []window) {
	// No later run shows whether a change in the latest repeat will last, but another configuration can confirm it.
	var unconfirmed []window
	for _, same := range h.repeats {
		pieces := h.split(same)
		for i, after := range pieces[1:] {
			change := window{pieces[i].last(), after[0], after.level() > pieces[i].level()}
			if len(after) > 1 {
				changes = append(changes, change)
			} else {
				unconfirmed = append(unconfirmed, change)
			}
		}
		if n := len(pieces); n > 1 && len(pieces[n-1]) == 1 {
			pieces = append(pieces[:n-2], slices.Concat(pieces[n-2:]...))
		}
		stretches = append(stretches, pieces...)
	}
	seen := slices.Concat(changes, unconfirmed)
	for _, w := range unconfirmed {
		if slices.ContainsFunc(seen, func(o window) bool { return o.to.size() != w.to.size() && w.mayBeSame(o) }) {
			changes = append(changes, w)
		}
	}
	return stretches, changes
}

// split cuts repeats by binary segmentation.
func (h history) split(s stretch) []stretch {
	at := s.likeliestCut()
	if at == 0 || !h.isLastingChange(s[:at], s[at:]) {
		return []stretch{s}
	}
	return slices.Concat(h.split(s[:at]), h.split(s[at:]))
}

// likeliestCut returns the position at which two means fit best, or 0 if the runs have no order.
func (s stretch) likeliestCut() (at int) {
	total := 0.0
	for _, r := range s {
		total += r.converted
	}
	n, sumBefore, bestGain := float64(len(s)), 0.0, 0.0
	for i := 1; i < len(s); i++ {
		sumBefore += s[i-1].converted
		k := float64(i)
		gain := square(sumBefore-total*k/n) / (k * (n - k))
		if isOrdered := s[i].Start.After(s[i-1].Start); isOrdered && gain > bestGain {
			at, bestGain = i, gain
		}
	}
	return at
}

// isLastingChange decides whether the job has changed its speed between two consecutive parts of a group of repeats.
// TestOrdinaryProductionStaysPublished in node/share has the cases that are no change.
func (h history) isLastingChange(before, after stretch) bool {
	earlier, later := before.level(), after.level()
	shorter, isSlower := min(len(before), len(after)), later > earlier

	// A busy cluster moves a few nights in a row by more than the noise between two of them.
	smallest := h.threshold
	if shorter <= briefStay {
		smallest = max(smallest, clearStep)
	}
	if math.Abs(later-earlier) <= smallest {
		return false
	}

	// Weekends, weekly loads and bad days recur, so their speed is found on both sides.
	isLikeEarlier := func(r *measurement) bool { return math.Abs(r.converted-earlier) < math.Abs(r.converted-later) }
	misplaced := len(before) - before.count(isLikeEarlier) + after.count(isLikeEarlier)
	if 2*misplaced >= shorter {
		return false
	}
	// A stay of a few days may have only one weekend, which the other configurations then show.
	isOddDay := func(s stretch, by float64) bool { return len(s) <= weekend && s[0].isScheduled && h.recurs(by) }
	if isOddDay(after, later-earlier) || isOddDay(before, earlier-later) {
		return false
	}

	// A slow spell has the usual speed at both ends, if only in one run.
	beganAsLater := len(before) <= 2*briefStay && !isLikeEarlier(before[0])
	endsAsEarlier := len(after) <= 2*briefStay && isLikeEarlier(after.last())
	if beganAsLater || endsAsEarlier {
		return false
	}

	// A spell that lasts into the next configuration ends there.
	if next := after.last().index + 1; isSlower && len(after) <= briefStay && next < len(h.runs) {
		there := h.repeatsOf[h.runs[next]]
		if len(there) > briefStay && there[0].index == next && there[0].converted > there.level()+h.threshold {
			return false
		}
	}

	// The first nights after a move are often slow, and may be a weekend. They do not outweigh the many runs on this
	// configuration and the last one. A benchmark has few runs on each, so those are compared with each other.
	mayBeOddNights := len(before) <= weekend || !isSlower && len(before) <= briefStay
	isOutnumbered := len(after) > len(before) && h.repeatsBefore(before[0]) > 2*len(before)
	return !(mayBeOddNights && isOutnumbered && before[0].isScheduled)
}

// recurs reports whether repeats have differed from their median by about so much on several occasions.
func (h history) recurs(deviation float64) bool {
	times := 0
	for _, same := range h.repeats {
		if hasUsualSpeed := len(same) > 2*weekend; !hasUsualSpeed {
			continue
		}
		level := stretch(same).level()
		times += stretch(same).occasions(func(r *measurement) bool { return math.Abs(r.converted-level-deviation) < math.Abs(deviation)/2 })
	}
	return times >= recurrences
}

// repeatsBefore returns the most repeats that any work had before a run.
func (h history) repeatsBefore(r *measurement) (most int) {
	counts := map[*measurement]int{}
	for _, earlier := range h.runs[:r.index] {
		if same := h.repeatsOf[earlier]; same != nil {
			counts[same[0]]++
			most = max(most, counts[same[0]])
		}
	}
	return most
}

// locate returns the runs with which one of the changes may have begun. If that is in doubt, the configurations between
// the possible places get periods of their own, and so are compared with nothing.
func (h history) locate(changes []window) (beginsPeriod []bool) {
	// Repeats that agree rule out the time between them.
	isSteady, previous := make([]bool, len(h.runs)), map[*measurement]*measurement{}
	for _, r := range h.runs {
		same := h.repeatsOf[r]
		if same == nil {
			continue
		}
		if p := previous[same[0]]; p != nil && (p.index == r.index-1 || math.Abs(r.converted-p.converted) <= h.threshold/2) {
			for i := p.index + 1; i <= r.index; i++ {
				isSteady[i] = true
			}
		}
		previous[same[0]] = r
	}

	beginsPeriod = make([]bool, len(h.runs))
	for _, w := range narrowed(changes) {
		from, to := w.from.index+1, w.to.index
		pauses := make([]time.Duration, 0, to-from+1)
		for i := from; i <= to; i++ {
			isWithinSearch := h.runs[i-1].Trial && h.runs[i].Trial // a search checks its own trials for changes
			pause := h.runs[i].Start.Sub(h.runs[i-1].Start)
			if isWithinSearch || isSteady[i] && from < to {
				pause = 0
			}
			pauses = append(pauses, pause)
		}
		longest := slices.Max(pauses)
		for i, pause := range pauses {
			if pause > longest/unlikelyPause {
				beginsPeriod[from+i] = true
			}
		}
	}
	return beginsPeriod
}

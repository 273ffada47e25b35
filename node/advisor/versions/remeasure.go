package versions

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
)

// confirmingFactor does not decide a result, since the new trials must give the same one by themselves. It limits how far
// the older runs that keep counting can be from today's runtimes.
const confirmingFactor = 1.08

// Deciding returns the sizes whose runs have decided a result, in the order in which they are measured again. Those of a
// study are its reference, its result and the next size that was tried. Those of another search are its result, the
// next smaller size and the largest, which shows a change in scaling that small sizes hide.
// If there is no result, it is the size of the latest completed run.
func Deciding(runs []model.Run, result model.Configuration, isStudy bool) []model.Configuration {
	var latest, reference, below, above, largest model.Configuration
	for i := range runs {
		size, hasCompleted := runs[i].Configuration, runs[i].Outcome == model.OK
		if hasCompleted {
			latest = size
		}
		if size.MachineType != result.MachineType {
			continue
		}
		if hasCompleted && size.ScaleOut < cmp.Or(reference, result).ScaleOut {
			reference = size
		}
		if hasCompleted && size.ScaleOut > cmp.Or(largest, result).ScaleOut {
			largest = size
		}
		if below.ScaleOut < size.ScaleOut && size.ScaleOut < result.ScaleOut {
			below = size
		}
		if result.ScaleOut < size.ScaleOut && size.ScaleOut <= cmp.Or(above, size).ScaleOut {
			above = size
		}
	}
	sizes := []model.Configuration{cmp.Or(result, latest), below, largest}
	if isStudy {
		sizes = []model.Configuration{reference, cmp.Or(result, latest), above}
	}
	return slices.DeleteFunc(sizes, func(size model.Configuration) bool { return size.ScaleOut == 0 })
}

// Remeasurement compares the trials after a change that the user has made known with the runs before it.
type Remeasurement struct {
	// Both are chronological.
	Older, Trials []model.Run
	// OnlyDates is true if the command has changed only in a date, which announces no other work.
	OnlyDates bool
}

// Difference returns a clause on the first trial that disagrees with the older runs, or "".
func (m Remeasurement) Difference() string {
	if m.OnlyDates {
		return m.difference(unannounced)
	}
	return m.difference(leeway{factor: confirmingFactor})
}

// ExceedsNoise reports whether the trials differ by more than those of an unchanged job would.
func (m Remeasurement) ExceedsNoise() bool {
	return m.difference(leeway{factor: unannounced.factor}) != ""
}

// IsFarOff reports whether the trials differ so much that the older result is no better a guess than any other size.
func (m Remeasurement) IsFarOff() bool { return m.difference(leeway{factor: ClearFactor}) != "" }

func (m Remeasurement) difference(allowed leeway) string {
	if disagreeing := compare(m.Older, m.Trials, allowed).where(pair.disagrees); len(disagreeing) > 0 {
		return disagreeing[0].String()
	}
	onSize := bySize(m.Older)
	for _, trial := range m.Trials {
		fitsTrial := func(r model.Run) bool {
			wasStoppedSooner := r.Outcome == model.Timeout && r.RuntimeSeconds <= allowed.factor*trial.RuntimeSeconds
			return r.Outcome == model.OK || wasStoppedSooner
		}
		if older := onSize[trial.Configuration]; trial.Outcome == model.OK && len(older) > 0 && !slices.ContainsFunc(older, fitsTrial) {
			return fmt.Sprintf("%s now completed", trial.Configuration)
		}
	}
	return ""
}

// Confirms reports whether the trials, which alone give the result now, confirm the one from before. Either may be zero.
func (m Remeasurement) Confirms(before, now model.Configuration) bool {
	isCompared := slices.ContainsFunc(compare(m.Older, m.Trials, unannounced).pairs, func(p pair) bool { return p.run.Outcome == model.OK })
	keepsResult := before == now || m.OnlyDates
	return isCompared && keepsResult && m.Difference() == ""
}

// Disagree reports whether the runs of two versions cannot form one curve.
func Disagree(earlier, later []model.Run) bool {
	return Remeasurement{Older: earlier, Trials: typicalRuns(later)}.Difference() != ""
}

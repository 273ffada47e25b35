package job

import (
	"fmt"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/karasu-project/karasu/model/stats"
)

const (
	// confirmRuns consecutive runs must show a change: two slow runs are a bad day.
	confirmRuns = 3
	// lookahead is the largest number of runs that are pooled to detect a small change.
	lookahead = 12
	// changeThreshold is the size of a change in standard errors.
	changeThreshold = 4.0
	// minChange is the smallest shift of ln(runtime) that is reported: 15%.
	minChange = 0.14
)

// Change is a lasting shift of runtime that input, configuration and arguments do not
// explain.
type Change struct {
	// Start is the start time of the first run after the change.
	Start time.Time `json:"start"`
	// Factor is the runtime after the change divided by the runtime before it.
	Factor float64 `json:"factor"`
	// Runs is the number of completed runs since the change.
	Runs int `json:"runs"`
}

// String returns text such as "2.0x slower since 2026-10-31 (7 runs)".
func (c Change) String() string {
	factor, direction := c.Factor, "slower"
	if factor < 1 {
		factor, direction = 1/factor, "faster"
	}
	return fmt.Sprintf("%.1fx %s since %s (%d runs)", factor, direction, c.Start.UTC().Format(time.DateOnly), c.Runs)
}

// Changes returns the job's change points, oldest first.
func (m *Model) Changes() []Change {
	if m.Runs() == 0 {
		return nil
	}
	var out []Change
	for _, i := range m.fit.jumps {
		// Fewer than confirmRuns runs are no baseline to compare with.
		if shift := m.levels[i] - m.levels[i-1]; i >= confirmRuns && math.Abs(shift) >= minChange {
			out = append(out, Change{Start: m.samples[i].run.Start, Factor: math.Exp(shift), Runs: len(m.samples) - i})
		}
	}
	return out
}

// markChanges marks each sample that started at one of some times, if a configuration was used both before it and since.
func markChanges(samples []sample, at []time.Time) {
	for i := range samples {
		s := &samples[i]
		if !s.later || !slices.ContainsFunc(at, s.run.Start.Equal) {
			continue
		}
		if slices.ContainsFunc(samples[i:], func(since sample) bool { return since.first < i }) {
			s.changed, s.showsNoNoise = true, true
		}
	}
}

// jumpsAt reports whether the level changes at sample i, whose residual is given. Only
// runs on configurations that were used before i are evidence.
func (f *fit) jumpsAt(samples []sample, i int, residual float64) bool {
	if !samples[i].later || samples[i].first == i || math.Abs(residual) < max(minChange/2, f.noise) {
		return false
	}
	if n := len(f.jumps); n > 0 && i-f.jumps[n-1] < confirmRuns {
		return false
	}
	shifts, uncertainty := make([]float64, 0, lookahead), 0.0
	for j := i; j < min(i+lookahead, len(samples)); j++ {
		s := &samples[j]
		if s.first >= i {
			continue
		}
		shifts = append(shifts, f.residual(s)*math.Copysign(1, residual))
		uncertainty += f.variance(&s.row) + float64(j-i)*square(f.drift)
		if len(shifts) < confirmRuns {
			continue
		}
		n, shift := float64(len(shifts)), stats.Median(shifts)
		if slices.Min(shifts[:confirmRuns]) < max(shift, minChange)/2 {
			return false // one of the first runs is nearer to the old level
		}
		if shift >= minChange && shift > changeThreshold*math.Sqrt((uncertainty+square(f.noise))/n) {
			return true
		}
	}
	return false
}

// correctsOneRun reports whether a jump at sample i only contradicts the single earlier run on its configuration, such
// as one on a heavy day. The next run on another known configuration shows that, if the job is as fast there as before.
func (f *fit) correctsOneRun(samples []sample, i int, residual float64) bool {
	first := samples[i].first
	isOnSame := func(s sample) bool { return s.first == first }
	if slices.ContainsFunc(samples[first+1:i], isOnSame) {
		return false
	}
	isShifted := func(j int) bool { return f.residual(&samples[j])/residual > 0.5 }
	latest := i
	for j := i + 1; j < len(samples); j++ {
		if isOnSame(samples[j]) {
			latest = j
		} else if samples[j].first < i {
			return isShifted(latest) && !isShifted(j)
		}
	}
	return false
}

// smooth returns the level at each sample, up to a constant, given the final weights.
func (f *fit) smooth(samples []sample) []float64 {
	residuals, levels := make([]float64, len(samples)), make([]float64, len(samples))
	for i := range samples {
		residuals[i] = f.residual(&samples[i])
	}
	from := 0
	for _, to := range append(slices.Clone(f.jumps), len(samples)) {
		level := stats.Median(residuals[from:to])
		for i := from; i < to; i++ {
			if f.drift > 0 { // a running median within the segment
				level = stats.Median(residuals[max(i-confirmRuns, from):min(i+confirmRuns+1, to)])
			}
			levels[i] = level
		}
		from = to
	}
	return levels
}

// levelAt returns the level at the last sample that started no later than t.
func (m *Model) levelAt(t time.Time) float64 {
	after := sort.Search(len(m.samples), func(i int) bool { return m.samples[i].run.Start.After(t) })
	return m.levels[max(after-1, 0)]
}

package elastic

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/model/throughput"
)

// A speed is measured between a job's pauses. The time that its evaluations and checkpoints take is the rest:
// the time that passed, less the time that its pushes needed at that speed, less any hang.
const (
	// maxStalls are kept, the longest ones. Shorter ones still count in the totals.
	maxStalls = 32
	// minHangSeconds is the length from which a stall can be a hang. One report may sum up several shorter pauses.
	minHangSeconds = 120
	// similarLength is the largest ratio between the lengths of two stalls with one cause.
	similarLength = 1.5
	// minPauseShare of a run's time is more than noisy reports lose: they lose 1% at throughput.SampleSD.
	minPauseShare = .02
	// restartTime is how long after a new plan or an event a job may stop for it: it trains on while new pods start.
	restartTime = 5 * time.Minute
)

// Span is an amount of work and the time that it took.
type Span struct {
	Pushes  float64 `json:"pushes"`
	Seconds float64 `json:"seconds"`
}

func (a Span) plus(b Span) Span  { return Span{a.Pushes + b.Pushes, a.Seconds + b.Seconds} }
func (a Span) minus(b Span) Span { return Span{a.Pushes - b.Pushes, a.Seconds - b.Seconds} }

// lost is the time beyond what the pushes need at some seconds per push.
func (a Span) lost(pushSeconds float64) float64 { return a.Seconds - a.Pushes*pushSeconds }

func (a Span) valid() bool {
	return a.Pushes >= 0 && a.Seconds >= 0 && !math.IsInf(a.Pushes+a.Seconds, 0)
}

// Stall is a report that states a pause, or slow reports in a row.
type Stall struct {
	Span
	// End is the timeline's total at its end.
	End Span `json:"end"`
	// Stated marks a pause that the job has measured itself.
	Stated bool `json:"stated,omitempty"`
}

// Timeline is a job's progress against the clock, since it was first measured on its current size.
type Timeline struct {
	Workers int  `json:"workers"`
	Total   Span `json:"total"`
	// Stalls are in the order of their times.
	Stalls []Stall `json:"stalls,omitempty"`
	// Spurts counts the reports that were much faster than the size's speed.
	Spurts int `json:"spurts,omitempty"`
	// Stalling reports that the latest report was slow, so that another slow one extends the last stall.
	Stalling bool `json:"stalling,omitempty"`
	// Interrupted reports that the time until the next measured speed goes to a resize or a restart.
	Interrupted bool `json:"interrupted,omitempty"`
}

func (t Timeline) equal(u Timeline) bool {
	return t.Workers == u.Workers && t.Total == u.Total && t.Spurts == u.Spurts && t.Stalling == u.Stalling && t.Interrupted == u.Interrupted && slices.Equal(t.Stalls, u.Stalls)
}

func (t Timeline) valid() bool {
	invalid := func(v Stall) bool { return !v.valid() || !v.End.valid() }
	return t.Workers >= 0 && t.Workers <= MaxReplicas && t.Total.valid() && len(t.Stalls) <= maxStalls && !slices.ContainsFunc(t.Stalls, invalid)
}

// followClock adds a report to the timeline, after its speed was taken. straggling is the log speed that it lost to a straggler.
func (s *running) followClock(r Report, straggling float64) {
	t := &s.Timeline
	if r.StepsPerSecond > 0 && r.Workers != t.Workers {
		s.Pauses = s.ownPauses()
		*t = Timeline{Workers: r.Workers, Interrupted: s.Last != nil}
	}
	if t.Interrupted || s.mayBeRestarting() {
		t.Interrupted, t.Stalling = r.StepsPerSecond == 0, false
		return
	}
	v := s.speedOf(t.Workers)
	x, known := s.sinceLastReport(r)
	if v == nil || !known || straggling > negligible && !v.straggled() {
		return
	}
	pushSeconds := math.Exp(-v.reported())
	threshold := spike
	if t.Stalling { // so that noise does not split one slowdown into stalls that seem to recur
		threshold = negligible
	}
	isSlow := x.Seconds-r.PauseSeconds > x.Pushes*pushSeconds*math.Exp(threshold)
	t.Total = t.Total.plus(x)
	switch n := len(t.Stalls); {
	case isSlow && t.Stalling && n > 0:
		t.Stalls[n-1] = Stall{t.Stalls[n-1].plus(x), t.Total, t.Stalls[n-1].Stated || r.PauseSeconds > 0}
	case isSlow || r.PauseSeconds > 0:
		if n == maxStalls {
			shortest := slices.MinFunc(t.Stalls, byLoss(pushSeconds))
			t.Stalls = slices.DeleteFunc(t.Stalls, func(v Stall) bool { return v == shortest })
		}
		t.Stalls = append(t.Stalls, Stall{x, t.Total, r.PauseSeconds > 0})
	}
	t.Stalling = isSlow
	// Fast reports in a row may be a lasting change, which [running.track] confirms.
	if isFast := x.Seconds*math.Exp(spike) < x.Pushes*pushSeconds; isFast && s.Deviation.Reports <= 1 {
		t.noteSpurt(v)
	}
}

// mayBeRestarting reports whether a change of the plan or an event may still have held the job up since its last report.
func (s *JobState) mayBeRestarting() bool {
	if s.Last == nil {
		return false
	}
	isRecent := func(at time.Time) bool { return s.Last.Time.Sub(at) < restartTime }
	d := s.Decided()
	planChanged := d.Kind != Start && !s.Job.FixedSize && !d.Plan.Equal(d.Before)
	return planChanged && isRecent(d.Time) || slices.ContainsFunc(s.Events, func(e Event) bool { return isRecent(e.Time) })
}

// noteSpurt raises a speed to the mean of the timeline, if reports keep exceeding it. Where most reports
// contain a pause that they do not state, the speed is theirs, and lower than that of the whole run.
func (t *Timeline) noteSpurt(v *Speed) {
	t.Spurts++
	if lead := math.Log(t.Total.Pushes/t.Total.Seconds) - v.reported(); t.Spurts > confirmingReports && lead > noiseIn(t.Total) {
		v.Log += min(lead, spike)
	}
}

// noiseIn is the share of a span's time by which noisy reports can seem to gain or lose. A speed is the mean of
// at most maxMinutes, and this is three of its standard errors.
func noiseIn(x Span) float64 {
	return minPauseShare + 3*throughput.SampleSD/math.Sqrt(min(x.Seconds/60, maxMinutes))
}

// restartTimeline is for when the speed that its stalls were found by is discarded, as after a warm-up.
func (s *JobState) restartTimeline() {
	s.Timeline = Timeline{Workers: s.Timeline.Workers, Interrupted: s.Timeline.Interrupted}
}

// sinceLastReport returns the progress since the last report. That is the report's own window, unless
// the job was silent or had no speed, in which case only its step shows what it did.
func (s *running) sinceLastReport(r Report) (_ Span, known bool) {
	// jitter is how much later than the end of its window a report may arrive.
	const jitterSeconds, jitterShare = 2, .1
	window, elapsed, steps := r.Seconds, 0., 0.
	if s.Last != nil {
		elapsed, steps = r.Time.Sub(s.Last.Time).Seconds(), float64(r.Step-s.Last.Step)
		window = cmp.Or(window, elapsed)
	}
	measuredSteps := r.StepsPerSecond * window
	coversTheTime := r.StepsPerSecond > 0 && elapsed <= window*(1+jitterShare)+jitterSeconds
	switch {
	case coversTheTime:
		return Span{s.pushesOf(measuredSteps, s.Timeline.Workers), window}, window > 0
	case r.Step == 0 || steps < 0: // the job counts no steps, or has returned to a checkpoint
		return Span{}, false
	}
	return Span{s.pushesOf(max(steps, measuredSteps), s.Timeline.Workers), elapsed}, true
}

func byEnd(a, b Stall) int { return cmp.Compare(a.End.Seconds, b.End.Seconds) }

func byLoss(pushSeconds float64) func(a, b Stall) int {
	return func(a, b Stall) int { return cmp.Compare(a.lost(pushSeconds), b.lost(pushSeconds)) }
}

// pause returns the time that recurring pauses add to a push, which takes pushSeconds without them.
// completed reports that the timeline reaches the job's last step.
func (t Timeline) pause(pushSeconds float64, completed bool) Pause {
	none := Pause{Workers: t.Workers, Pushes: t.Total.Pushes}
	// A pause after the last step is the final evaluation or checkpoint, which every run has.
	isFinal := func(v Stall) bool { return completed && v.End == t.Total && v.Pushes*pushSeconds <= maxWindow*60 }
	hangs := slices.DeleteFunc(t.hangs(pushSeconds), isFinal)
	recurring := slices.DeleteFunc(slices.Clone(t.Stalls), func(v Stall) bool { return slices.Contains(hangs, v) })
	recur := func(stalls []Stall) bool { return len(stalls) >= 2 || slices.ContainsFunc(stalls, isFinal) }
	if !recur(recurring) {
		return none
	}
	longest := longestKind(recurring, pushSeconds)
	usual := longest[0].lost(pushSeconds)
	for _, v := range hangs {
		// A hang next to a pause forms one stall with it, which is longer than the others but on their schedule.
		if with := slices.SortedFunc(slices.Values(append(slices.Clip(longest), v)), byEnd); v.lost(pushSeconds) > usual && onSchedule(with) {
			longest = with
		}
	}
	from, to := Span{}, t.Total
	if !completed {
		from, to = t.wholePeriods(longest)
	}
	counted := to.minus(from)
	for _, v := range hangs {
		switch {
		case v.End.Seconds <= from.Seconds || v.End.Seconds > to.Seconds:
		case slices.Contains(longest, v):
			counted.Seconds -= v.lost(pushSeconds) - usual
		default:
			counted = counted.minus(v.Span)
		}
	}
	lost := counted.lost(pushSeconds)
	isClear := func(v Stall) bool { return v.Stated || v.Seconds > v.Pushes*pushSeconds*math.Exp(wrong) }
	minShare := noiseIn(counted)
	if distinct := slices.DeleteFunc(recurring, func(v Stall) bool { return !isClear(v) }); recur(distinct) {
		minShare = minPauseShare
	}
	if min(counted.Pushes, counted.Seconds) <= 0 || lost < minShare*counted.Seconds {
		return none
	}
	return Pause{Workers: t.Workers, Pushes: t.Total.Pushes, Seconds: min(lost/counted.Pushes, maxSeconds)}
}

// hangs returns the long stalls that do not recur: those unlike any other, or else one that
// is as long as the regular pauses but falls between two of them.
func (t Timeline) hangs(pushSeconds float64) (hangs []Stall) {
	long := slices.DeleteFunc(slices.Clone(t.Stalls), func(v Stall) bool { return v.lost(pushSeconds) < minHangSeconds })
	for _, v := range long {
		if len(similarTo(v, t.Stalls, pushSeconds)) == 1 {
			hangs = append(hangs, v)
		}
	}
	if len(hangs) > 0 || len(long) == 0 {
		return hangs
	}
	return offSchedule(longestKind(long, pushSeconds))
}

// longestKind returns the longest of one or more stalls, and those that a chain of similar lengths links to it.
func longestKind(stalls []Stall, pushSeconds float64) []Stall {
	ascending := slices.SortedFunc(slices.Values(stalls), byLoss(pushSeconds))
	first := len(ascending) - 1
	for first > 0 && ascending[first].lost(pushSeconds) <= similarLength*ascending[first-1].lost(pushSeconds) {
		first--
	}
	return slices.SortedFunc(slices.Values(ascending[first:]), byEnd)
}

// similarTo returns the stalls that are about as long as v, which is one of them.
func similarTo(v Stall, stalls []Stall, pushSeconds float64) []Stall {
	return slices.DeleteFunc(slices.Clone(stalls), func(other Stall) bool {
		a, b := v.lost(pushSeconds), other.lost(pushSeconds)
		return other != v && max(a, b) > similarLength*min(a, b)
	})
}

// offSchedule returns the one stall without which the others are on a schedule, if they are not with it.
func offSchedule(stalls []Stall) []Stall {
	if onSchedule(stalls) {
		return nil
	}
	for i, v := range stalls {
		if onSchedule(slices.Delete(slices.Clone(stalls), i, i+1)) {
			return []Stall{v}
		}
	}
	return nil
}

// onSchedule reports whether about as many pushes lie between all neighbours among the stalls.
func onSchedule(stalls []Stall) bool {
	const tolerance = .2 // a stall's position is known only to within a report
	switch len(stalls) {
	case 0, 1:
		return false
	case 2: // any two are evenly spaced, so the start must serve as a third
		stalls = append([]Stall{{}}, stalls...)
	}
	var gaps []float64
	for i, v := range stalls[1:] {
		gaps = append(gaps, v.End.Pushes-stalls[i].End.Pushes)
	}
	period := stats.Median(gaps)
	return !slices.ContainsFunc(gaps, func(gap float64) bool { return math.Abs(gap-period) > tolerance*period })
}

// wholePeriods returns the part of an unfinished timeline from the first of some pauses to the last. The total
// would miss the pause that is about to come. It is used all the same if the pauses began late or have stopped.
func (t Timeline) wholePeriods(pauses []Stall) (from, to Span) {
	if len(pauses) < 2 {
		return Span{}, t.Total
	}
	from, to = pauses[0].End, pauses[len(pauses)-1].End
	period := (to.Pushes - from.Pushes) / float64(len(pauses)-1)
	if outside := max(from.Pushes, t.Total.Pushes-to.Pushes); outside > similarLength*period {
		return Span{}, t.Total
	}
	return from, to
}

package years

import (
	"math"
	"slices"
)

// What the manual promises.
const (
	// Of any HarmWindow runs, at most MaxHarmed are lost or late because of a chosen size, and at most
	// maxBad are lost or late on such a size for any reason.
	HarmWindow        = 60
	MaxHarmed, maxBad = 3, 5
	// DefaultSlowdown is the deadline of a job without a target, in runtimes of the user's own size.
	DefaultSlowdown = 1.5
	// knownAfter is the number of times that a recurring peak must have been seen to count as known.
	knownAfter = 4
)

// safetyMargin is what the cheapest possible size keeps from the deadline.
const safetyMargin = 1.15

// Result compares a year with the truth. Amounts are totals in USD.
type Result struct {
	Seed          uint64   `json:"seed"`
	Mode          Mode     `json:"mode"`
	Target        bool     `json:"target"`
	Events        []string `json:"events"`
	MeasuredNoise bool     `json:"measured_noise"`
	// Untuned is the cost on the user's own size. Saved and Possible are savings from that: the
	// realised one, and that of giving each run its cheapest size that is safely in time.
	Untuned  float64 `json:"untuned_usd"`
	Saved    float64 `json:"saved_usd"`
	Possible float64 `json:"possible_usd"`
	// Reported is the saving that the daemon states, and Margin half the width of its range.
	Reported float64 `json:"reported_usd"`
	Margin   float64 `json:"margin_usd"`
	// Harmed and Bad are the maxima over all windows of 60 runs.
	Harmed int `json:"harmed"`
	Bad    int `json:"bad"`
	// HarmedRuns counts all runs that were harmed, HarmedPeaks those of known peaks, and LatePeaks those
	// of them that had the light size.
	HarmedRuns    int `json:"harmed_runs"`
	HarmedPeaks   int `json:"harmed_peaks"`
	LatePeaks     int `json:"late_peaks"`
	SuspendedRuns int `json:"suspended_runs"`
}

// Share is the realised part of the possible saving. It can exceed 1, since the reference keeps a margin.
func (r Result) Share() float64 { return r.Saved / r.Possible }

// WithinBound reports whether the bound on harm held.
func (r Result) WithinBound() bool { return r.Harmed <= MaxHarmed && r.Bad <= maxBad }

// Accurate reports whether the stated saving is within its range, or within 10% of the truth.
func (r Result) Accurate() bool {
	return math.Abs(r.Reported-r.Saved) <= max(r.Margin, 0.1*math.Abs(r.Saved))
}

// Overstatement is by how much the stated saving exceeds the truth, as a share of the untuned cost.
func (r Result) Overstatement() float64 { return (r.Reported - r.Saved) / r.Untuned }

// Score compares a year that has been run with what would have happened on other sizes.
func Score(l *Life) Result {
	r := Result{
		Seed: l.Seed, Mode: l.Mode, Target: l.TargetSeconds > 0, Events: l.Events, MeasuredNoise: l.MeasuredNoise,
		Reported: l.Status.GetSavings().GetSavedUsd(), Margin: l.Status.GetSavings().GetMarginUsd(),
	}
	harmed, bad := make([]bool, len(l.Outcomes)), make([]bool, len(l.Outcomes))
	sightings := map[string]map[int]bool{}
	for i := range l.Outcomes {
		o := &l.Outcomes[i]
		l.addCosts(&r, o)
		harmed[i], bad[i] = l.Harmed(o), o.Chosen && (o.Failed() || l.late(o))
		if harmed[i] {
			r.HarmedRuns++
		}
		if o.State == "suspended" {
			r.SuspendedRuns++
		}
		if o.Peak == "" || o.Backfill {
			continue
		}
		if len(sightings[o.Peak]) >= knownAfter && harmed[i] {
			r.HarmedPeaks++
			if o.Nodes <= lightSize(l.Outcomes[:i]) {
				r.LatePeaks++
			}
		}
		if sightings[o.Peak] == nil {
			sightings[o.Peak] = map[int]bool{}
		}
		if o.Trouble != LostReport && o.Trouble != FullDisk {
			sightings[o.Peak][o.Due.YearDay()] = true
		}
	}
	r.Harmed, r.Bad = WorstWindow(harmed, HarmWindow), WorstWindow(bad, HarmWindow)
	return r
}

// lightSize returns the median number of nodes that were chosen for the latest runs outside peaks,
// or 0 if none was.
func lightSize(earlier []Outcome) int {
	const latestRuns = 28
	var nodes []int
	for i := max(0, len(earlier)-latestRuns); i < len(earlier); i++ {
		if o := &earlier[i]; o.Chosen && o.Peak == "" {
			nodes = append(nodes, o.Nodes)
		}
	}
	if len(nodes) == 0 {
		return 0
	}
	slices.Sort(nodes)
	return nodes[len(nodes)/2]
}

// addCosts charges a run that failed because of its size in full, since it replaced nothing.
func (l *Life) addCosts(r *Result, o *Outcome) {
	cost := func(s Size) float64 {
		c := l.course(o.Work, s.Nodes)
		if o.Failed() {
			c = c.aborted()
		}
		return c.costUSD(l.Mode, s.HeapGiB)
	}
	untuned, cheapest := cost(o.Own), cost(o.Own)
	for nodes := 1; nodes < o.Own.Nodes; nodes++ {
		if s := (Size{nodes, o.Own.HeapGiB}); l.safe(o, s) {
			cheapest = min(cheapest, cost(s))
		}
	}
	r.Untuned += untuned
	r.Possible += untuned - cheapest
	r.Saved -= cost(o.Size)
	if !o.OutOfMemory {
		r.Saved += untuned
	}
}

// safe reports whether a run's work fits a size with a margin, apart from luck.
func (l *Life) safe(o *Outcome, s Size) bool {
	w := Work{o.Load, o.Code, 1}
	return !l.runsOutOfMemory(w, s) && safetyMargin*l.course(w, s.Nodes).seconds <= l.deadline(o, w, s.Nodes)
}

// deadline returns how long a run with some work may compute on a number of nodes. A target includes the wait for them.
func (l *Life) deadline(o *Outcome, w Work, nodes int) float64 {
	if l.TargetSeconds > 0 {
		return l.TargetSeconds - o.waitSeconds(nodes)
	}
	return DefaultSlowdown * l.course(w, o.Own.Nodes).seconds
}

func (l *Life) late(o *Outcome) bool {
	return !o.Failed() && o.Seconds > l.deadline(o, o.Work, o.Nodes)
}

// Harmed reports whether a chosen size made a run fail or miss its deadline.
func (l *Life) Harmed(o *Outcome) bool {
	inTimeUntuned := l.UntunedSeconds(o) <= l.deadline(o, o.Work, o.Own.Nodes)
	return o.Chosen && (o.OutOfMemory || l.late(o) && inTimeUntuned)
}

// UntunedSeconds returns what a run would have taken on the user's own size.
func (l *Life) UntunedSeconds(o *Outcome) float64 { return l.course(o.Work, o.Own.Nodes).seconds }

// WorstWindow returns the maximum number of marked runs among any successive ones.
func WorstWindow(marked []bool, runs int) (worst int) {
	count := 0
	for i := range marked {
		if marked[i] {
			count++
		}
		if i >= runs && marked[i-runs] {
			count--
		}
		worst = max(worst, count)
	}
	return worst
}

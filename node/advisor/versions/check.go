package versions

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/study"
)

// Suspicion is why a search does not rely on the job's older runs without a check. Its values are stored.
type Suspicion string

// The suspicions.
const (
	NoSuspicion Suspicion = ""
	Restart     Suspicion = "restart"
	Command     Suspicion = "command"
	Labels      Suspicion = "labels"
	Input       Suspicion = "input"
)

// Cause returns a clause for users. Without a suspicion, only a surprising trial causes a check.
func (s Suspicion) Cause() string {
	switch s {
	case Restart:
		return "the search was restarted"
	case Command:
		return "the job's command or script has changed"
	case Labels:
		return "the job's earlier runs had no labels, and may be from other machines"
	case Input:
		return "the job's earlier trials state no input size"
	default:
		return "a trial does not fit the job's earlier runs"
	}
}

// Outcome is the result of a [Check]. Its values appear in the API.
type Outcome string

// The outcomes.
const (
	Unneeded  Outcome = ""
	Pending   Outcome = "pending"
	Same      Outcome = "same"
	Changed   Outcome = "changed"
	Undecided Outcome = "undecided"
)

// MaxCheckTrials bounds the trials of one check.
const MaxCheckTrials = 2

// Check tests whether a search's job still does the work of its older runs, if the user has made no change known.
// Otherwise a [Remeasurement] does.
type Check struct {
	Suspicion Suspicion
	// Workload has the input and the arguments of the search.
	Workload model.Workload
	IsStudy  bool
	// Older are the runs that the search would rely on, and Trials its own since. Both are chronological.
	Older, Trials []model.Run
	// AreBorrowed is true if all older runs have only borrowed their labels.
	AreBorrowed bool
}

// Decide returns the outcome, with a clause on the trial that disagrees if there is one.
func (c Check) Decide() (_ Outcome, evidence string) {
	compared, isSuspect := compare(c.Older, c.Trials, unannounced), c.Suspicion != NoSuspicion
	if shown, found := compared.change(standingOf(isSuspect, c.AreBorrowed)); found {
		return Changed, shown.String()
	}
	disagreeing := compared.where(pair.disagrees)
	if len(disagreeing) > 0 {
		evidence = disagreeing[0].String()
	}
	sizes := c.sizes()
	hasReason := isSuspect || len(disagreeing) > 0 || c.hasSurprise(sizes)
	allAgree := len(compared.where(func(p pair) bool { return p.difference == same })) == len(compared.pairs)
	// One size confirms a search's result. That of a study also depends on the shape of the curve.
	needed := 1
	if checksShape := c.IsStudy && isSuspect && len(sizes) > 1; checksShape || !allAgree {
		needed = MaxCheckTrials
	}
	switch {
	case !hasReason, len(sizes) == 0:
		return Unneeded, ""
	case c.trialsAmong(sizes) < needed:
		return Pending, evidence
	case allAgree && len(compared.pairs) > 0:
		return Same, ""
	}
	return Undecided, evidence
}

// sizes returns those on which older runs have completed, the most recent first.
func (c Check) sizes() (sizes []model.Configuration) {
	onSize := bySize(c.Older)
	for i := range slices.Backward(c.Older) {
		size := c.Older[i].Configuration
		if expect(onSize[size], c.Workload, unannounced).runs > 0 {
			sizes = append(sizes, size)
		}
		delete(onSize, size)
	}
	return sizes
}

func (c Check) trialsAmong(sizes []model.Configuration) (n int) {
	for i := range c.Trials {
		if slices.Contains(sizes, c.Trials[i].Configuration) {
			n++
		}
	}
	return n
}

// TrialsOn counts the search's own trials on a size.
func (c Check) TrialsOn(size model.Configuration) int {
	return c.trialsAmong([]model.Configuration{size})
}

// hasSurprise reports whether a trial on a new size is far from what the older sizes of its machine type suggest.
func (c Check) hasSurprise(sizes []model.Configuration) bool {
	onSize := bySize(c.Older)
	return slices.ContainsFunc(c.Trials, func(trial model.Run) bool {
		var low, high study.Curve
		forecast := expectation{hasFailed: true, marginSeconds: clockSeconds} // a new size may just not work
		for _, size := range sizes {
			if usual := expect(onSize[size], trial.Workload, unannounced); usual.runs > 0 && size.MachineType == trial.Configuration.MachineType {
				low = append(low, study.Size{Nodes: size.ScaleOut, Seconds: usual.low})
				high = append(high, study.Size{Nodes: size.ScaleOut, Seconds: usual.high})
				forecast.tolerance = max(forecast.tolerance, usual.tolerance)
			}
		}
		if len(low) == 0 {
			return false
		}
		forecast.low, _ = study.Bounds(low, trial.Configuration.ScaleOut)
		_, forecast.high = study.Bounds(high, trial.Configuration.ScaleOut)
		return pair{difference: forecast.judge(&trial)}.disagrees()
	})
}

// Next returns the size that a pending check measures, if any is open to a trial. result is the search's best
// size so far, or zero.
//
// The first is the nearest to the result. A study's second is the farthest from it, which shows most of the curve's
// shape. For borrowed labels it is far above the result, where a laptop has run out of cores.
func (c Check) Next(result model.Configuration, isOpen func(model.Configuration) bool) (_ model.Configuration, found bool) {
	sizes := c.sizes()
	isSecond := c.trialsAmong(sizes) > 0
	open := slices.DeleteFunc(sizes, func(size model.Configuration) bool { return !isOpen(size) })
	if len(open) == 0 {
		return model.Configuration{}, false
	}
	wanted := float64(result.ScaleOut)
	direction := 1.0
	switch checksShape := isSecond && c.IsStudy; {
	case checksShape && c.AreBorrowed:
		wanted *= study.MaxGrowth
	case checksShape:
		direction = -1
	}
	distance := func(size model.Configuration) float64 {
		if size.MachineType != result.MachineType {
			return math.Inf(1)
		}
		return direction * math.Abs(math.Log(float64(size.ScaleOut)/wanted))
	}
	return slices.MinFunc(open, func(a, b model.Configuration) int {
		return cmp.Or(c.TrialsOn(a)-c.TrialsOn(b), cmp.Compare(distance(a), distance(b)))
	}), true
}

// Package versions decides which of a job's runs did the same work, so that they can form one curve. It compares
// runs only on sizes that both have measured, because a new size cannot tell other work from poor scaling.
// It does no input or output; package jobs stores its decisions.
//
// A command has changed if its words, or a script that they name, differ from those of the earlier trials. A Slurm
// script's comments and options such as --time do not count. Without a known change, a search still checks older runs
// that have borrowed their labels, that lack the search's input size, or that one of its trials is far from.
//
// If a table contradicts a job's curve, the later of the two counts. Rows without dates are later than other such
// rows, and with --replace later than all runs. A sweep that is imported in parts is compared as a whole. The dated
// runs of a tuned job are not compared, because production shows how it changes.
package versions

import (
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/node/runs/doubt"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

const (
	// ClearFactor is the difference that counts even where only one size shows it. Between two runs with 10% noise,
	// it is 2.6 standard deviations, whereas [history.SameWorkFactor] is 1.6.
	ClearFactor = 1.45
	// noiseMultiple widens the tolerance of a size whose own runs vary, in standard deviations of their log runtime.
	noiseMultiple = 2.5
	// deviationsPerSD converts a median absolute deviation to the standard deviation of a normal distribution.
	deviationsPerSD = 1.4826
	// comparedRuns is the number of a size's latest runs that stand for it.
	comparedRuns = 9
	// repeatedRuns is the number of runs from which a size's median and noise are known.
	repeatedRuns = 3
	// clockSeconds is a difference that rounding and start-up explain, however short the job.
	clockSeconds = 2
)

// leeway is how far a run may be from older ones and still agree with them. Their own noise can widen it.
type leeway struct{ factor, seconds float64 }

// unannounced is the leeway of a trial for which the user has made no change known.
var unannounced = leeway{history.SameWorkFactor, clockSeconds}

// difference is how a run compares with the older runs on its size.
type difference int

const (
	// unknown is that of a run that was stopped too early, or whose runtime may not be that of its work.
	unknown difference = iota
	same
	faster
	slower
	// failing is that of a run that did not complete on a size that always had.
	failing
)

// pair is a run beside the older ones on its size.
type pair struct {
	run        model.Run
	usual      expectation
	difference difference
}

func (p pair) disagrees() bool { return p.difference != unknown && p.difference != same }

// isClear reports whether noise alone hardly explains the difference.
func (p pair) isClear() bool {
	seconds := p.run.RuntimeSeconds
	isClearlySlower := p.difference == slower && seconds > ClearFactor*p.usual.high
	isClearlyFaster := p.difference == faster && seconds*ClearFactor < p.usual.fastest
	return isClearlySlower || isClearlyFaster
}

func (p pair) String() string {
	size, took, usual := p.run.Configuration, finding.Seconds(p.run.RuntimeSeconds), finding.Seconds(p.usual.median)
	switch {
	case p.difference == failing:
		return fmt.Sprintf("%s no longer completed", size)
	case p.run.Outcome == model.Timeout:
		return fmt.Sprintf("%s took over %s instead of %s", size, took, usual)
	}
	return fmt.Sprintf("%s took %s instead of %s", size, took, usual)
}

// expectation is what older runs on one size say about another run, in seconds.
type expectation struct {
	runs   int
	median float64
	// low and high differ from the median if the run has another input. Its runtime may then follow the input, or not.
	low, high, fastest float64
	tolerance          float64
	marginSeconds      float64
	hasFailed          bool
}

// isMeasurement reports whether a run's runtime is that of its whole work on a fixed size.
func isMeasurement(r *model.Run) bool { return !r.Timing.Partial() && r.HeldShare == 0 }

// expect summarises those of some chronological runs on one size that can be compared with a workload.
func expect(onSize []model.Run, w model.Workload, allowed leeway) (e expectation) {
	// Production may do more work than the benchmark that trials time, so trials are compared with trials.
	hasTrial := slices.ContainsFunc(onSize, func(r model.Run) bool { return r.Trial && r.Outcome == model.OK })
	var seconds, lows, highs []float64
	for i := range slices.Backward(onSize) {
		r := &onSize[i]
		isComparable := isMeasurement(r) && history.MayBeSame(r.Workload, w, params.SimilarInput)
		switch {
		case len(seconds) == comparedRuns, !isComparable, hasTrial && !r.Trial:
		case r.Outcome != model.OK:
			e.hasFailed = true
		default:
			growth := history.InputRatio(w, r.Workload)
			seconds = append(seconds, r.RuntimeSeconds)
			lows, highs = append(lows, r.RuntimeSeconds*min(growth, 1)), append(highs, r.RuntimeSeconds*max(growth, 1))
		}
	}
	if len(seconds) == 0 {
		return e
	}
	e.runs, e.median, e.fastest = len(seconds), stats.Median(seconds), slices.Min(lows)
	e.low, e.high = stats.Median(lows), stats.Median(highs)
	e.marginSeconds = allowed.seconds
	e.tolerance = max(allowed.factor, math.Exp(noiseMultiple*noiseOf(seconds, e.median)))
	return e
}

// noiseOf returns a standard deviation of log runtime that a few peaks do not affect, or 0 if it is unknown.
func noiseOf(seconds []float64, median float64) float64 {
	if len(seconds) < repeatedRuns {
		return 0
	}
	deviations := make([]float64, len(seconds))
	for i, s := range seconds {
		deviations[i] = math.Abs(math.Log(s / median))
	}
	return deviationsPerSD * stats.Median(deviations)
}

func (e expectation) judge(r *model.Run) difference {
	margin := e.marginSeconds
	if r.Workload.IsPerUnit() {
		margin = 0
	}
	isDoubted := slices.ContainsFunc(r.Doubts, func(d model.Doubt) bool { return !doubt.OfSource(d).ConcernsOnlyPeers() })
	endedEarly := r.Outcome == model.Timeout && r.RuntimeSeconds <= e.high
	switch {
	case !isMeasurement(r), isDoubted, endedEarly:
		return unknown
	case r.Outcome != model.Failed && r.RuntimeSeconds > max(e.tolerance*e.high, e.high+margin):
		return slower
	case r.Outcome != model.OK && e.hasFailed:
		return unknown
	case r.Outcome != model.OK:
		return failing
	case r.RuntimeSeconds < min(e.low/e.tolerance, e.low-margin):
		return faster
	}
	return same
}

func bySize(runs []model.Run) map[model.Configuration][]model.Run {
	out := map[model.Configuration][]model.Run{}
	for _, r := range runs {
		out[r.Configuration] = append(out[r.Configuration], r)
	}
	return out
}

// comparison has a pair for each newer run on a size that older ones have completed on.
type comparison struct {
	pairs []pair
	// works is true if a newer run has completed on any size. Until then, failures may only show a broken command.
	works bool
}

func compare(older, newer []model.Run, allowed leeway) (c comparison) {
	onSize := bySize(older)
	for _, r := range newer {
		c.works = c.works || r.Outcome == model.OK
		if usual := expect(onSize[r.Configuration], r.Workload, allowed); usual.runs > 0 {
			c.pairs = append(c.pairs, pair{r, usual, usual.judge(&r)})
		}
	}
	return c
}

func (c comparison) where(keep func(pair) bool) []pair {
	return slices.DeleteFunc(slices.Clone(c.pairs), func(p pair) bool { return !keep(p) })
}

// standing is how far older runs are relied on before a comparison.
type standing int

const (
	trusted standing = iota
	suspect
	borrowed
)

func standingOf(areSuspect, areBorrowed bool) standing {
	switch {
	case areBorrowed:
		return borrowed
	case areSuspect:
		return suspect
	}
	return trusted
}

// change returns the pair that best shows other work, if the runs show it. That takes two runs that disagree, and no
// more that agree, so one slow day is never enough.
//
// If the older runs are suspect, one that is clearly faster than all of them suffices. No disturbance causes that,
// and a laptop matches a cluster on every size within its cores.
//
// Runs with borrowed labels were never known to be from these machines, so any clear difference, or any two, count against them.
func (c comparison) change(older standing) (_ pair, found bool) {
	agreeing := c.where(func(p pair) bool { return p.difference == same })
	worse := c.where(func(p pair) bool { return p.difference == slower || p.difference == failing && c.works })
	better := c.where(func(p pair) bool { return p.difference == faster })
	for _, group := range [][]pair{c.where(pair.isClear), worse, better} {
		if len(group) >= max(2, len(agreeing)) && areIndependent(group) {
			return group[0], true
		}
	}
	clearlyFaster := slices.IndexFunc(better, pair.isClear)
	if older != trusted && len(c.pairs) >= 2 && clearlyFaster >= 0 {
		return better[clearlyFaster], true
	}
	disagreeing := slices.Concat(worse, better)
	isRefuted := slices.ContainsFunc(disagreeing, pair.isClear) || len(disagreeing) >= max(2, len(agreeing))
	if older == borrowed && len(c.pairs) >= 2 && isRefuted {
		return disagreeing[0], true
	}
	return pair{}, false
}

// areIndependent reports whether the noise of one older run cannot explain all of some pairs.
func areIndependent(pairs []pair) bool {
	first := pairs[0]
	hasOtherSize := slices.ContainsFunc(pairs, func(p pair) bool { return p.run.Configuration != first.run.Configuration })
	hasNarrowGap := slices.ContainsFunc(pairs, func(p pair) bool { return p.difference != failing && !p.isClear() })
	return hasOtherSize || first.usual.runs >= repeatedRuns || !hasNarrowGap
}

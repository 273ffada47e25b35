package search

import (
	"fmt"
	"math"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
)

const (
	// runNoiseSD is the assumed standard deviation of the log runtime of one run:
	// about 10%, which is what repeated runs on public clouds show.
	runNoiseSD = 0.1
	// noiseWeight is how many runs the assumption of runNoiseSD counts for once
	// repeated runs of a configuration show their own spread.
	noiseWeight = 4
	// outlierBound is the deviation of a log runtime from the median of all
	// configurations beyond which it is cut: e^4 = 55 times. Memory cliffs in the
	// public tables reach a factor of 25, so they pass untouched.
	outlierBound = 4
)

// history is what the observations say, one entry a configuration.
type history struct {
	// points are the configurations with a runtime, by first observation.
	points []point
	// tried has one entry a candidate: it was observed, whatever the outcome.
	tried []bool
	// success has one entry a candidate: the probability that a run does not fail.
	success []float64
	// tallies count the failures of every observed configuration.
	tallies []tally
	// runs counts observations, configurations outside the candidates included.
	runs int
}

// timedRuns counts the runs that have a runtime.
func (h *history) timedRuns() (count int) {
	for _, t := range h.tallies {
		count += t.runs - t.failed
	}
	return count
}

// point aggregates the runs of one configuration that have a runtime.
type point struct {
	// candidate is the index into Problem.Candidates; -1 for a configuration
	// that is not a candidate today.
	candidate     int
	configuration model.Configuration
	resources     model.Resources
	// logRuntime is the [model.TypicalRuntime] in ln seconds, outliers cut.
	logRuntime float64
	// noiseVar is the variance of logRuntime as a measurement.
	noiseVar float64
	runs     int
	// timedOut says that at least half of the runs were stopped: logRuntime is a
	// lower bound, and the configuration is not valid.
	timedOut bool
}

// meets says whether the point is a valid answer under a limit in log seconds
// (+Inf for none).
func (p *point) meets(limit float64) bool { return !p.timedOut && p.logRuntime <= limit }

// newHistory aggregates observations in the order they were made. It refuses
// runtimes that are not finite and positive ([model.ErrInvalid]).
//
// A configuration whose [model.PrevailingOutcome] is a failure counts as tried and has no point.
func newHistory(p *Problem, observed []Observation) (*history, error) {
	index := make(map[model.Configuration]int, len(p.Candidates))
	for i := len(p.Candidates) - 1; i >= 0; i-- {
		index[p.Candidates[i].Configuration] = i
	}
	type group struct {
		point
		// completed and stopped are log runtimes.
		completed, stopped []float64
		failed             int
	}
	var order []*group
	groups := map[model.Configuration]*group{}
	for i, o := range observed {
		if err := validateObservation(o); err != nil {
			return nil, fmt.Errorf("run %d on %s: %w", i+1, o.Configuration, err)
		}
		g := groups[o.Configuration]
		if g == nil {
			g = &group{point: point{candidate: -1, configuration: o.Configuration, resources: o.Resources}}
			if c, ok := index[o.Configuration]; ok {
				g.candidate, g.resources = c, p.Candidates[c].Resources
			} else if err := o.Resources.Validate(); err != nil {
				return nil, fmt.Errorf("run %d on %s, which is not a candidate: %w", i+1, o.Configuration, err)
			}
			groups[o.Configuration] = g
			order = append(order, g)
		}
		switch o.Outcome {
		case model.OK:
			g.completed = append(g.completed, math.Log(o.RuntimeSeconds))
		case model.Timeout:
			g.stopped = append(g.stopped, math.Log(o.RuntimeSeconds))
		case model.Failed:
			g.failed++
		}
	}

	h := &history{tried: make([]bool, len(p.Candidates)), runs: len(observed)}
	noise := p.noiseSD(runNoiseSD)
	for _, g := range order {
		if g.candidate >= 0 {
			h.tried[g.candidate] = true
		}
		g.runs = len(g.completed) + len(g.stopped)
		h.tallies = append(h.tallies, tally{g.candidate, g.configuration, float64(g.configuration.ScaleOut) * g.resources.MemoryGiB, g.failed, g.failed + g.runs})
		outcome := model.PrevailingOutcome(len(g.completed), g.failed, len(g.stopped))
		if outcome == model.Failed {
			continue
		}
		g.logRuntime, g.noiseVar = model.TypicalRuntime(g.completed, g.stopped), noise*noise
		if len(g.completed) > 0 {
			g.noiseVar = varianceOfMedian(g.completed, noise)
		}
		g.timedOut = outcome == model.Timeout
		h.points = append(h.points, g.point)
	}
	boundOutliers(h.points)
	return h, nil
}

func validateObservation(o Observation) error {
	if err := o.Configuration.Validate(); err != nil {
		return err
	}
	switch o.Outcome {
	case model.OK, model.Timeout:
		return model.ValidateSeconds("runtime", o.RuntimeSeconds)
	case model.Failed:
		if o.RuntimeSeconds == 0 {
			return nil
		}
		return model.ValidateSeconds("runtime", o.RuntimeSeconds)
	}
	return fmt.Errorf("outcome must be ok, failed or timeout: %w", model.ErrInvalid)
}

// varianceOfMedian returns the variance of the median of n >= 1 log runtimes: that of one
// run, as their spread corrects it, over n. Spread is measured around the median
// and cut at outlierBound.
func varianceOfMedian(logs []float64, noiseSD float64) float64 {
	center := stats.Median(logs)
	sum := noiseWeight * noiseSD * noiseSD
	for _, y := range logs {
		d := min(math.Abs(y-center), outlierBound)
		sum += d * d
	}
	n := float64(len(logs))
	return sum / (noiseWeight + n - 1) / n
}

// boundOutliers cuts log runtimes to within outlierBound of their median, and
// widens the noise of those by what was cut: their direction is believed, their
// size is not.
func boundOutliers(points []point) {
	if len(points) < 3 { // with two there is no telling which one is odd
		return
	}
	logs := make([]float64, len(points))
	for i := range points {
		logs[i] = points[i].logRuntime
	}
	m := stats.Median(logs)
	for i := range points {
		p := &points[i]
		cut := math.Abs(p.logRuntime-m) - outlierBound
		if cut <= 0 {
			continue
		}
		p.logRuntime = m + math.Copysign(outlierBound, p.logRuntime-m)
		p.noiseVar += min(cut*cut, outlierBound*outlierBound)
	}
}

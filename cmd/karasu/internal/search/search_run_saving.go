package search

import (
	"cmp"
	"math"

	"gonum.org/v1/gonum/stat/distuv"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/trials"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// overstatementRisk is the probability that a saving is below its stated minimum. With single runs and
	// a noise of 6%, a saving must then exceed 15% after two sizes, and 19% after five.
	overstatementRisk = 0.025
	// smallestStatedSaving keeps a minimum from being printed as 0%.
	smallestStatedSaving = 0.01
)

// minSaving returns a lower confidence bound of the share of the baseline's cost that the best size saves.
// The best of several sizes is often the luckiest, so they share the risk (Bonferroni's correction).
func minSaving(r trials.Result, b *baseline) float64 {
	rivals := map[string]bool{}
	for _, step := range r.State.GetSteps() {
		if size := report.Configuration(step.GetRun().GetConfiguration()); step.GetValid() && size != b.Configuration {
			rivals[size] = true
		}
	}
	best := r.Best.GetRun().GetConfiguration()
	_, runs := measuredCost(r, best)
	z := distuv.UnitNormal.Quantile(1 - overstatementRisk/float64(max(len(rivals), 1)))
	margin := z * math.Hypot(measurementSD(r, runs), b.logSD)
	return 1 - measuredInUnit(r, best)/b.inUnit*math.Exp(margin)
}

// measurementSD returns the standard error of the log of a typical cost over some runs.
func measurementSD(r trials.Result, runs int) float64 {
	return r.State.GetJobModel().GetNoise() / math.Sqrt(float64(runs))
}

// predictionSD returns the same for a prediction, based on the lower end of its 80% interval.
func predictionSD(p *karasuv1.Prediction) float64 {
	return math.Log(p.GetRuntimeSeconds()/p.GetRuntimeLowSeconds()) / distuv.UnitNormal.Quantile(0.9)
}

// measuredCost returns the median cost of a configuration's completed runs, at the search's input size, and their number.
// A mean would set the peaks in a job's history against a trial on an ordinary day.
func measuredCost(r trials.Result, c *karasuv1.Configuration) (median float64, runs int) {
	return medianOn(r, c, func(step *karasuv1.SearchStep) float64 {
		adjustment := cmp.Or(step.GetAdjustedRuntimeSeconds()/step.GetRun().GetRuntimeSeconds(), 1)
		return adjustment * trials.CostOf(step, r.Spent.Priced)
	})
}

// measuredInUnit is [measuredCost] in the search's cost_unit.
func measuredInUnit(r trials.Result, c *karasuv1.Configuration) float64 {
	cost, _ := measuredCost(r, c)
	seconds, _ := medianOn(r, c, adjustedSeconds)
	return r.InUnit(c, seconds, cost)
}

// adjustedSeconds returns a run's time at the search's input size.
func adjustedSeconds(step *karasuv1.SearchStep) float64 {
	return cmp.Or(step.GetAdjustedRuntimeSeconds(), step.GetRun().GetRuntimeSeconds())
}

// medianSeconds returns the median runtime of the same runs, as they were measured.
func medianSeconds(r trials.Result, c *karasuv1.Configuration) float64 {
	seconds, _ := medianOn(r, c, func(step *karasuv1.SearchStep) float64 { return step.GetRun().GetRuntimeSeconds() })
	return seconds
}

func medianOn(r trials.Result, c *karasuv1.Configuration, valueOf func(*karasuv1.SearchStep) float64) (median float64, runs int) {
	var values []float64
	for _, step := range r.State.GetSteps() {
		run := step.GetRun()
		if proto.Equal(run.GetConfiguration(), c) && run.GetOutcome() == karasuv1.Outcome_OUTCOME_OK && run.GetIgnored() == "" {
			values = append(values, valueOf(step))
		}
	}
	if len(values) == 0 {
		return 0, 0
	}
	return stats.Median(values), len(values)
}

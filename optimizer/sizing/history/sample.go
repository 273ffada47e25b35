package history

import (
	"cmp"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// InWindow returns the chronological runs of the last [params.Window], and at least the recent ones.
func InWindow(runs []*Run) []*Run {
	for len(runs) > params.RecentRuns && runs[len(runs)-1].Start.Sub(runs[0].Start) > params.Window {
		runs = runs[1:]
	}
	return runs
}

// Sample selects the chronological runs whose logs are examined: the latest ones, each day's
// heaviest success and failure, and each week's extremes of runtime, input and memory use.
// Sampling again after adding runs to a sample equals sampling them all.
func Sample(runs []*Run) []*Run {
	const week = 7 * params.Day
	runs = InWindow(runs)
	if len(runs) <= params.SampledRuns {
		return runs
	}
	keep := map[*Run]bool{}
	keepExtremes := func(period time.Duration, measure func(*Run) float64) {
		type group struct {
			period  int64
			outcome model.Outcome
		}
		highest := map[group]*Run{}
		for _, r := range runs {
			g := group{r.Start.Unix() / int64(period.Seconds()), r.Outcome}
			if highest[g] == nil || measure(r) > measure(highest[g]) {
				highest[g] = r
			}
		}
		for _, r := range highest {
			keep[r] = true
		}
	}
	keepExtremes(params.Day, func(r *Run) float64 { return r.RuntimeSeconds * r.MeanScaleOut() })
	keepExtremes(week, func(r *Run) float64 { return r.RuntimeSeconds })
	keepExtremes(week, (*Run).Input)
	keepExtremes(week, func(r *Run) float64 { return cmp.Or(r.Metrics.Memory, &model.Percentiles{}).P90 })
	older := calc.Filter(runs[:len(runs)-params.SampledRuns], func(r *Run) bool { return keep[r] })
	return append(older, calc.Last(runs, params.SampledRuns)...)
}

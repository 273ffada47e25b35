package chart

import (
	"fmt"

	"github.com/guptarohit/asciigraph"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Heights of the chart of the best value, in lines: unasked and asked for.
const (
	SmallChart = 4
	LargeChart = 8
)

// BestChart draws the best objective by run; "" before two runs have one.
func BestChart(s *karasuv1.SearchState, height int) string {
	var best []float64
	for _, step := range s.GetSteps() {
		if step.Best != nil {
			best = append(best, step.GetBest())
		}
	}
	if len(best) < 2 {
		return ""
	}
	name := report.Primary(s.GetSettings().GetObjective())
	unit := map[string]string{"cost": "USD", "runtime": "seconds", "energy": "Wh", "carbon": "g CO2e"}[name]
	caption := "best " + report.ObjectiveNoun(name)
	if unit != "" { // hours are their own unit
		caption += " in " + unit
	}
	first := len(s.GetSteps()) - len(best) + 1
	// Every value several columns wide: steps, not slopes, since nothing lies between runs.
	repeat := max(1, min(8, 60/len(best)))
	var steps []float64
	for _, v := range best {
		for range repeat {
			steps = append(steps, v)
		}
	}
	return asciigraph.Plot(steps, asciigraph.Height(height), asciigraph.Precision(3),
		asciigraph.Caption(fmt.Sprintf("%s after runs %d to %d", caption, first, len(s.GetSteps()))))
}

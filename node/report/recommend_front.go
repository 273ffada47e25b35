package report

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// printTradeOff introduces a Pareto front, and compares its ends with the first configuration.
func printTradeOff(w *bytes.Buffer, settings *karasuv1.SearchSettings, r *karasuv1.RecommendResponse) {
	names, front := strings.Split(settings.GetObjective(), ","), r.GetFront()
	goal, first := ObjectiveNoun(Listed(names)), front[0]
	if first.ProbabilityOfMeetingTarget != nil {
		goal += fmt.Sprintf(" (at least %s likely to meet the %s)", Percent(r.GetConfidence()), LimitsOf(settings))
	}
	name := func(p *karasuv1.Prediction) string {
		if isTrial(r, p) {
			return Configuration(p.GetConfiguration()) + " (trial)"
		}
		return Configuration(p.GetConfiguration())
	}
	if len(front) == 1 {
		fmt.Fprintf(w, "There is no trade-off: %s is the whole Pareto front of %s.\n", Clean(name(first)), Clean(goal))
		return
	}
	fmt.Fprintf(w, "The Pareto front of %s has %d sizes.", Clean(goal), len(front))
	if shown := len(r.GetPredictions()); shown < len(front) {
		fmt.Fprintf(w, " These %d span it; --explain lists all.", shown)
	}
	fmt.Fprintln(w)
	for _, objective := range names {
		best := slices.MinFunc(front, func(a, b *karasuv1.Prediction) int { return cmp.Compare(valueOf(a, objective), valueOf(b, objective)) })
		text := fmt.Sprintf("Lowest %s: %s", ObjectiveNoun(objective), name(best))
		if best != first {
			text += fmt.Sprintf(", with %s of the first", Listed(ratios(best, first, names)))
		}
		fmt.Fprintf(w, "  %s.\n", Clean(text))
	}
}

// ratios compares two predictions in each objective: "1.80 times the cost".
func ratios(p, than *karasuv1.Prediction, objectives []string) (out []string) {
	for _, objective := range objectives {
		out = append(out, fmt.Sprintf("%.2f times the %s", valueOf(p, objective)/valueOf(than, objective), ObjectiveNoun(objective)))
	}
	return out
}

// valueOf is an objective of a prediction on the front, where all are known.
func valueOf(p *karasuv1.Prediction, objective string) float64 {
	if v := PredictedValue(p, objective); v != nil {
		return *v
	}
	return 0
}

package report

import (
	"bytes"
	"fmt"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// PrintReasons compares the first recommendation with the others and says what one more
// run would be worth.
func PrintReasons(w *bytes.Buffer, settings *karasuv1.SearchSettings, r *karasuv1.RecommendResponse) {
	if len(r.GetPredictions()) == 0 || r.GetPredictions()[0].GetRuntimeSeconds() == 0 {
		return
	}
	settings = answeredInUnit(settings, r)
	if len(r.GetFront()) > len(r.GetPredictions()) {
		fmt.Fprintln(w, "\nThe whole Pareto front:")
		printRanked(w, settings, r, r.GetFront(), nil)
	}
	first := r.GetPredictions()[0]
	var b bytes.Buffer
	if r.GetLevelKnown() {
		fmt.Fprintf(&b, "  %-14s %s: %s", "first", Configuration(first.GetConfiguration()), Objective("runtime", first.GetRuntimeSeconds()))
		for _, v := range []struct {
			value *float64
			print func(float64) string
		}{{first.CostUsd, Dollars}, {first.EnergyWh, Estimate(first.GetEnergyEstimated(), Energy)}, {first.CarbonG, Estimate(first.GetEnergyEstimated(), carbonEquivalent)}} {
			if v.value != nil {
				fmt.Fprintf(&b, ", %s", interval(first, v.value, v.print))
			}
		}
		fmt.Fprintln(&b)
	}
	if len(r.GetPredictions()) > 1 && len(r.GetFront()) == 0 {
		fmt.Fprintf(&b, "  %-14s %s\n", "runner-up", beside(r.GetPredictions()[1], first))
	}
	if now := r.GetCurrent(); now != nil {
		fmt.Fprintf(&b, "  %-14s %s%s\n", "now", beside(now, first), savingOver(now, first, Primary(settings.GetObjective()), r.GetLevelKnown()))
	}
	if alone := r.GetWithoutOthers(); alone != nil {
		if Configuration(alone.GetConfiguration()) == Configuration(first.GetConfiguration()) {
			fmt.Fprintf(&b, "  %-14s the same, without related jobs\n", "alone")
		} else {
			fmt.Fprintf(&b, "  %-14s %s\n", "alone", beside(alone, first))
		}
	}
	if next := r.GetNext(); next.GetPrediction() != nil {
		at := standing{settings: settings, best: r.Best, incumbent: first}
		if unit := CostUnit(Primary(settings.GetObjective())); unit.replacesCoreHours() && r.Best != nil {
			at.best = unit.Of(first)
		}
		text := Configuration(next.GetPrediction().GetConfiguration())
		if saving := expectedSaving(next, at); saving != "" {
			text += " is expected to save " + saving
		}
		fmt.Fprintf(&b, "  %-14s %s. %s\n", "one more run", text, Verdict(next))
	}
	if b.Len() > 0 {
		fmt.Fprintf(w, "\n%s", b.String())
	}
}

// savingOver is what the first recommendation saves over what is used today, in the
// objective's unit.
func savingOver(now, first *karasuv1.Prediction, name string, levelKnown bool) string {
	a, b := PredictedValue(now, name), PredictedValue(first, name)
	if a == nil || b == nil || !levelKnown || !(*a > 0) {
		return ""
	}
	if *b > *a {
		return fmt.Sprintf("; that is %s less per run than the first", Objective(name, *b-*a))
	}
	return fmt.Sprintf("; the first saves about %s per run (%s)", Objective(name, *a-*b), Percent(1 - *b / *a))
}

// PredictedValue is one objective of a prediction; nil where it is unknown.
func PredictedValue(p *karasuv1.Prediction, name string) *float64 {
	switch name {
	case "runtime":
		return &p.RuntimeSeconds
	case "energy":
		return p.EnergyWh
	case "carbon":
		return p.CarbonG
	case "core-hours", "billing-hours", "gpu-hours":
		return CostUnit(name).Of(p)
	}
	return p.CostUsd
}

package report

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// PrintRecommendation prints the answer first, then the ranking and what it is based on.
func PrintRecommendation(w *bytes.Buffer, settings *karasuv1.SearchSettings, r *karasuv1.RecommendResponse) {
	switch {
	case r.GetAnalysis() != nil:
		PrintAdvice(w, r.GetAnalysis())
		others := alternatives(r)
		if len(others) > 0 && r.GetJobModel() != nil {
			fmt.Fprintf(w, "\nOther machine types (memory needs are not checked):\n%s", predictionTable(settings, r, others, nil))
		}
		fmt.Fprintln(w)
	case len(r.GetPredictions()) == 0:
		fmt.Fprintln(w, "No configuration can be recommended.")
	default:
		printRanking(w, settings, r)
	}
	if basis := r.GetCostBasis(); basis != "" {
		fmt.Fprintln(w, Clean(basis))
	}
}

// alternatives returns the other machine types worth showing beside sizing advice: those
// likely to meet the target or, without one, those that are cheaper and about as fast.
func alternatives(r *karasuv1.RecommendResponse) []*karasuv1.Prediction {
	proposed := r.GetAnalysis().GetAdvice().GetProposed()
	return slices.DeleteFunc(slices.Clone(r.GetPredictions()), func(p *karasuv1.Prediction) bool {
		name := p.GetConfiguration().GetMachineType()
		_, shape := model.ParseExecutorShape(name)
		switch {
		case shape || name == proposed.GetMachineType() || r.GetAnalysis().GetAdvice().GetAction() == ActionAddMemory:
			return true
		case p.ProbabilityOfMeetingTarget != nil:
			return p.GetProbabilityOfMeetingTarget() < r.GetConfidence()
		}
		return p.GetCostUsd() >= proposed.GetCostUsd() || p.GetRuntimeSeconds() > proposed.GetRuntimeHighSeconds()
	})
}

func printRanking(w *bytes.Buffer, settings *karasuv1.SearchSettings, r *karasuv1.RecommendResponse) {
	fmt.Fprintln(w, Clean(recommendationHeadline(settings, r)))
	printIndented(w, r.GetPeers().GetText())
	if b := r.GetBacktest(); b != nil {
		fmt.Fprintf(w, "Backtest: %s\n", Clean(b.GetText()))
	}
	for _, note := range r.GetNotes() {
		fmt.Fprintf(w, "Note: %s\n", Clean(note))
	}
	if r.GetLevelKnown() && !r.GetNoEvidence() {
		fmt.Fprintf(w, "\n%s", predictionTable(settings, r, r.GetPredictions(), cmp.Or(r.GetCurrent(), r.GetLatest())))
	} else {
		fmt.Fprintf(w, "\n%s", ratioTable(r.GetPredictions(), cmp.Or(r.GetCurrent(), r.GetLatest())))
	}
	fmt.Fprintf(w, "\nBased on %s.\n", Clean(strings.TrimSuffix(r.GetBasis(), ".")))
}

// KeepsCurrent reports whether a recommendation is to leave the job as it is.
func KeepsCurrent(settings *karasuv1.SearchSettings, r *karasuv1.RecommendResponse) bool {
	if r.GetAnalysis() != nil {
		return !ProposesChange(r.GetAnalysis())
	}
	now := cmp.Or(r.GetCurrent(), r.GetLatest())
	canCompare := len(r.GetPredictions()) > 0 && now != nil
	hasEvidence := !r.GetNoEvidence() && r.GetJobModel() != nil
	if !canCompare || !hasEvidence || !likelyEnough(r, now) {
		return false
	}
	first, objective := r.GetPredictions()[0], Primary(settings.GetObjective())
	before, after := predictedValue(now, objective), predictedValue(first, objective)
	if before == nil || after == nil {
		return false
	}
	savesNothing := *after >= *before
	return savesNothing || !likelyEnough(r, first)
}

func likelyEnough(r *karasuv1.RecommendResponse, p *karasuv1.Prediction) bool {
	return p.ProbabilityOfMeetingTarget == nil || p.GetProbabilityOfMeetingTarget() >= r.GetConfidence()
}

func recommendationHeadline(settings *karasuv1.SearchSettings, r *karasuv1.RecommendResponse) string {
	first, now := r.GetPredictions()[0], cmp.Or(r.GetCurrent(), r.GetLatest())
	name := Configuration(first.GetConfiguration())
	likely := func(p *karasuv1.Prediction) bool { return likelyEnough(r, p) }
	switch {
	case r.GetNoEvidence():
		return "No evidence yet of what this job needs. Start with " + name + " (trial), import that run and ask again."
	case r.GetJobModel() == nil:
		return "No completed run of this job is known. Start with " + name + " (trial)."
	case isTrial(r, first):
		name += " (trial)"
	}
	if !likely(first) && (now == nil || !likely(now)) {
		return fmt.Sprintf("No configuration is %s likely to meet the %s. The best is %s, at %s.",
			Percent(r.GetConfidence()), LimitsOf(settings), name, Chance(first.GetProbabilityOfMeetingTarget()))
	}
	if now == nil {
		return "Use " + name + "."
	}
	objective, current := Primary(settings.GetObjective()), Configuration(now.GetConfiguration())
	before, after := predictedValue(now, objective), predictedValue(first, objective)
	switch {
	case !likely(now):
		return fmt.Sprintf("Use %s: %s is only %s likely to meet the %s.", name, current, Chance(now.GetProbabilityOfMeetingTarget()), LimitsOf(settings))
	case before == nil || after == nil:
		return "Use " + name + "."
	case KeepsCurrent(settings, r):
		return "Keep " + current + "."
	}
	text := fmt.Sprintf("Use %s to save about %s per run (%s).", name, Objective(objective, *before-*after), Percent(1 - *after / *before))
	if slowdown := first.GetRuntimeSeconds() / now.GetRuntimeSeconds(); settings.GetTargetSeconds() == 0 && slowdown >= 1.1 {
		text += fmt.Sprintf(" It takes %.1f times as long; limit that with --target.", slowdown)
	}
	return text
}

func isTrial(r *karasuv1.RecommendResponse, p *karasuv1.Prediction) bool {
	return !slices.ContainsFunc(r.GetTried(), func(c *karasuv1.Configuration) bool { return Configuration(c) == Configuration(p.GetConfiguration()) })
}

// eachRanked numbers the predictions; the current configuration comes last, if any.
func eachRanked(predictions []*karasuv1.Prediction, current *karasuv1.Prediction, add func(rank string, p *karasuv1.Prediction)) {
	for i, p := range predictions {
		add(strconv.Itoa(i+1), p)
	}
	if current != nil {
		add("now", current)
	}
}

func predictionTable(settings *karasuv1.SearchSettings, r *karasuv1.RecommendResponse, rows []*karasuv1.Prediction, current *karasuv1.Prediction) *Table {
	meets := "MEETS " + strings.ToUpper(LimitsOf(settings))
	t := NewTable(">#", "CONFIGURATION", ">RUNTIME", ">P10", ">P90", ">COST", ">ENERGY", ">CARBON", ">"+meets, "")
	eachRanked(rows, current, func(rank string, p *karasuv1.Prediction) {
		mark := ""
		if p != current && isTrial(r, p) {
			mark = "trial"
		}
		t.Add(rank, Configuration(p.GetConfiguration()), Seconds(p.GetRuntimeSeconds()), Seconds(p.GetRuntimeLowSeconds()), Seconds(p.GetRuntimeHighSeconds()),
			Optional(p.CostUsd, Dollars), Optional(p.EnergyWh, Energy), Optional(p.CarbonG, Carbon), Optional(p.ProbabilityOfMeetingTarget, Chance), mark)
	})
	return t.HideUnknown("COST", "ENERGY", "CARBON", meets)
}

// ratioTable shows predictions relative to the first, for a job whose runtime is unknown.
func ratioTable(rows []*karasuv1.Prediction, current *karasuv1.Prediction) *Table {
	t := NewTable(">#", "CONFIGURATION", ">RUNTIME", ">COST")
	eachRanked(rows, current, func(rank string, p *karasuv1.Prediction) {
		cost := Unknown
		if best := rows[0].GetCostUsd(); best > 0 && p.CostUsd != nil {
			cost = Times(p.GetCostUsd() / best)
		}
		t.Add(rank, Configuration(p.GetConfiguration()), Times(p.GetRuntimeSeconds()/rows[0].GetRuntimeSeconds()), cost)
	})
	return t.HideUnknown("COST")
}

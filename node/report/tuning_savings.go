package report

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// AddSavings returns a + b and modifies neither. It is nil if both are. Each unit has a sum of its own.
func AddSavings(a, b *karasuv1.RealisedSavings) *karasuv1.RealisedSavings {
	if b == nil {
		return a
	}
	return &karasuv1.RealisedSavings{
		Runs: a.GetRuns() + b.GetRuns(), Trials: a.GetTrials() + b.GetTrials(), Failures: a.GetFailures() + b.GetFailures(),
		DeadlineMisses: a.GetDeadlineMisses() + b.GetDeadlineMisses(), UnpricedRuns: a.GetUnpricedRuns() + b.GetUnpricedRuns(),
		CostUsd: a.GetCostUsd() + b.GetCostUsd(), BaselineCostUsd: a.GetBaselineCostUsd() + b.GetBaselineCostUsd(), SavedUsd: a.GetSavedUsd() + b.GetSavedUsd(),
		MarginUsd: a.GetMarginUsd() + b.GetMarginUsd(), WithheldReason: cmp.Or(b.GetWithheldReason(), a.GetWithheldReason()),
		WallTimeRuns: a.GetWallTimeRuns() + b.GetWallTimeRuns(), Hours: addHours(a.GetHours(), b.GetHours()),
		UncomparedReason: cmp.Or(b.GetUncomparedReason(), a.GetUncomparedReason()),
	}
}

// addHours returns one sum for each unit, in the order of their names.
func addHours(a, b []*karasuv1.SavedHours) (sums []*karasuv1.SavedHours) {
	for _, h := range slices.Concat(a, b) {
		i, found := slices.BinarySearchFunc(sums, h.GetCostUnit(), func(sum *karasuv1.SavedHours, unit string) int { return cmp.Compare(sum.GetCostUnit(), unit) })
		if !found {
			sums = slices.Insert(sums, i, &karasuv1.SavedHours{CostUnit: h.GetCostUnit()})
		}
		sum := sums[i]
		sum.ComparedRuns += h.GetComparedRuns()
		sum.WallTimeRuns += h.GetWallTimeRuns()
		sum.Cost += h.GetCost()
		sum.BaselineCost += h.GetBaselineCost()
		sum.Saved += h.GetSaved()
		sum.Margin += h.GetMargin()
	}
	return sums
}

// Saving is what tuning has saved in one unit.
type Saving struct {
	Unit CostUnit
	// Runs have been compared with the baseline.
	Runs, WallTimeRuns          uint32
	Saved, Margin, BaselineCost float64
}

// SavingsByUnit returns the units in which a run has been compared with the baseline, starting with dollars.
func SavingsByUnit(s *karasuv1.RealisedSavings) (out []Saving) {
	if runs := s.GetRuns() - s.GetUnpricedRuns(); runs > 0 || s.GetSavedUsd() != 0 {
		out = append(out, Saving{InDollars, runs, s.GetWallTimeRuns(), s.GetSavedUsd(), s.GetMarginUsd(), s.GetBaselineCostUsd()})
	}
	for _, h := range s.GetHours() {
		if h.GetComparedRuns() > 0 {
			out = append(out, Saving{CostUnit(h.GetCostUnit()), h.GetComparedRuns(), h.GetWallTimeRuns(), h.GetSaved(), h.GetMargin(), h.GetBaselineCost()})
		}
	}
	return out
}

// uncomparedRuns counts those that have a saving in no unit.
func uncomparedRuns(s *karasuv1.RealisedSavings) uint32 {
	runs := s.GetUnpricedRuns()
	for _, h := range s.GetHours() {
		runs -= h.GetComparedRuns()
	}
	return runs
}

// SavingsHeadline states realised savings and what they assume, in one line.
func SavingsHeadline(s *karasuv1.RealisedSavings) string {
	var effects []string
	var ranges string
	var wallTimeRuns uint32
	for _, saving := range SavingsByUnit(s) {
		unit, amount := saving.Unit, math.Abs(saving.Saved)
		if saving.Saved > 0 {
			effects = append(effects, fmt.Sprintf("saved %s of %s (%s)", unit.figure(amount), unit.Amount(saving.BaselineCost), Percent(amount/saving.BaselineCost)))
		} else if saving.Saved < 0 {
			effects = append(effects, fmt.Sprintf("cost %s extra", unit.Amount(amount)))
		}
		// The range is that of the stated amount, whether that is a saving or an extra cost.
		if margin := saving.Margin; margin > 0 {
			if ranges += fmt.Sprintf(". The 90%% range is %s to %s", signed(amount-margin, unit.figure), signed(amount+margin, unit.Amount)); amount < margin {
				ranges += ", so this is within noise"
			}
		}
		if amount != 0 {
			wallTimeRuns += saving.WallTimeRuns
		}
	}
	effect := cmp.Or(Listed(effects), "saved nothing")
	if noneIsCompared(s) {
		effect = "had an unknown effect on cost"
	}
	text := fmt.Sprintf("Tuning has %s in %s: %s, %s, %s", effect, Counted(s.GetRuns(), "run"),
		Counted(s.GetTrials(), "trial"), Counted(s.GetFailures(), "failure"), Counted(s.GetDeadlineMisses(), "missed deadline"))
	if n := uncomparedRuns(s); n > 0 {
		text += fmt.Sprintf(", %s of unknown cost", Number(n))
		if reason := s.GetUncomparedReason(); reason != "" {
			text += " (" + Clean(reason) + ")"
		}
	}
	if mayHideSaving(s) {
		text += ". The amount leaves out those runs, which may have saved more"
	}
	if text += ranges; wallTimeRuns > 0 {
		text += fmt.Sprintf(". Wall time was priced for %s, which may include a wait in a queue", Counted(wallTimeRuns, "run"))
	}
	return text + "."
}

// SavedAmounts prints the amount saved in each unit, for a table. An extra cost is negative.
func SavedAmounts(s *karasuv1.RealisedSavings) string {
	if noneIsCompared(s) {
		return Unknown
	}
	var amounts []string
	for _, saving := range SavingsByUnit(s) {
		amounts = append(amounts, signed(saving.Saved, saving.Unit.Amount))
	}
	return cmp.Or(strings.Join(amounts, ", "), Dollars(0))
}

// mayHideSaving reports whether an extra cost is that of only a few runs. It is stated at once, whereas a saving must be confirmed.
func mayHideSaving(s *karasuv1.RealisedSavings) bool {
	hasExtraCost := slices.ContainsFunc(SavingsByUnit(s), func(saving Saving) bool { return saving.Saved < 0 })
	return hasExtraCost && 2*uncomparedRuns(s) > s.GetRuns()
}

func noneIsCompared(s *karasuv1.RealisedSavings) bool {
	return s.GetRuns() > 0 && len(SavingsByUnit(s)) == 0
}

func printRealised(w *bytes.Buffer, s *karasuv1.RealisedSavings) {
	if s != nil {
		fmt.Fprintln(w, SavingsHeadline(s))
	}
}

// figure prints an amount that another one follows, which names the unit of hours for both.
func (u CostUnit) figure(cost float64) string {
	if u == InDollars {
		return Dollars(cost)
	}
	return CoreHours(cost)
}

// signed prints an amount that may be negative.
func signed(amount float64, print func(float64) string) string {
	const roundingError = 1e-9
	if math.Abs(amount) < roundingError {
		amount = 0
	}
	if amount < 0 {
		return "-" + print(-amount)
	}
	return print(amount)
}

// RunCost prints the cost of a tuned run with its unit.
func RunCost(r *karasuv1.TunedRun) string {
	if hours := r.GetHours(); hours != nil {
		return Optional(hours.Cost, CostUnit(hours.GetCostUnit()).Amount)
	}
	return Optional(r.CostUsd, Dollars)
}

// baselineCost prints what a tuned run would have cost on the baseline. It stands beside [RunCost], which has the unit.
func baselineCost(r *karasuv1.TunedRun) string {
	if hours := r.GetHours(); hours != nil {
		return Optional(hours.BaselineCost, CoreHours)
	}
	return Optional(r.BaselineCostUsd, Dollars)
}

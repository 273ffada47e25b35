package report

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// CostUnit is the cost_unit of an answer. Each text takes its unit from there.
type CostUnit string

// The units. [Objective] and [ObjectiveNoun] accept those of hours as names.
const (
	InDollars      = CostUnit(goal.USD)
	InBillingHours = CostUnit(goal.BillingHours)
	InGPUHours     = CostUnit(goal.GPUHours)
	InCoreHours    = CostUnit(goal.CoreHours)
)

// UnitOfSearch returns that of a search.
func UnitOfSearch(s *karasuv1.SearchState) CostUnit {
	if s.GetCostBasis() != "" {
		return InDollars
	}
	return cmp.Or(CostUnit(s.GetCostUnit()), InCoreHours)
}

// Amount prints a cost with its unit.
func (u CostUnit) Amount(cost float64) string { return Objective(string(u), cost) }

// Of returns the cost in a message that describes a run, a forecast or a total. It is nil if that is unknown.
func (u CostUnit) Of(figures proto.Message) *float64 {
	name := strings.ReplaceAll(string(u), "-", "_")
	if u == InDollars {
		name = "cost_usd"
	}
	m := figures.ProtoReflect()
	field := m.Descriptor().Fields().ByName(protoreflect.Name(name))
	if field == nil || !m.Has(field) {
		return nil
	}
	return new(m.Get(field).Float())
}

// CostOf returns the cost in such a message, in the unit of its answer. The cost is nil if it is unknown.
func CostOf(figures proto.Message) (CostUnit, *float64) {
	for _, u := range []CostUnit{InDollars, InBillingHours, InGPUHours} {
		if cost := u.Of(figures); cost != nil {
			return u, cost
		}
	}
	return InCoreHours, InCoreHours.Of(figures)
}

// DescribeCost prints [CostOf] with its unit.
func DescribeCost(figures proto.Message) string {
	unit, cost := CostOf(figures)
	return Optional(cost, unit.Amount)
}

// SpendingCaveat returns a sentence on why the runs of a search may not add up to its cost, or "". The spending may be nil.
func SpendingCaveat(s *karasuv1.TrialSpending) string {
	switch {
	case s.GetAssumesRates():
		return "Slurm's billing was not recorded for all trials, so that cost assumes the present rates."
	case s.GetHadOtherRates():
		return "The runs are listed at the present rate of production's request; some trials were billed at other rates."
	}
	return ""
}

// UnpricedCost is [UnknownCost] in the unit of a forecast's answer.
func UnpricedCost(forecast proto.Message) string {
	unit, hours := CostOf(forecast)
	if !unit.replacesCoreHours() {
		return UnknownCost(hours)
	}
	return unit.Amount(*hours) + "; the catalog has no price"
}

// Rename returns some objectives with the unit in place of core hours, if those only stand in for it.
func (u CostUnit) Rename(objectives string) string {
	if !u.replacesCoreHours() {
		return objectives
	}
	return strings.Replace(objectives, string(InCoreHours), string(u), 1)
}

func (u CostUnit) replacesCoreHours() bool { return u == InBillingHours || u == InGPUHours }

// Settings returns settings with [CostUnit.Rename] applied. They are only for printing.
func (u CostUnit) Settings(s *karasuv1.SearchSettings) *karasuv1.SearchSettings {
	if u.replacesCoreHours() && s != nil {
		s = proto.CloneOf(s)
		s.Objective = u.Rename(s.GetObjective())
	}
	return s
}

// InCostUnit returns a search for printing, whose objective and its values are in its unit instead of core hours.
func InCostUnit(s *karasuv1.SearchState) *karasuv1.SearchState {
	unit := UnitOfSearch(s)
	if !unit.replacesCoreHours() {
		return s
	}
	s = proto.CloneOf(s)
	hasValuesInCoreHours := Primary(s.GetSettings().GetObjective()) == string(InCoreHours)
	if s.Settings = unit.Settings(s.GetSettings()); !hasValuesInCoreHours {
		return s
	}
	converted := map[float64]*float64{} // the best value is always the typical one of an earlier step
	for _, step := range slices.Concat(s.GetSteps(), s.GetFront()) {
		step.Objective = unit.Of(step)
		if typical := step.TypicalObjective; typical != nil && step.Objective != nil {
			step.TypicalObjective = new(*typical * step.GetObjective() / step.GetCoreHours())
			if isIncumbent := proto.Equal(step.GetRun().GetConfiguration(), s.GetIncumbent().GetConfiguration()); isIncumbent || converted[*typical] == nil {
				converted[*typical] = step.TypicalObjective
			}
		} else {
			step.TypicalObjective = nil
		}
		if step.Best != nil {
			step.Best = converted[step.GetBest()]
		}
	}
	return s
}

// hoursColumn returns the unit of a table's column of hours, given its rows.
func hoursColumn[M proto.Message](rows []M) CostUnit {
	for _, row := range rows {
		if unit, _ := CostOf(row); unit.replacesCoreHours() {
			return unit
		}
	}
	return InCoreHours
}

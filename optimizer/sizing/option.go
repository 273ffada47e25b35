package sizing

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/rules"
)

// Option is a configuration with all that the engine knows of it. Its methods are evaluated on
// demand, because they replay the job's runs.
type Option struct {
	Configuration model.Configuration
	// Forecast is zero, and CostUSD nil, for a job without a completed run.
	forecast.Forecast
	// Workers is the mean number that a typical run is billed for, and CostUSD its price; nil is unknown.
	Workers float64
	CostUSD *float64

	of *Assessment
}

// Option describes a configuration.
func (a *Assessment) Option(c model.Configuration) Option {
	o := Option{Configuration: c, Workers: a.forecasts.Held(c), of: a}
	if a.Runs() > 0 {
		o.Forecast = a.forecasts.Of(c)
		o.CostUSD = a.Price(c, o.Workers, o.Seconds)
	}
	return o
}

// Held is [Option.Workers], which rarely needs a forecast.
func (a *Assessment) Held(c model.Configuration) float64 { return a.forecasts.Held(c) }

// IdleFloor is [forecast.Forecaster.IdleFloor].
func (a *Assessment) IdleFloor(c model.Configuration) float64 { return a.forecasts.IdleFloor(c) }

// IsComparable reports whether the job has completed on a configuration with about its present input and work.
func (a *Assessment) IsComparable(c model.Configuration) bool {
	return a.Tried(c) > 0 && a.forecasts.HasSimilarRuns(c) && !a.forecasts.IsStale(c) && !a.forecasts.MayBeOutdated(c)
}

// Objection returns the first objection among the rules of some classes, or nil.
func (o Option) Objection(classes ...rules.Class) *rules.Objection {
	if found := o.of.rules.Check(o.Configuration, classes...); found != nil {
		return new(*found)
	}
	return nil
}

// Setback warns of the job's own unfinished profiling runs on a size like the option's, or is "".
func (o Option) Setback() string { return o.of.rules.Setback(o.Configuration) }

// Evidenced reports whether the job or enough related ones have run on the option's machine type.
func (o Option) Evidenced() bool { return o.of.forecasts.Evidenced(o.Configuration) }

// FarBelowCliff reports whether several organisations' jobs failed, or were far slower, with as little memory.
func (o Option) FarBelowCliff() bool {
	return o.of.Runs() > 0 && o.of.forecasts.FarBelowCliff(o.Configuration)
}

// Rejected is [rules.Checker.RejectsRanks].
func (o Option) Rejected() bool { return o.of.rules.RejectsRanks(o.Configuration) }

// BoundsStudy reports whether a study should expect of larger sizes what it met on the option. A rejected number of ranks says nothing about them.
func (o Option) BoundsStudy() bool {
	a, c := o.of, o.Configuration
	if a.IsStudyOfOneSize() && a.Tried(c) == 0 {
		return a.forecasts.FailureRisk(c).Rejected < params.PossiblyRejected
	}
	return !o.Rejected()
}

// Futile reports whether the job's own failures keep even a search from the option.
func (o Option) Futile() bool { return o.of.Runs() > 0 && o.of.rules.Futility(o.Configuration) != "" }

// Vetoed reports whether even a search must not try the option.
func (o Option) Vetoed() bool { return o.Objection(rules.Veto) != nil }

// RuledOut returns why no command but a search may propose the option, or nil.
func (o Option) RuledOut() *rules.Objection { return o.Objection(rules.Veto, rules.Caution) }

// InTime returns the probability that a run succeeds within the requested deadline, whatever it costs.
func (o Option) InTime() float64 { return o.of.rules.WithoutBudget().Chance(o.Configuration) }

// WithinBudget returns the probability that a run meets the requested budget, however long it takes.
func (o Option) WithinBudget() float64 { return o.of.rules.WithinBudget(o.Configuration) }

// Caveats returns clauses for users on why the option's forecast may not hold.
func (o Option) Caveats() []string {
	a, c := o.of, o.Configuration
	caveats := append(a.SizeCaveats(c), a.rules.ChanceCaveats(c)...)
	if a.Runs() > 0 && a.forecasts.HasOtherAccelerators(c) {
		caveats = append(caveats, "the job has never run on that kind of accelerator, so "+c.MachineType+" may be several times faster or slower than predicted")
	}
	return caveats
}

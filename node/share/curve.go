package share

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
)

// Curve is the result of [job.Model.Measure] for a workload. It has private names.
type Curve struct {
	LogRuntimes map[model.Configuration]float64
	Omitted     map[model.Configuration]job.Omission
}

// CurveSource is a [Source] that has already fitted some of its workloads, so that the publisher need not.
type CurveSource interface {
	// Curve returns that of [Group.Measure] for the runs that [Source.Runs] has just returned, or nil.
	// The caller must not modify it.
	Curve(SourceWorkload) *Curve
}

func knownCurve(source Source, w SourceWorkload) *Curve {
	if s, hasCurves := source.(CurveSource); hasCurves {
		return s.Curve(w)
	}
	return nil
}

// Measurement is what one fit of a job's model yields. It is for checks, and must not be published: it has private names.
type Measurement struct {
	Curve Curve
	// Points are those of [Summarize], and FittedPoints those of [Group.FittedPoints].
	Points, FittedPoints []model.Point
}

// Measure fits the job's model for a check. It needs a second fit only if a machine type is unknown.
func (g Group) Measure(lookup MachineLookup) (out Measurement) {
	machines := map[string]machineFacts{}
	withOwnNames := func(infrastructure, name string) (model.Resources, bool, bool) {
		m, isCached := machines[name]
		if !isCached {
			m.Resources, _, m.Known = lookup(infrastructure, name)
			machines[name] = m
		}
		return m.Resources, true, m.Known
	}
	plausible := g.plausible(withOwnNames)
	var fitted *job.Model
	summary, _ := summarizePlausible(func(onKnownMachines Group, lookup MachineLookup) map[model.Configuration]float64 {
		fitted = onKnownMachines.fit(lookup, job.Options{})
		out.Curve.LogRuntimes, out.Curve.Omitted = fitted.Measure(onKnownMachines.Workload.InputBytes)
		if len(onKnownMachines.Runs) < len(plausible.Runs) {
			fitted = plausible.fit(lookup, job.Options{})
		}
		return out.Curve.LogRuntimes
	}, plausible, Pseudonymizer{}, withOwnNames)
	out.Points, out.FittedPoints = summary.Points, plausible.adjustedBy(fitted, withOwnNames).Points
	return out
}

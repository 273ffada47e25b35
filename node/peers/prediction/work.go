package prediction

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/stat/distuv"

	"github.com/karasu-project/karasu/model"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/model/runtime/structured"
)

// A label names a program, but not how much work a job gives it: two K-Means jobs on one input can differ in
// their clusters and their iterations. Other jobs are therefore believed for the shape of a curve, and for
// its level only if something describes the job's work.

const (
	// OtherWorkSD is the standard deviation of log runtime between two owners' jobs with the same label.
	// It is the root mean square of the unexplained error in 372 forecasts between C3O, scout and CherryPick. Fitted on two
	// pairs of these and tested on the third, its intervals hold 76% of the runtimes, but only 35% between C3O and scout.
	OtherWorkSD = 1.3
	// MaxChanceByLabel caps the probability of meeting a limit while only a label says how long a job takes. The
	// label may be wrong, and then no margin is safe.
	MaxChanceByLabel = 0.95
)

// Gap returns what is missing for more than its label to say how long the job takes. The organisation's own runs on
// the infrastructure decide, because peers' models are tested against them. Otherwise most of those models must describe the job.
func (o *Outlook) Gap() Gap {
	var peers []*structured.Extent
	for _, p := range o.peers {
		if p.general == nil {
			continue
		}
		measured, _ := structured.ExtentOf(p.weights) // nil for a family that does not tell
		peers = append(peers, measured)
	}
	if len(peers) == 0 || o.own.runsOn(o.workload.Infrastructure) {
		return gapToRuns(o.workload, o.own.histories)
	}
	return gapToModels(o.workload, peers)
}

// Gap is like [Outlook.Gap].
func (m *Network) Gap() Gap {
	switch {
	case len(m.Runs) > 0:
		return NoGap
	case len(m.job) > 0:
		return gapToRuns(m.Workload, m.job)
	case m.chosen == nil || m.chosen.own:
		return gapToRuns(m.Workload, m.others)
	}
	return gapToModels(m.Workload, []*structured.Extent{m.chosen.network.Extent()})
}

func gapToRuns(w model.Workload, own []predict.History) Gap {
	withInput := 0
	for _, h := range own {
		if h.Context.InputBytes != predict.Unknown {
			withInput++
		}
	}
	return GapTo(w, len(own), withInput)
}

// gapToModels takes what each peer's model has measured, or nil where that is unknown.
func gapToModels(w model.Workload, peers []*structured.Extent) Gap {
	withInput, describing := 0, 0
	for _, measured := range peers {
		if measured == nil || !sizeless(measured.InputBytes) {
			withInput++
		}
		if measured != nil && describes(measured, w) {
			describing++
		}
	}
	gap := GapTo(w, len(peers), withInput)
	if gap == NoGap && 2*describing <= len(peers) {
		return UnknownArguments
	}
	return gap
}

// describes reports whether a model shares a numeric argument with a job, and has measured arguments and inputs like
// the job's. Text arguments do not count, because their values are not published.
func describes(measured *structured.Extent, w model.Workload) bool {
	sharesArgument := slices.ContainsFunc(measured.Arguments, func(a structured.ArgumentExtent) bool {
		_, isGiven := w.Arguments.Get(a.Name)
		return isGiven && !a.Text
	})
	known := extentsOf(nil)
	known.addModel(measured)
	return sharesArgument && !sizeless(measured.InputBytes) && len(known.extrapolations(w, 0, 0)) == 0
}

// ForUnknownWork widens a prediction by how much owners' jobs differ. That dominates, so the result is log-normal.
func ForUnknownWork(d predict.Distribution) predict.Distribution {
	ownSD := (math.Log(d.Quantile(0.9)) - d.LogMedian) / distuv.UnitNormal.Quantile(0.9)
	return predict.Distribution{LogMedian: d.LogMedian, Scale: math.Hypot(ownSD, OtherWorkSD), Freedom: predict.MaxFreedom}
}

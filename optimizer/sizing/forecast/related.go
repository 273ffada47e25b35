package forecast

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Credit is the share that a related job has in a forecast.
type Credit struct {
	search.Support
	Share float64
}

// Credits returns exactly the related jobs that the forecasts for some configurations used. Their
// shares are means over the untried configurations, and the rest of 1 is the job's own.
func (f *Forecaster) Credits(configurations ...model.Configuration) []Credit {
	var total []ensemble.Credit
	untried := calc.Filter(configurations, func(c model.Configuration) bool { return f.job.Runs() > 0 && f.job.Tried(c) == 0 })
	for _, c := range untried {
		total = ensemble.MergeCredits(total, f.Of(c).credits, 1/float64(len(untried)))
	}
	return calc.Map(total, func(c ensemble.Credit) Credit { return Credit{f.related[c.Related], c.Share} })
}

// averageCredits combines the credits for two parts of a forecast. A part without any does not count.
func averageCredits(a, b []ensemble.Credit) []ensemble.Credit {
	if len(a) == 0 || len(b) == 0 {
		return slices.Concat(a, b)
	}
	return ensemble.MergeCredits(ensemble.MergeCredits(nil, a, 0.5), b, 0.5)
}

// scalingCredits returns the credits for half and twice the job's own size.
func (f *Forecaster) scalingCredits() (total []ensemble.Credit) {
	if f.job.Runs() == 0 || f.known.Parametric != nil {
		return nil
	}
	own := f.job.Own()
	for _, nodes := range []int{own.ScaleOut / 2, 2 * own.ScaleOut} {
		total = averageCredits(total, f.ensemble.Runtime(f.cluster(own), f.cluster(cluster.Resized(own, nodes))).Credits)
	}
	return total
}

// PeerWeights returns each peer organisation's share in the forecast of how the job scales.
func (f *Forecaster) PeerWeights() map[string]float64 {
	weights := map[string]float64{}
	if !slices.ContainsFunc(f.related, func(s search.Support) bool { return s.Author != "" }) {
		return weights // without fitting the organisation's own jobs
	}
	for _, c := range f.scaling() {
		if s := f.related[c.Related]; s.Author != "" {
			weights[s.Organisation] += c.Share
		}
	}
	return weights
}

// UsableRelated returns the related jobs that can inform the job, without shares.
func (f *Forecaster) UsableRelated() []Credit {
	if f.job.Runs() == 0 {
		return nil
	}
	return calc.Map(f.ensemble.Used(), func(i int) Credit { return Credit{Support: f.related[i]} })
}

// Organisations counts the other organisations whose records can inform the job.
func (f *Forecaster) Organisations() int { return CountPeers(f.UsableRelated()) }

// UnusedRelated counts the related jobs that cannot inform the job.
func (f *Forecaster) UnusedRelated() ensemble.Unused { return f.ensemble.Unused() }

// UsesOwnJobs reports whether the organisation's other jobs can inform the job.
func (f *Forecaster) UsesOwnJobs() bool {
	return f.job.Runs() > 0 && slices.ContainsFunc(f.ensemble.Used(), func(i int) bool { return f.related[i].Author == "" })
}

// CountPeers returns the number of other organisations among credits.
func CountPeers(credits []Credit) int {
	owners := map[string]bool{}
	for _, c := range credits {
		if c.Author != "" {
			owners[c.OwnerID()] = true
		}
	}
	return len(owners)
}

// Alone returns the forecaster of the job without any related job.
func (f *Forecaster) Alone() *Forecaster { return f.alone() }

// KnownTypes returns the machine types or executor shapes on which the job has completed, and those
// on which related jobs have most often.
func (f *Forecaster) KnownTypes() []string {
	own := calc.Map(f.job.TriedSizes, func(c model.Configuration) string { return c.MachineType })
	return append(own, f.ensemble.MachineTypes(params.MaxRelatedTypes)...)
}

// Evidenced reports whether the job or related ones have run on a machine type. Jobs that share only
// a class with it may differ in any way, so those of one organisation are not enough.
func (f *Forecaster) Evidenced(c model.Configuration) bool {
	needed := 1
	if f.job.CoarselyLabelled() {
		needed = params.CoarseWitnesses
	}
	return f.job.TriedType(c) || f.ensemble.Compared(f.cluster(c)) >= needed
}

// FitsMemory reports whether there is evidence for less memory per vCPU: the job's logs show its
// peak, which the memory rule then covers, or several organisations have managed with as little.
func (f *Forecaster) FitsMemory(c model.Configuration) bool {
	return f.memory.Measured() || f.ensemble.Managed(f.cluster(c)) >= params.SeveralOrganisations
}

// Witnesses counts the organisations that measured the step to a configuration from the nearest tried one.
func (f *Forecaster) Witnesses(c model.Configuration) int {
	return f.ensemble.Runtime(f.cluster(f.nearest(c).on), f.cluster(c)).Witnesses
}

// CliffTested reports whether a related job ran with as little memory per input byte as a configuration has.
func (f *Forecaster) CliffTested(c model.Configuration) bool { return f.ensemble.Tested(f.cluster(c)) }

// Precedent is how well other organisations' runs of the job's program vouch for a configuration's memory.
type Precedent int

// The precedents. Each needs several organisations that completed with as little memory, and no cliff.
const (
	NoPrecedent Precedent = iota
	// AtUnknownInput organisations may have run a much smaller problem.
	AtUnknownInput
	// PerInputByte organisations had as little memory for their input.
	PerInputByte
)

// PrecedentFor returns the precedent for the memory of a configuration.
func (f *Forecaster) PrecedentFor(c model.Configuration) Precedent {
	perInput, atAnyInput := f.ensemble.TestedBy(f.cluster(c))
	switch {
	case atAnyInput < params.SeveralOrganisations || f.Of(c).Cliff != NoCliff:
		return NoPrecedent
	case perInput < params.SeveralOrganisations:
		return AtUnknownInput
	}
	return PerInputByte
}

// Cliff is what related jobs met with as little memory per input byte as a configuration has.
type Cliff int

// The kinds of cliffs.
const (
	NoCliff Cliff = iota
	Slowdowns
	Failures
)

// Effect says what related jobs did below the cliff.
func (c Cliff) Effect() string {
	if c == Failures {
		return "failed"
	}
	return "were much slower"
}

// Warning is a clause for users, or "" without a cliff.
func (c Cliff) Warning() string {
	if c == NoCliff {
		return ""
	}
	return "related jobs " + c.Effect() + " with this little memory for their input"
}

func kindOf(cliff ensemble.MemoryCliff) Cliff {
	switch {
	case cliff.Risk > 0:
		return Failures
	case cliff.Slowdown > 0:
		return Slowdowns
	}
	return NoCliff
}

// FarBelowCliff reports whether several organisations show that the job would probably fail on a
// configuration, or take far longer than its vCPUs explain.
func (f *Forecaster) FarBelowCliff(c model.Configuration) bool {
	cliff := f.ensemble.Cliff(f.cluster(f.nearest(c).on), f.cluster(c))
	shownBySeveral := func(credits []ensemble.Credit) bool {
		return CountPeers(calc.Map(credits, func(c ensemble.Credit) Credit { return Credit{Support: f.related[c.Related]} })) >= params.SeveralOrganisations
	}
	failsOnlyForMemory := f.known.Framework.Style != model.ComputeBound
	fails := failsOnlyForMemory && cliff.Risk >= params.DeepCliffRisk && shownBySeveral(cliff.RiskCredits)
	crawls := cliff.Slowdown >= math.Log(params.DeepCliffSlowdown) && shownBySeveral(cliff.SlowdownCredits)
	return fails || crawls
}

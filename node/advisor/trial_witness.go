package advisor

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/doubt"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
)

// A job that crashes early without an exit code is equally fast on every size, and so is one that merely does not
// scale. A search with such trials therefore makes one more, on a size that tells the two apart: its witness.

// noiseRatio takes the place of [doubt.EqualRatio] for other goals than the lowest cost, and for GPUs. Their searches
// end among large sizes, which a sound job often finds about equally fast.
const noiseRatio = 1.05

// maxWitnessCost is how many times as much as the cheapest run a witness may cost, if the equally fast sizes are alike.
const maxWitnessCost = 10

// runtimes summarises a search's runs for the choice of a witness.
type runtimes struct {
	points []model.Point
	// checksWork is true if the search seeks the lowest cost, and [doubt.OfWork] can judge its runs.
	checksWork bool
	// areEqual is true if some size has completed, and all that have are equally fast.
	areEqual bool
	// isFlat is true if the runs are in doubt because a larger size is no faster.
	isFlat bool
}

func (ev *evaluation) runtimes() (r runtimes) {
	seconds := map[model.Configuration]map[model.Outcome][]float64{}
	for _, o := range ev.job.Observations() {
		if seconds[o.Configuration] == nil {
			seconds[o.Configuration] = map[model.Outcome][]float64{}
			r.points = append(r.points, model.Point{Configuration: o.Configuration, Resources: o.Resources})
		}
		seconds[o.Configuration][o.Outcome] = append(seconds[o.Configuration][o.Outcome], o.RuntimeSeconds)
	}
	for i, p := range r.points {
		r.points[i] = doubt.PointOf(p.Configuration, p.Resources, seconds[p.Configuration])
	}
	hasCompleted := slices.ContainsFunc(r.points, func(p model.Point) bool { return p.OK > 0 })
	if isExplained := ev.fixedBusyCores() > 0; isExplained || !hasCompleted {
		return runtimes{}
	}
	work, ofWork := doubt.OfWork(r.points, ev.counted, ev.problem.Style)
	r.checksWork = work != nil && !ev.goal.IsStudy() && slices.Contains([]string{"", "cost", "core-hours"}, ev.settings.GetObjective())
	r.areEqual = doubt.Spread(r.points) <= noiseRatio || r.checksWork && doubt.Spread(r.points) <= doubt.EqualRatio
	r.isFlat = slices.ContainsFunc(slices.Concat(doubt.OfCurve(r.points, ev.problem.Style), ofWork), func(d doubt.Doubt) bool {
		return d.Kind == doubt.Flat || d.Kind == doubt.EqualRuntimes
	})
	return r
}

// largest returns the largest value that a measure has on a completed size.
func (r runtimes) largest(measure func(model.Point) float64) (value float64) {
	for _, p := range r.points {
		if p.OK > 0 {
			value = max(value, measure(p))
		}
	}
	return value
}

func nodesOf(p model.Point) float64 { return float64(p.Configuration.ScaleOut) }

func coresOf(p model.Point) float64 { return nodesOf(p) * max(p.Resources.VCPUs, 1) }

// memoryOf counts a GiB for each core of a machine type whose memory is unknown.
func memoryOf(p model.Point) float64 {
	return nodesOf(p) * cmp.Or(p.Resources.MemoryGiB, p.Resources.VCPUs)
}

// lacksBaselineRun reports whether the search's baseline is its witness, and has no run. Production stays on it until it has one.
func (ev *evaluation) lacksBaselineRun(r runtimes) bool {
	baseline := ev.gate.Baseline()
	if baseline.ScaleOut == 0 || ev.runsOn(baseline) > 0 || ev.goal.IsStudy() {
		return false
	}
	if r.checksWork {
		// A user who lists only one larger size has chosen it, and no trial can compare it with the baseline.
		only := ev.configuration(0)
		isChosen := len(ev.problem.Candidates) == 1 && only.MachineType == baseline.MachineType && only.ScaleOut > baseline.ScaleOut
		return (r.areEqual || r.isFlat) && !isChosen
	}
	isLarger := float64(baseline.ScaleOut) > r.largest(nodesOf)
	return r.areEqual && isLarger || r.isFlat && !doubt.MayDependOnSize(ev.counted)
}

// orWitness returns the trial of a witness if the search would stop without one that it needs.
func (ev *evaluation) orWitness(r runtimes) trial {
	next, baseline := ev.trial, candidateIndex(ev.problem, ev.gate.Baseline())
	awaitsBaseline := ev.unwitnessed && baseline >= 0 && !slices.Contains(ev.withheld, ev.gate.Baseline())
	witness := func(candidate int, purpose string) trial {
		reason := fmt.Sprintf("no size has been clearly faster than another, so %s shows whether %s", ev.configuration(candidate), purpose)
		return trial{Trial: policy.Trial{Next: candidate, RunnerUp: -1, Reason: reason}, forecasts: next.forecasts, byStages: next.byStages, isWitness: true}
	}
	if goesOn := !next.Stop && next.Next >= 0; goesOn || len(ev.claims) > 0 {
		if next.isWitness = goesOn && awaitsBaseline && next.Next == baseline; next.isWitness && !next.checksBaseline {
			next.Reason = witness(baseline, "the trials have done the job's work").Reason
		}
		return next
	}
	if awaitsBaseline {
		return witness(baseline, "the trials have done the job's work")
	}
	if !ev.capabilities().JobModel { // the papers' methods keep their own stop rules
		return next
	}
	if smaller := ev.smallerWitness(r); smaller >= 0 {
		return witness(smaller, "the job scales up to them")
	}
	if larger := ev.largerWitness(r); larger >= 0 {
		return witness(larger, "the trials have done the job's work")
	}
	return next
}

// smallerWitness returns a candidate below the smallest size of a flat curve that would stay in doubt, or -1.
// The search has chosen where that curve begins, and the job may scale well up to there.
func (ev *evaluation) smallerWitness(r runtimes) int {
	if r.checksWork || !r.isFlat || ev.result.Incumbent < 0 {
		return -1
	}
	smallest := ev.incumbentSize()
	for _, p := range r.points {
		if p.Configuration.MachineType == smallest.MachineType && p.Configuration.ScaleOut < smallest.ScaleOut {
			if p.OK == 0 { // a still smaller size would not complete either
				return -1
			}
			smallest = p.Configuration
		}
	}
	return ev.nearestOpen(float64(smallest.ScaleOut)/doubt.WitnessGrowth, nodesOf, func(p model.Point) bool {
		return p.Configuration.MachineType == smallest.MachineType && p.Configuration.ScaleOut < smallest.ScaleOut
	})
}

// largerWitness returns a candidate with several times the memory of equally fast trials, or -1 if the search needs none.
func (ev *evaluation) largerWitness(r runtimes) int {
	// A baseline or a run from before the search is known to have done the work.
	isKnownToWork := func(run model.Run) bool {
		return run.Outcome == model.OK && (!run.Trial || run.Configuration == ev.gate.Baseline())
	}
	// Peers lead a search straight to several good sizes, whose runtimes are alike.
	followsPeers := ev.pooledPeers() != "" && !r.isFlat
	if !r.areEqual || ev.goal.IsStudy() || followsPeers || slices.ContainsFunc(ev.counted, isKnownToWork) || r.hasLargerWitness() {
		return -1
	}
	most := r.largest(memoryOf)
	qualifies := func(p model.Point) bool { return memoryOf(p) > most && ev.justifiesCost(r, p.Configuration) }
	// More nodes of one type also add cores, so a sound job is faster on them, and no doubt remains.
	hasTriedType := func(p model.Point) bool {
		return slices.ContainsFunc(r.points, func(tried model.Point) bool {
			return tried.OK > 0 && tried.Configuration.MachineType == p.Configuration.MachineType
		})
	}
	ofTriedType := ev.nearestOpen(doubt.WitnessGrowth*most, memoryOf, func(p model.Point) bool { return qualifies(p) && hasTriedType(p) })
	if ofTriedType >= 0 || !r.checksWork {
		return ofTriedType
	}
	return ev.nearestOpen(doubt.WitnessGrowth*most, memoryOf, qualifies)
}

// justifiesCost reports whether equal runtimes are worth the cost of a witness. Sound jobs are often equally fast on sizes that
// are less than [doubt.WitnessGrowth] times apart, so those are a weak reason. The witness is assumed to be no faster than
// they are, since its forecast relies on the scaling that is in question.
func (ev *evaluation) justifiesCost(r runtimes, witness model.Configuration) bool {
	fewestCores, shortestSeconds, cheapest := math.Inf(1), math.Inf(1), math.Inf(1)
	for _, p := range r.points {
		if i, seconds := candidateIndex(ev.problem, p.Configuration), math.Exp(p.LogRuntime); p.OK > 0 && i >= 0 {
			fewestCores, shortestSeconds, cheapest = min(fewestCores, coresOf(p)), min(shortestSeconds, seconds), min(cheapest, ev.costOn(i, seconds))
		}
	}
	areFarApart := r.largest(coresOf) >= doubt.WitnessGrowth*fewestCores
	return areFarApart || ev.costOn(candidateIndex(ev.problem, witness), shortestSeconds) <= maxWitnessCost*cheapest
}

// costOn returns the cost of a run on a candidate in dollars, or in core hours if it has no price.
func (ev *evaluation) costOn(candidate int, seconds float64) float64 {
	c := &ev.problem.Candidates[candidate]
	cost, isPriced := c.Value(search.Cost, seconds)
	if !isPriced {
		cost, _ = c.Value(search.CoreHours, seconds)
	}
	return cost
}

// hasLargerWitness reports whether one size has run to its end with far more memory than all other completed ones.
func (r runtimes) hasLargerWitness() bool {
	const growth = 0.75 * doubt.WitnessGrowth // few lists have a size with exactly the wanted memory
	return slices.ContainsFunc(r.points, func(witness model.Point) bool {
		others := runtimes{points: slices.DeleteFunc(slices.Clone(r.points), func(p model.Point) bool { return p.Configuration == witness.Configuration })}
		most := others.largest(memoryOf)
		return !witness.IsBound() && most > 0 && memoryOf(witness) >= growth*most
	})
}

// nearestOpen returns the open candidate that qualifies and whose measure has the ratio nearest 1 to a wanted value, or -1.
func (ev *evaluation) nearestOpen(wanted float64, measure func(model.Point) float64, qualifies func(model.Point) bool) int {
	nearest, shortest := -1, math.Inf(1)
	for _, size := range ev.openCandidates(ev.problem) {
		i := candidateIndex(ev.problem, size)
		p := model.Point{Configuration: size, Resources: ev.problem.Candidates[i].Resources}
		distance := math.Abs(math.Log(measure(p) / wanted))
		if distance <= shortest && ev.runsOn(size) == 0 && qualifies(p) {
			nearest, shortest = i, distance
		}
	}
	return nearest
}

package elastic

import (
	"fmt"
	"math"
	"slices"
)

// A size scores ln speed - kappa ln hourly cost. With kappa between 0 and 1, a size that is both
// slower and dearer per step than another never scores higher.
const (
	// cheapestKappa prefers the faster of two sizes that cost about the same per step.
	cheapestKappa = .95
	// fastestKappa still requires 7% more speed for twice the hourly cost.
	fastestKappa = .1
	// untestedPenalty is the lead in score that a prediction needs over a measurement.
	untestedPenalty = .03
	// goalMargin is the reserve that a new size must leave in the deadline and budget. The current
	// size needs only keptMargin, so that noise does not cause resizes.
	goalMargin, keptMargin = 1.1, 1.02
	// costTolerance widens Policy.MaxCostRatio for sizes that cost about as much as the current one.
	costTolerance = 1.2
	// firstHop widens it against a single all-reduce worker with its own batch, which uses no
	// network. The second worker pays for that once, and later ones add little.
	firstHop = 2
)

// How well a size satisfies the job's goal, from worst to best.
const (
	unaffordable = iota
	late
	// likely is an untested size of a fixed-size job that fails if the prediction is wrong.
	likely
	safe
)

// grade returns how well n workers satisfy the job's goal, and the kappa that ranks such sizes.
func (d *draft) grade(n int) (grade int, kappa float64) {
	s, margin, kappa := d.s, goalMargin, fastestKappa
	if n == s.Plan.Workers.Replicas {
		margin = keptMargin
	}
	cost := d.cost(n)
	misses, over := d.exceeds(cost, margin)
	switch {
	case over || d.tooDear(n):
		return unaffordable, cheapestKappa
	case misses:
		return late, fastestKappa
	case !d.bounds.hasGoal():
		return safe, d.policy.Kappa
	case d.bounds.DeadlineSeconds > 0:
		kappa = cheapestKappa
	}
	if misses, over := d.exceeds(cost, margin*math.Exp(s.logSpeed(n)-s.lowLogSpeed(n))); s.Job.FixedSize && (misses || over) {
		if misses && s.riskyShrink(n) {
			return late, fastestKappa
		}
		return likely, kappa
	}
	return safe, kappa
}

// riskyShrink reports whether n workers are fewer than any measured, for a job that cannot grow again.
func (s *running) riskyShrink(n int) bool {
	return s.Job.FixedSize && n < s.known[0].Workers
}

// choose returns the best rung up to a maximum, and its grade. Untested sizes are limited to
// Policy.Reach around the measured ones, of which there must be one.
func (d *draft) choose(maxRung int) (rung, grade int) {
	s, best := d.s, math.Inf(-1)
	s.posterior()
	for i, n := range s.sizes[:maxRung+1] {
		tooFew := i < maxRung && d.policy.Reach*float64(n) < float64(s.known[0].Workers)
		tooMany := i > 0 && d.beyondReach(n)
		if tooFew || tooMany {
			continue
		}
		g, kappa := d.grade(n)
		speed := s.logSpeed(n)
		if g == late && s.riskyShrink(n) {
			speed = s.lowLogSpeed(n)
		}
		score := speed - kappa*d.logRate(n)
		if !s.tested(n) {
			score -= untestedPenalty
		}
		if g > grade || g == grade && score > best {
			rung, grade, best = i, g, score
		}
	}
	return rung, grade
}

// beyondReach reports whether n workers are too many more than any measured size for a plan.
func (d *draft) beyondReach(n int) bool { return d.s.Job.units(n) > d.policy.Reach*d.s.largest() }

// riskierChoice names an untested size that may serve a fixed-size job's deadline better than the chosen
// rung, as the end of the reason. A job that can resize finds that out itself.
func (d *draft) riskierChoice(rung int) string {
	s, chosen := d.s, d.s.sizes[rung]
	if !s.Job.FixedSize || d.bounds.DeadlineSeconds == 0 {
		return ""
	}
	grade, _ := d.grade(chosen)
	for _, n := range s.sizes {
		switch g, _ := d.grade(n); {
		case grade == late && g > late && d.beyondReach(n):
			return fmt.Sprintf("; %s may meet the deadline, but that is over %g times any measured size: to try it, set min_workers", workers(n), d.policy.Reach)
		case grade == safe && g == likely && d.logStepCost(n) < d.logStepCost(chosen)-untestedPenalty:
			return fmt.Sprintf("; %s may cost less, but would miss the deadline if they are slower than predicted", workers(n))
		}
	}
	return ""
}

// goalText says why choose selected a rung of this grade under a deadline or budget.
func (d *draft) goalText(rung, grade int) string {
	fastest := "the fastest size"
	if sizes := d.s.sizes; rung+1 < len(sizes) && d.beyondReach(sizes[rung+1]) {
		fastest = fmt.Sprintf("the fastest size up to %g times the largest measured one", d.policy.Reach)
	}
	switch {
	case grade == unaffordable:
		return "the cheapest size, as none is safely within the budget"
	case d.bounds.BudgetUSD > 0 && (grade == late || d.bounds.DeadlineSeconds == 0):
		return fastest + " within the budget"
	case grade == late:
		return fastest + ", as none safely meets the deadline"
	}
	return "the cheapest size that meets the deadline"
}

// tooDear reports whether growing to n workers needs a deadline or budget that the job lacks.
// The size that the user started with never does.
func (d *draft) tooDear(n int) bool {
	s, limit := d.s, d.policy.MaxCostRatio
	if limit == 0 || d.bounds.hasGoal() || n <= s.Job.Current.Workers.Replicas {
		return false
	}
	cost := d.logStepCost(n)
	if now := s.Plan.Workers.Replicas; now > 0 && cost-d.logStepCost(now) < math.Log(costTolerance) {
		limit *= costTolerance
	}
	smaller, _ := s.locate(n)
	return slices.ContainsFunc(s.known[:smaller], func(v Speed) bool {
		allowed := limit
		if v.Workers == 1 && !s.Job.Mode.Servers() && s.Job.GlobalBatch == 0 {
			allowed *= firstHop
		}
		return s.Job.allows(v.Workers) && v.Workers > s.RuledOut && cost-d.logStepCost(v.Workers) > math.Log(allowed)
	})
}

// undominated returns the rung itself, unless rungs up to a maximum were measured as both faster
// and cheaper per sample. Then it returns the cheapest of those.
func (d *draft) undominated(rung, maxRung int) int {
	s, n := d.s, d.s.sizes[rung]
	for _, v := range s.known {
		i, ok := slices.BinarySearch(s.sizes[:maxRung+1], v.Workers)
		if ok && s.tested(n) && s.logSpeed(v.Workers) > s.logSpeed(n) && d.logStepCost(v.Workers) < d.logStepCost(s.sizes[rung]) {
			rung = i
		}
	}
	return rung
}

// limit sets the largest rung that the joint allocation may give a job.
func (d *draft) limit(c *candidate) {
	s := d.s
	d.limitRelative(c)
	if s.posterior(); len(s.known) == 0 {
		return
	}
	if c.directed = d.bounds.hasGoal() || len(s.Past) >= minSizes; c.directed {
		c.most, c.grade = d.choose(c.most)
	}
	for c.most > 0 && d.tooDear(s.sizes[c.most]) {
		c.most--
	}
	c.limit, c.target = c.most, min(c.target, c.most)
}

// trialRung returns a rung of about half the size if no smaller size than this measured one was
// tested, and no larger one has shown that the job scales.
func (d *draft) trialRung(at int) (rung int, ok bool) {
	s, n := d.s, d.s.sizes[at]
	if i, tested := s.locate(n); at == 0 || i > 0 || !tested || d.policy.TrialLeft == 0 {
		return 0, false
	}
	rung = s.halved(at)
	return rung, d.policy.Reach*float64(s.sizes[rung]) >= float64(n) && !slices.ContainsFunc(s.known[1:], func(v Speed) bool {
		return s.logSpeed(v.Workers)-s.logSpeed(n) > d.policy.Kappa*math.Log(float64(v.Workers)/float64(n))
	})
}

// trial halves a long job that may be oversized, once per size. The usual rules undo it.
func (d *draft) trial(c *candidate) {
	s, p, from := d.s, d.policy, d.s.Plan.Workers.Replicas
	rung, ok := d.trialRung(c.at)
	informed := s.Job.Current.Workers.Replicas == 0 && len(s.Past) == 0 && (s.History == fromOwn || s.History == fromPeers)
	unsteady := s.doubtful() || s.Slowdown < 0
	if !ok || informed || s.Last.Workers != from || unsteady || since(d.now, s.LastChange) < p.Cooldown || len(s.Tried) >= maxTried ||
		slices.ContainsFunc(s.Tried, func(t Tried) bool { return t.From == from && t.To < from }) {
		return
	}
	x, cost := d.change(c, rung), d.cost(from)
	cost.SecondsLeft += 2 * p.Cooldown.Seconds()
	if misses, _ := d.exceeds(cost, keptMargin); x.before >= p.TrialLeft.Seconds() && misses == cost.MissesDeadline {
		to := s.sizes[rung]
		d.resize(Shrink, to, fmt.Sprintf("%s instead of %d as a trial: smaller sizes are untested and may cost less", workers(to), from), x.evidence(s)...)
	}
}

// fromPast chooses the first size from the speeds of identical jobs.
func (d *draft) fromPast() (rung int, why string) {
	s, maxRung := d.s, d.maxFirstRung()
	rung, grade := d.choose(maxRung)
	smallest, allowed := slices.BinarySearch(s.sizes, s.known[0].Workers)
	if d.bounds.hasGoal() {
		return rung, ": " + d.goalText(rung, grade)
	}
	// A fixed-size job can only explore between runs. It tries fewer workers first, which risks no money.
	if s.Job.FixedSize && allowed {
		if trial, ok := d.trialRung(smallest); ok {
			return trial, fmt.Sprintf(" as a trial: fewer than %d may cost less, but can take longer", s.sizes[smallest])
		}
	}
	switch {
	case len(s.sizes) == 1:
		return rung, ": the only possible size"
	case !s.tested(s.sizes[rung]):
		return rung, ": predicted to balance speed and cost best"
	case rung == len(s.sizes)-1:
		return rung, ", the maximum allowed: no smaller size is known to be better"
	case rung == maxRung && s.sizes[rung] < s.known[len(s.known)-1].Workers:
		return rung, " initially: more may help"
	}
	return rung, ": " + d.larger(rung)
}

// maxFirstRung limits the first size of a job that has no goal and can grow later. It has no need to
// start far beyond its own measurements.
func (d *draft) maxFirstRung() int {
	s, rung := d.s, len(d.s.sizes)-1
	if s.Job.FixedSize || d.bounds.hasGoal() {
		return rung
	}
	maxUnits := d.policy.StartPeers
	if own := s.ownPast(); len(own) > 0 {
		maxUnits = max(d.policy.StartOwn, s.Job.units(own[len(own)-1].Workers))
	}
	for rung > 0 && s.rungs().Units[rung] > maxUnits {
		rung--
	}
	return rung
}

// larger says why the job does not take more workers than a rung below the last one has.
func (d *draft) larger(rung int) string {
	s, n, next := d.s, d.s.sizes[rung], d.s.sizes[rung+1]
	switch i, _ := s.locate(n + 1); {
	case i < len(s.known) && s.logSpeed(s.known[i].Workers) < s.logSpeed(n):
		return fmt.Sprintf("%d were measured as slower", s.known[i].Workers)
	case d.tooDear(next) && s.logSpeed(next)-s.logSpeed(n) >= d.policy.GrowGain:
		return fmt.Sprintf("%d would raise the cost per sample more than %g-fold, which needs a deadline or budget", next, d.policy.MaxCostRatio)
	case i == len(s.known):
		return "more are untested"
	}
	return "more would gain little"
}

// keep ends the draft at the current size.
func (d *draft) keep(c *candidate) {
	s, n := d.s, d.s.Plan.Workers.Replicas
	why := "no better size is known within the bounds and the job's share of the cluster"
	switch {
	case d.bounds.hasGoal() && c.at == c.limit:
		why = d.goalText(c.at, c.grade)
	case c.at+1 < len(s.sizes) && c.most == c.limit: // capacity was no limit
		why = d.larger(c.at)
	}
	if c.at > 0 && s.known[0].Workers >= n {
		why += "; smaller sizes are untested"
	}
	d.none("%s: %s", workers(n), why+s.fittedBatchText(c.at))
}

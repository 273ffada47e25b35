package elastic

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model/throughput"
)

// silent is how old the last report may be: about a job that says nothing, nothing is
// known.
const silent = 10 * time.Minute

// size changes the number of workers towards the target of the joint allocation, where
// that pays for the pause.
func (d *draft) size(c *candidate, r room) {
	s, processes := d.s, ""
	if s.Last != nil {
		processes = s.Processes(s.Last.Workers)
	}
	switch {
	case s.awaitsSmallerBatch():
		d.none("%s: the job %s", workers(s.Plan.Workers.Replicas), smallerBatchRemedy(s.failure().failedBatch()))
	case processes != "":
		d.none("it reports %d workers, %s: these seem to be processes, so their speed cannot be used to size the job", s.Last.Workers, processes)
	case s.Last == nil || len(s.Speeds) == 0:
		d.none("no speed was reported yet")
	case since(d.now, s.Last.Time) > silent:
		d.none("no report for %s", round(d.now.Sub(s.Last.Time)))
	case s.Job.FixedSize:
		d.none("the job has a fixed size; its speed is used to plan the next run")
	default:
		d.approach(c, r)
	}
}

// approach moves a job with recent speeds towards its target, or else considers a trial.
func (d *draft) approach(c *candidate, r room) {
	s := d.s
	c.target = d.undominated(c.target, max(c.most, c.target))
	switch {
	case c.target > c.at:
		d.grow(c, r)
	case c.target < c.at:
		s.Wanted = 0
		d.shrink(c, r)
	default:
		s.Wanted = 0
		d.keep(c)
	}
	if !d.out.Changes() {
		d.trial(c)
	}
}

// change is what a resize would bring.
type change struct {
	from, to           int // rungs
	gain               float64
	gainSD             float64
	j                  float64 // gain of ln speed - kappa ln size
	before, after      float64 // seconds left
	elasticity         float64
	known              bool
	fromUnits, toUnits float64
	cost               float64 // ratio of costs per sample
}

func (d *draft) change(c *candidate, to int) change {
	s := d.s
	ladder, b := s.rungs(), s.posterior()
	x := change{from: c.at, to: to, fromUnits: ladder.Units[c.at], toUnits: ladder.Units[to]}
	log := s.log(to) - s.log(c.at)
	_, sd := b.LogSpeedup(x.fromUnits, x.toUnits)
	x.gain, x.gainSD = math.Expm1(log), sd
	x.j = log - d.policy.Kappa*math.Log(x.toUnits/x.fromUnits)
	x.cost = math.Exp(d.logRate(s.sizes[to]) - d.logRate(s.sizes[c.at]) - log)
	x.before, x.known = s.secondsLeft(d.now, c.at)
	x.after = x.before / math.Exp(log)
	x.elasticity = ladder.Elasticity(b, to)
	return x
}

// evidence of a resize.
func (x change) evidence(s *running) []Evidence {
	b := s.posterior()
	out := []Evidence{
		{"speed-up", math.Exp(math.Log1p(x.gain)), ""}, {"speed-up, standard deviation of the logarithm", math.Hypot(x.gainSD, b.Scatter(s.points())), ""},
		{"time left before" + x.assumed(), x.before, "s"}, {"time left after" + x.assumed(), x.after, "s"},
		{"units before", x.fromUnits, s.Job.unit()}, {"units after", x.toUnits, s.Job.unit()},
		{"elasticity of speed at the new size", x.elasticity, ""},
	}
	out = append(out, s.Job.shape(b)...)
	if log, sd, ok := b.LogCap(); ok {
		out = append(out, Evidence{"most pushes a second at any size", math.Exp(log), "pushes/s"}, Evidence{"most pushes, standard deviation of the logarithm", sd, ""})
	}
	return append(out, s.measurements()...)
}

// measurements lists the known speeds as evidence.
func (s *running) measurements() (out []Evidence) {
	for _, v := range s.measured() {
		name := fmt.Sprintf("measured at %s over %.0f min", workers(v.Workers), v.Minutes)
		switch v.Source {
		case OtherBatch:
			name = fmt.Sprintf("estimated at %s from another batch", workers(v.Workers))
		case Peer:
			name = "measured by a peer at " + workers(v.Workers)
		case storedRun:
			name = fmt.Sprintf("estimated at %s from stored runs", workers(v.Workers))
		case Straggler:
			name = fmt.Sprintf("estimated at %s from a run with a straggler", workers(v.Workers))
		case beforeSlowdown:
			name = fmt.Sprintf("measured at %s before the slowdown", workers(v.Workers))
		}
		if s.isRescaled(v) {
			name += ", scaled to the current speed"
		}
		out = append(out, Evidence{name, math.Exp(v.Log), "pushes/s"})
	}
	return out
}

// isRescaled reports whether a known speed differs from what was measured at a size that is not running.
func (s *running) isRescaled(known Speed) bool {
	const rounding = 1e-3
	isOriginal := func(v Speed) bool { return v.Workers == known.Workers && math.Abs(v.Log-known.Log) < rounding }
	isRunning := s.Last != nil && s.Last.Workers == known.Workers
	return !isRunning && !slices.ContainsFunc(slices.Concat(s.Speeds, s.Past), isOriginal)
}

// shape is what is believed of the job's speed-up.
func (j Job) shape(b *throughput.Belief) []Evidence {
	if share, sd, ok := b.LogCommunication(); ok {
		return []Evidence{{"time that all-reduce adds with many workers, beside a step of one", math.Exp(share), ""},
			{"that time, standard deviation of the logarithm", sd, ""}}
	}
	knee, sd, _ := b.LogKnee()
	return []Evidence{{"knee", math.Exp(knee), j.unit()}, {"knee, standard deviation of the logarithm", sd, ""}}
}

// loss of speed, a standard deviation more than expected: no job is slowed down on a guess.
// A second size that was measured, or jobs like it, tell enough.
func (x change) loss() float64 { return -math.Expm1(math.Log1p(x.gain) - x.gainSD) }

// assumed marks times of a job whose length nobody told.
func (x change) assumed() string {
	if x.known {
		return ""
	}
	return ", taking it to last as long again as it has run"
}

// speed is "30% faster" or "30% slower".
func (x change) speed() string {
	if x.gain >= 0 {
		return fmt.Sprintf("%.0f%% faster", 100*x.gain)
	}
	return fmt.Sprintf("%.0f%% slower", -100*x.gain)
}

// saves says how much time a change saves, where that is known and no dream: beyond a month
// it tells more of the length that somebody typed.
func (x change) saves() string {
	saved := seconds(x.before - x.after)
	if !x.known || saved > 30*day {
		return ""
	}
	return ", saves " + about(saved)
}

// effect is the end of a resize's reason: its cost, and what the new size is based on.
func (d *draft) effect(c *candidate, x change) string {
	text := fmt.Sprintf("; %.2f times the cost per sample", x.cost)
	if i, known := d.s.locate(d.s.sizes[x.to]); !known || d.s.known[i].borrowed() {
		text += " (untested)"
	}
	if d.bounds.hasGoal() && x.to == c.limit {
		text += "; " + d.goalText(x.to, c.grade)
	}
	return text
}

const day = 24 * time.Hour

// about is a time as people say it, in its largest unit that leaves at least two.
func about(t time.Duration) string {
	switch {
	case t >= 2*day:
		return fmt.Sprintf("%.0f days", t.Hours()/24)
	case t >= 2*time.Hour:
		return fmt.Sprintf("%.0f h", t.Hours())
	}
	return fmt.Sprintf("%.0f min", t.Minutes())
}

func (d *draft) grow(c *candidate, r room) {
	s, p := d.s, d.policy
	wait := p.Cooldown
	if s.Changes == 0 {
		wait = p.FirstCooldown
	}
	target := s.fits(c.at, c.target, r)
	if d.now.Before(s.CeilingUntil) {
		for target > c.at && s.sizes[target] > s.Ceiling {
			target--
		}
	}
	switch {
	case since(d.now, s.LastChange) < wait && !d.urgent(c):
		d.tooSoon(wait)
		return
	case s.doubtful():
		d.unsteady()
		return
	case since(d.now, s.Evicted) < p.Cooldown:
		d.none("pods were evicted %s ago: not scaling up yet", round(since(d.now, s.Evicted)))
		return
	case !s.Pending.IsZero():
		d.none("pods pending for %s: not scaling up yet", round(since(d.now, s.Pending)))
		return
	case target == c.at && c.target > c.at:
		d.none("%s would help, but the cluster has no spare capacity", workers(s.sizes[c.target]))
		return
	}
	if target == c.target || s.sizes[target] >= s.Wanted {
		s.Wanted = 0 // speeds say better what it needs, and there is room for it
	}
	x := d.change(c, target)
	from, to := s.Plan.Workers.Replicas, s.sizes[target]
	saves := x.before - x.after
	grade, _ := d.grade(from)
	needed := d.bounds.hasGoal() && c.grade > grade
	onTime := d.bounds.DeadlineSeconds > 0 && grade == safe
	switch {
	case onTime && s.speedOf(to) != nil && d.logStepCost(to) >= d.logStepCost(from):
		d.none("%s: the deadline is met, and returning to %d would cost no less", workers(from), to)
	case !needed && x.gain < p.GrowGain:
		d.none("%s would be %s; resizing requires a gain of %.0f%%", workers(to), x.speed(), 100*p.GrowGain)
	case saves < p.GrowSaves.Seconds():
		d.none("%s would save %.0f s; resizing requires %.0f s", workers(to), saves, p.GrowSaves.Seconds())
	case !c.directed && x.toUnits/x.fromUnits-1 < p.GrowSize:
		d.none("%s would be too small an increase to justify resizing", workers(to))
	case !c.directed && x.j < p.GrowJ:
		d.none("%s would be %.0f%% faster, but needs too many %s", workers(to), 100*x.gain, s.Job.counted())
	case !d.again(from, to):
	default:
		d.resize(Grow, to, fmt.Sprintf("%s instead of %d: about %s%s", workers(to), from, x.speed(), x.saves())+d.effect(c, x), x.evidence(s)...)
	}
}

// urgent reports whether a job should grow without a cooldown, because its planned size was measured to miss
// the deadline. After the first resize, that holds only while a larger size can still meet it.
func (d *draft) urgent(c *candidate) bool {
	s, n := d.s, d.s.Plan.Workers.Replicas
	measured := s.Last.Workers == n && s.speedOf(n) != nil
	return measured && d.cost(n).MissesDeadline && (s.Changes == 0 || c.grade > late)
}

// fits is the largest rung up to the target whose additional pods have room.
func (s *running) fits(at, target int, r room) int {
	for target > at && s.workerLoad(s.sizes[target]-s.Plan.Workers.Replicas).exceeds(r.load) {
		target--
	}
	return target
}

func (d *draft) shrink(c *candidate, r room) {
	s, p := d.s, d.policy
	x := d.change(c, c.target)
	costly := d.costly(c)
	if costly && (d.bounds.hasGoal() || x.loss() > p.ShrinkLoss) {
		x = d.change(c, c.limit)
	} else if x.loss() > p.ShrinkLoss {
		// To make room for others it may still shrink, by half, which then is measured.
		x = d.change(c, max(c.target, s.halved(c.at)))
	}
	from, to := s.Plan.Workers.Replicas, s.sizes[x.to]
	// Where plans exceed the cluster, some job cannot even run: that is evidence of its own,
	// and no more frequent than growing is.
	waiting := r.waiting(s.workerLoad(1))
	blocks := waiting > 0 && r.over(s.Plan.load())
	starved := blocks || waiting > 0 && x.toUnits <= p.ShrinkStarved*x.fromUnits
	pays := costly || !d.bounds.hasGoal() && x.j >= p.GrowJ+p.ShrinkPause.Seconds()/max(x.before, 1) && x.loss() <= p.ShrinkLoss &&
		(x.fromUnits/x.toUnits >= p.ShrinkSize || x.gain >= p.GrowGain)
	switch {
	case since(d.now, s.LastChange) < p.ShrinkCooldown:
		d.tooSoon(p.ShrinkCooldown)
	case x.known && x.before <= p.ShrinkLeft.Seconds():
		d.none("%s left: too little to justify resizing", round(seconds(x.before)))
	case !starved && !pays:
		d.none("with %s it would be %s, which does not justify resizing", workers(to), x.speed())
	case !starved && s.doubtful():
		d.unsteady()
	case !blocks && !d.again(from, to):
	case starved:
		d.resize(Shrink, to, fmt.Sprintf("%s instead of %d to free capacity for %d waiting: about %s", workers(to), from, waiting, x.speed())+d.effect(c, x), x.evidence(s)...)
	default:
		d.resize(Shrink, to, fmt.Sprintf("%s instead of %d: about %s with fewer %s", workers(to), from, x.speed(), s.Job.counted())+d.effect(c, x), x.evidence(s)...)
	}
}

// costly reports whether cost alone justifies shrinking to the candidate's limit.
func (d *draft) costly(c *candidate) bool {
	if c.at <= c.limit {
		return false
	}
	n := d.s.sizes[c.at]
	grade, _ := d.grade(n)
	if d.bounds.hasGoal() && c.grade > grade {
		return true
	}
	return (d.bounds.hasGoal() || grade == unaffordable) && d.change(c, c.limit).cost <= 1-d.policy.GrowGain
}

// halved is the smallest rung below another one with at least half of its workers, or else
// the next one below.
func (s *running) halved(at int) int {
	i, _ := slices.BinarySearch(s.sizes, (s.sizes[at]+1)/2)
	return min(i, at-1)
}

// tooSoon ends the draft without a change, as the last one was a moment ago.
func (d *draft) tooSoon(wait time.Duration) {
	what := "the last change was"
	if d.s.Changes == 0 {
		what = "it started"
	}
	d.none("%s %s ago, the cooldown is %s", what, round(since(d.now, d.s.LastChange)), wait)
}

// unsteady ends the draft without a change, as nobody knows how fast the job is now.
func (d *draft) unsteady() {
	d.none("the speed of %s is not steady yet", workers(d.s.Last.Workers))
}

func seconds(s float64) time.Duration {
	return time.Duration(min(s, maxSeconds) * float64(time.Second))
}

// again says whether a resize may be decided: the first time always, the next times only
// with new reports and after twice as long as the time before. So the number of resizes
// of a job grows with the logarithm of its time, whatever it reports.
func (d *draft) again(from, to int) bool {
	s := d.s
	i := slices.IndexFunc(s.Tried, func(t Tried) bool { return t.From == from && t.To == to })
	if i < 0 {
		if len(s.Tried) >= maxTried {
			d.none("%d resizes were tried: the limit is reached", len(s.Tried))
			return false
		}
		return true
	}
	t := s.Tried[i]
	wait := d.policy.Cooldown << min(t.Times, maxDoublings)
	if since(d.now, t.Last) < wait || s.Reports <= t.Reports {
		d.none("going from %d to %d was decided %s ago: a retry requires new reports and a backoff of %s", from, to, round(since(d.now, t.Last)), wait)
		return false
	}
	return true
}

// maxDoublings of the time between equal resizes: 600 s x 2^16 is more than a year.
const maxDoublings = 16

// resize ends the draft with another number of workers.
func (d *draft) resize(k Kind, to int, reason string, evidence ...Evidence) {
	s := d.s
	from := s.Plan.Workers.Replicas
	d.plan.Workers.Replicas = to
	i := slices.IndexFunc(s.Tried, func(t Tried) bool { return t.From == from && t.To == to })
	if i < 0 && len(s.Tried) < maxTried {
		s.Tried = append(s.Tried, Tried{From: from, To: to})
		i = len(s.Tried) - 1
	}
	if i >= 0 {
		s.Tried[i].Times++
		s.Tried[i].Last, s.Tried[i].Reports = d.now, s.Reports
	}
	s.LastChange = d.now
	s.Changes++
	d.decide(k, reason, evidence...)
}

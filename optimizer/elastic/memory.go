package elastic

import (
	"fmt"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model/units"
)

// Bounds of memory predictions.
const (
	// soon and later are how far a line of uses is followed, in standard deviations of the
	// progress seen (see [throughput.Memory.Ahead]): memory is raised where it will not
	// suffice soon, to what is needed later. Half an hour after the start that is 7 and 28 min
	// ahead, after some hours 45 min and 2 h.
	soon  = 2.5
	later = 5
	// minUses before memory is changed without need.
	minUses = 4
	// nearlyFull of its limit is a pod whose memory is raised, if under that limit it once used
	// less than notFull: after a change that fits, use is 1/1.2 of the limit.
	nearlyFull, notFull = .9, .85
	// unproven is how many times what pods started with, or what did not suffice, they get
	// before one runs out of it: heaps, buffers and caches grow into whatever there is. It is
	// enough for use of 4 times as much and its margin.
	unproven = 5
	// settled is use that will not grow beyond so many times the most seen. Before, nothing
	// is taken away: a job that fills its buffers needs it in a moment.
	settled = 1.25
	// raiseSlack is how much more there must be room for before memory is raised: it does not
	// change for nothing.
	raiseSlack = .05
	// aboveFloor is what a pod gets at least, times a limit that did not suffice.
	aboveFloor = 1.2
	// mostTold bounds memory that is told, times what the plan gives or pods used: a unit
	// that was mistyped must not cost terabytes for good.
	mostTold = 4
	// startsAgain is how long a pod takes to start and to fill its memory again: one that
	// runs out sooner after a raise did not have it yet.
	startsAgain = 5 * time.Minute
	gib         = 1 << 30
)

// used is the memory that a pod used, as far as that can be: not more than its limit, and
// nothing where the figure is far beyond that.
func (s *running) used(p PodUsage) float64 {
	limit, planned := p.MemoryLimit, s.Plan.pod(p.Role, p.Name).Memory
	if planned > 0 && (limit == 0 || limit > mostTold*planned) {
		limit = planned
	}
	switch {
	case limit == 0:
		return p.Memory // nobody bounds it
	case p.Memory > mostTold*limit:
		return 0
	}
	return min(p.Memory, limit)
}

// outOfMemory marks a role for repair, unless its plan gives more already than what did
// not suffice.
func (s *running) outOfMemory(e Event) {
	m, limit := s.memory(e.Role), s.Plan.group(e.Role).Pod.Memory
	if known := max(limit, m.Use.Most); known > 0 {
		e.Memory = min(e.Memory, mostTold*known)
	}
	if e.Memory == 0 {
		e.Memory = min(limit, s.limitAt(e.Role, e.Time.Add(-startsAgain)))
	}
	if e.Memory > 0 && limit > e.Memory*1.01 {
		m.Floor = max(m.Floor, e.Memory)
		return
	}
	m.Floor = max(m.Floor, e.Memory, limit)
	m.Exceeded = true
}

// limitAt is the memory that pods of a role had by the plan of some time ago.
func (s *running) limitAt(role Role, t time.Time) float64 {
	limit := s.Plan.group(role).Pod.Memory
	for _, d := range slices.Backward(s.Decisions) {
		if d.Kind == Start || !d.Time.After(t) {
			break
		}
		limit = d.Before.group(role).Pod.Memory
	}
	return limit
}

// repairMemory raises the memory of a role that ran out of it, with fewer workers where the
// cluster has no more.
func (d *draft) repairMemory(role Role, r room) bool {
	s := d.s
	m := s.memory(role)
	if !m.Exceeded {
		return false
	}
	m.Exceeded = false // whatever follows: the same event is no reason twice
	limit := max(s.Plan.group(role).Pod.Memory, m.Floor)
	need, growth := s.need(role, later)
	wanted := max(d.policy.MemoryAfter*limit, d.policy.MemoryMargin*need)
	if wanted == 0 {
		d.none("a %s ran out of memory, but neither its limit nor its usage is known: report them", role.name())
		return true
	}
	have := s.Plan.Workers.Replicas
	fewest := min(s.sizes[0], have)
	target := min(wanted, d.bounds.MaxPodMemory, d.memoryFor(role, fewest, r))
	reason := fmt.Sprintf("a %s ran out of %s", role.name(), units.FormatMemory(limit))
	switch {
	case target-limit > bytesRounded:
	case limit >= d.bounds.MaxPodMemory:
		larger := "raise max_pod_memory"
		if on := s.Job.MachineType; on != "" { // which bounds pods, too
			larger = fmt.Sprintf("use a larger machine type, raise max_pod_memory if %s has more", on)
		}
		d.none("%s and the plan is at its bound: %s, or reduce the job's memory use", reason, larger)
		return true
	default:
		d.none("%s and the cluster has no spare memory: reduce the job's memory use, or free capacity", reason)
		return true
	}
	reason += ": raising the limit to " + units.FormatMemory(target)
	evidence := []Evidence{{"limit exceeded", limit, "bytes"}, {"most used", m.Use.Most, "bytes"},
		{"predicted need", need, "bytes"}, {"growth", growth, s.growthUnit()}}
	n := have
	for n > fewest && target-d.memoryFor(role, n, r) > bytesRounded {
		n = atMost(s.sizes, n-1)
	}
	d.setMemory(role, target)
	if n < have {
		d.resize(Memory, n, fmt.Sprintf("%s, with %s instead of %d because cluster memory is exhausted", reason, workers(n), have), evidence...)
		return true
	}
	d.decide(Memory, reason, evidence...)
	return true
}

// memoryFor is the most that a pod of a role can have on the cluster, with so many workers.
func (d *draft) memoryFor(role Role, workers int, r room) float64 {
	rest := d.s.Plan
	rest.Workers.Replicas = workers
	g := rest.group(role)
	pods := float64(max(g.Replicas, 1))
	g.Pod.Memory = 0
	return (d.s.Plan.memory() + r.memory - rest.memory()) / pods
}

// foreseeMemory changes memory before it runs out, or where much is left over.
func (d *draft) foreseeMemory(role Role, r room) bool {
	s := d.s
	m, limit := s.memory(role), s.Plan.group(role).Pod.Memory
	if limit == 0 || m.Use.N < minUses {
		return false // nobody bounds it, or too little is known
	}
	next, _ := s.need(role, soon)
	need, growth := s.need(role, later)
	wanted := max(d.policy.MemoryMargin*need, aboveFloor*m.Floor)
	foreseen := unproven * max(s.limitAt(role, s.Started), m.Floor)
	most := min(d.bounds.MaxPodMemory, d.memoryFor(role, s.Plan.Workers.Replicas, r), foreseen)
	target := min(wanted, max(most, limit))
	// Less again only after as long as the job had run at the last change: so their number
	// grows with the logarithm of time, whatever the job uses.
	waited := d.now.Sub(m.Changed) >= max(d.policy.MemoryEvery, m.Changed.Sub(s.Started))
	// What was nearly full under this limit from the first on, and does not grow, fills whatever
	// it has: that is no reason for more.
	grows := next > limit || next >= nearlyFull*limit && m.Least < notFull*limit
	switch {
	case target > (1+raiseSlack)*limit && grows:
	case target < d.policy.MemorySlack*limit && need <= settled*m.Use.Most && waited:
	default:
		return false
	}
	reason := fmt.Sprintf("%ss will need %s and have %s: setting the limit to %s",
		role.name(), units.FormatMemory(need), units.FormatMemory(limit), units.FormatMemory(target))
	switch {
	case target < wanted && target == foreseen:
		reason += ", to be raised further only after an out-of-memory failure"
	case target < wanted:
		reason += ", limited by available capacity"
	case target > d.policy.MemoryMargin*need:
		reason += fmt.Sprintf(", as %s was insufficient", units.FormatMemory(m.Floor))
	}
	evidence := []Evidence{{"limit", limit, "bytes"}, {"most used", m.Use.Most, "bytes"},
		{"predicted need", need, "bytes"}, {"growth", growth, s.growthUnit()}}
	if at, ok := m.Use.RunsOut(limit); ok && need > limit {
		evidence = append(evidence, Evidence{"runs out at", at, s.progressUnit()})
	}
	d.setMemory(role, target)
	d.decide(Memory, reason, evidence...)
	return true
}

// need predicts the memory that pods of a role use at a later progress, in standard
// deviations of what was seen, and by how much it grows.
func (s *running) need(role Role, deviations float64) (bytes, growth float64) {
	m := s.memory(role)
	if m.Use.N == 0 {
		return 0, 0
	}
	ahead := m.Use.Ahead(deviations)
	if _, share := s.Last.progressOf(s); share {
		ahead = min(ahead, 1)
	}
	return m.Use.At(ahead), m.Use.Growth()
}

// progressOf is the share of the job that is done, or its steps.
func (r *Report) progressOf(s *running) (x float64, share bool) {
	if x, ok := s.progress(*r); ok {
		return x, true
	}
	return float64(r.Step), false
}

func (s *running) growthUnit() string {
	if s.progressUnit() == "" {
		return "bytes over the job"
	}
	return "bytes a step"
}

func (s *running) progressUnit() string {
	if s.Job.TotalSteps > 0 || s.Job.TotalSamples > 0 {
		return ""
	}
	return "steps"
}

func (d *draft) setMemory(role Role, bytes float64) {
	d.plan.group(role).Pod.Memory = bytes
	for name, r := range d.plan.Pods { // single pods of servers keep up with their group
		if role == Server && r.Memory > 0 && r.Memory < bytes {
			r.Memory = bytes
			d.plan.Pods[name] = r
		}
	}
	m := d.s.memory(role)
	m.Changed, m.Least = d.now, 0
}

func (r Role) name() string {
	if r == Server {
		return "parameter server"
	}
	return "worker"
}

// since is how long ago a time was that is zero if it never was.
func since(now, t time.Time) time.Duration {
	if t.IsZero() {
		return 1 << 62
	}
	return now.Sub(t)
}

package elastic

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/throughput"
	"github.com/karasu-project/karasu/model/units"
)

// Start plans a job and keeps it. A job whose current plan has workers runs already: it
// keeps them, within its bounds. Cluster bounds what it may take of what is free.
func (c *Controller) Start(now time.Time, j Job, k Knowledge, cluster Cluster) (Decision, error) {
	if err := j.Validate(); err != nil {
		return Decision{}, err
	}
	if err := cluster.Validate(); err != nil {
		return Decision{}, err
	}
	if err := cmp.Or(j.room(cluster), k.Price.validate(), j.checkGoal(k.Price)); err != nil {
		return Decision{}, err
	}
	for _, s := range slices.Concat(k.Jobs, k.Curves) {
		if err := s.Validate(); err != nil {
			return Decision{}, err
		}
	}
	for _, author := range k.Factors {
		for _, f := range author {
			if err := f.Validate(); err != nil {
				return Decision{}, fmt.Errorf("%w: %w", err, ErrInvalid)
			}
		}
	}
	if !validTime(now) {
		return Decision{}, fmt.Errorf("time is missing or out of range: %w", ErrInvalid)
	}
	j.Current = j.Current.clone()
	c.mu.Lock()
	defer c.mu.Unlock()
	k.Jobs = append(c.unfinished(j), k.Jobs...)
	p := c.prior(j, k)
	s := &running{JobState: JobState{Job: j, Started: now, LastChange: now, Prior: p.weights, History: p.history, Cap: p.cap, Unconfirmed: p.unconfirmed, Price: k.Price}}
	if j.growsBatchPerGPU() {
		s.FittedBatch = fittedBatch(j, p.own)
	}
	if err := s.avoidExhausted(p.own); err != nil {
		return Decision{}, err
	}
	if err := c.add(s); err != nil {
		return Decision{}, err
	}
	jobs, _ := c.present(now)
	jobs = without(jobs, s) // it takes nothing yet
	d := c.draft(now, s)
	d.start(p, k, free(jobs, c.waiting(now, jobs, cluster), cluster))
	return d.out, nil
}

// start chooses the first plan.
func (d *draft) start(p prior, k Knowledge, free Cluster) {
	s, j := d.s, d.s.Job
	asked := Plan{Workers: Group{Pod: j.Current.Workers.Pod}, Servers: j.Current.Servers, Pods: j.Current.clone().Pods}
	d.plan = asked.clone()
	d.startPods(p, 0) // speeds and costs depend on the servers
	wanted, why, measured := d.firstSize(p, k)
	belief := *s.posterior()
	if s.usesPeerSpeeds() {
		asked.Servers.Replicas = d.plan.Servers.Replicas // the peers' speeds hold for this number only
	}
	runs := j.Current.Workers.Replicas
	if runs > 0 {
		wanted = slices.Index(s.sizes, atMost(s.sizes, runs))
	}
	d.plan = asked.clone()
	pods := d.startPods(p, wanted)
	if pods.peers && !d.fits(0, free) {
		// Their word is no reason to wait for room.
		d.plan = asked
		pods = d.startPods(prior{}, wanted)
	}
	evidence := append([]Evidence{{"similar jobs", float64(len(p.own) + len(p.peers)), ""}}, pods.evidence...)
	if p.history == fromPeers {
		evidence = append(evidence, Evidence{"organisations that published them", float64(len(p.voices)), ""})
	}
	d.plan.Workers.Replicas = s.sizes[wanted]
	if runs > 0 {
		s.Chosen.Workers.Replicas = runs
		d.decide(Start, keeps(j, runs, s.sizes[wanted])+exhaustedText(j, p.own)+deviceBatchText(j, p.own)+pods.words, evidence...)
		return
	}
	best, room := 0, ""
	for best < wanted && free.Waiting == 0 && d.fits(best+1, free) {
		best++
	}
	switch {
	case !d.fits(0, free):
		room = "; the cluster is full, so it waits for capacity"
	case best < wanted && !d.fits(best+1, free):
		room = fmt.Sprintf("; the cluster has no capacity for the preferred %d", s.sizes[wanted])
	}
	wish := s.sizes[wanted]
	if measured && best < wanted {
		best, _ = d.choose(best)
	}
	if wanted == 0 {
		wish = min(wish, d.unforced(p, &belief))
	}
	s.Chosen.Workers.Replicas = min(wish, s.sizes[best])
	if room != "" {
		s.Wanted = wish
	}
	if best < wanted {
		why = "" // is of the size that it wanted
		if room == "" {
			room = "; other jobs wait for capacity, so it starts at its minimum"
		}
	}
	d.plan.Workers.Replicas = s.sizes[best]
	evidence = append(evidence, Evidence{"elasticity of speed at this size", s.rungs().Elasticity(&belief, best), ""})
	if len(p.jobs) > 0 {
		evidence = append(evidence, j.shape(&belief)...)
	}
	// One worker may have more than the policy starts with, and so may own jobs have had.
	evidence = append(evidence, Evidence{"most units at the start", max(p.most, s.rungs().Units[wanted]), j.unit()})
	if p.cap != nil {
		evidence = append(evidence, Evidence{"cap of one parameter server", math.Exp(p.cap.Log), "pushes/s"})
	}
	failures := exhaustedText(j, p.own) + deviceBatchText(j, p.own) + otherGPUsText(j, p.own) + s.fittedBatchText(best)
	d.decide(Start, workers(s.sizes[best])+why+failures+pods.words+room, append(evidence, s.measurements()...)...)
}

// firstSize sets the job's past and relative speeds, and chooses its size on an empty cluster: from speeds,
// else from relative speeds, else from the prior. measured reports the first case.
func (d *draft) firstSize(p prior, k Knowledge) (rung int, why string, measured bool) {
	s, j := d.s, d.s.Job
	ownRuns, peerRuns := runtimesByOrganisation(k.Runtimes)
	reported := curveFor(j, d.plan.Servers.Replicas, p.own)
	s.PastPauses = reported.pauses(j)
	hadDistantBatch := func(past Summary) bool { return past.sameSetup(j, d.plan.Servers.Replicas) && !past.carriesOver(j) }
	if slices.ContainsFunc(p.own, hadDistantBatch) { // the runs may have had that batch too
		ownRuns.SameWork = false
	}
	own := s.withRuns(knownCurve{reported.speeds, reported.basis(j)}, ownRuns)
	relative := s.relativeCurve(ownRuns, peerRuns)
	if rung, why, measured = d.fromSpeeds(own, k.Curves, relative); measured {
		if slices.ContainsFunc(s.Past, Speed.borrowed) {
			s.Relative = slices.Clone(s.Past)
		}
		return rung, why + d.riskierChoice(rung), true
	}
	s.Relative = relative.speeds
	s.setSizes()
	// Own jobs know the model better, and a larger size could exceed a budget that cannot be checked yet.
	if len(s.Relative) > 0 && len(p.own) == 0 && j.Bounds.BudgetUSD == 0 {
		rung = slices.Index(s.sizes, atMost(s.sizes, d.fromRelativeSpeeds()))
		why = " initially: predicted to balance speed and cost"
	} else {
		rung, why = d.wanted(p, s.posterior())
	}
	if len(s.Relative) > 0 {
		why += "; only relative speeds are known, from " + relative.basis
	}
	if j.Bounds.hasGoal() {
		why += "; the deadline or budget cannot be checked until a speed is measured"
	}
	return rung, why, false
}

// fromSpeeds sets the job's past speeds, and chooses the first size from them if they suffice.
// Peers' speeds, or else relative ones, supply the sizes that the own curve lacks.
func (d *draft) fromSpeeds(own knownCurve, peerCurves []Summary, relative knownCurve) (rung int, why string, measured bool) {
	s, j := d.s, d.s.Job
	if rung, why, measured = d.fromPeerCurves(own, peerCurves); measured {
		s.History = fromPeers
		if len(own.speeds) > 0 {
			s.History = fromOwn
		}
		return rung, why, true
	}
	own = own.extendedBy(relative)
	s.usePast(own.speeds)
	if !j.sizedBy(s.Past) {
		return 0, "", false
	}
	s.History = fromOwn
	rung, why = d.fromPast()
	return rung, why + ", based on " + own.basis, true
}

// sizedBy reports whether past speeds suffice to choose the job's first size.
func (j Job) sizedBy(speeds []Speed) bool {
	oneSizeSuffices := j.FixedSize || j.Bounds.hasGoal()
	return len(speeds) >= minSizes || len(speeds) > 0 && oneSizeSuffices
}

// keeps says why a job that runs already is planned as it is.
func keeps(j Job, runs, planned int) string {
	switch {
	case planned == runs:
		return english.Plural(runs, "worker is running", "workers are running") + " already: the plan keeps them"
	case j.GlobalBatch > 0 && j.GlobalBatch%runs > 0:
		return fmt.Sprintf("%s already, which do not divide the global batch of %d; %d do", english.Plural(runs, "worker is running", "workers are running"), j.GlobalBatch, planned)
	}
	return fmt.Sprintf("%s already, and the bounds allow %d", english.Plural(runs, "worker is running", "workers are running"), planned)
}

// wanted is the rung to start at on an empty cluster, up to which the job would also grow,
// and why.
func (d *draft) wanted(p prior, belief *throughput.Belief) (rung int, why string) {
	j, ladder, kappa := d.s.Job, d.s.rungs(), d.policy.Kappa
	pays := func(i int) bool {
		if j.Mode.Servers() {
			return i == 0 || ladder.Elasticity(belief, i-1) >= kappa
		}
		return ladder.Elasticity(belief, i) >= kappa // the mean since one worker
	}
	for i, u := range ladder.Units {
		if u <= p.most && pays(i) {
			rung = i
		}
	}
	last := rung == len(ladder.Units)-1
	if usual := p.usual(j); !p.starts && usual > ladder.Units[rung] {
		for rung+1 < len(ladder.Units) && ladder.Units[rung+1] <= usual {
			rung++
		}
		as := "as"
		if n := d.s.sizes[rung]; !slices.ContainsFunc(p.own, func(s Summary) bool { return s.Workers == n }) {
			as = fmt.Sprintf("with as many %s as", j.counted()) // which had workers of another size
		}
		return rung, fmt.Sprintf(", %s own jobs of %s ran on: the gain from more is unknown", as, j.Topic.Algorithm)
	}
	switch {
	case !p.starts:
		return rung, " initially: " + p.unknown(j, d.policy.FirstCooldown)
	case !last && !pays(rung+1):
		return rung, ": more would gain little, based on " + p.who(j)
	case !last:
		return rung, " initially: more may help, based on " + p.who(j)
	}
	return rung, ", the maximum allowed: each is predicted to help, based on " + p.who(j)
}

// unforced is how many workers the job would start with if it had no least number.
func (d *draft) unforced(p prior, belief *throughput.Belief) int {
	s := &running{JobState: d.s.JobState}
	s.Job.Bounds.MinWorkers = 0
	s.sizes = s.Job.sizes()
	free := *d
	free.s = s
	rung, _ := free.wanted(p, belief)
	return s.sizes[rung]
}

// room says that a job which has not started could never run on the cluster: the least of
// what it asks for is above all that jobs may use.
func (j Job) room(cluster Cluster) error {
	if j.Current.Workers.Replicas > 0 {
		return nil
	}
	b := j.Bounds.withDefaults(j.Mode)
	return j.possible(Plan{
		Workers: Group{Replicas: j.sizes()[0], Pod: b.pod(j.Current.Workers.Pod)},
		Servers: Group{Replicas: max(j.Current.Servers.Replicas, b.MinServers), Pod: b.pod(j.Current.Servers.Pod)},
	}, cluster)
}

// possible says where the least plan of a job is above all that jobs may use.
func (j Job) possible(least Plan, cluster Cluster) error {
	pods := workers(least.Workers.Replicas)
	if n := least.Servers.Replicas; n > 1 {
		pods += fmt.Sprintf(" and %d parameter servers", n)
	}
	switch {
	case cluster.CPU > 0 && least.Cores() > cluster.CPU:
		return fmt.Errorf("job %q: it needs at least %g cores (%s), but cluster capacity is %g: request smaller or fewer pods: %w",
			model.Clip(j.ID), least.Cores(), pods, cluster.CPU, ErrInvalid)
	case cluster.GPU > 0 && least.load().gpus > cluster.GPU:
		return fmt.Errorf("job %q: it needs at least %g GPUs (%s), but cluster capacity is %g: request smaller or fewer pods: %w",
			model.Clip(j.ID), least.load().gpus, pods, cluster.GPU, ErrInvalid)
	case cluster.Memory > 0 && least.memory() > cluster.Memory:
		return fmt.Errorf("job %q: it needs at least %s of memory (%s), but cluster capacity is %s: request smaller or fewer pods: %w",
			model.Clip(j.ID), units.FormatMemory(least.memory()), pods, units.FormatMemory(cluster.Memory), ErrInvalid)
	}
	return nil
}

func workers(n int) string { return english.Plural(n, "worker", "") }

// fits says whether the plan with a rung's workers has room.
func (d *draft) fits(rung int, free Cluster) bool {
	trial := d.plan
	trial.Workers.Replicas = d.s.sizes[rung]
	return !trial.load().exceeds(free.room())
}

// bound keeps pods within what one may have, and parameter servers within their number.
func (d *draft) bound() {
	if d.s.Job.Mode.Servers() {
		n := &d.plan.Servers.Replicas
		*n = min(max(*n, d.bounds.MinServers), d.bounds.MaxServers)
	}
	for _, role := range []Role{Worker, Server} {
		group := d.plan.group(role)
		group.Pod = d.bounds.pod(group.Pod)
	}
	for name, r := range d.plan.Pods {
		d.plan.Pods[name] = d.bounds.pod(r)
	}
}

// law of the job's speed-up.
func (j Job) law() throughput.Law {
	law := throughput.Law{Kept: j.GlobalBatch > 0}
	if !j.Mode.Servers() {
		law.Ring = j.units(1)
	}
	return law
}

// rungs are the job's sizes in units.
func (s *running) rungs() *throughput.Ladder {
	if s.ladder == nil {
		units := make([]float64, len(s.sizes))
		for i, n := range s.sizes {
			units[i] = s.Job.units(n)
		}
		s.ladder = throughput.NewLadder(s.Job.law(), units)
	}
	return s.ladder
}

package elastic

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
)

// Amend gives a job that runs other bounds or another length: j is the job as it should be
// from now on. The plan is at once what it would be if the job had always had these bounds,
// whenever the last change was. Where nothing differs, the answer is the last decision that
// changed something.
//
// The error wraps [ErrUnknownJob], or [ErrInvalid] where the bounds contradict each other or
// ask for more than the cluster has, or something else of the job differs; nothing changed then.
func (c *Controller) Amend(now time.Time, j Job, cluster Cluster) (Decision, error) {
	if err := j.Validate(); err != nil {
		return Decision{}, err
	}
	if err := cluster.Validate(); err != nil {
		return Decision{}, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	s, err := c.find(j.ID)
	if err != nil {
		return Decision{}, err
	}
	if err := s.Job.keeps(j); err != nil {
		return Decision{}, fmt.Errorf("job %q: %w: %w", model.Clip(j.ID), err, ErrInvalid)
	}
	changes := s.Job.changes(j)
	if changes == "" {
		s.Job.Told = j.Told
		return s.Decided(), nil
	}
	j.Current = s.Job.Current // with the GPUs that reports told
	if err := j.Validate(); err != nil {
		return Decision{}, err
	}
	if err := j.checkGoal(s.Price); err != nil {
		return Decision{}, err
	}
	jobs, _ := c.present(now)
	if s.neverRan() {
		jobs = without(jobs, s) // it takes nothing yet
	}
	rest := free(jobs, without(c.waiting(now, jobs, cluster), s), cluster)
	next := &running{JobState: s.clone()}
	next.setRight(c.policy, now)
	next.amend(j)
	d := c.draft(now, next)
	if j.Bounds != s.Job.Bounds {
		next.Tried = nil // was within others
		d.rebound(rest)
		if err := d.possible(cluster); err != nil {
			return Decision{}, err
		}
	}
	d.amend(changes)
	*s = *next
	return d.out, nil
}

// keeps says what of a job differs that cannot while it runs: its speeds were measured by it.
func (j Job) keeps(k Job) error {
	for _, f := range []struct {
		name    string
		was, is any
	}{
		{"infrastructure", j.Topic.Infrastructure, k.Topic.Infrastructure}, {"framework", j.Topic.Framework, k.Topic.Framework},
		{"algorithm", j.Topic.Algorithm, k.Topic.Algorithm}, {"mode", j.Mode, k.Mode}, {"machine_type", j.MachineType, k.MachineType},
		{"batch", j.Batch, k.Batch}, {"global_batch", j.GlobalBatch, k.GlobalBatch}, {"fixed_size", j.FixedSize, k.FixedSize},
	} {
		if f.was != f.is {
			return fmt.Errorf("%s cannot change from %#v to %#v while it runs, because its measurements depend on it: finish it, and start another", f.name, f.was, f.is)
		}
	}
	k.Current.Workers.Pod.GPU = j.Current.Workers.Pod.GPU // which reports tell
	switch {
	case !j.Current.Equal(k.Current):
		return fmt.Errorf("the resources of a running job are set by its plan and reports: change its bounds")
	case !j.Mode.Servers() && (j.Bounds.MinServers != k.Bounds.MinServers || j.Bounds.MaxServers != k.Bounds.MaxServers):
		return fmt.Errorf("it has no parameter servers to bound, as its mode is %s", j.Mode)
	}
	return nil
}

// changes says in words which bounds, lengths and limits on the batch differ; empty is none.
func (j Job) changes(k Job) string {
	number := func(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }
	b, n := j.Bounds, k.Bounds
	var out []string
	for _, f := range []struct {
		name    string
		was, is float64
		text    func(float64) string
	}{
		{"min_workers", float64(b.MinWorkers), float64(n.MinWorkers), number}, {"max_workers", float64(b.MaxWorkers), float64(n.MaxWorkers), number},
		{"worker_multiple", float64(b.WorkerMultiple), float64(n.WorkerMultiple), number},
		{"min_servers", float64(b.MinServers), float64(n.MinServers), number}, {"max_servers", float64(b.MaxServers), float64(n.MaxServers), number},
		{"max_gpus", float64(b.MaxGPUs), float64(n.MaxGPUs), number}, {"max_pod_cpu", b.MaxPodCPU, n.MaxPodCPU, number},
		{"max_pod_memory", b.MaxPodMemory, n.MaxPodMemory, units.FormatMemory},
		{"deadline_seconds", b.DeadlineSeconds, n.DeadlineSeconds, number}, {"budget_usd", b.BudgetUSD, n.BudgetUSD, number},
		{"total_steps", float64(j.TotalSteps), float64(k.TotalSteps), number}, {"total_samples", j.TotalSamples, k.TotalSamples, number},
		{"max_device_batch", float64(j.MaxDeviceBatch), float64(k.MaxDeviceBatch), number},
	} {
		text := func(v float64) string {
			if v == 0 {
				return "none"
			}
			return f.text(v)
		}
		if f.was != f.is {
			out = append(out, fmt.Sprintf("%s is %s instead of %s", f.name, text(f.is), text(f.was)))
		}
	}
	return strings.Join(out, ", ")
}

// amend takes over bounds and length, and what follows from them but the plan.
func (s *running) amend(j Job) {
	longer := j.TotalSteps != s.Job.TotalSteps || j.TotalSamples != s.Job.TotalSamples
	var before, after float64
	if s.Last != nil {
		before, _ = s.Last.progressOf(s)
	}
	s.Job = j
	if s.hasLoweredDeviceBatch() {
		s.RuledOut = s.RuledOutOtherwise
	}
	s.setSizes(s.Plan.Workers.Replicas, s.Chosen.Workers.Replicas)
	s.Wanted = min(s.Wanted, s.sizes[len(s.sizes)-1])
	if longer {
		s.FirstProgress, s.Pushes = 1, 0 // are counted anew from the next report on
	}
	if s.Last != nil {
		after, _ = s.Last.progressOf(s)
	}
	if before > 0 && after > 0 {
		s.Workers.Use.Stretch(after / before)
		s.Servers.Use.Stretch(after / before)
	}
}

// amend ends the draft with the plan within the job's new bounds.
func (d *draft) amend(changes string) {
	s, from := d.s, d.s.Plan
	for _, role := range []Role{Worker, Server} {
		was, is, m := from.group(role).Pod, d.plan.group(role).Pod, s.memory(role)
		if is.Memory != was.Memory {
			d.setMemory(role, is.Memory)
		}
		if is.CPU != was.CPU || from.Servers.Replicas != d.plan.Servers.Replicas {
			s.forgetSpeeds()
		}
		// What ran out of memory and could not have more may have it now.
		if m.Floor > 0 && is.Memory < d.bounds.MaxPodMemory {
			m.Exceeded = is.Memory <= m.Floor
		}
	}
	switch have, to := from.Workers.Replicas, d.plan.Workers.Replicas; {
	case to != have:
		d.resize(Amended, to, fmt.Sprintf("%s: %s instead of %d", changes, workers(to), have))
	case !d.plan.Equal(from):
		d.decide(Amended, changes+": the plan was adjusted")
	default:
		d.decide(Amended, changes)
	}
}

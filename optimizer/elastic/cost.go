package elastic

import (
	"cmp"
	"fmt"
	"math"
	"time"
)

// Price is the hourly price of a job's machine type. The zero value is unknown.
type Price struct {
	Machine    Resources `json:"machine"`
	USDPerHour float64   `json:"usd_per_hour"`
}

func (p Price) validate() error {
	if !(p.USDPerHour >= 0) || math.IsInf(p.USDPerHour, 0) {
		return fmt.Errorf("price must not be negative: %g: %w", p.USDPerHour, ErrInvalid)
	}
	return p.Machine.validate("machine")
}

// of returns a plan's USD per hour; 0 if the price or the worker size is unknown. A pod pays for
// the largest share that it takes of a machine's cores, memory or GPUs.
func (p Price) of(plan Plan) float64 {
	machines := func(g Group) (n float64) {
		need, has := g.Pod.pods(g.Replicas), p.Machine.pods(1)
		for _, r := range [][2]float64{{need.cores, has.cores}, {need.memory, has.memory}, {need.gpus, has.gpus}} {
			if r[1] > 0 {
				n = max(n, r[0]/r[1])
			}
		}
		return n
	}
	// The price excludes GPUs that are attached separately.
	if pod := plan.Workers.Pod; pod.CPU == 0 && pod.GPU == 0 || pod.GPU > p.Machine.GPU {
		return 0
	}
	return p.USDPerHour * (machines(plan.Workers) + machines(plan.Servers))
}

// Cost is the forecast for a plan. Zero values are unknown.
type Cost struct {
	USDPerHour float64 `json:"usd_per_hour,omitempty"`
	// SpentUSD covers the time up to the last report.
	SpentUSD float64 `json:"spent_usd,omitempty"`
	// SecondsLeft and USDLeft need the job's length and a speed measured at some size.
	SecondsLeft float64 `json:"seconds_left,omitempty"`
	USDLeft     float64 `json:"usd_left,omitempty"`
	// Tested reports whether this job or an identical one has run at the plan's size.
	Tested         bool `json:"tested,omitempty"`
	MissesDeadline bool `json:"misses_deadline,omitempty"`
	ExceedsBudget  bool `json:"exceeds_budget,omitempty"`
	// PauseShare is the share of the time, from 0 to 1, that goes to recurring pauses such as evaluations.
	PauseShare float64 `json:"pause_share,omitempty"`
}

func (p Plan) withWorkers(n int) Plan {
	p.Workers.Replicas = n
	return p
}

// cost forecasts the rest of the job on n workers.
func (d *draft) cost(n int) Cost {
	s := d.s
	c := Cost{USDPerHour: s.Price.of(d.plan.withWorkers(n)), SpentUSD: s.SpentUSD, Tested: s.testedItself(n)}
	left, known := s.pushesLeft()
	if j := s.Job; !j.fixedWork() && j.TotalSteps > 0 { // every worker runs every step
		left = float64(max(j.TotalSteps-cmp.Or(s.Last, &Report{}).Step, 0)) * float64(n)
	}
	hasSpeed := len(s.known) > 0 && n > 0
	if hasSpeed {
		c.PauseShare = s.pauseShare(n)
	}
	if known && hasSpeed {
		c.SecondsLeft = min(left/math.Exp(s.logSpeed(n)), maxSeconds)
		c.USDLeft = c.USDPerHour * c.SecondsLeft / 3600
	}
	c.MissesDeadline, c.ExceedsBudget = d.exceeds(c, 1)
	return c
}

// exceeds checks the deadline and the budget with the remaining time multiplied by a factor.
func (d *draft) exceeds(c Cost, factor float64) (deadline, budget bool) {
	b := d.bounds
	return b.DeadlineSeconds > 0 && d.now.Sub(d.s.Started).Seconds()+factor*c.SecondsLeft > b.DeadlineSeconds,
		b.BudgetUSD > 0 && c.SpentUSD+factor*c.USDLeft > b.BudgetUSD
}

// logRate is the logarithm of what n workers and their servers cost per hour: in USD if there is
// a price, or else in GPUs or cores.
func (d *draft) logRate(n int) float64 {
	plan := d.plan.withWorkers(n)
	return math.Log(cmp.Or(d.s.Price.of(plan), plan.load().gpus, d.s.Job.cores(n)+plan.withWorkers(0).Cores()))
}

// logStepCost is the logarithm of the cost of a fixed amount of work on n workers.
func (d *draft) logStepCost(n int) float64 { return d.logRate(n) - d.s.logSpeed(n) }

// spend adds the cost of the time since the last report. A long silence counts only as far as
// the job's progress shows that it ran.
func (s *running) spend(r Report) {
	last := cmp.Or(s.Last, &Report{Time: s.Started})
	ran := max(silent.Seconds(), r.Seconds)
	if r.StepsPerSecond > 0 {
		ran = max(ran, float64(r.Step-last.Step)/r.StepsPerSecond)
	}
	plan := s.Plan
	if s.Processes(r.Workers) == "" {
		plan.Workers.Replicas, plan.Servers.Replicas = r.Workers, cmp.Or(r.Servers, plan.Servers.Replicas)
	}
	s.SpentUSD += s.Price.of(plan) * min(max(r.Time.Sub(last.Time).Seconds(), 0), ran) / time.Hour.Seconds()
}

// fixedWork reports whether the job's length is known and independent of its worker count.
func (j Job) fixedWork() bool {
	return j.TotalSamples > 0 && j.batch() > 0 || j.TotalSteps > 0 && (j.Mode == Async || j.GlobalBatch > 0)
}

func (b Bounds) hasGoal() bool { return b.DeadlineSeconds > 0 || b.BudgetUSD > 0 }

// checkGoal rejects a deadline or budget that no forecast could be compared with.
func (j Job) checkGoal(price Price) error {
	switch {
	case j.Bounds.hasGoal() && !j.fixedWork():
		return fmt.Errorf("a deadline or budget needs the job's length: give samples and a batch size, or steps and a global batch (steps alone in async mode): %w", ErrInvalid)
	case j.Bounds.BudgetUSD > 0 && price.of(j.Current.withWorkers(1)) == 0:
		return fmt.Errorf("a budget needs a price: give the worker size and a machine type that has a price in the catalog: %w", ErrInvalid)
	}
	return nil
}

// isWholeMachine reports whether a pod has all GPUs and all memory of a machine with GPUs.
func (p Price) isWholeMachine(pod Resources) bool {
	hasAllGPUs := p.Machine.GPU > 0 && pod.GPU >= p.Machine.GPU
	hasAllMemory := p.Machine.Memory > 0 && pod.Memory >= p.Machine.Memory
	return hasAllGPUs && hasAllMemory
}

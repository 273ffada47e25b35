package years

import (
	"math"
	"math/rand/v2"
	"time"
	_ "time/tzdata" // schedules follow the clock changes of real zones
)

// Mode is what the job's client can report.
type Mode string

// The modes, from the least information to the most.
const (
	// Plain reports runtimes only, and Input also the input size, before the run.
	Plain Mode = "plain"
	Input Mode = "input"
	// Log attaches a Spark event log, and Dynamic does so under dynamic allocation.
	Log     Mode = "log"
	Dynamic Mode = "dynamic"
)

func (m Mode) logged() bool { return m == Log || m == Dynamic }

// Trouble is what goes wrong around a run, whatever its size.
type Trouble int

// The kinds of trouble.
const (
	NoTrouble Trouble = iota
	// Crash fails the run for a reason that nothing reveals, and Preemption by taking away a node.
	Crash
	Preemption
	// LostReport means that the daemon never hears how the run ended.
	LostReport
	// Restart restarts the daemon during the run.
	Restart
	// Upgrade restarts it after the run, with only what release 0.3.0 would have stored.
	Upgrade
	// Outage makes the daemon unreachable. The report is sent when it is back.
	Outage
	// FullDisk keeps both the daemon and the client from recording anything.
	FullDisk
)

// Run is one planned run.
type Run struct {
	// Due is when it was scheduled, and Start when it begins.
	Due, Start time.Time
	Work
	// Own is the user's own size.
	Own     Size
	Trouble Trouble
	// QueueSeconds is how long the user's own size would wait for capacity.
	QueueSeconds float64
	// Peak names the recurring peak that the run belongs to; "" is none.
	Peak string
	// Backfill runs overlap with their neighbours in the list that are backfills too.
	Backfill bool
}

// Year is a job with all that happens to it.
type Year struct {
	Seed uint64
	Mode Mode
	Program
	// TargetSeconds is 0 for the default deadline.
	TargetSeconds float64
	// TellsSchedule is true if the client passes the time at which each run was due.
	TellsSchedule bool
	// Peers are the programs of other organisations that have published their runs.
	Peers []Program
	// MeasuredNoise is true if the runs vary like those of a measured job, and not by Noise.
	MeasuredNoise bool
	// Events names what was drawn.
	Events []string
	Runs   []Run
}

const (
	daysPerYear = 365
	ownHeapGiB  = 14
)

// generator draws one year.
type generator struct {
	*Year
	random *rand.Rand
}

// Generate returns the year of a seed. The job is oversized, and never fails for lack of memory on
// the user's own size.
func Generate(seed uint64) *Year {
	g := plan(seed)
	g.addNoise(g.normalNoise)
	return g.Year
}

// plan draws a year without its noise.
func plan(seed uint64) generator {
	g := generator{&Year{Seed: seed}, rand.New(rand.NewPCG(seed, 35))}
	g.Mode = pick(g, Plain, Input, Log, Dynamic)
	g.TellsSchedule = g.chance(0.5)
	g.Program = DrawProgram(g.random)
	g.schedule(Size{pick(g, 24, 32, 40, 64), ownHeapGiB})
	g.apply(events())
	if g.chance(0.5) {
		g.TargetSeconds = math.Round(g.uniform(1.3, 2.5) * g.longestOrdinaryRun())
	}
	return g
}

func (g generator) apply(possible []event) {
	for _, e := range possible {
		if g.chance(e.probability) {
			g.Events = append(g.Events, e.name)
			e.apply(g)
		}
	}
}

func (g generator) addNoise(draw func() float64) { g.each(func(r *Run) { r.Slowdown *= draw() }) }

func (g generator) normalNoise() float64 { return math.Exp(g.Noise * g.random.NormFloat64()) }

// waitSeconds returns how long a run waits for a number of nodes. Fewer are free sooner.
func (r *Run) waitSeconds(nodes int) float64 {
	return r.QueueSeconds * math.Pow(float64(nodes)/float64(r.Own.Nodes), 1.5)
}

// schedule plans a run for each day, or two with a daily cycle.
func (g generator) schedule(own Size) {
	zone, hours := time.UTC, []int{g.random.IntN(24)}
	if g.chance(0.4) {
		g.Events = append(g.Events, "clock-changes")
		zone, hours = g.zoneNearMidnightUTC()
	}
	cycle := g.chance(0.08)
	if cycle {
		g.Events = append(g.Events, "daily-cycle")
		hours = []int{3, 15}
	}
	firstDay, minute := 1+g.random.IntN(daysPerYear), pick(g, 0, 30)
	for day := range daysPerYear {
		for _, hour := range hours {
			due := time.Date(2025, time.January, firstDay+day, hour, minute, 0, 0, zone)
			w := Work{Load: math.Exp(0.05 * g.random.NormFloat64()), Code: 1, Slowdown: 1}
			if cycle && hour == hours[0] {
				w.Load *= 0.3
			}
			g.Runs = append(g.Runs, Run{Due: due, Start: due, Work: w, Own: own})
		}
	}
}

// zoneNearMidnightUTC returns a local hour that falls on another day in UTC for part of the year.
func (g generator) zoneNearMidnightUTC() (*time.Location, []int) {
	name, hour := "Europe/Berlin", 1
	if g.chance(0.5) {
		name, hour = "America/New_York", 19
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		panic(err) // the zones are compiled in
	}
	return zone, []int{hour}
}

// longestOrdinaryRun is what a user would base a target on: peaks count, but slow days do not.
func (g generator) longestOrdinaryRun() (seconds float64) {
	for _, r := range g.Runs {
		seconds = max(seconds, g.course(Work{r.Load, r.Code, 1}, r.Own.Nodes).seconds)
	}
	return seconds
}

func (g generator) chance(p float64) bool { return g.random.Float64() < p }

func (g generator) uniform(low, high float64) float64 { return low + (high-low)*g.random.Float64() }

func (g generator) logUniform(low, high float64) float64 {
	return math.Exp(g.uniform(math.Log(low), math.Log(high)))
}

func pick[T any](g generator, choices ...T) T { return choices[g.random.IntN(len(choices))] }

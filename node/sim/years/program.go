// Package years simulates a year in the life of a tuned job, through BeginRun and FinishRun.
//
// [Generate] draws a job and its events from a seed, [Live] runs it against a daemon, and [Score]
// compares the outcome with the simulation's own truth. The package imports nothing from the
// sizing engine, so an error in the engine's models cannot hide in the truth too.
//
// make years exits with 1 if a year breaks the bound on harm, has a known peak on the light size or overstates its
// saving by 5%. 100 years take about 40 CPU minutes. To see one year's mode and events, run:
//
//	go run ./node/sim/years/simulate -first SEED -years 1
//
// Half of the years have heavy-tailed noise that is fitted to the repeated runs of Bell and C3O. The jobs have two
// stages, their logs have no task times, and the client's behaviour during outages is simulated too.
package years

import "math"

const (
	gib          = 1 << 30
	slotsPerNode = 4
	// usualInput and usualTasks describe the wide stage at load 1.
	usualInput = 60 * gib
	usualTasks = 960
	// lastWave is the share of a task's time for which the last tasks of a stage run alone.
	lastWave = 0.3
	// idleSeconds is how long dynamic allocation keeps an idle executor.
	idleSeconds = 60
)

// Program reads its input in a wide stage, runs a narrow stage and spends time on the driver.
type Program struct {
	// WideSeconds is the task time of the wide stage at load 1.
	WideSeconds float64
	// NarrowTasks tasks take NarrowSeconds each at load 1.
	NarrowTasks   int
	NarrowSeconds float64
	DriverSeconds float64
	// Noise is the standard deviation of log runtime between runs.
	Noise float64
	// CliffNodes is the number of nodes that holds the data at load 1; 0 is no cliff. With fewer,
	// tasks take CliffSlowdown times as long, or the run fails if that is 0.
	CliffNodes, CliffSlowdown float64
	// HeapGiB is the heap that an executor needs at load 1.
	HeapGiB float64
}

// Work is what one run has to do, whatever its size.
type Work struct {
	// Load multiplies the usual input, and Code the usual work per byte.
	Load, Code float64
	// Slowdown multiplies all times. It includes the run's noise.
	Slowdown float64
}

type stage struct {
	tasks                int
	taskSeconds, seconds float64
}

func newStage(tasks int, taskSeconds float64, nodes int) stage {
	waves := float64(tasks) / float64(slotsPerNode*nodes)
	if waves <= 1 {
		return stage{tasks, taskSeconds, taskSeconds}
	}
	return stage{tasks, taskSeconds, (waves + lastWave) * taskSeconds}
}

// course is how a run unfolds on a number of nodes.
type course struct {
	nodes        int
	wide, narrow stage
	seconds      float64
	spills       bool
}

func (p Program) course(w Work, nodes int) course {
	c := course{nodes: nodes, spills: p.overCliff(w, nodes) && p.CliffSlowdown > 0}
	pace := w.Code * w.Slowdown
	if c.spills {
		pace *= p.CliffSlowdown
	}
	tasks := max(slotsPerNode, int(math.Round(usualTasks*w.Load)))
	c.wide = newStage(tasks, pace*p.WideSeconds*w.Load/float64(tasks), nodes)
	c.narrow = newStage(p.NarrowTasks, pace*p.NarrowSeconds*math.Sqrt(w.Load), nodes)
	c.seconds = c.wide.seconds + c.narrow.seconds + w.Slowdown*p.DriverSeconds
	return c
}

func (p Program) overCliff(w Work, nodes int) bool { return float64(nodes) < p.CliffNodes*w.Load }

// heapNeeded grows slowly with the load, because more input also means more tasks.
func (p Program) heapNeeded(w Work) float64 { return p.HeapGiB * math.Pow(w.Load, 0.1) }

func (p Program) runsOutOfMemory(w Work, s Size) bool {
	return p.overCliff(w, s.Nodes) && p.CliffSlowdown == 0 || s.HeapGiB < p.heapNeeded(w)
}

// aborted returns the course of a run that fails halfway through the narrow stage.
func (c course) aborted() course {
	c.narrow.taskSeconds, c.narrow.seconds = c.narrow.taskSeconds/2, c.narrow.seconds/2
	c.seconds = c.wide.seconds + c.narrow.seconds
	return c
}

// lifetimes returns how long each executor is held. Dynamic allocation releases all but one when idle.
func (c course) lifetimes(dynamic bool) (seconds []float64) {
	needed := func(s stage) int { return (s.tasks + slotsPerNode - 1) / slotsPerNode }
	for i := range c.nodes {
		switch {
		case !dynamic || i == 0:
			seconds = append(seconds, c.seconds)
		case i < needed(c.narrow):
			seconds = append(seconds, min(c.seconds, c.wide.seconds+c.narrow.seconds+idleSeconds))
		case i < needed(c.wide):
			seconds = append(seconds, min(c.seconds, c.wide.seconds+idleSeconds))
		}
	}
	return seconds
}

// Size is a number of nodes or executors with 4 cores, and their heap.
type Size struct {
	Nodes   int
	HeapGiB float64
}

// List prices in USD per hour, of an m5.xlarge and of the parts of an executor.
const (
	nodePrice, corePrice, gibPrice = 0.192, 0.033, 0.00375
	overheadGiB, driverGiB         = 2, 1.5
)

func (c course) costUSD(m Mode, heapGiB float64) float64 {
	held := 0.0
	for _, seconds := range c.lifetimes(m == Dynamic) {
		held += seconds
	}
	if !m.logged() {
		return nodePrice * held / 3600
	}
	executor := slotsPerNode*corePrice + (heapGiB+overheadGiB)*gibPrice
	driver := corePrice + driverGiB*gibPrice
	return (executor*held + driver*c.seconds) / 3600
}

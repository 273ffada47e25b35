package years

import (
	"math/rand/v2"
	"time"

	"github.com/karasu-project/karasu/model"
)

// The infrastructure and the machine type of a job with event logs.
const (
	LoggedInfrastructure = "on-premises"
	Executor             = "exec-4c-16g"
)

// DrawProgram returns a random program without a memory cliff.
func DrawProgram(random *rand.Rand) Program {
	g := generator{random: random}
	return Program{
		WideSeconds: g.logUniform(12_000, 60_000), NarrowTasks: pick(g, 8, 16, 32), NarrowSeconds: g.logUniform(200, 700),
		DriverSeconds: g.logUniform(100, 600), Noise: g.uniform(0.02, 0.07), HeapGiB: g.uniform(4, 10),
	}
}

// Typical returns the runtime and the cost of a run without noise, on a number of [Executor]s.
func (p Program) Typical(load float64, executors int) (seconds, usd float64) {
	c := p.course(Work{Load: load, Code: 1, Slowdown: 1}, executors)
	return c.seconds, c.costUSD(Log, ownHeapGiB)
}

// EventLog returns the log of a successful run on a number of [Executor]s.
func (p Program) EventLog(runID string, start time.Time, w Work, executors int) model.Execution {
	y, o := &Year{Mode: Log, Program: p}, &Outcome{Run: Run{Start: start, Work: w}, Size: Size{executors, ownHeapGiB}}
	return y.eventLog(runID, o, p.course(w, executors))
}

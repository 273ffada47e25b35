package production_test

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/karasu-project/karasu/model"
)

// program is the truth about a scenario's job. It shares no model with the engine.
type program struct {
	// serial is the time in seconds that no size shortens. Without stages, work is the rest in vCPU seconds.
	serial, work float64
	// stages make the job write Spark event logs.
	stages []stage
	// input is the size that work and stages refer to; 0 is unknown.
	input float64
	// Below these total vCPUs, the job fails or takes cliff times as long.
	failsBelow, slowBelow, cliff float64

	name, main, maxExecutors                string
	barrier, heapNeeded, heapPeak           float64
	cached, spilled, shuffled, garbageShare float64
	// timed logs have task times, which summaries of older releases lack.
	timed bool
}

type stage struct{ tasks, seconds float64 }

func (o *organisation) describeProgram(a arguments) string {
	o.program = program{
		serial: a.seconds("serial", 0), work: a.seconds("cpu", 0), input: a.bytes("input", 0),
		failsBelow: a.number("fails-below-vcpus", 0), slowBelow: a.number("slow-below-vcpus", 0), cliff: a.number("slowdown", 3),
		name: a.text("name", "main.py"), main: a.text("main", ""), maxExecutors: a.text("max-executors", ""),
		barrier: a.number("barrier-tasks", 0), heapNeeded: a.bytes("heap-needed", 0), heapPeak: a.bytes("heap-peak", 0),
		cached: a.bytes("caches", 0), spilled: a.bytes("spills", 0), shuffled: a.bytes("shuffles", 0), garbageShare: a.number("gc", 0),
		timed: a.text("task-times", "no") == "yes",
	}
	for _, words := range a.rows() { // such as "400 tasks of 60s"
		o.program.stages = append(o.program.stages, stage{must(strconv.ParseFloat(words[0], 64)), must(parseSeconds(words[3]))})
	}
	return ""
}

// launch is one execution of the program.
type launch struct {
	size      model.Configuration
	resources model.Resources
	start     time.Time
	input     float64
	// factor multiplies the runtime.
	factor float64
	fails  bool
	// stages is the number of stages that run.
	stages int
}

func (l launch) vcpus() float64 { return float64(l.size.ScaleOut) * l.resources.VCPUs }

// heap leaves an eighth of an executor to the overhead.
func (l launch) heap() float64 { return l.resources.MemoryGiB * (1 << 30) * 7 / 8 }

func (p *program) fails(l launch) bool {
	return l.fails || l.vcpus() < p.failsBelow || l.heap() < p.heapNeeded
}

func (p *program) load(l launch) float64 {
	if p.input == 0 {
		return 1
	}
	return l.input / p.input
}

func (p *program) slowness(l launch) float64 {
	if l.vcpus() < p.slowBelow {
		return l.factor * p.cliff
	}
	return l.factor
}

func (p *program) seconds(l launch) float64 {
	if len(p.stages) > 0 {
		return p.log(l).RuntimeSeconds()
	}
	return p.slowness(l) * (p.serial + p.load(l)*p.work/l.vcpus())
}

// log returns the event log of a launch. Each stage runs its tasks in full waves.
func (p *program) log(l launch) model.Execution {
	memory := l.resources.MemoryGiB * (1 << 30)
	x := model.Execution{
		Origin: fmt.Sprint("spark/", l.start.UnixNano()), Framework: "spark", Name: p.name, MainClass: p.main, Start: l.start, Outcome: model.OK, Jobs: 1,
		InputBytes: l.input, Graph: &model.StageGraph{}, BarrierTasks: int(p.barrier), Caches: p.cached > 0,
		PeakMemory: model.MemoryPeak{HeapBytes: p.heapPeak, StorageBytes: p.cached / float64(l.size.ScaleOut)},
		Cluster: model.Cluster{
			Manager: "yarn", MaxExecutors: l.size.ScaleOut, ExecutorCores: int(l.resources.VCPUs), ExecutorMemoryBytes: memory,
			ExecutorMemory: model.MemoryRequest{HeapBytes: l.heap(), OverheadBytes: memory - l.heap()},
		},
	}
	x.Properties = map[string]string{}
	if p.maxExecutors != "" {
		x.Cluster.DynamicAllocation, x.Properties["spark.dynamicAllocation.maxExecutors"] = true, p.maxExecutors
	}
	at := p.serial * l.factor
	for id, s := range p.stages[:l.stages] {
		tasks, each := math.Ceil(s.tasks*p.load(l)), s.seconds*p.slowness(l)
		end := at + each*math.Ceil(tasks/l.vcpus())
		x.Graph.Stages = append(x.Graph.Stages, model.Stage{
			ID: id, Outcome: model.OK, Tasks: int(tasks), Finished: int(tasks), TaskSeconds: tasks * each, MaxTaskSeconds: each, StartSeconds: at, EndSeconds: end,
		})
		if p.timed {
			x.Graph.Stages[id].TaskGroups = []model.TaskGroup{{Tasks: int(tasks), Seconds: each, Last: int(tasks) - 1}}
		}
		at = end
		x.Tasks.Seconds += tasks * each
	}
	x.End, x.Cluster.CoreSeconds = l.start.Add(duration(at)), l.vcpus()*at
	x.Tasks.RunSeconds, x.Tasks.GCSeconds = x.Tasks.Seconds, p.garbageShare*x.Tasks.Seconds
	x.Tasks.SpillDiskBytes, x.Tasks.ShuffleWriteBytes = p.spilled, p.shuffled
	if p.fails(l) {
		x.Outcome = model.Failed
	}
	if l.heap() < p.heapNeeded && !l.fails {
		x.OOM.Heap = 1
	}
	return x
}

func duration(seconds float64) time.Duration { return time.Duration(seconds * float64(time.Second)) }

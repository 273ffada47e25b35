// Package trainingtest generates training jobs that pause for evaluations and checkpoints, and the
// reports of their runs. It serves tests and benchmarks.
package trainingtest

import (
	"math"
	"math/rand/v2"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

// Client is a way to report a job's progress.
type Client string

// Clients.
const (
	// Current is the Python client. It states pauses, and reports the one after the last step.
	Current Client = "states its pauses"
	// Released is that client up to 0.13. It reports at the first step after each minute.
	Released Client = "reports only speeds"
	// Clocked reports every minute, with a speed of zero during a pause.
	Clocked Client = "reports by the clock"
)

// Clients lists them all.
var Clients = []Client{Current, Released, Clocked}

// Standard deviations of the log times of a whole run, of a hundred steps, and of one pause.
const runSD, stepsSD, pauseSD = .02, .04, .1

const reportSeconds = 60

// work is a time on the usual size, of which workers share a part.
type work struct{ seconds, shared float64 }

// pause recurs after so many steps.
type pause struct {
	work
	every int
}

// Job is a fixed-size job with a global batch.
type Job struct {
	Client Client
	// Workers is the usual size.
	Workers int
	steps   int
	step    work
	pauses  []pause
}

// NewJob draws a job that trains for one to eight hours on its usual size. Pauses take 0 to 60% of its whole time.
func NewJob(r *rand.Rand, client Client) Job {
	between := func(low, high float64) float64 { return low * math.Pow(high/low, r.Float64()) }
	j := Job{Client: client, Workers: 2 << r.IntN(2), step: work{between(.5, 5), .7 + .3*r.Float64()}}
	training, share := between(1, 8)*3600, .6*r.Float64()
	evaluations := int(between(3, 60))
	period := int(training/j.step.seconds) / evaluations
	j.steps = evaluations*period + r.IntN(2)*r.IntN(period) // half of the jobs end with an evaluation
	paused := float64(j.steps) * j.step.seconds * share / (1 - share)
	if r.IntN(2) == 0 {
		checkpoints, part := int(between(5, 100)), .4*r.Float64()
		j.pauses = append(j.pauses, pause{work{part * paused / float64(checkpoints), 0}, j.steps / checkpoints})
		paused *= 1 - part
	}
	shared := []float64{0, 1, r.Float64()}[r.IntN(3)]
	j.pauses = append(j.pauses, pause{work{paused / float64(evaluations), shared}, period})
	return j
}

func (j Job) secondsOf(w work, workers int) float64 {
	return w.seconds * (1 - w.shared + w.shared*float64(j.Workers)/float64(workers))
}

// Description returns the job as a run on some workers starts it. A plan is asked for with 0 workers.
func (j Job) Description(id, algorithm string, workers int) elastic.Job {
	return elastic.Job{
		ID: id, Topic: model.Topic{Infrastructure: "aws-ec2", Framework: "pytorch", Algorithm: algorithm}, MachineType: "g5.12xlarge",
		Mode: elastic.AllReduce, GlobalBatch: 1536, TotalSteps: int64(j.steps), FixedSize: true,
		Current: elastic.Plan{Workers: elastic.Group{Replicas: workers, Pod: elastic.Resources{GPU: 4}}},
	}
}

// Run is one run of a job.
type Run struct {
	ID      string
	Start   time.Time
	Workers int
	// Seed determines the noise.
	Seed uint64
	// Hang is the length of one stall at a random step.
	Hang time.Duration
	// KilledAt is the share of the steps after which the run is killed; 0 is never.
	KilledAt float64
}

// Play returns the reports of a run, and its length.
func (j Job) Play(run Run) (reports []elastic.Report, seconds float64) {
	r := rand.New(rand.NewPCG(run.Seed, 1))
	noise := func(sd float64) float64 { return math.Exp(sd * r.NormFloat64()) }
	last, hangsAfter, level, drift := j.steps, 1+r.IntN(j.steps-1), noise(runSD), 1.
	if run.KilledAt > 0 {
		last = int(run.KilledAt * float64(j.steps))
	}
	out := reporter{client: j.Client, run: run}
	for step := 1; step <= last; step++ {
		if step%100 == 0 {
			drift = noise(stepsSD)
		}
		out.wait(j.secondsOf(j.step, run.Workers) * level * drift)
		out.stepped()
		for _, p := range j.pauses {
			if step%p.every == 0 {
				out.pause(j.secondsOf(p.work, run.Workers) * level * noise(pauseSD))
			}
		}
		if step == hangsAfter {
			out.pause(run.Hang.Seconds())
		}
	}
	if j.Client != Released && last == j.steps && out.now > out.from {
		out.send()
	}
	return out.reports, out.now
}

// reporter imitates a client. Its times are seconds since the run's start.
type reporter struct {
	client  Client
	run     Run
	reports []elastic.Report
	now     float64
	step    int
	// from, fromStep and paused describe the window that is to be reported next.
	from     float64
	fromStep int
	paused   float64
}

func (c *reporter) wait(seconds float64) {
	end := c.now + seconds
	for c.client == Clocked && end > c.from+reportSeconds {
		c.now = c.from + reportSeconds
		c.send()
	}
	c.now = end
}

func (c *reporter) pause(seconds float64) {
	c.wait(seconds)
	if c.client == Current && seconds >= 1 {
		c.paused += seconds
	}
}

func (c *reporter) stepped() {
	c.step++
	if c.client != Clocked && c.now-c.from > reportSeconds {
		c.send()
	}
}

func (c *reporter) send() {
	window := c.now - c.from
	c.reports = append(c.reports, elastic.Report{
		Job: c.run.ID, Time: c.run.Start.Add(time.Duration(c.now * float64(time.Second))), Workers: c.run.Workers,
		Step: int64(c.step), StepsPerSecond: float64(c.step-c.fromStep) / window, Seconds: window, PauseSeconds: min(c.paused, window),
	})
	c.from, c.fromStep, c.paused = c.now, c.step, 0
}

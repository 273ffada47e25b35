package elastic

import (
	"fmt"
	"math"
	"slices"
)

// SpeedSource says what a speed is estimated from, if no identical job of the organisation measured it.
type SpeedSource string

// Sources of speeds. The zero value is the job itself or an identical own job.
const (
	// OtherBatch is an own job with another batch.
	OtherBatch SpeedSource = "other batch"
	// Peer is another organisation's job.
	Peer SpeedSource = "peer"
	// Straggler is an own job that waited for a slow worker.
	Straggler SpeedSource = "straggler"
	// beforeSlowdown is an own job that ran before a lasting slowdown at another size.
	beforeSlowdown SpeedSource = "before a slowdown"
	// storedRun is the runtime of an own run or trial.
	storedRun SpeedSource = "stored run"
)

// onlyMeasured returns the speeds that are not estimates.
func onlyMeasured(speeds []Speed) []Speed {
	return slices.DeleteFunc(slices.Clone(speeds), func(v Speed) bool { return v.Source != "" })
}

// knownCurve has speeds by ascending size, and names their source for a plan's reason.
type knownCurve struct {
	speeds []Speed
	basis  string
}

// extendedBy adds the further sizes of relative speeds, if the curve has a speed to scale them to.
func (c knownCurve) extendedBy(relative knownCurve) knownCurve {
	speeds, usable := withOtherSizes(c.speeds, relative.speeds)
	if len(c.speeds) == 0 || !usable || len(speeds) == len(c.speeds) {
		return c
	}
	return knownCurve{speeds, relative.basis + ", scaled to " + c.basis}
}

// pastCurve is what finished jobs measured of a new job's speed.
type pastCurve struct {
	// speeds are by ascending size.
	speeds []Speed
	// identical are the jobs with the new job's batch, and similar those with the nearest other one.
	identical, similar []Summary
}

// curveFor returns the speeds that jobs of the same model and mode measured for j. Jobs with the
// nearest other batch supply the sizes that jobs with j's batch have not run at.
func curveFor(j Job, servers int, jobs []Summary) pastCurve {
	jobs = only(jobs, func(s Summary) bool { return len(s.Speeds) > 0 && s.sameSetup(j, servers) && s.carriesOver(j) })
	nearest := math.Inf(1)
	for _, s := range jobs {
		if change := s.batchChange(j); change > 1 {
			nearest = min(nearest, change)
		}
	}
	var c pastCurve
	var carried []Speed
	c.speeds, c.identical = latestCurve(only(jobs, func(s Summary) bool { return s.batchChange(j) == 1 }))
	carried, c.similar = latestCurve(only(jobs, func(s Summary) bool { return s.batchChange(j) == nearest }))
	if len(c.similar) == 0 {
		return c
	}
	merged := fillIn(c.speeds, atBatch(carried, c.similar[0].job().batch(), j))
	if len(merged) == len(c.speeds) || len(merged) > maxSpeeds {
		c.similar = nil
		return c
	}
	c.speeds = merged
	return c
}

// basis names the own jobs that the curve is based on.
func (c pastCurve) basis(j Job) string {
	text := prior{jobs: slices.Concat(c.identical, c.similar)}.who(j)
	if len(c.identical) > 0 && len(c.similar) > 0 {
		text += fmt.Sprintf(", %d", len(c.similar))
	}
	history := newRunHistory(withLimitedCorrections(c.identical))
	return text + c.otherBatch() + history.caveats()
}

func (c pastCurve) otherBatch() string {
	if len(c.similar) == 0 {
		return ""
	}
	return fmt.Sprintf(" with a batch of %.0f", c.similar[0].job().batch())
}

// usePast makes a curve the job's past speeds.
func (s *running) usePast(speeds []Speed) {
	s.Past = speeds
	s.setSizes()
}

// Curve is the speed by size that an organisation's jobs of one description measured.
type Curve struct {
	// Summary has the description, and the speeds and pauses by ascending size.
	Summary
	// Jobs is the number of jobs that measured a speed.
	Jobs int
}

// Measured returns the speeds that are not estimates.
func (c Curve) Measured() []Speed { return onlyMeasured(c.Speeds) }

// Curves returns one curve for each description among the jobs, which must be oldest first.
func Curves(jobs []Summary) []Curve {
	var order []description
	groups := map[description][]Summary{}
	for _, s := range only(jobs, func(s Summary) bool { return len(s.Speeds) > 0 }) {
		d := s.description()
		if groups[d] == nil {
			order = append(order, d)
		}
		groups[d] = append(groups[d], s)
	}
	var out []Curve
	for _, d := range order {
		speeds, used := latestCurve(groups[d])
		out = append(out, Curve{Jobs: len(used), Summary: Summary{
			Topic: d.topic, MachineType: used[len(used)-1].MachineType, Mode: d.mode, Batch: d.batch, GlobalBatch: d.globalBatch,
			Servers: d.servers, WorkerCores: d.workerCores, WorkerGPUs: d.workerGPUs, Speeds: speeds, Pauses: pausesOf(used),
		}})
	}
	return out
}

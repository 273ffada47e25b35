package elastic

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model/throughput"
)

// unknownLeft is the least work that a job of unknown length is taken to have left;
// otherwise as much as it has run: what lasted long tends to last long.
const unknownLeft = time.Hour

// points are the measured speeds.
func (s *running) points() []throughput.Point {
	points := make([]throughput.Point, 0, len(s.known))
	for _, v := range s.known {
		points = append(points, throughput.Measured(s.Job.units(v.Workers), v.Log, v.Minutes))
	}
	return points
}

// posterior is the belief of the job's knee from its reports.
func (s *running) posterior() *throughput.Belief {
	if s.believed == s.Reports+1 {
		return &s.belief
	}
	s.known, s.pauses = s.measured(), s.knownPauses()
	points := s.points()
	prior, known := s.Prior, s.Cap
	if s.Unconfirmed && len(s.Speeds) == 1 && s.Speeds[0].Minutes >= hearsay {
		prior, known = s.Job.law().Unknown(), nil
	}
	s.belief, s.believed = throughput.Posterior(s.Job.law(), prior, points), s.Reports+1
	if known != nil {
		s.belief.Tell(known.Log+s.lag()+math.Log(float64(max(s.servers(), 1))), known.SD)
	}
	s.curve(points)
	return &s.belief
}

// Expected returns what decisions expect of so many workers, in pushes a second; nil before a
// speed was measured.
func (s JobState) Expected() func(workers int) float64 {
	b := (&running{JobState: s.current()}).posterior()
	if len(s.Speeds) == 0 {
		return nil
	}
	return func(workers int) float64 {
		log, _, _ := b.LogSpeed(s.Job.units(workers))
		return math.Exp(log)
	}
}

// curve fills in the log speeds of the ladder: by the belief, and where a size was
// measured, by what was measured. They include the job's pauses.
func (s *running) curve(points []throughput.Point) {
	ladder := s.rungs()
	s.logs = slices.Grow(s.logs[:0], len(ladder.Units))
	for i := range ladder.Units {
		s.logs = append(s.logs, ladder.LogSpeed(&s.belief, i))
	}
	for k, r := range s.belief.Residuals(points) {
		if i, ok := slices.BinarySearch(s.sizes, s.known[k].Workers); ok {
			s.logs[i] += r
		}
	}
	if len(s.known) == 0 || len(s.pauses) == 0 {
		return
	}
	for i, n := range s.sizes {
		s.logs[i] += s.logSpeed(n) - s.steppingLogSpeed(n)
	}
}

// log speed at the i-th size, up to a constant.
func (s *running) log(i int) float64 {
	s.posterior()
	return s.logs[i]
}

// elasticity of speed from the i-th size on: by what was measured at it and at the next one,
// or else by the belief.
func (s *running) elasticity(i int) float64 {
	ladder, b := s.rungs(), s.posterior()
	if i+1 < len(s.sizes) && s.tested(s.sizes[i]) && s.tested(s.sizes[i+1]) {
		return (s.log(i+1) - s.log(i)) / math.Log(ladder.Units[i+1]/ladder.Units[i])
	}
	return ladder.Elasticity(b, i)
}

// equip takes over the GPUs that reported workers have where others were told or assumed.
// Sizes are counted in GPUs; what was known of jobs without says nothing of one with them.
func (s *running) equip(r Report) {
	gpus := 0
	for _, p := range r.Pods {
		if p.Role == Worker {
			gpus = max(gpus, p.GPU)
		}
	}
	if gpus == 0 || gpus == s.Job.Current.Workers.Pod.GPU {
		return
	}
	s.JobState = s.WithGPUs(gpus)
	s.setSizes()
}

// WithGPUs is the state of a job whose workers turn out to have so many GPUs each.
func (s JobState) WithGPUs(n int) JobState {
	before := s.Job.Current.Workers.Pod.GPU
	s.Job.Current.Workers.Pod.GPU, s.Plan.Workers.Pod.GPU = n, n
	s.Past, s.Relative, s.PastPauses = nil, nil, nil
	if before == 0 {
		s.Prior, s.Cap = s.Job.law().Unknown(), nil
	}
	return s
}

// largest is the most units that were measured.
func (s *running) largest() float64 {
	if s.posterior(); len(s.known) == 0 {
		return 0
	}
	return s.Job.units(s.known[len(s.known)-1].Workers)
}

// pushesLeft is the work left; false where it is not known.
func (s *running) pushesLeft() (float64, bool) {
	j, r := s.Job, cmp.Or(s.Last, &Report{})
	progress, known := s.progress(*r)
	switch done := progress - s.FirstProgress; {
	case !known:
		return 0, false
	case j.TotalSamples > 0 && j.batch() > 0:
		return max(j.TotalSamples-s.samples(*r), 0) / j.batch(), true
	case j.TotalSteps > 0 && (j.Mode == Async || j.GlobalBatch > 0):
		return float64(max(j.TotalSteps-r.Step, 0)), true
	case s.Pushes > 0 && done > minDone:
		return (1 - progress) * s.Pushes / done, true
	case j.TotalSteps > 0:
		return float64(max(j.TotalSteps-r.Step, 0)) * float64(max(r.Workers, 1)), true
	}
	return 0, false
}

// minDone of a job before its pace is known.
const minDone = .005

// secondsLeft at the i-th size of the ladder, and whether the job's length is known.
func (s *running) secondsLeft(now time.Time, i int) (seconds float64, known bool) {
	b, ladder := s.posterior(), s.rungs()
	if left, ok := s.pushesLeft(); ok {
		if log, _, ok := b.LogSpeed(ladder.Units[i]); ok {
			return min(left/math.Exp(log+s.log(i)-ladder.LogSpeed(b, i)), maxSeconds), true
		}
	}
	ran := max(now.Sub(s.Started), unknownLeft).Seconds()
	return ran * math.Exp(s.log(s.rung())-s.log(i)), false
}

// rung is where the plan is on the ladder: the largest size that is not above it.
func (s *running) rung() int {
	at := 0
	for i, n := range s.sizes {
		if n <= s.Plan.Workers.Replicas {
			at = i
		}
	}
	return at
}

// serverLoad is what those of the plan take, as far as known.
func (s *running) serverLoad() load {
	p := s.Plan
	p.Workers = Group{}
	return p.load()
}

// workerLoad is what so many of them take; one of unknown size counts as a unit.
func (s *running) workerLoad(n int) load {
	pod := s.Plan.Workers.Pod
	pod.CPU = cmp.Or(pod.CPU, UnitCores)
	return pod.pods(n)
}

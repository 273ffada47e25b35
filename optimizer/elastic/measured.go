package elastic

import (
	"math"
	"slices"
)

// sameSetup reports whether a past job of the same model and mode ran on j's kind of workers and
// servers. Values that either job leaves unspecified match.
func (s Summary) sameSetup(j Job, servers int) bool {
	pod := j.Current.Workers.Pod
	sameCores := s.WorkerCores == pod.CPU || s.WorkerCores == 0 || pod.CPU == 0
	return s.Topic == j.Topic && !s.elsewhere(j) && s.WorkerGPUs == pod.GPU && sameCores && !otherServers(s.Servers, servers)
}

// latestCurve returns the speeds, by ascending size, of the last job that measured any and of
// the jobs with its description. It also returns those jobs.
func latestCurve(jobs []Summary) (curve []Speed, used []Summary) {
	jobs = only(jobs, func(s Summary) bool { return len(s.Speeds) > 0 })
	used = only(jobs, func(s Summary) bool { return s.description() == jobs[len(jobs)-1].description() })
	history := newRunHistory(withLimitedCorrections(used))
	return history.curve(), used
}

// usefulUnits is the size beyond which the latest of the jobs measured no gain, or a cost per
// sample above maxCostRatio times that of their smallest size; +Inf if there is none.
func usefulUnits(jobs []Summary, maxCostRatio float64) float64 {
	curve, used := latestCurve(jobs)
	best := 0
	for i, v := range curve {
		cost := float64(v.Workers) / float64(curve[0].Workers) * math.Exp(curve[0].Log-v.Log)
		if v.Log > curve[best].Log && (maxCostRatio == 0 || cost <= maxCostRatio) {
			best = i
		}
	}
	if best >= len(curve)-1 {
		return math.Inf(1)
	}
	return used[0].units(curve[best].Workers)
}

// unfinished summarises the tracked jobs of j's model that have a fixed size or ran out of memory.
// A run that is killed never reports its end, but its speed and its lack of memory are still valid.
func (c *Controller) unfinished(j Job) (out []Summary) {
	for _, s := range c.ordered() {
		measuredItsSize := s.Job.Topic == j.Topic && s.Job.FixedSize && len(s.Speeds) > 0
		ranOutOfMemory := modelRow(s.Job.Topic) == modelRow(j.Topic) && s.Exhausted.Workers > 0
		if measuredItsSize || ranOutOfMemory {
			out = append(out, s.summary())
		}
	}
	return out
}

// measured returns the job's speeds, and past speeds at the other sizes, by ascending size.
// They include the current slowdown.
func (s *JobState) measured() []Speed {
	// A slowdown that began between two past runs rescales only the speeds from before it.
	before, current := splitAtSlowdown(s.comparablePast())
	speeds := s.withRelative(fillIn(fillIn(s.ownSpeeds(), current), before))
	lag := s.lag()
	for i := range speeds {
		speeds[i].Log += lag
	}
	return speeds
}

// comparablePast returns the past speeds that were measured with the job's number of servers.
func (s *JobState) comparablePast() []Speed {
	return slices.DeleteFunc(slices.Clone(s.Past), func(v Speed) bool { return otherServers(v.Servers, s.servers()) })
}

// fillIn returns speeds, and older speeds at the other sizes, by ascending size. The older ones are
// rescaled to agree on the common sizes, since code and data change between runs.
func fillIn(speeds, older []Speed) []Speed {
	var added []Speed
	var shift, minutes float64
	for _, v := range older {
		i := slices.IndexFunc(speeds, func(newer Speed) bool { return newer.Workers == v.Workers })
		if i < 0 {
			added = append(added, v)
			continue
		}
		newer := speeds[i]
		minutes += newer.Minutes
		shift += (newer.Log - v.Log - shift) * newer.Minutes / minutes
	}
	for i := range added {
		added[i].Log += shift
	}
	return slices.SortedFunc(slices.Values(append(added, speeds...)), func(a, b Speed) int { return a.Workers - b.Workers })
}

// locate returns the index in s.known of the first size of at least n workers, and whether it is n.
func (s *running) locate(n int) (int, bool) {
	s.posterior()
	return findSize(s.known, n)
}

func findSize(ascending []Speed, n int) (int, bool) {
	return slices.BinarySearchFunc(ascending, n, func(v Speed, n int) int { return v.Workers - n })
}

func (s *running) tested(n int) bool {
	_, ok := s.locate(n)
	return ok
}

// testedItself reports whether n workers were measured by the job or an identical own one.
func (s *running) testedItself(n int) bool {
	i, ok := s.locate(n)
	return ok && s.known[i].Source == ""
}

// logSpeed is the expected ln(pushes/s) of n workers, including their pauses. At least one size must be measured.
func (s *running) logSpeed(n int) float64 { return s.withPauses(n, s.steppingLogSpeed(n)) }

// steppingLogSpeed is the log speed between pauses: the measurement, or else the scaling model
// corrected by its errors at the adjacent measured sizes.
func (s *running) steppingLogSpeed(n int) float64 {
	from := func(v Speed) float64 { return v.Log + s.modelled(n) - s.modelled(v.Workers) }
	i, tested := s.locate(n)
	switch {
	case tested:
		return s.known[i].Log
	case i == 0 || i == len(s.known):
		return from(s.known[max(i-1, 0)])
	}
	below, above := s.known[i-1], s.known[i]
	t := math.Log(float64(n)/float64(below.Workers)) / math.Log(float64(above.Workers)/float64(below.Workers))
	return (1-t)*from(below) + t*from(above)
}

// modelled is the scaling model's log speed of n workers, up to a constant.
func (s *running) modelled(n int) float64 {
	if i, ok := slices.BinarySearch(s.sizes, n); ok { // precomputed
		return s.rungs().LogSpeed(&s.belief, i)
	}
	gain, _ := s.belief.LogSpeedup(s.rungs().Units[0], s.Job.units(n))
	return s.modelled(s.sizes[0]) + gain
}

// lowLogSpeed is a pessimistic logSpeed: untested growth gains nothing, and untested shrinking
// loses speed in proportion. Sizes that have not run since a lasting slowdown count as untested.
func (s *running) lowLogSpeed(n int) float64 {
	s.posterior()
	_, known := splitAtSlowdown(s.known)
	if len(known) == 0 {
		known = s.known
	}
	i, tested := findSize(known, n)
	if tested || i == 0 {
		return s.withPauses(known[i].Workers, known[i].Log) + math.Log(float64(n)/float64(known[i].Workers))
	}
	return min(s.logSpeed(n), s.withPauses(known[i-1].Workers, known[i-1].Log))
}

// setSizes lists the sizes to consider, including the given ones and those of past runs.
func (s *running) setSizes(planned ...int) {
	j, usual := s.Job, s.Job.Current.Workers.Replicas
	if own := s.ownPast(); j.FixedSize && len(own) > 0 {
		usual = max(usual, own[len(own)-1].Workers)
	}
	if j.Bounds.MaxWorkers == 0 && j.units(usual) > maxUnits && j.allows(usual) {
		j.Bounds.MaxWorkers = usual // the default maximum must not cut a job that is known to be larger
	}
	s.sizes, s.ladder, s.believed = j.sizes(planned...), nil, 0
	for _, v := range slices.Concat(s.Past, s.Relative) {
		if i, ok := slices.BinarySearch(s.sizes, v.Workers); !ok && i < len(s.sizes) && s.Job.allows(v.Workers) {
			s.sizes = slices.Insert(s.sizes, i, v.Workers)
		}
	}
	s.sizes = s.withFittingBatch(s.withEnoughMemory(s.sizes))
	if n := s.Plan.Workers.Replicas; s.Job.FixedSize && n > 0 {
		s.sizes = []int{n}
	}
}

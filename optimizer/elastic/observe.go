package elastic

import (
	"slices"
	"strings"
	"time"
)

// maxWindow of one report's speed, in minutes.
const maxWindow = 5

// observe takes a valid report that is newer than all before.
func (s *running) observe(p Policy, r Report) {
	first := s.Last == nil
	minutes := 1.
	if !first {
		minutes = r.Time.Sub(s.Last.Time).Minutes()
	}
	window, stepping := minutes, r.betweenPauses()
	if stepping.Seconds > 0 {
		window = stepping.Seconds / 60
	}
	// Where the size changed since the last report, the window may hold both.
	steady := first || r.Workers == s.Last.Workers && !otherServers(r.Servers, s.Last.Servers)
	straggling := s.straggling(p, stepping)
	if r.StepsPerSecond > 0 && steady && s.Processes(r.Workers) == "" {
		s.speed(stepping, min(window, minutes, maxWindow), straggling)
	}
	s.followClock(r, straggling)
	s.pace(r, min(minutes, maxWindow)*60)
	s.spend(r)
	s.use(r)
	s.heat(p, r)
	s.equip(r)
	s.suspect(p, r)
	s.ran(r)
	if !s.Pending.IsZero() && r.Workers >= s.Plan.Workers.Replicas && (r.Servers == 0 || r.Servers >= s.Plan.Servers.Replicas) {
		s.Pending = time.Time{} // all pods run
	}
	if r.Workers >= s.Wanted {
		s.Wanted = 0
	}
	s.Reports++
	r.Pods = nil
	s.Last = &r
}

// pace counts pushes against progress, so that the work left is known in pushes.
func (s *running) pace(r Report, seconds float64) {
	progress, ok := s.progress(r)
	if !ok {
		return
	}
	if s.Last == nil || progress < s.FirstProgress { // begins, or begins again
		s.FirstProgress, s.Pushes = progress, 0
		return
	}
	if r.StepsPerSecond > 0 {
		s.Pushes += s.pushes(r) * seconds
	}
}

// progress is the share of the job that is done; false where its length is unknown.
// Samples that a report does not tell follow from its steps.
func (s *running) progress(r Report) (float64, bool) {
	j := s.Job
	switch {
	case j.TotalSamples > 0 && r.Samples > 0:
		return min(r.Samples/j.TotalSamples, 1), true
	case j.TotalSteps > 0:
		return min(float64(r.Step)/float64(j.TotalSteps), 1), true
	case j.TotalSamples > 0 && j.batch() > 0:
		return min(s.samples(r)/j.TotalSamples, 1), true
	}
	return 0, false
}

// samples that were processed; where a report does not tell, by its steps.
func (s *running) samples(r Report) float64 {
	if r.Samples > 0 {
		return r.Samples
	}
	samples := float64(r.Step) * s.Job.batch()
	if s.Job.Mode != Async && s.Job.GlobalBatch == 0 {
		samples *= float64(max(r.Workers, 1))
	}
	return samples
}

// use takes the memory that pods used.
func (s *running) use(r Report) {
	x, ok := s.progress(r)
	if !ok {
		x = float64(r.Step)
	}
	for _, role := range []Role{Worker, Server} {
		var most float64
		for _, p := range r.Pods {
			if p.Role == role {
				most = max(most, s.used(p))
			}
		}
		if most > 0 {
			m := s.memory(role)
			m.Use.Observe(x, most)
			if m.Least == 0 || most < m.Least {
				m.Least = most
			}
		}
	}
}

// suspect counts stragglers. A report that does not name a pod clears
// it.
func (s *running) suspect(p Policy, r Report) {
	if len(r.Pods) == 0 {
		return
	}
	before := s.Slow
	s.Slow = nil
	slow, median := stragglers(p, r)
	for _, u := range slow {
		s.Slow = append(s.Slow, counted(before, u.Name, u.StepSeconds/median))
	}
	slices.SortFunc(s.Slow, func(a, b Suspect) int { return strings.Compare(a.Pod, b.Pod) })
}

// counted is the pod with one more time.
func counted(before []Suspect, pod string, value float64) Suspect {
	i := slices.IndexFunc(before, func(v Suspect) bool { return v.Pod == pod })
	if i < 0 {
		return Suspect{Pod: pod, Times: 1, Value: value}
	}
	return Suspect{Pod: pod, Times: before[i].Times + 1, Value: value}
}

// notice takes a valid event that came at now and was not taken before.
func (s *running) notice(now time.Time, e Event) {
	if len(s.Events) >= maxEvents {
		s.Events = slices.Clone(s.Events[1:]) // copies of the state share them
	}
	s.Events = append(s.Events, e) // with its own time, by which it is known if it comes again
	if e.Time.After(now) {
		e.Time = now
	}
	switch e.Kind {
	case OutOfMemory:
		s.outOfMemory(e)
		s.exhaust(e)
	case OutOfGPUMemory:
		s.exhaust(e)
	case Evicted:
		if e.Time.After(s.Evicted) {
			s.Evicted = e.Time
		}
	case Pending:
		if s.Pending.IsZero() && e.Time.After(s.LastChange) {
			s.Pending = e.Time
		}
	case Restarted:
		// Counters may start again: what was counted against progress no longer fits.
		s.FirstProgress, s.Pushes = 1, 0
	}
}

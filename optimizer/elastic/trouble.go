package elastic

import (
	"fmt"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"
)

// trouble looks for what cannot wait: more GPUs than the job may have, memory that ran out,
// pods that do not start, hot servers, stragglers, memory that will run out. It says whether
// it decided.
func (d *draft) trouble(r room) bool {
	if d.keepGPUs() || d.leaveExhausted() {
		return true
	}
	for _, role := range []Role{Worker, Server} {
		if d.repairMemory(role, r) {
			return true
		}
	}
	if d.askLess() || d.hotServer(r) || d.replaceStragglers() {
		return true
	}
	for _, role := range []Role{Worker, Server} {
		if d.foreseeMemory(role, r) {
			return true
		}
	}
	return false
}

// keepGPUs lowers a plan to the GPUs that the job may have, where only reports told how many
// a worker has.
func (d *draft) keepGPUs() bool {
	s, from := d.s, d.s.Plan.Workers.Replicas
	if from <= s.Job.mostWorkers(d.bounds) {
		return false
	}
	to, each, fewest := atMost(s.sizes, from), s.Job.Current.Workers.Pod.GPU, ""
	if to >= from {
		return false // are the fewest that there may be
	}
	if to*each > d.bounds.MaxGPUs {
		fewest = ", the minimum allowed"
	}
	d.resize(Shrink, to, fmt.Sprintf("%s instead of %d%s: each has %s, and the job's maximum is %d", workers(to), from, fewest, english.Plural(each, "GPU", ""), d.bounds.MaxGPUs))
	return true
}

// askLess lowers the plan to what runs where pods do not start for want of room.
func (d *draft) askLess() bool {
	s := d.s
	if s.Pending.IsZero() || d.now.Sub(s.Pending) < d.policy.PendingAfter {
		return false
	}
	waited, run := d.now.Sub(s.Pending), 0
	if s.Last != nil {
		run = s.Last.Workers
	}
	have := atMost(s.sizes, run)
	if have >= s.Plan.Workers.Replicas {
		return false // no less can be asked for: the job waits
	}
	s.Pending = time.Time{}
	s.Ceiling, s.CeilingUntil = have, d.now.Add(d.policy.PendingFor)
	d.resize(AskLess, have, fmt.Sprintf("pods pending for %s: the plan requests %s, as %d are running", round(waited), workers(have), run),
		Evidence{"workers that run", float64(run), ""}, Evidence{"workers planned", float64(s.Plan.Workers.Replicas), ""},
		Evidence{"waited", waited.Seconds(), "s"})
	return true
}

// replaceStragglers starts slow workers again elsewhere.
func (d *draft) replaceStragglers() bool {
	s := d.s
	var slow []string
	var evidence []Evidence
	for _, v := range s.Slow {
		if v.Times >= d.policy.StragglerReports {
			slow = append(slow, v.Pod)
			evidence = append(evidence, Evidence{"step of " + v.Pod + " beside the median", v.Value, ""})
		}
	}
	if len(slow) == 0 || !d.elsewhere() {
		return false
	}
	s.Slow = nil
	d.plan.Replace = slow
	d.decide(Replace, fmt.Sprintf("%d of %d workers are stragglers: rescheduling %s", len(slow), s.Last.Workers, named(slow)), evidence...)
	return true
}

// named lists the first few pods.
func named(pods []string) string {
	const maxNames = 3
	if len(pods) > maxNames {
		return fmt.Sprintf("%s and %d more", strings.Join(pods[:maxNames], ", "), len(pods)-maxNames)
	}
	return english.WordSeries(pods, "and")
}

// elsewhere says whether workers may start again elsewhere, and counts it. Where some are
// slow again soon, elsewhere is no better, and the next time follows after twice as long.
// Pods do not count, as one that starts again mostly has a new name.
func (d *draft) elsewhere() bool {
	s := d.s
	wait := d.policy.StragglerWait << min(s.Replacements, maxDoublings)
	switch ago := since(d.now, s.LastReplacement); {
	case ago < wait:
		return false
	case ago >= 2*wait: // it helped
		s.Replacements = 0
	}
	s.LastReplacement = d.now
	s.Replacements++
	return true
}

func round(d time.Duration) time.Duration { return d.Round(time.Second) }

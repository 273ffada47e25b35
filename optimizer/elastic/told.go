package elastic

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model/units"
)

// who are the jobs that a size rests on.
func (p prior) who(j Job) string {
	if p.history == fromPeers {
		return fmt.Sprintf("jobs of %s of %s", j.Topic.Algorithm, english.Plural(len(p.voices), "other organisation", ""))
	}
	on := ""
	if types := machineTypes(p.jobs); len(types) == 1 {
		on = " on " + types[0]
	}
	return fmt.Sprintf("%s of %s%s", english.Plural(len(p.jobs), "own job", ""), j.Topic.Algorithm, on)
}

// unknown is what is missing where a job starts as small as one of which nothing is known.
func (p prior) unknown(j Job, next time.Duration) string {
	whose := "own jobs"
	if p.history == fromPeers || len(p.own) == 0 {
		whose = "peers' jobs"
	}
	switch {
	case p.history == fromOwn || p.history == fromPeers:
		on := machineTypes(p.jobs)
		if len(on) > 2 || p.history == fromPeers {
			on = []string{"other machine types"}
		}
		return fmt.Sprintf("%s of %s ran on %s, which is weak evidence for %s", whose, j.Topic.Algorithm, strings.Join(on, " and "), j.MachineType)
	case len(p.own)+len(p.peers) > 0:
		return fmt.Sprintf("%s of %s do not show how it scales", whose, j.Topic.Algorithm)
	case j.FixedSize:
		return "no history of related jobs"
	}
	return fmt.Sprintf("no history of related jobs; it is reconsidered after %.0f minutes of reports", next.Minutes())
}

func machineTypes(jobs []Summary) []string {
	var out []string
	for _, s := range jobs {
		if s.MachineType != "" {
			out = append(out, s.MachineType)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// tell returns what own jobs of the training model say of a figure, or else peers'.
func (p prior) tell(of func(Summary) float64) (said [][]Summary, peers bool) {
	knows := func(s Summary) bool { return of(s) > 0 }
	if own := only(p.own, knows); len(own) > 0 {
		return voices(own), false
	}
	said = voices(only(p.peers, knows))
	return said, len(said) > 0
}

// advice is what other jobs tell of the pods of a first plan.
type advice struct {
	words    string
	evidence []Evidence
	// peers had a say in it.
	peers bool
}

// startPods takes as many servers as are there, or as similar jobs had, and the memory that
// pods of these used, with a margin, instead of what was asked for.
func (d *draft) startPods(p prior, rung int) advice {
	var t advice
	d.startServers(p, d.s.rungs().Units[rung], &t)
	batch := d.s.Job.batchOf(d.s.sizes[rung])
	bounded := ""
	for _, role := range []Role{Worker, Server} {
		of := func(s Summary) float64 { return s.WorkerMemory }
		if role == Server {
			of = func(s Summary) float64 { return s.ServerMemory }
		}
		said, peers := p.tell(of)
		used := most(nearest(said, batch), of)
		if used == 0 {
			continue
		}
		pod := &d.plan.group(role).Pod
		if d.s.Price.isWholeMachine(*pod) {
			continue // no other pod could use what it gave up, and it cannot get more
		}
		memory := d.policy.MemoryStart * used
		if peers {
			t.peers = true
			if least := pod.usual() / trusted; memory < least {
				memory, bounded = least, fmt.Sprintf("; peer data lowers memory to 1/%d of the usual at most", trusted)
			}
			if most := pod.usual() * trusted; memory > most {
				memory, bounded = most, fmt.Sprintf("; peer data raises memory to %d times the usual at most", trusted)
			}
		}
		pod.Memory = memory
		if role == Worker {
			planned := min(memory, d.bounds.MaxPodMemory)
			t.words = fmt.Sprintf("; %s each, as similar workers used up to %s", units.FormatMemory(planned), units.FormatMemory(used))
		}
		t.evidence = append(t.evidence, Evidence{fmt.Sprintf("most memory that a similar job's %s used", role), used, "bytes"})
	}
	t.words += bounded
	d.s.Chosen = d.plan.clone()
	d.bound()
	return t
}

func (d *draft) startServers(p prior, units float64, t *advice) {
	if !d.s.Job.Mode.Servers() {
		d.plan.Servers = Group{}
		return
	}
	n := d.plan.Servers.Replicas
	if n == 0 {
		servers := func(s Summary) float64 { return float64(s.Servers) }
		said, peers := p.tell(servers)
		n = int(most(said, servers))
		if peers { // a server a unit, as for workers
			t.peers, n = true, min(n, int(min(units, d.policy.StartPeers)))
		}
	}
	d.plan.Servers.Replicas = n
}

// nearest are the jobs of each voice whose workers' batch is nearest to this one, in factors
// of two: a larger batch takes more memory, whether or not the batch of all is kept.
func nearest(said [][]Summary, batch float64) [][]Summary {
	steps := func(s Summary) float64 {
		if b := s.job().batchOf(s.Workers); b > 0 && batch > 0 {
			return math.Round(math.Abs(math.Log2(b / batch)))
		}
		return math.Inf(1)
	}
	var out [][]Summary
	for _, jobs := range said {
		least := math.Inf(1)
		for _, s := range jobs {
			least = min(least, steps(s))
		}
		out = append(out, only(jobs, func(s Summary) bool { return steps(s) <= least }))
	}
	return out
}

// batchOf one of so many workers; 0 is unknown.
func (j Job) batchOf(workers int) float64 {
	if j.GlobalBatch > 0 {
		return float64(j.GlobalBatch) / float64(max(workers, 1))
	}
	return float64(j.Batch)
}

package scorecard

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
)

// accounted is a completed run as sacct prints it.
type accounted struct {
	cpus                int
	seconds, cpuSeconds float64
	// isOutdated is true if the job's work has changed since.
	isOutdated bool
}

// dumpJob is a job whose user imports the output of sacct. Its sizes are CPUs, and its last run has its own size.
type dumpJob struct {
	name  string
	truth runtimes
	runs  []accounted
	// interval is the time between the starts of its runs.
	interval time.Duration
	goals    []goal
	// asksOnlyAdvice saves the time of the outlets that mostly keep the job's own size.
	asksOnlyAdvice bool
}

// cpuUse returns the CPU time of a job's run on a size.
type cpuUse func(truth runtimes, s size) float64

var cpuUses = []cpuUse{
	// MPI's ranks spin while they wait.
	func(truth runtimes, s size) float64 { return 0.97 * s.cost(truth[s]) },
	// Most cores wait for files, or accounting misses their processes.
	func(truth runtimes, s size) float64 { return 0.25 * s.cost(truth[s]) },
	// Threads sleep while they wait, so the CPU time is the same on all sizes.
	func(truth runtimes, _ size) float64 {
		s := goal{aim: cheapest}.best(truth)
		return 0.97 * s.cost(truth[s])
	},
}

// dumpOf returns one run on each size of a curve, in a random order. Its sizes are CPUs if they fit into half of a
// node, and otherwise whole nodes.
func dumpOf(c curve, use cpuUse, asked []aim, random *rand.Rand) dumpJob {
	times, width := c.stretched(), 1
	if times.largest().count > nodeCPUs/2 {
		width = nodeCPUs
	}
	job := dumpJob{name: c.name, truth: runtimes{}, interval: time.Hour}
	for s, seconds := range times {
		job.truth[size{count: s.count * width}] = seconds
	}
	for _, s := range shuffled(job.truth.sizes(), random) {
		job.runs = append(job.runs, accounted{cpus: s.count, seconds: job.truth[s], cpuSeconds: use(job.truth, s)})
	}
	job.goals = goalsFor(asked, job.truth)
	return job
}

// slowedDown makes a job's runs nightly ones, and adds a week on its own size in which its work has grown.
func (job dumpJob) slowedDown(asked []aim) dumpJob {
	const growth, nights = 1.8, 7
	own := job.runs[len(job.runs)-1]
	for range nights {
		job.runs = append(job.runs, own)
	}
	for i := range job.runs {
		job.runs[i].isOutdated = true
	}
	job.truth, job.interval = job.truth.scaled(growth), 24*time.Hour
	for range nights {
		job.runs = append(job.runs, accounted{cpus: own.cpus, seconds: job.truth[size{count: own.cpus}], cpuSeconds: growth * own.cpuSeconds})
	}
	job.goals = goalsFor(asked, job.truth)
	return job
}

// serialJob returns a job of an hour that keeps a few cores busy, with three nightly runs on each of some sizes.
func serialJob(busyCores int, requests []int, asked []aim) dumpJob {
	const seconds = 3600
	job := dumpJob{name: fmt.Sprintf("%d busy of %v", busyCores, requests), truth: runtimes{}, interval: 24 * time.Hour}
	for cpus := 1; cpus <= nodeCPUs; cpus *= 2 {
		job.truth[size{count: cpus}] = seconds * max(1, float64(busyCores)/float64(cpus))
	}
	for _, noise := range []float64{1, 1.01, 0.99} {
		for _, cpus := range requests {
			job.runs = append(job.runs, accounted{cpus: cpus, seconds: noise * job.truth[size{count: cpus}], cpuSeconds: 0.98 * noise * seconds * float64(busyCores)})
		}
	}
	job.goals = goalsFor(asked, job.truth)
	return job
}

func (job dumpJob) evidence() evidence {
	e := evidence{completed: runs{}}
	for _, r := range job.runs {
		e.own = size{count: r.cpus}
		if !r.isOutdated {
			e.completed[e.own] = append(e.completed[e.own], r.seconds)
		}
	}
	return e
}

func slurmTime(seconds float64) string {
	s := int(seconds)
	return fmt.Sprintf("%d-%02d:%02d:%02d", s/86400, s/3600%24, s/60%60, s%60)
}

// importDump gives each job an algorithm of its own, because jobs with one algorithm inform each other.
func (h *home) importDump(jobs []dumpJob) {
	lines := []string{"JobID|JobName|Comment|Partition|State|Start|Elapsed|NNodes|NCPUS|AllocTRES|ExitCode|TotalCPU"}
	for i, job := range jobs {
		lastStart := h.today.Add(-time.Hour - time.Duration(job.truth.longest())*time.Second)
		for k, r := range job.runs {
			start, nodes := lastStart.Add(-time.Duration(len(job.runs)-1-k)*job.interval), max(1, r.cpus/nodeCPUs)
			lines = append(lines, fmt.Sprintf("%d|dump-%d|program-%d|batch|COMPLETED|%s|%s|%d|%d|cpu=%d,node=%d|0:0|%s",
				len(lines), i, i, start.UTC().Format("2006-01-02T15:04:05"), slurmTime(r.seconds), nodes, r.cpus, r.cpus, nodes, slurmTime(r.cpuSeconds)))
		}
	}
	h.addPartition()
	h.must("import", "csv", h.write("sacct.txt", strings.Join(lines, "\n")+"\n"), "--infrastructure", "slurm", "--framework", "mpi",
		"--map", "Partition=machine_type", "--map", "Comment=algorithm", "--timezone", "UTC")
}

// cpus returns the size of a configuration on the partition, whose parts have names such as batch-1cpu.
func (c configuration) cpus() size {
	width := nodeCPUs
	_, _ = fmt.Sscanf(c.MachineType, "batch-%dcpu", &width) // a whole node keeps the default
	return size{count: c.ScaleOut * width}
}

func (h *home) askDumps(jobs []dumpJob) (cases []scored) {
	h.importDump(jobs)
	for i, job := range jobs {
		stored := fmt.Sprint("dump-", i)
		for _, g := range job.goals {
			c := scored{name: job.name, goal: g, truth: job.truth, evidence: job.evidence()}
			advised := h.advised(stored, g.flags()).cpus()
			c.answers = []answer{{outlet: advice, size: advised}}
			if !job.asksOnlyAdvice {
				c.answers = append(c.answers, h.applyToDump(stored, g, c.own, advised)...)
			}
			cases = append(cases, c)
		}
	}
	return cases
}

// applyToDump returns the sizes that production gets.
func (h *home) applyToDump(stored string, g goal, own, advised size) []answer {
	printed := h.formatted(stored, g.flags())
	inFormat := printed.configuration().cpus()
	if isPartOfNode := own.count < nodeCPUs && printed.number("NODES") == 1; isPartOfNode {
		inFormat = size{count: printed.number("UNITS")}
	}
	// A dump does not show how a job's tasks would follow other CPUs on each node, so --format changes only whole nodes.
	needsOtherLayout := advised.count%nodeCPUs != 0 || own.count%nodeCPUs != 0
	answers := []answer{{outlet: format, size: inFormat, mayKeepOwn: needsOtherLayout}}
	if g.isKnownToRun() { // Tuning begins on the size of a job's production runs.
		started := h.started(stored, g.flags(), "sh", "job.sh", "{ranks}").configuration().cpus()
		answers = append(answers, answer{outlet: run, size: started, mayKeepOwn: true})
	}
	return answers
}

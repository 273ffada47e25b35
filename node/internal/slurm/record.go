package slurm

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/optimizer/catalog"
)

// Record is what Slurm knows of a job that has run, beyond its state. A part that cannot be read is zero.
// It can be stored as JSON.
type Record struct {
	// OutputFile has the job's standard output.
	OutputFile string
	Partition  string
	// Nodes, CPUs, GPUs and MemoryGiB are what the job got in all. Not every site counts GPUs and memory.
	Nodes, CPUs, GPUs int
	MemoryGiB         float64
	// Node is the most common kind among the job's nodes. It is Mixed if there are others.
	Node     catalog.Partition
	GPUModel string
	// Tasks and TaskNodes are the totals of the steps that ran for most of the job's time.
	Tasks, TaskNodes int
	// OnlyMonitorsEnded is true if every step that did not complete was ended by a signal, after it had run beside one that did.
	OnlyMonitorsEnded bool
	// CPUSeconds is the CPU time of all steps. It lacks processes that Slurm has not started, as with ssh.
	CPUSeconds float64
	// BusyGPUs is the highest utilisation of any step, where 1 is one GPU. Slurm records it from release 23.02.
	BusyGPUs float64
}

// Record reads that of a job whose status is final.
func (j *Job) Record(ctx context.Context, s Status) Record {
	amounts := parseResources(s.resources)
	r := Record{Partition: s.Partition, Nodes: s.Nodes, CPUs: int(amounts["cpu"]), GPUs: int(amounts["gres/gpu"]), MemoryGiB: amounts["mem"] / 1024}
	details, _ := j.Client.run(ctx, "scontrol", "show", "job", j.ID)
	for _, line := range details {
		if path, found := strings.CutPrefix(strings.TrimSpace(line), "StdOut="); found {
			r.OutputFile = strings.ReplaceAll(path, "%J", j.ID) // scontrol leaves this pattern
		}
	}
	groups, _ := j.Client.nodeGroups(ctx, "--partition="+s.Partition, "--nodes="+s.nodeList)
	r.addNodes(groups)
	steps, _ := j.Client.run(ctx, "sacct", "--noheader", "--noconvert", "--parsable2", "--jobs="+j.ID, "--format=JobID,Elapsed,NTasks,NNodes,ExitCode,TotalCPU,TRESUsageInTot")
	r.addSteps(steps, s.ElapsedSeconds)
	return r
}

func (r *Record) addNodes(groups []string) {
	kinds, err := parsePartitions(groups)
	if err != nil {
		return
	}
	r.Node = kinds[0]
	for _, line := range groups {
		if g, _ := parseNodeGroup(line); g.gpuModel != "" {
			r.GPUModel = cmp.Or(r.GPUModel, g.gpuModel)
			r.Node.Mixed = r.Node.Mixed || g.gpuModel != r.GPUModel
		}
	}
}

// step is a part of a job, as sacct reports it.
type step struct {
	// isLaunched is true if srun has started the step, unlike the script itself.
	isLaunched                    bool
	seconds, cpuSeconds, busyGPUs float64
	tasks, nodes, exitCode        int
}

var stepID = regexp.MustCompile(`^\d+\.(?:(\d+)|\w+)$`)

// parseStep reads "ID|ELAPSED|TASKS|NODES|EXIT CODE|CPU TIME|USAGE".
func parseStep(line string) (s step, ok bool) {
	const columns = 7
	fields := strings.Split(line, "|")
	id := stepID.FindStringSubmatch(fields[0])
	if len(fields) != columns || id == nil {
		return s, false
	}
	s = step{isLaunched: id[1] != "", tasks: positive(fields[2]), nodes: positive(fields[3]), exitCode: parseExitCode(fields[4])}
	s.seconds, _ = parseElapsed(fields[1])
	wholeSeconds, _, _ := strings.Cut(fields[5], ".")
	s.cpuSeconds, _ = parseElapsed(wholeSeconds)
	s.busyGPUs = parseResources(fields[6])["gres/gpuutil"] / 100
	return s, true
}

func (r *Record) addSteps(lines []string, jobSeconds float64) {
	completed, failed := false, false
	for _, line := range lines {
		s, ok := parseStep(line)
		if !ok {
			continue
		}
		r.CPUSeconds += s.cpuSeconds
		r.BusyGPUs = max(r.BusyGPUs, s.busyGPUs)
		isLong := 2*s.seconds > jobSeconds
		switch {
		case !s.isLaunched:
		case s.exitCode != 0:
			wasMonitor := isLong && slices.Contains(endedByScript, s.exitCode)
			failed = failed || !wasMonitor
		case isLong:
			completed = true
			r.Tasks += s.tasks
			r.TaskNodes += s.nodes
		}
	}
	r.OnlyMonitorsEnded = completed && !failed
}

// endedByScript are the exit codes of a step that gets SIGINT, SIGKILL or SIGTERM.
var endedByScript = []int{exitSignal + 2, exitSignal + 9, exitSignal + 15}

// HasFailedStep reports whether a step of the job failed, whatever its script returned.
func (s Status) HasFailedStep(r Record) bool {
	wasMonitor := r.OnlyMonitorsEnded && slices.Contains(endedByScript, s.StepExitCode)
	return s.StepExitCode != 0 && !wasMonitor
}

package slurm

import (
	"cmp"
	"context"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/optimizer/catalog"
)

// Record is what Slurm knows of a job that has run, beyond its state. A part that cannot be read is zero.
// It can be stored as JSON.
type Record struct {
	// OutputFile has the job's standard output.
	OutputFile string
	// ErrorFile has its standard error, and may be the same.
	ErrorFile string `json:",omitempty"`
	Partition string
	// Nodes, CPUs, GPUs and MemoryGiB are what the job got in all. Not every site counts GPUs and memory.
	Nodes, CPUs, GPUs int
	MemoryGiB         float64
	// Node is the most common kind among the job's nodes. It is Mixed if there are others.
	Node catalog.Partition
	// Billing is the rate at which Slurm has billed the job, or 0.
	Billing float64 `json:",omitempty"`
	// GPUModel is Slurm's type of all of the job's GPUs, or "".
	GPUModel string
	// Tasks and TaskNodes are the totals of the steps that ran for most of the job's time.
	Tasks, TaskNodes int
	// FailedStepCode is the exit code of a step that failed, whatever the script returned, or 0.
	FailedStepCode int
	// StepLackedMemory and StepTimedOut are true if Slurm has ended a step for that reason, which the job's own state need not show.
	StepLackedMemory, StepTimedOut bool `json:",omitempty"`
	// TimedOut is true if the job has reached its own time limit, which was LimitSeconds.
	TimedOut     bool    `json:",omitempty"`
	LimitSeconds float64 `json:",omitempty"`
	// CPUsPerTask is more than the job asked for if Slurm has added CPUs to cover its memory.
	CPUsPerTask int `json:",omitempty"`
	// Requeued is true if the job had an attempt before the one whose time Slurm reports.
	Requeued bool
	// CPUSeconds is the CPU time of all steps. It lacks processes that Slurm has not started, as with ssh.
	CPUSeconds float64
	// BusyGPUs is the highest utilisation of any step, where 1 is one GPU. Slurm records it from release 23.02.
	// It is 0 on AMD, where Slurm's figure is a share of all of a node's GPUs, and so cannot show that several were busy.
	BusyGPUs float64
	// ElapsedSeconds is the time for which the job's last attempt held its allocation.
	ElapsedSeconds float64 `json:",omitempty"`
	// PeakMiB is the highest memory that Slurm has sampled on one node.
	PeakMiB int `json:",omitempty"`
	// Submitted has the IDs of [Job.Submitted], separated by spaces, if the caller has asked for them.
	Submitted string `json:",omitempty"`
}

// Record reads that of a job whose status is final.
func (j *Job) Record(ctx context.Context, s Status) Record {
	got := parseResources(s.resources)
	r := Record{Partition: s.Partition, Nodes: s.Nodes, CPUs: int(got["cpu"]), GPUs: int(got["gres/gpu"]), MemoryGiB: got["mem"] / 1024}
	r.ElapsedSeconds, r.Billing = s.ElapsedSeconds, got["billing"]
	details, _ := j.Client.ask(ctx, "scontrol", "show", "job", j.ID)
	for _, line := range details {
		if path, found := strings.CutPrefix(strings.TrimSpace(line), "StdOut="); found {
			r.OutputFile = j.expand(ctx, path, details)
		}
		if path, found := strings.CutPrefix(strings.TrimSpace(line), "StdErr="); found {
			r.ErrorFile = j.expand(ctx, path, details)
		}
	}
	r.TimedOut = s.State == Timeout && !j.IsStandIn // a stand-in has a limit of Karasu's
	r.LimitSeconds = parseLimit(attribute(details, "TimeLimit"))
	r.CPUsPerTask = positive(attribute(details, "CPUs/Task"))
	r.Requeued = j.wasRequeued(ctx, details)
	groups, _ := j.Client.nodeGroups(ctx, "--partition="+s.Partition, "--nodes="+s.nodeList)
	r.GPUModel = cmp.Or(got.onlyGPUType(), j.GPUType)
	r.addNodes(groups)
	steps := j.steps(ctx)
	if j.IsStandIn {
		forgiveKills(steps)
	}
	r.addSteps(steps, s)
	return r
}

// expand fills in the patterns that scontrol leaves in the name of an output file.
func (j *Job) expand(ctx context.Context, path string, details []string) string {
	path = strings.ReplaceAll(path, "%J", j.ID)
	if !strings.Contains(path, "%N") {
		return path
	}
	// %N is the name of the host, which is usually that of its node.
	node := attribute(details, "BatchHost")
	byNode := strings.ReplaceAll(path, "%N", node)
	if _, err := os.Stat(byNode); err == nil {
		return byNode
	}
	shown, _ := j.Client.run(ctx, "scontrol", "show", "node", node)
	return strings.ReplaceAll(path, "%N", cmp.Or(shortHost(attribute(shown, "NodeHostName")), node))
}

// wasRequeued reads the job's details from scontrol, or its attempts in accounting if the controller has forgotten it.
func (j *Job) wasRequeued(ctx context.Context, details []string) bool {
	if restarts := attribute(details, "Restarts"); restarts != "" {
		return positive(restarts) > 0
	}
	attempts, _ := j.Client.run(ctx, "sacct", "--noheader", "--allocations", "--duplicates", "--parsable2", "--jobs="+j.ID, "--format=State")
	if len(attempts) < 2 {
		return false
	}
	// After any other state, the earlier row is another job that had the same ID.
	return slices.Contains([]string{"REQUEUED", "NODE_FAIL", "PREEMPTED"}, attempts[len(attempts)-2])
}

func (r *Record) addNodes(groups []string) {
	kinds, err := parsePartitions(groups)
	if err != nil {
		return
	}
	r.Node = kinds[0]
	if r.GPUModel != "" {
		return
	}
	r.GPUModel = r.Node.GPUType
	first, _ := parseNodeGroup(groups[0])
	for _, line := range groups {
		g, _ := parseNodeGroup(line)
		r.Node.Mixed = r.Node.Mixed || r.Node.SeveralGPUTypes && !maps.Equal(g.gpus, first.gpus)
	}
}

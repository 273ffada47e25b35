package slurm

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model/gpu"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/store/ingest/allocation"
)

const (
	stepFormat = "JobID,Elapsed,NTasks,NNodes,ExitCode,TotalCPU,TRESUsageInTot,State,End,Start,MaxRSS,NodeList"
	// Accounting hears of a step's end a moment after the controller, so it is asked up to accountingLooks times.
	accountingLooks = 5
	accountingPause = time.Second

	exitKilled, exitTerminated = exitSignal + 9, exitSignal + 15
)

// stepKind tells the rows of sacct apart.
type stepKind int

const (
	wholeJob stepKind = iota
	// scriptStep is the batch script, or another step that Slurm adds by itself.
	scriptStep
	// launchedStep is one that srun has started.
	launchedStep
)

// step is a job or a part of it, as sacct reports it.
type step struct {
	kind                          stepKind
	seconds, cpuSeconds, busyGPUs float64
	tasks, nodes, exitCode        int
	state                         string
	// signal has a meaning only for a killed step.
	signal int
	// isExtern is true for the step that holds adopted processes. It may end long after its job.
	isExtern bool
	// lacksCode is true for a cancelled step whose exit code a busy Slurm has not recorded. It counts as killed.
	lacksCode bool
	// start and end are zero if they are unknown.
	start, end time.Time
	// totalMiB is the sum of its tasks' peaks, and taskMiB the highest of them.
	totalMiB, taskMiB float64
	nodeList          string
}

// steps returns nil without accounting.
func (j *Job) steps(ctx context.Context) (steps []step) {
	isUnfinished := func(s step) bool { return s.state == string(Running) && !s.isExtern }
	for look := 1; ; look++ {
		lines, _ := j.Client.run(ctx, "sacct", "--noheader", "--noconvert", "--parsable2", "--jobs="+j.ID, "--format="+stepFormat)
		steps = parseSteps(lines)
		if !slices.ContainsFunc(steps, isUnfinished) || look == accountingLooks {
			return steps
		}
		select {
		case <-ctx.Done():
			return steps
		case <-time.After(accountingPause):
		}
	}
}

var stepID = lazyregexp.New(`^\d+(?:_\d+)?(\.(?:(\d+)|\w+))?$`)

// parseSteps reads the lines that have [stepFormat].
func parseSteps(lines []string) (steps []step) {
	for _, line := range lines {
		fields := strings.Split(line, "|")
		id := stepID.FindStringSubmatch(fields[0])
		if len(fields) != strings.Count(stepFormat, ",")+1 || id == nil {
			continue
		}
		s := step{tasks: positive(fields[2]), nodes: positive(fields[3]), exitCode: parseExitCode(fields[4]), state: fields[7]}
		switch {
		case id[2] != "":
			s.kind = launchedStep
		case id[1] != "":
			s.kind, s.isExtern = scriptStep, id[1] == ".extern"
		}
		if s.lacksCode = s.kind == launchedStep && s.state == "CANCELLED" && fields[4] == ""; s.lacksCode {
			s.exitCode = exitKilled
		}
		s.signal = allocation.SignalOf(s.state, fields[4])
		s.seconds, _ = parseElapsed(fields[1])
		wholeSeconds, _, _ := strings.Cut(fields[5], ".")
		s.cpuSeconds, _ = parseElapsed(wholeSeconds)
		s.busyGPUs = parseResources(fields[6])["gres/gpuutil"] / 100
		s.end, _ = time.Parse(timeLayout, fields[8])
		s.start, _ = time.Parse(timeLayout, fields[9])
		s.totalMiB = parseUsedMiB(attribute(strings.Split(fields[6], ","), "mem"))
		s.taskMiB = parseUsedMiB(fields[10])
		s.nodeList = fields[11]
		steps = append(steps, s)
	}
	return steps
}

func (s step) accounted() allocation.Step {
	return allocation.Step{Span: allocation.Span{Seconds: s.seconds, End: s.end}, State: s.state, Signal: s.signal}
}

// forgiveKills makes the steps that a stand-in has killed count as completed, so that their tasks are counted.
func forgiveKills(steps []step) {
	for i := range steps {
		if s := &steps[i]; s.exitCode == exitKilled && s.accounted().WasCancelled() {
			s.exitCode, s.signal, s.state = 0, 0, "COMPLETED"
		}
	}
}

func (r *Record) addSteps(steps []step, job Status) {
	var launched []step
	whole := allocation.Span{Seconds: job.ElapsedSeconds}
	r.StepLackedMemory = job.stepLackedMemory
	for _, s := range steps {
		if s.kind == wholeJob {
			whole.End = s.end
			continue
		}
		r.CPUSeconds += s.cpuSeconds
		if !gpu.IsAMD(r.GPUModel) {
			r.BusyGPUs = max(r.BusyGPUs, s.busyGPUs)
		}
		r.StepLackedMemory = r.StepLackedMemory || s.state == string(OutOfMemory)
		if s.kind == launchedStep {
			r.StepTimedOut = r.StepTimedOut || s.state == string(Timeout)
			launched = append(launched, s)
		}
	}
	for _, s := range launched {
		if s.exitCode == 0 && s.accounted().IsMostOf(whole) {
			r.Tasks += s.tasks
			r.TaskNodes += s.nodes
		}
	}
	r.PeakMiB = peakMiB(steps)
	r.FailedStepCode = failedStepCode(launched, job, whole)
}

// failedStepCode returns the highest exit code of the steps that failed, or 0. It needs both of Slurm's records: the
// controller does not hear of steps under the step manager, and accounting may be missing or late.
func failedStepCode(launched []step, job Status, whole allocation.Span) (code int) {
	var completed []allocation.Span
	for _, s := range launched {
		if s.exitCode == 0 && !s.accounted().WasKilled() {
			completed = append(completed, s.accounted().Span)
		}
	}
	for _, s := range launched {
		if s.lacksCode && job.StepExitCode == exitTerminated { // the controller has heard more
			s.exitCode, s.signal = exitTerminated, exitTerminated-exitSignal
		}
		switch accounted := s.accounted(); {
		case !accounted.WasKilled():
			code = max(code, s.exitCode)
		case allocation.JudgeKill(accounted, whole, completed) != allocation.KilledHelper: // an unclear case fails, since a trial can be repeated
			code = max(code, cmp.Or(s.exitCode, exitKilled))
		}
	}
	isAccounted := slices.ContainsFunc(launched, func(s step) bool { return s.exitCode == job.StepExitCode })
	mayBeServer := job.StepExitCode == exitTerminated
	if !isAccounted && !mayBeServer {
		code = max(code, job.StepExitCode)
	}
	return code
}

package allocation

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The signals with which a script or Slurm stops a step. Slurm sends SIGTERM to the steps that outlast their script.
const sigint, sigkill, sigterm = 2, 9, 15

var stopSignals = []int{sigint, sigkill, sigterm}

// UnknownSignal is the [Step.Signal] in a dump that has no column of exit codes.
const UnknownSignal = -1

// endSlack is how much earlier than its job a step may be recorded as ended with it, since the times are whole seconds.
const endSlack = time.Second

// Span is the time of a Slurm job or of a step. Either field is zero if it is unknown.
type Span struct {
	Seconds float64
	End     time.Time
}

// IsMostOf reports whether a step ran for most of its job's time.
func (s Span) IsMostOf(job Span) bool { return 2*s.Seconds > job.Seconds }

// Step is one that srun has started, as Slurm's accounting reports it.
type Step struct {
	Span
	// State is Slurm's word, such as "CANCELLED by 1000".
	State string
	// Signal has ended it, according to [SignalOf].
	Signal int
}

// WasCancelled reports whether Slurm itself has recorded the step as killed.
func (s Step) WasCancelled() bool { return strings.HasPrefix(s.State, "CANCELLED") }

// WasKilled also covers a step that has caught its signal, as a JVM does before it exits with 143.
func (s Step) WasKilled() bool { return s.WasCancelled() || slices.Contains(stopSignals, s.Signal) }

// SignalOf returns the signal in an exit code such as 0:9 or 137:0, or 0. A busy Slurm may record no code
// for a step that it has cancelled, which counts as SIGKILL.
func SignalOf(state, exitCode string) int {
	if exitCode == "" && (Step{State: state}).WasCancelled() {
		return sigkill
	}
	const exitBySignal = 128
	first, second, _ := strings.Cut(exitCode, ":")
	code, _ := strconv.Atoi(first)
	signal, _ := strconv.Atoi(second)
	return cmp.Or(signal, max(code-exitBySignal, 0))
}

// Kill is what a killed step means for its run.
type Kill int

// The meanings of a killed step.
const (
	// KilledProgram means that the run is no success.
	KilledProgram Kill = iota
	// KilledHelper means that the step was a monitor or a server.
	KilledHelper
	// KilledEither means that the step may have been a server, but that the signal or the times which would show it are unknown.
	KilledEither
)

// JudgeKill decides whether a killed step makes its run fail, both for a dump of sacct and for a job that Karasu follows.
// completed has the job's steps that have succeeded. The killed step was the program, unless it was one of these:
//
//   - A server, such as the workers of Ray, Dask or Spark, runs until its script cancels it or ends. A program that is
//     killed is CANCELLED too, but by nobody, and before its job ends.
//   - A monitor runs for most of the job beside a program that completes, and is then stopped.
func JudgeKill(killed Step, job Span, completed []Span) Kill {
	knowsEnds := !killed.End.IsZero() && !job.End.IsZero()
	endedWithJob := knowsEnds && job.End.Sub(killed.End) <= endSlack
	outlastedJob := knowsEnds && killed.End.After(job.End) || !knowsEnds && killed.Seconds > job.Seconds
	shutDown := killed.Signal == sigterm || killed.Signal == 0 // it may catch SIGTERM and exit cleanly
	cancelledByScript := strings.HasPrefix(killed.State, "CANCELLED by")
	stoppedByJobEnd := killed.WasCancelled() && outlastedJob || shutDown && endedWithJob
	wasServer := cancelledByScript || stoppedByJobEnd

	programCompleted := slices.ContainsFunc(completed, func(step Span) bool { return step.IsMostOf(job) })
	wasStopped := slices.Contains(stopSignals, killed.Signal) || shutDown || killed.Signal == UnknownSignal
	wasMonitor := programCompleted && wasStopped && killed.IsMostOf(job)

	mayBeTerminated := killed.WasCancelled() && (killed.Signal == sigterm || killed.Signal == UnknownSignal)
	switch {
	case wasServer, wasMonitor:
		return KilledHelper
	case mayBeTerminated && (endedWithJob || !knowsEnds):
		return KilledEither
	}
	return KilledProgram
}

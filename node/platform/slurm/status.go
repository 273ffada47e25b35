package slurm

import (
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// State is a job's state, as squeue(1) lists them.
type State string

// The states that callers tell apart.
const (
	Pending     State = "PENDING"
	Running     State = "RUNNING"
	Failed      State = "FAILED"
	Timeout     State = "TIMEOUT"
	Deadline    State = "DEADLINE"
	OutOfMemory State = "OUT_OF_MEMORY"
)

// finalStates are those that a job never leaves. A job that Slurm requeues shows none of them.
var finalStates = []State{"COMPLETED", "CANCELLED", Failed, Timeout, "NODE_FAIL", "PREEMPTED", "BOOT_FAIL", Deadline, OutOfMemory}

// exitSignal is what a shell adds to the number of the signal that ended a command.
const exitSignal = 128

// Status is what Slurm reports of a job.
type Status struct {
	State State
	// ElapsedSeconds is the time for which the job's latest attempt has run, without any suspension.
	ElapsedSeconds float64
	// Nodes is 0 unless it is one number.
	Nodes     int
	Partition string
	// GotNodes is false for a job that has never run. Slurm also keeps those that it has rejected.
	GotNodes bool
	// ExitCode is as a shell would report it.
	ExitCode int
	// Reason says why the job is pending or has ended, or is "".
	Reason string
	// StepExitCode is the highest exit code of the job's steps, as a shell would report it.
	StepExitCode int

	// stepLackedMemory is true if that code marks a kill for memory, which is all that a site without accounting shows of one.
	stepLackedMemory bool
	nodeList         string
	// resources are what the job has, or asks for while it is pending, as in "cpu=16,mem=64G,node=2".
	resources    string
	qos, account string
}

// Ended reports whether the status is final.
func (s Status) Ended() bool { return slices.Contains(finalStates, s.State) }

// permanentReason matches the reasons of Slurm's src/common/job_state_reason.c that depend only on the
// job's own request. Limits per user, account or group clear when other jobs end, unless the job [Job.ExceedsLimit].
var permanentReason = lazyregexp.New(`^(Partition(NodeLimit|TimeLimit|Config)|BadConstraints|DependencyNeverSatisfied|MaxMemPerLimit|` +
	`Invalid(Account|QOS)|(Account|QOS)NotAllowed|QOSMin\w+|(QOS|Assoc)Max\w+Per(Job|Node)(Limit)?)$`)

// anyPartition matches those that hold in all partitions. For a job that lists several, Slurm shows the reason of just one.
var anyPartition = lazyregexp.New(`^(DependencyNeverSatisfied|Invalid(Account|QOS))$`)

// CannotStart reports whether the job is pending for a reason that waiting does not change.
func (s Status) CannotStart() bool {
	mayUseAnother := strings.Contains(s.Partition, ",") && !anyPartition.MatchString(s.Reason)
	return s.State == Pending && permanentReason.MatchString(s.Reason) && !mayUseAnother
}

// parseStatus reads "STATE|ELAPSED|NODES|PARTITION|NODE LIST|EXIT CODE|REASON|", which may be followed by
// "EXIT CODE OF STEPS|RESOURCES|QOS|ACCOUNT|".
func parseStatus(line string) (s Status, ok bool) {
	const columns, further = 7, 4
	fields := strings.Split(strings.TrimSuffix(line, "|"), "|")
	if len(fields) < columns || fields[0] == "" {
		return s, false
	}
	state, _, _ := strings.Cut(fields[0], " ") // as in "CANCELLED by 1000"
	s = Status{State: State(state), Nodes: positive(fields[2]), Partition: fields[3], ExitCode: parseExitCode(fields[5])}
	s.GotNodes = !slices.Contains([]string{"", "(null)", "None assigned"}, fields[4])
	s.nodeList = fields[4]
	if at := len(fields) - further; at >= columns {
		s.StepExitCode, s.resources, s.qos, s.account = parseExitCode(fields[at]), fields[at+1], fields[at+2], fields[at+3]
		s.stepLackedMemory = marksLackOfMemory(fields[at])
		fields = fields[:at]
	}
	if reason := strings.Join(fields[6:], "|"); reason != "None" {
		s.Reason = reason
	}
	s.ElapsedSeconds, ok = parseElapsed(fields[1])
	// The time of a running job is "INVALID" while this host's clock is behind the controller's.
	return s, ok || !s.Ended() && fields[1] == "INVALID"
}

var elapsed = lazyregexp.New(`^(?:(?:(\d{1,5})-)?(\d{1,2}):)?(\d{1,2}):(\d\d)$`)

// parseElapsed reads [[DAYS-]HOURS:]MINUTES:SECONDS.
func parseElapsed(text string) (seconds float64, ok bool) {
	m := elapsed.FindStringSubmatch(text)
	if m == nil {
		return 0, false
	}
	for i, unit := range []float64{24 * 3600, 3600, 60, 1} {
		seconds += unit * float64(positive(m[1+i]))
	}
	return seconds, true
}

// marksLackOfMemory recognises Slurm's SIG_OOM in both forms of [parseExitCode]. A program that exits with 253 has "253:0" or 64768.
func marksLackOfMemory(exitCode string) bool { return exitCode == "0:125" || exitCode == "253" }

// parseExitCode reads "CODE:SIGNAL", or the status of wait(2), which older versions of squeue print.
// A job that has none gets 0.
func parseExitCode(text string) int {
	first, second, isPair := strings.Cut(text, ":")
	code, signal := positive(first), positive(second)
	if !isPair {
		code, signal = code>>8, code&0x7f
	}
	if signal > 0 {
		return exitSignal + signal&0x7f
	}
	return code & 0xff
}

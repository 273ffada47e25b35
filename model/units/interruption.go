package units

// Interruption is a way for a run to end that is unrelated to its size. Its text completes
// "the run was".
type Interruption string

// The interruptions.
const (
	Cancelled Interruption = "cancelled"
	Preempted Interruption = "preempted"
	Requeued  Interruption = "requeued"
	NodeLost  Interruption = "lost with a node"
)

// ParseInterruption reports whether a scheduler's state is an interruption, spelled as for
// [ParseOutcome]. KILLED, STOPPED and ABORTED are not: schedulers also use them for a job that ran
// out of memory or time.
func ParseInterruption(s string) (_ Interruption, ok bool) {
	switch stateWord(s) {
	case "cancelled", "canceled", "abandoned":
		return Cancelled, true
	case "preempted", "evicted":
		return Preempted, true
	case "requeued":
		return Requeued, true
	case "nodefail", "bootfail":
		return NodeLost, true
	}
	return "", false
}

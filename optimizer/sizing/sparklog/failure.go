package sparklog

import (
	"cmp"
	"fmt"

	"github.com/karasu-project/karasu/model"
)

// Cause is why a run failed, as stored in [model.Execution.Failure]; "" is unknown.
type Cause string

// The causes that have a remedy or a rule.
const (
	FullDisk       Cause = "a full disk"
	lackOfMemory   Cause = "a lack of memory"
	driverMemory   Cause = "a lack of memory in the driver"
	largeBroadcast Cause = "a broadcast that is too large"
	largeHashJoin  Cause = "a hash join that does not fit into memory"
	largeResult    Cause = "a result that is too large"
	fullMetaspace  Cause = "a full metaspace"
	largeArray     Cause = "an array beyond the JVM's limit"
	failedFetch    Cause = "a failed shuffle fetch"
	barrierSlots   Cause = "a barrier stage without its task slots"
	noExecutor     Cause = "the cluster granted no executor"
)

var remedies = map[Cause]string{
	driverMemory:   " Raise spark.driver.memory, or collect and broadcast less.",
	largeBroadcast: " Lower spark.sql.autoBroadcastJoinThreshold, remove the broadcast hint, or raise spark.driver.memory.",
	largeHashJoin:  " Use more shuffle partitions, or remove the hint for a hash join.",
	largeResult:    " Write the result instead of collecting it, or raise spark.driver.maxResultSize.",
	fullMetaspace:  " Raise -XX:MaxMetaspaceSize; more heap does not help.",
	largeArray:     " Split the largest rows, groups or partitions; more heap does not help.",
	FullDisk:       " Use more workers or larger disks.",
	failedFetch:    " That usually follows the loss of an executor: check for spot workers and memory limits.",
	barrierSlots:   " Give it a slot for each task, without dynamic allocation.",
	noExecutor:     " Check that a worker and the queue have capacity for an executor's cores and memory.",
}

// Failure is why and where a run failed.
type Failure struct {
	Cause Cause
	place string
}

func failureOf(e *model.Execution) (f Failure) {
	if e.Outcome == model.OK {
		return f
	}
	f.Cause = Cause(e.Failure)
	switch executorsRanOut := e.OOM.Total() > 0; {
	case f.Cause == "" && executorsRanOut:
		f.Cause = lackOfMemory
	case f.Cause == lackOfMemory && !executorsRanOut:
		f.Cause = driverMemory
	}
	lastFailed := worstStage(e, 0, func(s *model.Stage) float64 {
		if s.Outcome != model.Failed {
			return 0
		}
		return s.EndSeconds
	})
	if lastFailed != nil {
		f.place = fmt.Sprintf(" in stage %d", lastFailed.ID)
		if lastFailed.CallSite != "" {
			f.place += " (" + lastFailed.CallSite + ")"
		}
	}
	if lost := lostExecutors(e); lost > 0 {
		f.place += fmt.Sprintf(", with %d of its executors lost", lost)
	}
	return f
}

// String describes the failure and its remedy in sentences.
func (f Failure) String() string {
	if f == (Failure{}) {
		return "No stage failed, so see the driver's log."
	}
	return "Cause: " + cmp.Or(string(f.Cause), "an error") + f.place + "." + remedies[f.Cause]
}

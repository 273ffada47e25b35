package wrapper

import (
	"fmt"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A job that has begun runs a second time only with [Job.Rerun]. Nothing that Karasu can see shows that to be harmless: a
// job that has survived a search may send its invoices only in production.

// wasLost reports whether an attempt has not done its work, so that [Job.Rerun] applies to it.
func (a *attempt) wasLost(end ending) bool {
	const failed = karasuv1.RunResult_RUN_RESULT_FAILED
	ranOutOfTime := end.onSlurm != nil && (end.onSlurm.Kind == Stopped || end.onSlurm.MissedStart)
	if a.report.GetResult() == failed || ranOutOfTime {
		return true
	}
	// The report does not show a launcher that has refused the size at once, or a crash with exit code 0.
	return a.report.GetShortage() == gotMachines && (end.result == failed || a.failedProbation)
}

// lacksMoreOn reports whether a run has lacked time or memory, of which another size has even less.
func lacksMoreOn(other *karasuv1.Configuration, run *karasuv1.FinishRunRequest) bool {
	size := run.GetConfiguration()
	isSmaller := other.GetMachineType() == size.GetMachineType() && other.GetScaleOut() < size.GetScaleOut()
	return isSmaller && (run.GetTimedOut() || run.GetUsage().GetEnding() == karasuv1.UsageEnding_USAGE_ENDING_OUT_OF_MEMORY)
}

// describeFailure returns a verb phrase. A job can exit with 0 although one of its steps has crashed.
func (e ending) describeFailure() string {
	if e.code == 0 {
		return "seems to have crashed"
	}
	return fmt.Sprintf("failed with exit code %d", e.code)
}

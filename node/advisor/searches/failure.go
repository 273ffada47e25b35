package searches

import (
	"fmt"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// A client's error does not halt a search, because that would make its best size so far the result. The logbook
// keeps the failure until the search moves on, so that it is not only on the terminal of a command that has gone.

// describeFailure returns a clause on the error that has ended the latest client's trials, or "".
func describeFailure(logbook *karasuv1.Logbook) string {
	failure := logbook.GetFailure()
	if failure == nil {
		return ""
	}
	size := report.Configuration(failure.GetConfiguration())
	switch failure.GetKind() {
	case karasuv1.TrialsFailureKind_TRIALS_FAILURE_KIND_NOT_STARTED:
		outcome, cause := "has given up", "did not start on "+size
		if spending(logbook).GetTrials() == 0 {
			outcome = "could start no trial"
		}
		if code := failure.GetExitCode(); code != 0 {
			cause = fmt.Sprintf("failed with exit code %d on %s, before it seemed to have begun its work", code, size)
		}
		return fmt.Sprintf("the search %s, because its job %s; correct the command or its sizes, and repeat karasu search run", outcome, cause)
	case karasuv1.TrialsFailureKind_TRIALS_FAILURE_KIND_DISRUPTED:
		return "the search has given up, because several trials in a row were preempted, lost a node or could not be timed, the last on " +
			size + "; to continue, repeat karasu search run"
	}
	return "the search's command has ended with an error; see its output, and repeat karasu search run to continue"
}

// checkFailure accepts nil.
func checkFailure(failure *karasuv1.TrialsFailure) error {
	if failure.GetConfiguration() == nil {
		return nil
	}
	_, err := wire.ToConfiguration(failure.GetConfiguration())
	return err
}

package units

import (
	"errors"
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/model"
)

// ErrUnfinished is wrapped by the error about a state such as RUNNING or SKIPPED.
var ErrUnfinished = errors.New("the run has not finished or never started")

var withoutSeparators = strings.NewReplacer("_", "", "-", "", " ", "", ".", "")

// stateWord returns a state in lower case, without separators.
func stateWord(s string) string {
	word, _, _ := strings.Cut(strings.ToLower(fold(s)), " by ") // Slurm: CANCELLED by 1000
	return withoutSeparators.Replace(word)
}

// IsOutOfMemory reports whether a final state names a lack of memory.
func IsOutOfMemory(state string) bool {
	word := stateWord(state)
	return word == "oom" || word == "oomkilled" || word == "outofmemory"
}

// ParseOutcome parses the final states of Spark, YARN, EMR, Dataproc, Databricks, Airflow,
// Slurm and Kubernetes, in any letter case. States of unfinished runs are errors. An
// [Interruption] is a failure.
func ParseOutcome(s string) (model.Outcome, error) {
	if _, interrupted := ParseInterruption(s); interrupted || IsOutOfMemory(s) {
		return model.Failed, nil
	}
	switch stateWord(s) {
	case "ok", "success", "successful", "succeeded", "finished", "complete", "completed", "done", "pass", "passed":
		return model.OK, nil
	case "failed", "fail", "failure", "error", "errored", "internalerror", "crashed", "dead", "lost",
		"killed", "aborted", "interrupted", "stopped", "terminatedwitherrors":
		return model.Failed, nil
	case "timeout", "timedout", "deadline", "deadlineexceeded":
		return model.Timeout, nil
	case "running", "pending", "queued", "submitted", "accepted", "scheduled", "starting", "undefined", "skipped", "upstreamfailed":
		return 0, fmt.Errorf("is %q, so %w", s, ErrUnfinished)
	case "terminated":
		return 0, fmt.Errorf("%w: %q does not say whether the run succeeded", ErrAmbiguous, s)
	}
	return 0, fmt.Errorf("must be ok, failed, timeout or a scheduler's state such as SUCCEEDED: %q", model.Clip(s))
}

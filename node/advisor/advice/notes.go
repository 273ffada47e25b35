package advice

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// StudyCaveats says if production has had to leave the result of a study, whose curve shows only its trials.
func StudyCaveats(g goal.Goal, tuned *karasuv1.TuningStatus) []string {
	isEnlarged := tuned.GetNext().GetScaleOut() > tuned.GetBaseline().GetScaleOut()
	if !g.IsStudy() || !isEnlarged || tuned.GetState() != string(search.TuningFallback) {
		return nil
	}
	reason, _, _ := strings.Cut(tuned.GetReason(), "; ")
	return []string{fmt.Sprintf("for its heaviest runs, production uses %s instead of the study's result: %s", report.Configuration(tuned.GetNext()), reason)}
}

// OutgrownStudy returns that caveat if it applies to a size and an input, of which 0 is any, and otherwise "".
func OutgrownStudy(g goal.Goal, tuned *karasuv1.TuningStatus, c model.Configuration, inputBytes float64) string {
	wasLost := slices.ContainsFunc(tuned.GetHistory(), func(e *karasuv1.TunedRun) bool {
		isUnfinished := e.GetTimedOut() || e.GetResult() == karasuv1.RunResult_RUN_RESULT_FAILED
		hadNoMoreInput := inputBytes == 0 || e.GetInputBytes() <= inputBytes
		return isUnfinished && hadNoMoreInput && int(e.GetConfiguration().GetScaleOut()) >= c.ScaleOut
	})
	if !wasLost {
		return ""
	}
	return cmp.Or(StudyCaveats(g, tuned)...)
}

// UnknownFramework says what is assumed of a job whose framework is unknown.
func UnknownFramework(name string) string {
	return fmt.Sprintf("the framework %q is unknown, so the job is assumed to keep its input in memory, as Spark does; for a simulation or a training job, pass --framework mpi or pytorch", name)
}

// AsClause gives a sentence the form of a note.
func AsClause(sentence string) string {
	return strings.ToLower(sentence[:1]) + strings.TrimSuffix(sentence[1:], ".")
}

package facts

import (
	"fmt"
	"strconv"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
)

// Implausible is the finding of a run that contradicts the job's other runs.
const Implausible finding.Kind = "implausible"

const (
	// namedDoubts is the number of implausible runs that are named, the latest ones.
	namedDoubts = 3
	// shortID is the length of the prefix by which commands show and accept a run's ID.
	shortID = 8
)

// Doubts returns a clause for users on the runs that are implausible, disturbed or no measurement.
func (j *Job) Doubts() (clauses []string) {
	doubted := history.Chronological(history.With(j.History.Runs, history.OddInput, history.TooFast, history.TooSlow))
	for _, r := range calc.Last(doubted, namedDoubts) {
		clause := fmt.Sprintf("%s on %s %s beside the job's other runs, so it is ignored; repeat it to confirm it", r.Name(), r.Configuration, describeDoubt(r))
		// A slow trial may be the only one that did the job's work. Without it, nothing would contradict the crashed ones.
		if isSlowTrial := r.Trial && r.Verdict == history.TooSlow; !isSlowTrial {
			clause += ", or " + deletion(r)
		}
		if others := history.Completed(j.History.Runs); len(others) == 1 {
			clause += fmt.Sprintf("; if the run of %s on %s is wrong instead, %s", finding.Seconds(others[0].RuntimeSeconds), others[0].Configuration, deletion(others[0]))
		}
		clauses = append(clauses, clause)
	}
	if len(doubted) > namedDoubts {
		clauses = append(clauses, fmt.Sprintf("the job has %d implausible runs in all", len(doubted)))
	}
	for _, r := range history.With(j.History.Runs, history.Disturbed) {
		what := "took " + finding.Seconds(r.RuntimeSeconds)
		if r.Outcome != model.OK {
			what = "did not complete"
		}
		clauses = append(clauses, fmt.Sprintf("a trial on %s %s, which another run there and the other sizes contradict, so it is ignored", r.Configuration, what))
	}
	unmeasured := history.With(j.History.Runs, history.Restarted, history.Ambiguous, history.ClockGap, history.Unstated)
	for _, r := range calc.Last(unmeasured, namedDoubts) {
		clauses = append(clauses, fmt.Sprintf("%s on %s is ignored: %s", r.Name(), r.Configuration, r.Verdict.Reason()))
	}
	return clauses
}

// DoubtWarnings returns [Job.Doubts] as findings.
func (j *Job) DoubtWarnings() []finding.Finding {
	return calc.Map(j.Doubts(), func(clause string) finding.Finding {
		return finding.New(Implausible).With(finding.Sentence(clause))
	})
}

func describeDoubt(r *history.Run) string {
	took := finding.Seconds(r.RuntimeSeconds)
	if r.Verdict == history.OddInput {
		gigabytes := strconv.FormatFloat(r.Workload.InputBytes/1e9, 'f', -1, 32)
		return fmt.Sprintf("took %s for an input of %s GB, which is implausible", took, gigabytes)
	}
	return fmt.Sprintf("took %s, which is %s", took, r.Verdict.Reason())
}

func deletion(r *history.Run) string {
	return "delete it with karasu runs delete --id " + r.StoredID()[:shortID]
}

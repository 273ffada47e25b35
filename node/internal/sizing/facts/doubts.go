package facts

import (
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/finding"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
)

// Implausible is the finding of a run that contradicts the job's other runs.
const Implausible finding.Kind = "implausible"

const (
	// namedDoubts is the number of implausible runs that are named, the latest ones.
	namedDoubts = 3
	// shortID is the length of the prefix by which commands show and accept a run's ID.
	shortID = 8
)

// Doubts returns a clause for users on each implausible run, with what to do about it.
func (j *Job) Doubts() (clauses []string) {
	doubted := j.History.Doubted()
	for _, r := range seq.Last(doubted, namedDoubts) {
		how := "short"
		if r.Doubt == model.TooSlow {
			how = "long"
		}
		clauses = append(clauses, fmt.Sprintf(
			"%s on %s took %s, which is implausibly %s beside the job's other runs, so it is ignored and not published; repeat it to confirm it, or delete it with karasu runs delete --id %s",
			r.Name(), r.Configuration, finding.Seconds(r.RuntimeSeconds), how, r.StoredID()[:shortID]))
	}
	if len(doubted) > namedDoubts {
		clauses = append(clauses, fmt.Sprintf("the job has %d implausible runs in all", len(doubted)))
	}
	return clauses
}

func (j *Job) doubtFindings() []finding.Finding {
	return seq.Map(j.Doubts(), func(clause string) finding.Finding {
		return finding.New(Implausible).With(strings.ToUpper(clause[:1]) + clause[1:] + ".")
	})
}

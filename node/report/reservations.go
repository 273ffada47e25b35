package report

import (
	"bytes"
	"fmt"
	"strings"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// UnmeasuredCommand is the clause that marks an answer which is not that of the job's edited command.
const UnmeasuredCommand = "the job's latest command is not measured, so this answer is based on an earlier one; " +
	"to measure it, repeat karasu search run with higher limits or with --restart"

// FindingOpenSearch is the kind of an analysis's warning that repeats one of its search's [Reservations].
const FindingOpenSearch FindingKind = "open-search"

// MaxRepeats is the largest value of karasu search run --repeats. It keeps the default limit on trials within the
// 1,000 runs that a search can have.
const MaxRepeats = 100

// IsRemeasuring reports whether a search has only the trials since a restart or a changed command, and they have not
// yet replaced or confirmed the job's older runs.
func IsRemeasuring(s *karasuv1.SearchState) bool {
	return s.GetCheck().GetOutcome() == "pending" && s.GetCheck().GetKnownChange() != ""
}

// Reservations returns a clause for each thing that a search's runs leave open about its result.
func Reservations(s *karasuv1.SearchState) []string {
	switch {
	case s.GetUnmeasuredCommand():
		return []string{UnmeasuredCommand}
	case IsRemeasuring(s):
		return []string{"the job is being measured again, so production and other commands use its earlier runs until this search has a result"}
	case s.GetStopReason() == "":
		return nil
	case s.GetUncomparedBaseline() != nil:
		return []string{fmt.Sprintf("the search ended before it could measure its baseline, %s, which may be better", Configuration(s.GetUncomparedBaseline()))}
	}
	return OpenQuestions(s.GetUnmeasuredNeighbours(), s.GetCloseCall())
}

// PrintReservations prints [Reservations] as notes.
func PrintReservations(w *bytes.Buffer, s *karasuv1.SearchState) {
	for _, clause := range Reservations(s) {
		fmt.Fprintf(w, "Note: %s.\n", Clean(clause))
	}
}

// OpenQuestions returns a clause on the unmeasured neighbours of the fastest size, and one on a close call.
// Either may be absent.
func OpenQuestions(neighbours []*karasuv1.Configuration, c *karasuv1.CloseCall) (clauses []string) {
	if len(neighbours) > 0 {
		clauses = append(clauses, fmt.Sprintf("the result is only the fastest measured size; the job has not run on %s, which may be faster",
			strings.Join(sizeNames(neighbours), " or ")))
	}
	if c != nil {
		clauses = append(clauses, describeCloseCall(c))
	}
	return clauses
}

func describeCloseCall(c *karasuv1.CloseCall) string {
	text := fmt.Sprintf("this result is within the noise between runs, since %s may %s", Configuration(c.GetConfiguration()), describeInterval(c))
	if c.GetRepeats() > MaxRepeats { // a table can have that many
		return text
	}
	each := ""
	if len(c.GetToRepeat()) > 1 {
		each = " each"
	}
	return fmt.Sprintf("%s; to check it, bring %s to %d runs%s, as karasu search run does with --repeats %[3]d",
		text, Listed(sizeNames(c.GetToRepeat())), c.GetRepeats(), each)
}

func describeInterval(c *karasuv1.CloseCall) string {
	switch c.GetKind() {
	case karasuv1.CloseCallKind_CLOSE_CALL_KIND_EFFICIENCY:
		return fmt.Sprintf("have an efficiency of %s to %s", Percent(c.GetLow()), Percent(c.GetHigh()))
	case karasuv1.CloseCallKind_CLOSE_CALL_KIND_LIMIT:
		return fmt.Sprintf("take %s to %s in a typical run", Seconds(c.GetLow()), Seconds(c.GetHigh()))
	}
	ratio := fmt.Sprintf("have %.2f to %.2f times the %s of %s", c.GetLow(), c.GetHigh(), ObjectiveNoun(c.GetObjective()), Configuration(c.GetRival()))
	if c.GetKind() == karasuv1.CloseCallKind_CLOSE_CALL_KIND_FRONT {
		return ratio + ", which decides whether it is on the Pareto front"
	}
	return ratio
}

func sizeNames(sizes []*karasuv1.Configuration) []string {
	names := make([]string, len(sizes))
	for i, c := range sizes {
		names[i] = Configuration(c)
	}
	return names
}

package report

import (
	"fmt"
	"strings"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// UnmeasuredCommand is the clause that marks an answer which is not that of the job's edited command.
const UnmeasuredCommand = "the job's latest command is not measured, so this answer is based on an earlier one; " +
	"to measure it, repeat karasu search run with higher limits or with --restart"

// UnmeasuredNeighbours returns a clause on the sizes that a search for the fastest one has not checked, if there are any.
func UnmeasuredNeighbours(sizes []*karasuv1.Configuration) []string {
	if len(sizes) == 0 {
		return nil
	}
	names := make([]string, len(sizes))
	for i, c := range sizes {
		names[i] = Configuration(c)
	}
	return []string{fmt.Sprintf("the result is only the fastest measured size; the job has not run on %s, which may be faster", strings.Join(names, " or "))}
}

// Reservations returns a clause for each thing that the runs of a stopped search leave open about its result.
func Reservations(s *karasuv1.SearchState) []string {
	switch {
	case s.GetUnmeasuredCommand():
		return []string{UnmeasuredCommand}
	case s.GetStopReason() == "":
		return nil
	}
	clauses := UnmeasuredNeighbours(s.GetUnmeasuredNeighbours())
	if c := s.GetCloseCall(); c != nil {
		clauses = append(clauses, fmt.Sprintf("this result is within the noise between runs, since %s may %s; to check it, repeat karasu search run with --repeats %d",
			Configuration(c.GetConfiguration()), describeInterval(c, s.GetSettings()), c.GetRepeats()))
	}
	return clauses
}

func describeInterval(c *karasuv1.CloseCall, settings *karasuv1.SearchSettings) string {
	switch c.GetKind() {
	case karasuv1.CloseCallKind_CLOSE_CALL_KIND_EFFICIENCY:
		return fmt.Sprintf("have an efficiency of %s to %s", Percent(c.GetLow()), Percent(c.GetHigh()))
	case karasuv1.CloseCallKind_CLOSE_CALL_KIND_LIMIT:
		return fmt.Sprintf("take %s to %s in a typical run", Seconds(c.GetLow()), Seconds(c.GetHigh()))
	}
	return fmt.Sprintf("have %.2f to %.2f times the %s of the best size", c.GetLow(), c.GetHigh(), ObjectiveNoun(settings.GetObjective()))
}

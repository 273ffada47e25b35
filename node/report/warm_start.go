package report

import (
	"fmt"
	"slices"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// WarmStart says in one or two sentences how peers changed a search's first trial. It returns none for nil.
func WarmStart(w *karasuv1.WarmStart) []string {
	if w == nil {
		return nil
	}
	sources := slices.Clone(w.GetOrganisations())
	if unnamed := int(w.GetTotalOrganisations()) - len(sources); unnamed > 0 {
		sources = append(sources, Counted(unnamed, "other organisation"))
	}
	whose := "The records of " + Clean(Listed(sources))
	if w.GetWithOwnJobs() {
		whose += ", together with your other jobs,"
	}
	first, alone := Configuration(w.GetFirst()), Configuration(w.GetAlone())
	moved := fmt.Sprintf("%s moved the first trial from %s to %s.", whose, alone, first)
	switch {
	case w.GetFirstFailed():
		return []string{moved, "That trial failed."}
	case !w.GetMeasured():
		return []string{moved}
	}
	ratios := fmt.Sprintf("%.2f times the runtime", w.GetRuntimeRatio())
	if w.GetCostRatio() > 0 {
		ratios += fmt.Sprintf(" and %.2f times the cost", w.GetCostRatio())
	}
	return []string{moved, fmt.Sprintf("Measured: %s had %s.", alone, ratios)}
}

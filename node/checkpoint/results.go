package checkpoint

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	optimizer "github.com/karasu-project/karasu/optimizer/checkpoint"
)

// results classifies the stages whose output no other stage reads. stored are the writes that
// the generated code skips on a retry. feeds maps the auxiliary stages of a SQL query to the stage
// that needs them. All others return their result to the program, so a retry repeats them.
func (g *goal) results(e *model.Execution, stages []model.Stage) (stored map[int]bool, feeds map[int][]int) {
	language, _ := g.language(e)
	skips := g.restarts() && (language == python || language == scala)
	inputs := func(s model.Stage) string { return fmt.Sprint(s.Query, s.Parents) }
	read, last, lastReader := map[int]bool{}, map[int]int{}, map[string]int{}
	for _, s := range stages {
		for _, p := range s.Parents {
			read[p] = true
		}
		if s.Query >= 0 {
			last[s.Query], lastReader[inputs(s)] = max(last[s.Query], s.ID), max(lastReader[inputs(s)], s.ID)
		}
	}
	stored, feeds = map[int]bool{}, map[int][]int{}
	for _, s := range stages {
		switch {
		case read[s.ID]:
		case s.Query < 0 || last[s.Query] == s.ID:
			stored[s.ID] = skips && s.OutputBytes > 0 // only files can be checked before a write is skipped
		case len(s.Parents) > 0 && lastReader[inputs(s)] > s.ID: // the sampling pass of a sort
			feeds[s.ID] = []int{lastReader[inputs(s)]}
		default: // logs do not say who reads a broadcast, so assume the worst case
			feeds[s.ID] = []int{last[s.Query]}
		}
	}
	return stored, feeds
}

// insideQuery reports a storage cut that writes nothing and falls inside a query. The program has
// no place to release shuffle files there.
func (j *jobGraph) insideQuery(g *goal, c optimizer.Cut) bool {
	query := j.stages[c.Before[len(c.Before)-1]].Query
	return g.message.GetObjective() != Restart && unwritten(c) && query >= 0 && slices.ContainsFunc(j.ids, func(id int) bool {
		return j.stages[id].Query == query && !slices.Contains(c.Before, j.twins.first(id))
	})
}

// actionable drops the cuts that no code can implement.
func (j *jobGraph) actionable(g *goal, s *solution) {
	all := len(s.cuts)
	s.cuts = slices.DeleteFunc(s.cuts, func(c optimizer.Cut) bool { return j.insideQuery(g, c) })
	if len(s.cuts) < all {
		s.exact, s.method, s.gap, s.marginal = false, methodHeuristic, nil, nil
	}
}

package search

import (
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// fallbackFrom warns if karasu run has given up the recommended size after a lost run, and returns the size that the
// job has instead. Otherwise it returns nil.
func (c RecommendCmd) fallbackFrom(a *cmdutil.App, r *karasuv1.RecommendResponse) *karasuv1.Configuration {
	if mayBeFromSearch := r.GetSearchResult() || r.GetScaling() != nil; c.Job == "" || !mayBeFromSearch {
		return nil
	}
	tuning, err := tuningOf(a, c.Job)
	if err != nil { // most jobs are not tuned, and the answer does not depend on it
		return nil
	}
	answer, handed := c.handed(a, wrapper.Searched{}.After(tuning), r)
	if !handed.WasLost() {
		for _, note := range handed.Notes {
			a.Note("%s", note)
		}
		return nil
	}
	a.Note("warning: a production run on %s was lost, so karasu run and --format use %s; if the job has changed, repeat its search with --restart",
		report.Configuration(answer), report.Configuration(handed.Size))
	return handed.Size
}

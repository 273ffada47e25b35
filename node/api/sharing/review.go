package sharing

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/store/private"
)

// minCachedRuns is the number of runs from which storing a workload's doubts is cheaper than reading the runs after a restart.
const minCachedRuns = 8

// review is the result of the check for one revision of a workload.
type review struct {
	// Basis names everything else that the result depends on.
	Basis    string
	Revision uint64
	Checked
	// Counted is when the runs that count were started.
	Counted period
	Namers  namers
}

// period is the earliest and the latest start of some runs. It is zero if there are none.
type period struct{ First, Last time.Time }

func periodOf(runs []model.Run) (p period) {
	for i := range runs {
		start := runs[i].Start
		if i == 0 || start.Before(p.First) {
			p.First = start
		}
		if start.After(p.Last) {
			p.Last = start
		}
	}
	return p
}

// latestReview is locked while its review is made, so that a second caller waits for that instead of making another.
type latestReview struct {
	mu sync.Mutex
	review
}

// reviews holds the latest review of each workload, by its identity.
type reviews struct {
	mu     sync.Mutex
	latest map[string]*latestReview
}

func (r *reviews) of(w model.Workload) *latestReview {
	r.mu.Lock()
	defer r.mu.Unlock()
	id := w.Identity()
	if r.latest[id] == nil {
		r.latest[id] = &latestReview{}
	}
	return r.latest[id]
}

func (s *Service) basisOf(w model.Workload, catalogVersion string) string {
	return fmt.Sprint(s.labels.StyleOf(w.Topic()), catalogVersion)
}

// reviewed returns the doubts of the present rules about a workload, whatever the user has decided on them.
func (s *Service) reviewed(ctx context.Context, w private.WorkloadCount, catalogVersion string) (review, error) {
	basis := s.basisOf(w.Workload, catalogVersion)
	latest := s.reviews.of(w.Workload)
	latest.mu.Lock()
	defer latest.mu.Unlock()
	if latest.Basis == basis && latest.Revision == w.Revision {
		return latest.review, nil
	}
	// An import may have added runs since the caller listed the workload. They are read below, so the review is of their revision.
	revision := s.private.Revision(w.Workload)
	isCurrent := func(r review) bool { return r.Basis == basis && r.Revision == revision }
	if isCurrent(latest.review) {
		return latest.review, nil
	}
	var r review
	worthCaching := w.Runs() >= minCachedRuns
	if worthCaching && s.private.Cached(private.CachedDoubts, w.Workload, revision, &r) && isCurrent(r) {
		latest.review = r
		return r, nil
	}
	stored, counted, err := s.runsOf(ctx, w.Workload)
	if err != nil {
		return review{}, err
	}
	checked, err := s.checkStored(ctx, stored, counted)
	if err != nil {
		return review{}, err
	}
	r = review{Basis: basis, Revision: revision, Counted: periodOf(counted), Namers: namersOf(stored), Checked: checked}
	latest.review = r
	if worthCaching {
		err = s.private.Cache(private.CachedDoubts, w.Workload, revision, r)
	}
	return r, err
}

// Curve implements [share.CurveSource].
func (r *runSource) Curve(w share.SourceWorkload) *share.Curve {
	s := r.service
	latest := s.reviews.of(w.Workload)
	latest.mu.Lock()
	defer latest.mu.Unlock()
	// No revision recurs. If the source's is still the current one, the review and the publisher have read the same runs.
	isOfSameRuns := latest.Revision == w.Version && w.Version == s.private.Revision(w.Workload)
	if !isOfSameRuns || latest.Basis != s.basisOf(w.Workload, s.catalog.Version()) {
		return nil
	}
	return latest.Curve
}

package sharing

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/doubt"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/store/private"
)

// minCachedRuns is the number of runs from which storing a workload's doubts is cheaper than reading the runs after a restart.
const minCachedRuns = 8

// review is the result of the check for one revision of a workload.
type review struct {
	// Basis names everything else that the result depends on.
	Basis    string
	Revision uint64
	verdict
	// Counted is when the runs that count were started.
	Counted period
}

// verdict is what the present rules say about some runs of one workload.
type verdict struct {
	Doubts []doubt.Doubt
	Exempt doubt.Exemptions
	// Curve is that of all these runs, which saves the publication a fit. It is nil if the check needed none, or another.
	Curve *share.Curve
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
	_, counted, err := s.runsOf(ctx, w.Workload)
	if err != nil {
		return review{}, err
	}
	r = review{Basis: basis, Revision: revision, Counted: periodOf(counted), verdict: s.check(ctx, counted)}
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

// runsOf returns the runs of a workload, and those of them that its records are based on.
func (s *Service) runsOf(ctx context.Context, w model.Workload) (stored, counted []model.Run, err error) {
	return s.judge.Stored(ctx, w)
}

// check judges the runs of one workload by the curve that would be published of them.
func (s *Service) check(ctx context.Context, runs []model.Run) (v verdict) {
	main := history.OneCurve(runs)
	v.Doubts = slices.Concat(doubt.WithMixedGPUs(doubt.OfSources(runs), runs), doubt.OfInputs(main))
	named := doubt.NamedGPUsOf(main)
	if !hasSeveralScaleOuts(main) && !s.hasSeveralGPUModels(main, named) {
		return v
	}
	measured := share.GroupRuns(main)[0].Measure(s.publisher.Lookup)
	if hasSeveralScaleOuts(main) {
		v.Doubts = append(v.Doubts, s.judgeCurves(ctx, s.labels.StyleOf(main[0].Workload.Topic()), main, measured.Points, measured.FittedPoints)...)
	}
	if isFlat := slices.ContainsFunc(v.Doubts, func(d doubt.Doubt) bool { return d.Kind == doubt.Flat }); !isFlat { // that includes a rise
		v.Doubts = append(v.Doubts, doubt.OfSlowdown(measured.FittedPoints)...)
	}
	v.Doubts = append(v.Doubts, doubt.OfGPUs(named.Complete(measured.FittedPoints))...)
	v.Exempt = doubt.ExemptionsOf(main, measured.FittedPoints)
	if len(main) == len(runs) {
		v.Curve = &measured.Curve
	}
	return v
}

func hasSeveralScaleOuts(runs []model.Run) bool {
	return slices.ContainsFunc(runs, func(r model.Run) bool { return r.Configuration.ScaleOut != runs[0].Configuration.ScaleOut })
}

func (s *Service) hasSeveralGPUModels(runs []model.Run, named doubt.NamedGPUs) bool {
	models := map[string]bool{}
	for machineType := range named {
		listed, _, _ := s.publisher.Lookup(runs[0].Workload.Infrastructure, machineType)
		models[named.ModelOf(machineType, listed)] = true
	}
	delete(models, "")
	return len(models) > 1
}

// judgeCurves judges the points of a summary, and those of the job's model, which also has the sizes that a summary leaves out.
func (s *Service) judgeCurves(ctx context.Context, style model.Style, runs []model.Run, summarised, fitted []model.Point) []doubt.Doubt {
	doubts := doubt.OfCurve(summarised, style)
	for _, ofFit := range doubt.OfCurve(fitted, style) {
		if !slices.ContainsFunc(doubts, func(d doubt.Doubt) bool { return d.Kind == ofFit.Kind }) {
			doubts = append(doubts, ofFit)
		}
	}
	isExplained := func(d doubt.Doubt) bool { return d.Kind == doubt.Flat && s.isOversized(ctx, runs) }
	return slices.DeleteFunc(doubts, isExplained)
}

// maxReadLogs bounds the runs for which a log is looked for.
const maxReadLogs = 20

// isOversized reports whether the latest log of a workload's largest size explains a flat curve.
func (s *Service) isOversized(ctx context.Context, runs []model.Run) bool {
	logged := slices.DeleteFunc(slices.Clone(runs), func(r model.Run) bool { return r.Origin == "" || r.Outcome != model.OK })
	slices.SortFunc(logged, func(a, b model.Run) int {
		return cmp.Or(cmp.Compare(b.Configuration.ScaleOut, a.Configuration.ScaleOut), b.Start.Compare(a.Start))
	})
	for _, r := range logged[:min(len(logged), maxReadLogs)] {
		if stored, err := s.private.GetExecution(ctx, r.ID()); err == nil { // a reported run has an origin, but no log
			return doubt.ExplainsFlatCurve(&stored.Execution)
		}
	}
	return false
}

package sharing

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/node/internal/runs/doubt"
	"github.com/karasu-project/karasu/node/internal/runs/statedwork"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/store/private"
)

// minCachedRuns is the number of runs from which storing a workload's doubts is cheaper than reading the runs after a restart.
const minCachedRuns = 8

// rulesVersion outdates stored reviews. Raise it when the rules or the fields of a doubt change.
const rulesVersion = 6

// curves says how the two curves that are checked are made.
type curves struct {
	summarize func(share.Group, share.Pseudonymizer, share.MachineLookup) (model.Summary, bool)
	fit       job.Options
}

var (
	presentCurves = curves{summarize: share.Summarize}
	// formerPeriods are those of release 0.12.0. They differ from the present ones only if a size has several runs.
	formerPeriods = curves{summarize: share.SummarizeAsFormerly}
	// formerFit has the model of releases up to 0.11.0. It differs from the present one only for runs with arguments.
	formerFit = curves{summarize: share.SummarizeAsFormerly, fit: job.Options{CliffsPerArguments: true}}
)

// review is the result of the check for one revision of a workload.
type review struct {
	// Basis names everything else that the result depends on.
	Basis    string
	Revision uint64
	Doubts   []doubt.Doubt
	// Lifted are the further doubts of releases up to 0.7.0, which also checked most runs that do not count.
	Lifted []doubt.Doubt
	// OfMixedCurve are those of releases up to 0.10.0, which made one curve of studies with different inputs.
	OfMixedCurve []doubt.Doubt
	// OfFormerFit are those of releases up to 0.11.0, which judged the curve of [formerFit].
	OfFormerFit []doubt.Doubt
	// OfFormerPeriods are those of release 0.12.0, which judged the curve of [formerPeriods].
	OfFormerPeriods []doubt.Doubt
}

// reviews holds the latest review of each workload, by its identity.
type reviews struct {
	mu     sync.Mutex
	latest map[string]review
}

func (r *reviews) get(w model.Workload) review {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.latest[w.Identity()]
}

func (r *reviews) put(w model.Workload, result review) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.latest == nil {
		r.latest = map[string]review{}
	}
	r.latest[w.Identity()] = result
}

// reviewed returns all doubts about a workload, whatever the user has decided on them.
func (s *Service) reviewed(ctx context.Context, w private.WorkloadCount, catalogVersion string) (review, error) {
	basis := fmt.Sprint(rulesVersion, s.labels.StyleOf(w.Workload.Topic()), catalogVersion)
	isCurrent := func(r review) bool { return r.Basis == basis && r.Revision == w.Revision }
	if r := s.reviews.get(w.Workload); isCurrent(r) {
		return r, nil
	}
	var r review
	worthCaching := w.Runs() >= minCachedRuns
	if worthCaching && s.private.Cached(private.CachedDoubts, w.Workload, w.Revision, &r) && isCurrent(r) {
		s.reviews.put(w.Workload, r)
		return r, nil
	}
	stored, counted, err := s.runsOf(ctx, w.Workload)
	if err != nil {
		return r, err
	}
	r = review{Basis: basis, Revision: w.Revision, Doubts: s.check(ctx, counted)}
	isListed := func(old doubt.Doubt) bool {
		return slices.ContainsFunc(slices.Concat(r.Doubts, r.OfFormerPeriods, r.OfFormerFit, r.OfMixedCurve), func(d doubt.Doubt) bool { return d.ID(w.Workload) == old.ID(w.Workload) })
	}
	curve := statedwork.OneCurve(counted)
	if repeatsASize(curve) {
		r.OfFormerPeriods = slices.DeleteFunc(s.checkCurve(ctx, curve, formerPeriods), isListed)
	}
	if slices.ContainsFunc(curve, func(r model.Run) bool { return len(r.Workload.Arguments) > 0 }) {
		r.OfFormerFit = slices.DeleteFunc(s.checkCurve(ctx, curve, formerFit), isListed)
	}
	if len(curve) < len(counted) {
		r.OfMixedCurve = slices.DeleteFunc(s.checkCurve(ctx, counted, formerFit), isListed)
	}
	if len(counted) < len(stored) {
		isOtherWork := history.OtherWorkOf(stored, false, s.labels.StyleOf(w.Workload.Topic()))
		earlier := slices.DeleteFunc(stored, isOtherWork)
		r.Lifted = slices.DeleteFunc(append(doubt.OfSources(earlier), s.checkCurve(ctx, earlier, formerFit)...), isListed)
	}
	s.reviews.put(w.Workload, r)
	if worthCaching {
		err = s.private.Cache(private.CachedDoubts, w.Workload, w.Revision, r)
	}
	return r, err
}

func repeatsASize(runs []model.Run) bool {
	sizes := map[model.Configuration]bool{}
	for i := range runs {
		sizes[runs[i].Configuration] = true
	}
	return len(sizes) < len(runs)
}

// runsOf returns the runs of a workload, and those of them that its records are based on.
func (s *Service) runsOf(ctx context.Context, w model.Workload) (stored, counted []model.Run, err error) {
	if stored, err = s.private.Runs(ctx, private.Filter{Workload: &w}); err == nil {
		counted, err = s.judge.Counted(ctx, stored)
	}
	return stored, counted, err
}

// check judges the runs of one workload by the curve that would be published of them.
func (s *Service) check(ctx context.Context, runs []model.Run) []doubt.Doubt {
	curve := statedwork.OneCurve(runs)
	return slices.Concat(doubt.OfSources(runs), doubt.OfInputs(curve), s.checkCurve(ctx, curve, presentCurves))
}

func (s *Service) checkCurve(ctx context.Context, runs []model.Run, by curves) []doubt.Doubt {
	hasOtherSize := func(r model.Run) bool { return r.Configuration.ScaleOut != runs[0].Configuration.ScaleOut }
	if !slices.ContainsFunc(runs, hasOtherSize) {
		return nil
	}
	withOwnNames := func(infrastructure, name string) (model.Resources, bool, bool) {
		resources, _, known := s.publisher.Lookup(infrastructure, name)
		return resources, true, known
	}
	group := share.GroupRuns(runs)[0]
	summary, _ := by.summarize(group, s.publisher.Pseudonyms, withOwnNames)
	style := s.labels.StyleOf(summary.Topic)
	ofCurve := doubt.OfCurve(summary.Points, style)
	// The fitted curve also has the sizes that the summary leaves out. Releases up to 0.11.0 checked only that one,
	// and an upgrade must not publish a job that they held.
	for _, fitted := range doubt.OfCurve(group.FittedPoints(withOwnNames, by.fit), style) {
		if !slices.ContainsFunc(ofCurve, func(d doubt.Doubt) bool { return d.Kind == fitted.Kind }) {
			ofCurve = append(ofCurve, fitted)
		}
	}
	isExplained := func(d doubt.Doubt) bool { return d.Kind == doubt.Flat && s.isOversized(ctx, runs) }
	return slices.DeleteFunc(ofCurve, isExplained)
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

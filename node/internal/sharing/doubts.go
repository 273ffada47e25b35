package sharing

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/internal/base/users"
	"github.com/karasu-project/karasu/node/internal/runs/doubt"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// finding is a doubt about a workload, with the user's decision on it.
type finding struct {
	doubt.Doubt
	workload model.Workload
	decision private.Decision
	// replaced is true if the workload had an approval, which has ended with its runs.
	replaced bool
	rule     rule
}

// rule says which list of a [review] has a finding.
type rule int

const (
	presentRule rule = iota
	ofUncountedRuns
	ofMixedCurve
	ofFormerFit
	ofFormerPeriods
)

// isLifted reports whether only an earlier release would raise the doubt.
func (f finding) isLifted() bool { return f.rule != presentRule }

type findings []finding

func (all findings) where(keep func(finding) bool) findings {
	return slices.DeleteFunc(slices.Clone(all), func(f finding) bool { return !keep(f) })
}

func (f finding) isDismissed() bool { return f.decision == private.Dismissed && !f.replaced }

// open returns the findings that hold their workloads.
func (all findings) open() findings {
	return all.where(func(f finding) bool { return !f.isDismissed() })
}

func (all findings) ofJob(job string) findings {
	return all.where(func(f finding) bool { return f.workload.Job == job })
}

func (all findings) ids() (ids []string) {
	for _, f := range all {
		ids = append(ids, f.ID(f.workload))
	}
	return ids
}

// findingsIn checks some workloads. A lifted doubt lasts only if it held the workload before an upgrade.
func (s *Service) findingsIn(ctx context.Context, workloads []private.WorkloadCount) (findings, error) {
	err := s.inheritHolds(ctx)
	// A query must work on a full disk. Until the holds can be stored, every lifted doubt counts as one of them.
	areHoldsStored := !errors.Is(err, private.ErrDiskFull)
	if err != nil && areHoldsStored {
		return nil, err
	}
	all, err := s.allFindingsIn(ctx, workloads)
	hasLapsed := func(f finding) bool {
		wasNotHeld := areHoldsStored && f.decision == private.Undecided
		return f.isLifted() && (wasNotHeld || f.replaced)
	}
	return slices.DeleteFunc(all, hasLapsed), err
}

// inheritHolds keeps an upgrade from publishing a workload that was held for a doubt that is now lifted.
func (s *Service) inheritHolds(ctx context.Context) error {
	if err := s.private.InheritOnce(ctx, s.undecided(ctx, finding.isLifted)); err != nil {
		return err
	}
	for name, lifted := range map[string]rule{" mixed curves": ofMixedCurve, " former fit": ofFormerFit, " former periods": ofFormerPeriods} {
		if err := s.private.InheritOnceFor(ctx, name, s.undecided(ctx, func(f finding) bool { return f.rule == lifted })); err != nil {
			return err
		}
	}
	return nil
}

// undecided returns a function that lists the IDs of the selected findings without a decision.
func (s *Service) undecided(ctx context.Context, isSelected func(finding) bool) func() ([]string, error) {
	return func() ([]string, error) {
		workloads, err := s.private.Workloads(ctx)
		if err != nil {
			return nil, err
		}
		all, err := s.allFindingsIn(ctx, workloads)
		return all.where(func(f finding) bool { return isSelected(f) && f.decision == private.Undecided }).ids(), err
	}
}

func (s *Service) allFindingsIn(ctx context.Context, workloads []private.WorkloadCount) (all findings, _ error) {
	version := s.catalog.Version()
	for _, w := range workloads {
		r, err := s.reviewed(ctx, w, version)
		if err != nil {
			return nil, err
		}
		byRule := [][]doubt.Doubt{presentRule: r.Doubts, ofUncountedRuns: r.Lifted, ofMixedCurve: r.OfMixedCurve, ofFormerFit: r.OfFormerFit, ofFormerPeriods: r.OfFormerPeriods}
		if len(slices.Concat(byRule...)) == 0 {
			continue
		}
		replaced, err := s.isReplaced(ctx, w)
		if err != nil {
			return nil, err
		}
		for i, doubts := range byRule {
			for _, d := range doubts {
				all = append(all, finding{Doubt: d, workload: w.Workload, replaced: replaced, rule: rule(i)})
			}
		}
	}
	if len(all) == 0 {
		return nil, nil
	}
	approvals, err := s.private.Approvals(ctx)
	decisions := approvals.Decisions()
	for i, id := range all.ids() {
		all[i].decision = decisions[id]
	}
	return all, err
}

// IsHeld reports whether a workload is kept from a site's other users: its job is retracted, its user is
// ignored, or it has a doubt that has not been dismissed.
func (s *Service) IsHeld(ctx context.Context, w private.WorkloadCount) (bool, error) {
	if job := w.Workload.Job; s.retracted.job(job) || s.ignores(users.Of(job)) {
		return true, nil
	}
	all, err := s.findingsIn(ctx, []private.WorkloadCount{w})
	return len(all.open()) > 0, err
}

// InDoubt reports whether an open doubt also concerns the user's own answers.
func (s *Service) InDoubt(ctx context.Context, w private.WorkloadCount) (bool, error) {
	all, err := s.findingsIn(ctx, []private.WorkloadCount{w})
	return slices.ContainsFunc(all.open(), func(f finding) bool { return !f.ConcernsOnlyPeers() }), err
}

// findingsOf checks the named jobs, or without names all of the caller's.
func (s *Service) findingsOf(ctx context.Context, jobs ...string) (findings, error) {
	if len(jobs) == 0 {
		jobs = []string{""}
	}
	var workloads []private.WorkloadCount
	for _, job := range jobs {
		some, err := s.private.SelectWorkloads(ctx, private.Filter{Job: model.NormalizeName(job), JobPrefix: users.From(ctx).Prefix()})
		if err != nil {
			return nil, err
		}
		workloads = append(workloads, some...)
	}
	return s.findingsIn(ctx, workloads)
}

// Doubts returns those that hold the named jobs, or without names any job.
func (s *Service) Doubts(ctx context.Context, jobs ...string) (out []*karasuv1.Doubt, _ error) {
	all, err := s.findingsOf(ctx, jobs...)
	if err != nil {
		return nil, err
	}
	published := s.newPublishedCurves()
	for _, f := range all.open() {
		curve, err := published.of(f.workload)
		if err != nil {
			return nil, err
		}
		text := f.Finding
		if f.workload.Dataset != "" && !f.workload.IsPerUnit() {
			text += fmt.Sprintf(" (dataset %q)", model.Clip(f.workload.Dataset))
		}
		if f.workload.Infrastructure == model.Unlabelled && model.IsGuessedReading(f.Stated) {
			text += "; without a machine type, core hours count each node, worker or GPU as one core"
		}
		out = append(out, &karasuv1.Doubt{
			Job: f.workload.Job, Kind: string(f.Kind), Finding: text, Causes: f.Kind.Causes(), Published: len(curve.sizes) > 0 && !f.replaced, Provisional: f.Provisional,
			ConcernsOnlyPeers: f.ConcernsOnlyPeers(),
		})
	}
	return out, nil
}

// maxNamedJobs bounds the jobs of one request for doubts.
const maxNamedJobs = 1000

// ListDoubts implements the ReviewService.
func (s *Service) ListDoubts(ctx context.Context, req *connect.Request[karasuv1.ListDoubtsRequest]) (*connect.Response[karasuv1.ListDoubtsResponse], error) {
	jobs := slices.Compact(slices.Sorted(slices.Values(req.Msg.GetJobs())))
	if len(jobs) > maxNamedJobs {
		return nil, api.Invalid("name at most %d jobs, or none to check all", maxNamedJobs)
	}
	doubts, err := s.Doubts(ctx, jobs...)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&karasuv1.ListDoubtsResponse{Doubts: doubts}), nil
}

// forgetDecisions deletes the decisions on all but the current findings, so that an approval does not
// outlive the runs that the user saw.
func (s *Service) forgetDecisions(ctx context.Context, current findings) error {
	approvals, err := s.private.Approvals(ctx)
	if err != nil {
		return err
	}
	stale := approvals.Decisions()
	for _, id := range current.ids() {
		delete(stale, id)
	}
	return s.private.Decide(ctx, slices.Collect(maps.Keys(stale)), private.Undecided)
}

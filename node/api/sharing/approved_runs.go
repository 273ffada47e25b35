package sharing

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// The approval of a doubt is about the runs that were stored then. It lasts while runs are only added or only
// deleted, and ends when they are replaced. Runs are recognised by their runtimes, because a log takes the place
// of a report, and retention that of old runs, without changing the curve.

const (
	// runtimesPerSize bounds the runtimes that an approval keeps of each configuration.
	runtimesPerSize = 16
	// sameRuntimeFactor allows for the difference between a run's report and its log.
	sameRuntimeFactor = 1.03
)

// runtimes are sorted seconds, by configuration. A run that did not complete has 0.
type runtimes map[string][]float64

// withFirstSizes names each size of a job's runs as it was before any change of its unit, so that an approval outlasts that.
func (s *Service) withFirstSizes(job string, runs []model.Run) []model.Run {
	first := s.private.FirstSizes(job)
	for i := range runs {
		runs[i].Configuration = cmp.Or(first[runs[i].Configuration], runs[i].Configuration)
	}
	return runs
}

func runtimesOf(runs []model.Run) runtimes {
	out := runtimes{}
	for _, r := range runs {
		size, seconds := r.Configuration.String(), 0.0
		if r.Outcome == model.OK {
			seconds = r.RuntimeSeconds
		}
		out[size] = append(out[size], seconds)
	}
	for _, all := range out {
		slices.Sort(all)
	}
	return out
}

// sample keeps evenly spaced quantiles of each configuration.
func (r runtimes) sample() runtimes {
	out := runtimes{}
	for size, all := range r {
		n := min(len(all), runtimesPerSize)
		for i := range n {
			out[size] = append(out[size], all[i*len(all)/n])
		}
	}
	return out
}

// countMissing counts those of some runtimes that others do not have.
func countMissing(seconds, others []float64) (n int) {
	for _, s := range seconds {
		if !slices.ContainsFunc(others, func(has float64) bool { return max(s, has) <= sameRuntimeFactor*min(s, has) }) {
			n++
		}
	}
	return n
}

func hasLostHalf(then, now []float64) bool { return 2*countMissing(then, now) >= len(then) }

// areReplacedIn reports whether some configuration has lost at least half of its runtimes, and there are new ones.
func (r runtimes) areReplacedIn(now runtimes) bool {
	lost, gained := false, false
	for size, seconds := range r {
		lost = lost || hasLostHalf(seconds, now[size])
	}
	for size, seconds := range now {
		gained = gained || countMissing(seconds, r[size]) > 0
	}
	return lost && gained
}

// comparison is the result of [runtimes.areReplacedIn] for one revision of a workload and one approval.
type comparison struct {
	revision uint64
	approved string
	replaced bool
}

// comparisons holds the latest comparison of each workload, by the ID of its approved runs.
type comparisons struct {
	mu     sync.Mutex
	latest map[string]comparison
}

func approvedRunsID(w model.Workload) string { return model.OriginID(w.Identity()) }

func (s *Service) currentRuntimes(ctx context.Context, w model.Workload) (runtimes, error) {
	runs, err := s.private.Runs(ctx, private.Filter{Workload: &w})
	return runtimesOf(s.withFirstSizes(w.Job, runs)), err
}

// isReplaced reports whether a workload had an approval, whose runs have been replaced.
func (s *Service) isReplaced(ctx context.Context, w private.WorkloadCount) (bool, error) {
	id := approvedRunsID(w.Workload)
	stored, err := s.private.ApprovedRuns(ctx, id)
	if err != nil || stored == nil {
		return false, err
	}
	s.compared.mu.Lock()
	defer s.compared.mu.Unlock()
	if c := s.compared.latest[id]; c.revision == w.Revision && c.approved == string(stored) {
		return c.replaced, nil
	}
	var approved runtimes
	if err := json.Unmarshal(stored, &approved); err != nil {
		return false, fmt.Errorf("%w: the approved runs of a job: %w", private.ErrCorrupt, err)
	}
	now, err := s.currentRuntimes(ctx, w.Workload)
	if err != nil {
		return false, err
	}
	c := comparison{w.Revision, string(stored), approved.areReplacedIn(now)}
	s.compared.latest[id] = c
	return c.replaced, nil
}

// approveRuns notes the present runs of some findings' workloads as the approved ones.
func (s *Service) approveRuns(ctx context.Context, approved findings) error {
	for _, f := range approved {
		now, err := s.currentRuntimes(ctx, f.workload)
		if err != nil {
			return err
		}
		if err := s.setApprovedRuns(ctx, f.workload, now); err != nil {
			return err
		}
	}
	return nil
}

// approveMovedRuns notes the present runs of a workload as the approved ones of the workload that a move is about to make of it.
func (s *Service) approveMovedRuns(ctx context.Context, w model.Workload, m *karasuv1.StoredMove) error {
	runs, err := s.private.Runs(ctx, private.Filter{Workload: &w})
	if err != nil {
		return err
	}
	for i, r := range runs {
		runs[i] = private.Moved(r, m)
	}
	return s.setApprovedRuns(ctx, private.Moved(model.Run{Workload: w}, m).Workload, runtimesOf(s.withFirstSizes(w.Job, runs)))
}

func (s *Service) setApprovedRuns(ctx context.Context, w model.Workload, approved runtimes) error {
	encoded, err := json.Marshal(approved.sample())
	if err != nil {
		return err
	}
	return s.private.SetApprovedRuns(ctx, approvedRunsID(w), encoded)
}

// forgetApprovedRuns deletes those of the workloads that are no longer stored.
func (s *Service) forgetApprovedRuns(ctx context.Context, stored []private.WorkloadCount) error {
	approvals, err := s.private.Approvals(ctx)
	if err != nil {
		return err
	}
	noted := approvals.WithRuns()
	for i := 0; i < len(stored) && len(noted) > 0; i++ {
		delete(noted, approvedRunsID(stored[i].Workload))
	}
	for id := range noted {
		if err := s.private.SetApprovedRuns(ctx, id, nil); err != nil {
			return err
		}
	}
	return nil
}

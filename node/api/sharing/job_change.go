package sharing

import (
	"context"
	"errors"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// ChangeJob calls change while nothing is published. It then updates the records of the job that results, without
// waiting for a batch. If that update fails, the change stands, and the background work retries.
func (s *Service) ChangeJob(ctx context.Context, job string, change func() error) error {
	s.refreshing.Lock()
	defer s.refreshing.Unlock()
	if err := change(); err != nil {
		return err
	}
	s.publisher.Expedite(job)
	if _, err := s.refreshLocked(ctx, share.Review); err != nil {
		s.RefreshSoon()
	}
	return nil
}

// MoveJob renames or relabels a job with its pseudonyms, its holds and the decisions on its doubts. The user has
// approved nothing for another topic. It must be called within [Service.ChangeJob].
func (s *Service) MoveJob(ctx context.Context, m *karasuv1.StoredMove) error {
	all, err := s.findingsOf(ctx, m.GetFromJob())
	if err != nil {
		return err
	}
	changesTopic := wire.ToLabels("", m.GetTo()).Topic() != model.Topic{}
	for _, f := range all {
		endsApproval := f.decision == private.Dismissed && (changesTopic || f.replaced)
		if endsApproval || f.decision == private.Undecided {
			continue
		}
		if f.decision == private.Dismissed {
			if err := s.approveMovedRuns(ctx, f.workload, m); err != nil {
				return err
			}
		}
		moved := private.Moved(model.Run{Workload: f.workload}, m).Workload
		if err := s.private.Decide(ctx, []string{f.ID(moved)}, f.decision); err != nil {
			return err
		}
	}
	if err := s.holds.carry(ctx, m); err != nil {
		return err
	}
	if changesTopic {
		if err := s.private.SuspendApproval(ctx, m.GetFromJob()); err != nil {
			return err
		}
	}
	return s.private.MoveJob(ctx, m, s.publisher.Pseudonyms.Workload)
}

// FinishChanges completes the changes of jobs that were interrupted. It also ends the approvals that earlier
// releases kept for jobs without runs, whose names may be given to other programs.
func (s *Service) FinishChanges(ctx context.Context) error {
	if err := s.private.FinishChanges(ctx, s.publisher.Pseudonyms.Workload); err != nil {
		return err
	}
	approvals, approvalsErr := s.private.Approvals(ctx)
	stored, jobsErr := s.private.Jobs(ctx)
	if err := errors.Join(approvalsErr, jobsErr); err != nil {
		return err
	}
	hasRuns := map[string]bool{}
	for _, j := range stored {
		hasRuns[j.Name] = true
	}
	return s.private.Revoke(ctx, private.Approvals{Jobs: slices.DeleteFunc(approvals.Jobs, func(name string) bool { return hasRuns[name] })})
}

// isHeldForItsCurve reports whether a job has an open doubt that no run carries, and that other sizes could therefore end.
func (s *Service) isHeldForItsCurve(ctx context.Context, job string) (bool, error) {
	all, err := s.findingsOf(ctx, job)
	return slices.ContainsFunc(all.open(), func(f finding) bool { return !f.Source.Exists() }), err
}

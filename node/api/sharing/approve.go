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
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// PreviewApproval lists the pending jobs and what approving them would publish. With
// ApproveJobs and RevokeApproval it implements karasuv1connect.ApprovalServiceHandler.
func (s *Service) PreviewApproval(ctx context.Context, req *connect.Request[karasuv1.PreviewApprovalRequest]) (*connect.Response[karasuv1.PreviewApprovalResponse], error) {
	selected, err := s.approvableJobs(ctx, req.Msg.GetJobs())
	if err != nil {
		return nil, err
	}
	approved, err := s.private.Approvals(ctx) // second, because listing the jobs may find a topic that needs consent
	if err != nil {
		return nil, err
	}
	if err := s.addJobsOfTopics(ctx, selected, approved); err != nil {
		return nil, err
	}
	out := &karasuv1.PreviewApprovalResponse{Future: approved.All}
	for _, job := range slices.Sorted(maps.Keys(selected)) {
		if selected[job].isPending(job, approved) {
			out.Jobs, out.Topics = append(out.Jobs, job), append(out.Topics, selected[job].topics...)
		}
		if approved.HeldByUpgrade(job) {
			out.HeldByUpgrade = append(out.HeldByUpgrade, job)
		}
	}
	if out.Doubts, err = s.Doubts(ctx, req.Msg.GetJobs()...); err != nil {
		return nil, err
	}
	slices.Sort(out.Topics)
	out.Topics = slices.Compact(out.Topics)
	source, preview, err := s.preview(ctx, share.Trial{}, supposition{approved: out.GetJobs()})
	if err != nil {
		return nil, err
	}
	if out.Preview, err = s.previewMessage(source, preview); err != nil {
		return nil, err
	}
	if out.Changes, err = s.changesIn(source, preview, out.GetJobs()); err != nil {
		return nil, err
	}
	out.AssumedTopics = shownTopics(out.GetPreview(), approved)
	return connect.NewResponse(out), nil
}

// ApproveJobs allows publishing the named jobs, and publishes them.
func (s *Service) ApproveJobs(ctx context.Context, req *connect.Request[karasuv1.ApproveJobsRequest]) (*connect.Response[karasuv1.ApproveJobsResponse], error) {
	if s.hold.Active() {
		return nil, membership.ErrHeld
	}
	add := private.Approvals{All: req.Msg.GetFuture()}
	var namedByUser []string
	var doubts findings
	var topics []model.Topic
	if len(req.Msg.GetJobs()) > 0 {
		selected, err := s.approvableJobs(ctx, req.Msg.GetJobs())
		if err != nil {
			return nil, err
		}
		if topics, err = consentedTopics(req.Msg.GetAssumedTopics(), selected); err != nil {
			return nil, err
		}
		for name, job := range selected {
			doubts = append(doubts, job.findings.open()...)
			if job.autoNamed {
				add.Jobs = append(add.Jobs, name)
			} else {
				namedByUser = append(namedByUser, name)
			}
		}
	} else if !add.All {
		return nil, api.Invalid("name the jobs to approve; PreviewApproval lists the pending ones")
	}
	approve := func(ctx context.Context, a private.Approvals) error {
		for _, job := range slices.Concat(add.Jobs, namedByUser) {
			s.publisher.Expedite(job)
		}
		if err := s.approveRuns(ctx, doubts); err != nil {
			return err
		}
		return errors.Join(s.private.Approve(ctx, a), s.private.ReleaseHolds(ctx, namedByUser), s.private.Decide(ctx, doubts.ids(), private.Dismissed),
			s.private.Consent(ctx, topics))
	}
	pending, err := s.changeApprovals(ctx, approve, add)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&karasuv1.ApproveJobsResponse{Pending: pending}), nil
}

// RevokeApproval makes jobs pending again and retracts their records. For a job whose topic needs consent, that applies to all jobs of the topic.
func (s *Service) RevokeApproval(ctx context.Context, req *connect.Request[karasuv1.RevokeApprovalRequest]) (*connect.Response[karasuv1.RevokeApprovalResponse], error) {
	approved, err := s.private.Approvals(ctx)
	if err != nil {
		return nil, err
	}
	doubts, err := s.findingsOf(ctx, req.Msg.GetJobs()...)
	if err != nil {
		return nil, err
	}
	dismissed := doubts.where(finding.isDismissed)
	var remove private.Approvals
	var topics []model.Topic
	for _, job := range req.Msg.GetJobs() {
		job = model.NormalizeName(job)
		consented, err := s.consentedTopicsOf(ctx, job, approved)
		topics = append(topics, consented...)
		switch {
		case err != nil:
			return nil, err
		case len(dismissed.ofJob(job)) > 0, len(consented) > 0:
		case approved.All:
			return nil, api.Invalid("all present and future jobs are approved: revoke all approvals, or retract job %q", model.Clip(job))
		case !slices.Contains(approved.Jobs, job):
			return nil, api.Invalid("job %q is not approved", model.Clip(job))
		}
		remove.Jobs = append(remove.Jobs, job)
	}
	withdrawConsent := func(ctx context.Context) error { return s.private.WithdrawConsent(ctx, topics) }
	if len(remove.Jobs) == 0 {
		remove, withdrawConsent = approved, s.private.WithdrawAllConsent
	}
	revoke := func(ctx context.Context, a private.Approvals) error {
		return errors.Join(s.private.Revoke(ctx, a), s.private.Decide(ctx, dismissed.ids(), private.Upheld), withdrawConsent(ctx))
	}
	pending, err := s.changeApprovals(ctx, revoke, remove)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&karasuv1.RevokeApprovalResponse{Pending: pending}), nil
}

// changeApprovals stores a change, updates the published records and returns the pending jobs.
func (s *Service) changeApprovals(ctx context.Context, change func(context.Context, private.Approvals) error, a private.Approvals) ([]string, error) {
	s.refreshing.Lock()
	defer s.refreshing.Unlock()
	if err := change(ctx, a); err != nil {
		return nil, err
	}
	if _, err := s.refreshLocked(ctx, share.Review); err != nil {
		s.RefreshSoon()
		return nil, fmt.Errorf("the change is stored, but updating the published records failed and will be retried: %w", err)
	}
	all, err := s.private.Workloads(ctx)
	if err != nil {
		return nil, err
	}
	gate, err := s.approvalGate(ctx, all, nil)
	if err != nil {
		return nil, err
	}
	pending := map[string]bool{}
	for _, w := range all {
		if gate.holds(w.Workload) {
			pending[w.Workload.Job] = true
		}
	}
	doubts, err := s.findingsOf(ctx)
	for _, f := range doubts.open() {
		pending[f.workload.Job] = true
	}
	return slices.Sorted(maps.Keys(pending)), err
}

// approvable is a job that was named automatically, that is doubtful, whose topic needs consent, or that an upgrade holds back.
type approvable struct {
	topics []string
	// needConsent are those of the topics that need it, whether or not they have it.
	needConsent []model.Topic
	autoNamed   bool
	findings    findings
}

func (j approvable) isPending(name string, approved private.Approvals) bool {
	return j.awaitsOwnApproval(name, approved) || len(j.awaitedTopics(approved)) > 0
}

func (j approvable) awaitsOwnApproval(name string, approved private.Approvals) bool {
	awaitsFirstApproval := j.autoNamed && !approved.Covers(name)
	return awaitsFirstApproval || approved.HeldByUpgrade(name) || len(j.findings.open()) > 0
}

// approvableJobs returns the named jobs, which must be approvable. No names selects all such jobs.
func (s *Service) approvableJobs(ctx context.Context, names []string) (map[string]approvable, error) {
	workloads, err := s.private.Workloads(ctx)
	if err != nil {
		return nil, err
	}
	approvals, err := s.approvalsFor(ctx, workloads)
	if err != nil {
		return nil, err
	}
	all := make(map[string]approvable)
	for _, w := range workloads {
		name, topic := w.Workload.Job, w.Workload.Topic()
		if w.AutoNamed || approvals.HeldByUpgrade(name) || approvals.NeedsConsent(topic) {
			job := all[name]
			job.topics = append(job.topics, topic.String())
			if approvals.NeedsConsent(topic) {
				job.needConsent = append(job.needConsent, topic)
			}
			job.autoNamed = job.autoNamed || w.AutoNamed
			all[name] = job
		}
	}
	doubts, err := s.findingsIn(ctx, workloads)
	if err != nil {
		return nil, err
	}
	unlabelled := map[string]bool{}
	for _, f := range doubts {
		if !f.workload.Topic().IsLabelled() {
			unlabelled[f.workload.Job] = true
			continue
		}
		job := all[f.workload.Job]
		job.topics, job.findings = append(job.topics, f.workload.Topic().String()), append(job.findings, f)
		all[f.workload.Job] = job
	}
	if len(names) == 0 {
		return all, nil
	}
	selected := make(map[string]approvable)
	for _, name := range names {
		name = model.NormalizeName(name)
		job, ok := all[name]
		if !ok && unlabelled[name] {
			return nil, api.Invalid("job %q cannot be published: %s", model.Clip(name), reasonUnlabelled(name))
		}
		if !ok {
			return nil, api.Invalid("job %q is unknown or needs no approval; karasu jobs lists the jobs", model.Clip(name))
		}
		selected[name] = job
	}
	return selected, nil
}

// HeldByUpgrade lists the jobs that await approval because an upgrade added to their records.
func (s *Service) HeldByUpgrade(ctx context.Context) ([]string, error) {
	approvals, err := s.private.Approvals(ctx)
	if err != nil {
		return nil, err
	}
	pending, err := s.private.Unapproved(ctx)
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(pending, func(job string, _ bool) bool { return !approvals.HeldByUpgrade(job) })
	return slices.Sorted(maps.Keys(pending)), nil
}

package sharing

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// Values of JobSharing.state.
const (
	statePublished  = "published"
	stateQueued     = "queued"
	stateUnapproved = "unapproved"
	stateRetracted  = "retracted"
	stateWithheld   = "withheld"
)

// sharedJob has the facts from which a job's state follows.
type sharedJob struct {
	*karasuv1.SharedJob
	// labelled are those of its topics that have all labels.
	labelled []model.Topic
	// awaitsApproval is true if an approval would release a workload. hasDoubt also covers those without labels.
	awaitsApproval, hasDoubt bool
	isRetracted, isQueued    bool
}

// state is what the owner has decided, or else has to do next, or else what happens.
func (j *sharedJob) state() karasuv1.SharingState {
	switch {
	case j.isRetracted:
		return karasuv1.SharingState_SHARING_STATE_RETRACTED
	case len(j.labelled) == 0:
		return karasuv1.SharingState_SHARING_STATE_UNLABELLED
	case j.awaitsApproval:
		return karasuv1.SharingState_SHARING_STATE_UNAPPROVED
	case j.GetHasPublished():
		return karasuv1.SharingState_SHARING_STATE_PUBLISHED
	case j.isQueued:
		return karasuv1.SharingState_SHARING_STATE_QUEUED
	}
	return karasuv1.SharingState_SHARING_STATE_WITHHELD
}

// publication is JobSharing.state, which says first whether peers can have a record.
func (j *sharedJob) publication() string {
	switch {
	case j.isRetracted:
		return stateRetracted
	case j.GetHasPublished():
		return statePublished
	case j.awaitsApproval || j.hasDoubt:
		return stateUnapproved
	case j.isQueued:
		return stateQueued
	}
	return stateWithheld
}

func (j *sharedJob) addReason(reason string) {
	if !slices.Contains(j.GetReasons(), reason) {
		j.Reasons = append(j.Reasons, reason)
	}
}

// DescribeSharing implements the ApprovalService.
func (s *Service) DescribeSharing(ctx context.Context, req *connect.Request[karasuv1.DescribeSharingRequest]) (*connect.Response[karasuv1.DescribeSharingResponse], error) {
	all, err := s.sharedJobs(ctx, req.Msg.GetJob())
	if err != nil {
		return nil, err
	}
	out := &karasuv1.DescribeSharingResponse{Policy: s.publisher.Policy.Message()}
	for _, j := range all {
		j.State = j.state()
		out.Jobs = append(out.Jobs, j.SharedJob)
	}
	return connect.NewResponse(out), nil
}

// ListJobSharing implements the PublicationService.
func (s *Service) ListJobSharing(ctx context.Context, req *connect.Request[karasuv1.ListJobSharingRequest]) (*connect.Response[karasuv1.ListJobSharingResponse], error) {
	all, err := s.sharedJobs(ctx, req.Msg.GetJob())
	if err != nil {
		return nil, err
	}
	out := &karasuv1.ListJobSharingResponse{Policy: s.publisher.Policy.Message()}
	for _, j := range all {
		out.Jobs = append(out.Jobs, &karasuv1.JobSharing{Job: j.GetJob(), State: j.publication(), Topics: j.GetTopics(), Reasons: j.GetReasons(), Records: j.GetRecords()})
	}
	return connect.NewResponse(out), nil
}

// CountUnapproved returns how many jobs wait for the operator's approval.
func (s *Service) CountUnapproved(ctx context.Context) (count int, _ error) {
	all, err := s.jobsBeforePreview(ctx, "")
	for _, j := range all {
		if j.publication() == stateUnapproved {
			count++
		}
	}
	return count, err
}

// sharedJobs returns all jobs by name, or a named one with its records.
func (s *Service) sharedJobs(ctx context.Context, name string) ([]*sharedJob, error) {
	name = model.NormalizeName(name)
	byName, err := s.jobsBeforePreview(ctx, name)
	if err != nil {
		return nil, err
	}
	// The records of a named job are those that the next step would publish: resuming it, or else approving it.
	var supposed supposition
	selected := byName[name]
	switch {
	case name == "":
	case selected == nil:
		return nil, connect.NewError(connect.CodeNotFound, fmt.Errorf("unknown job %q; karasu jobs lists the jobs", model.Clip(name)))
	case selected.isRetracted:
		supposed.retractions = s.retracted.now.Load().without(selected.GetRetractions()...)
	default:
		supposed.approved = []string{name}
	}
	source, preview, err := s.preview(ctx, share.Trial{}, supposed)
	if err != nil {
		return nil, err
	}
	for _, r := range preview.Records {
		job := r.Draft.Job()
		if j := byName[job]; j != nil && !j.isRetracted {
			j.HasPublished = j.GetHasPublished() || r.Shared || r.Replaces != nil
			j.isQueued = !s.unnamed
		}
		if selected != nil && (job == name || job == "" && slices.Contains(selected.labelled, r.Draft.Topic)) {
			p, err := decodePreviewed(r)
			if err != nil {
				return nil, err
			}
			selected.Records = append(selected.Records, p)
		}
	}
	hasOwnState := func(w share.Withheld) bool {
		return w.Reason != reasonRecovered && w.Reason != reasonUnlabelled(w.Workload.Job) && w.Reason != reasonOpenStudy
	}
	for _, w := range slices.Concat(preview.Withheld, slices.DeleteFunc(source.withheld, hasOwnState)) {
		j := byName[w.Workload.Job]
		if j == nil || j.isRetracted {
			continue
		}
		// A job that was measured again with labels keeps its earlier runs without them.
		if hasLabelsSince := len(j.labelled) > 0 && !w.Workload.Topic().IsLabelled(); !hasLabelsSince || !j.awaitsApproval {
			j.addReason(w.Reason)
		}
	}
	var sorted []*sharedJob
	for _, job := range slices.Sorted(maps.Keys(byName)) {
		sorted = append(sorted, byName[job])
	}
	return sorted, nil
}

// jobsBeforePreview returns the named job, or all, without the facts that depend on their records.
// A job's reasons are in the order in which a user can remove them, since text shows only the first.
func (s *Service) jobsBeforePreview(ctx context.Context, name string) (map[string]*sharedJob, error) {
	workloads, err := s.private.Workloads(ctx)
	if err != nil {
		return nil, err
	}
	gate, err := s.approvalGate(ctx, workloads, nil)
	if err != nil {
		return nil, err
	}
	workloads = slices.DeleteFunc(workloads, func(w private.WorkloadCount) bool { return name != "" && w.Workload.Job != name })
	byName, retractions := map[string]*sharedJob{}, s.retracted.now.Load()
	for _, c := range workloads {
		w, topic := c.Workload, c.Workload.Topic()
		if byName[w.Job] == nil {
			byName[w.Job] = &sharedJob{SharedJob: &karasuv1.SharedJob{Job: w.Job}}
		}
		j := byName[w.Job]
		j.awaitsApproval = j.awaitsApproval || gate.holds(w) && !retractions.covers(w)
		if slices.Contains(j.GetTopics(), topic.String()) {
			continue
		}
		j.Topics = append(j.Topics, topic.String())
		if topic.IsLabelled() {
			j.labelled = append(j.labelled, topic)
		}
	}
	for job, j := range byName {
		j.noteRetractions(ctx, retractions)
		if s.unnamed {
			j.addReason(reasonUnnamed)
		}
		if len(j.labelled) > 0 || j.isRetracted {
			continue
		}
		reason := reasonUnlabelled(job)
		if job == name {
			if reason, err = s.howToLabel(ctx, job); err != nil {
				return nil, err
			}
		}
		j.addReason(reason)
	}
	doubts, err := s.findingsIn(ctx, workloads)
	for _, f := range doubts.open() {
		if j := byName[f.workload.Job]; !retractions.covers(f.workload) {
			j.hasDoubt, j.awaitsApproval = true, j.awaitsApproval || f.workload.Topic().IsLabelled()
			j.addReason(reasonDoubtful(ctx, f))
		}
	}
	for job, j := range byName {
		for _, t := range j.labelled {
			if hasPrivateName := !private.IsAssumed(t) && gate.AwaitsConsent(t); hasPrivateName && !j.isRetracted {
				j.addReason(reasonPrivateName(ctx, job, t))
			}
		}
	}
	return byName, err
}

// noteRetractions must follow the job's topics.
func (j *sharedJob) noteRetractions(ctx context.Context, all *retractedState) {
	isOpen := func(t model.Topic) bool { return !all.topic(t) }
	j.isRetracted = all.job(j.GetJob()) || len(j.labelled) > 0 && !slices.ContainsFunc(j.labelled, isOpen)
	j.Retractions = all.of(j.GetJob(), j.labelled)
	for _, r := range j.GetRetractions() {
		isOfOtherJob := r.GetJob() != "" && r.GetJob() != j.GetJob()
		if j.isRetracted && len(j.GetRetractions()) == 1 && !isOfOtherJob {
			j.Resumable = r
		}
		reason := "you retracted it"
		switch {
		case users.From(ctx) != users.Operator:
			j.addReason("the site's operator retracted it")
			continue
		case isOfOtherJob:
			reason += " together with " + r.GetJob()
		case r.GetTopic() != "":
			reason = reasonRetractedTopic
		}
		j.addReason(reason + "; to undo that: " + report.UndoCommand(r))
	}
}

// reasonPrivateName names the command that gives the consent only to the operator, who alone can run it.
func reasonPrivateName(ctx context.Context, job string, t model.Topic) string {
	reason := fmt.Sprintf("peers would see the name %s, which awaits approval", privateName(t))
	if users.From(ctx) != users.Operator {
		return reason
	}
	return reason + ": karasu share approve --job " + terminal.ShellWord(job)
}

// howToLabel is [reasonUnlabelled] for a question about one job, whose search may lack only the name of its program.
func (s *Service) howToLabel(ctx context.Context, job string) (string, error) {
	search, err := jobs.LoaderOf(s.private).LatestSearch(ctx, job)
	searched, reason := search.GetSettings().GetWorkload(), "it lacks labels; name its program with "+report.NameProgramCommand(job)
	_, isOnKnownHost := jobs.HostOf(search)
	switch {
	case isOnKnownHost:
		return reason, err
	case search == nil || searched.GetInfrastructure() == model.Unlabelled:
		return reasonUnlabelled(job), err
	case searched.GetFramework() == model.Unlabelled:
		return reason + " --framework NAME", err
	}
	return reason, err
}

// isWhollyPublished reports whether a job has no doubt, and every record that the policy allows of its workloads.
func (s *Service) isWhollyPublished(ctx context.Context, job string) (bool, error) {
	workloads, err := s.private.SelectWorkloads(ctx, private.Filter{Job: job})
	if err != nil || len(workloads) == 0 {
		return false, err
	}
	published := s.newPublishedKinds()
	for _, w := range workloads {
		mode := published.of(w.Workload)
		if mode == share.Off || mode != s.publisher.Policy.ModeFor(w.Workload.Topic()) {
			return false, nil
		}
	}
	doubts, err := s.findingsIn(ctx, workloads)
	return len(doubts.open()) == 0, err
}

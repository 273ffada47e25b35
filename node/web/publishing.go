package web

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"connectrpc.com/connect"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// No record changes from a job's own page. Approving, resuming and retracting lead to a confirmation that shows the
// daemon's list of changes, and whose form is valid only for what it has shown.

// confirmation is what approving some jobs, or resuming or retracting one, would change.
type confirmation struct {
	// Sent and Withdrawn are turned by one pager, which is that of the longer list.
	Sent, Withdrawn paged[*karasuv1.ChangedRecord]
	Pager           pager
	// Job is set if the user has asked about one job.
	Job string
	// Jobs is empty if there is nothing to confirm.
	Jobs, Topics []string
	// AssumedTopics are those of the Topics whose later jobs the approval covers too.
	AssumedTopics []string
	Doubts        []*karasuv1.Doubt
	// Resumes is the retraction that would end, or nil.
	Resumes *karasuv1.Retraction
	// AwaitsApproval is true if resuming is not enough to publish the job, and WasResumed on the page that follows then.
	AwaitsApproval, WasResumed bool

	Retracts bool
	IsHeld   bool

	changes *karasuv1.RecordChanges
	// retractions is the site's count at the time of the preview.
	retractions uint64
}

// Names lists the jobs in one form field, because net/url limits the number of fields.
func (c *confirmation) Names() string {
	var b strings.Builder
	for _, name := range c.Jobs {
		b.WriteString(url.QueryEscape(name) + " ")
	}
	return b.String()
}

// State identifies what the user agrees to. It leaves out the records' figures, since later revisions are published too.
// It also leaves out the announcement and other jobs' first records, which are published in any case.
func (c *confirmation) State() string {
	var shown []string
	for _, d := range c.Doubts {
		shown = append(shown, d.GetJob()+" "+d.GetKind()+" "+d.GetReason())
	}
	for _, sent := range c.changes.GetSent() {
		_, isOfJobs := slices.BinarySearch(c.Jobs, sent.GetJob())
		if isOfTopic := sent.GetJob() == "" && sent.GetRecord().GetAnnouncement() == nil; isOfJobs || isOfTopic {
			shown = append(shown, sent.GetRecord().GetRecord().GetTopic()+" "+sent.GetRecord().GetRecord().GetKey())
		}
	}
	slices.Sort(shown)
	return digest(fmt.Sprintf("%t %q %q %d %q %q %q %q", c.Retracts, c.Resumes.GetJob(), c.Resumes.GetTopic(), c.retractions, c.Jobs, c.Topics, c.AssumedTopics, shown))
}

// page is frozen, so that the user agrees to exactly what was shown.
func (c *confirmation) page(r request, title, template string) (*page, error) {
	sent, sentErr := paginate(r.query, c.changes.GetSent())
	withdrawn, err := paginate(r.query, c.changes.GetWithdrawn())
	c.Sent, c.Withdrawn, c.Pager, c.IsHeld = sent, withdrawn, sent.Pager, r.status.GetSharingHeld()
	if withdrawn.Pager.Total > sent.Pager.Total {
		c.Pager = withdrawn.Pager
	}
	return &page{Title: title, template: template, view: c, Frozen: true}, cmp.Or(sentErr, err)
}

// Back returns the page that the user has come from.
func (c *confirmation) Back() string {
	if c.Job == "" {
		return "sharing"
	}
	return sharedJobLink(c.Job)
}

// confirmationOfJob previews whichever publishing action a job allows.
func (s *site) confirmationOfJob(ctx context.Context, name string) (*confirmation, error) {
	j, err := s.sharingOf(ctx, name)
	if err != nil {
		return nil, err
	}
	c := &confirmation{}
	switch resumable := j.GetResumable(); {
	case resumable != nil:
		res, err := call(ctx, s.approval.PreviewRetraction, &karasuv1.PreviewRetractionRequest{Retraction: resumable, Undo: true})
		if err != nil {
			return nil, err
		}
		c = &confirmation{Jobs: res.GetJobs(), Topics: res.GetTopics(), Resumes: resumable, changes: res.GetChanges()}
		pending, err := call(ctx, s.approval.PreviewApproval, &karasuv1.PreviewApprovalRequest{Jobs: []string{name}})
		if needsNone := connect.CodeOf(err) == connect.CodeInvalidArgument; err != nil && !needsNone {
			return nil, err
		}
		c.AwaitsApproval = slices.Contains(pending.GetJobs(), j.GetJob())
	case j.GetState() == stateUnapproved:
		if c, err = s.confirmationOfPending(ctx, []string{name}); err != nil {
			return nil, err
		}
	}
	c.Job, c.retractions = j.GetJob(), s.retractions.Load()
	return c, nil
}

// confirmationOfPending previews the approval of some jobs, or of all pending ones.
func (s *site) confirmationOfPending(ctx context.Context, jobs []string) (*confirmation, error) {
	res, err := call(ctx, s.approval.PreviewApproval, &karasuv1.PreviewApprovalRequest{Jobs: jobs})
	if err != nil {
		return nil, err
	}
	concernsOthers := func(d *karasuv1.Doubt) bool { return !slices.Contains(res.GetJobs(), d.GetJob()) }
	return &confirmation{
		Jobs: res.GetJobs(), Topics: res.GetTopics(), AssumedTopics: res.GetAssumedTopics(), Doubts: slices.DeleteFunc(res.GetDoubts(), concernsOthers),
		changes: res.GetChanges(), retractions: s.retractions.Load(),
	}, nil
}

func (s *site) confirm(ctx context.Context, r request) (_ *page, err error) {
	var c *confirmation
	if name := r.Get("name"); name != "" {
		c, err = s.confirmationOfJob(ctx, name)
	} else {
		c, err = s.confirmationOfPending(ctx, nil)
	}
	if err != nil {
		return nil, err
	}
	c.WasResumed = r.Has("resumed") && c.Resumes == nil
	return c.page(r, "Publish "+cmp.Or(c.Job, "jobs"), "approve")
}

// publish applies a confirmation.
func (s *site) publish(ctx context.Context, r request) (next string, err error) {
	c, err := s.confirmed(ctx, r)
	if err != nil {
		return "sharing", err
	}
	if c.Resumes != nil {
		_, err = call(ctx, s.main.RetractShare, &karasuv1.RetractShareRequest{Job: c.Resumes.GetJob(), Topic: c.Resumes.GetTopic(), Undo: true})
	} else {
		_, err = call(ctx, s.approval.ApproveJobs, &karasuv1.ApproveJobsRequest{Jobs: c.Jobs, AssumedTopics: c.AssumedTopics})
	}
	if err == nil && c.Resumes != nil { // a job that also lacks approval needs a second confirmation
		if j, err := s.sharingOf(ctx, c.Job); err == nil && j.GetState() == stateUnapproved {
			return "approve?name=" + url.QueryEscape(c.Job) + "&resumed", nil
		}
	}
	return c.Back(), err
}

// confirmed returns the confirmation that a form was made for, or [errStale] if its jobs have changed since.
func (s *site) confirmed(ctx context.Context, r request) (c *confirmation, err error) {
	jobs := strings.Fields(r.posted.text("names"))
	for i := range jobs {
		if jobs[i], err = url.QueryUnescape(jobs[i]); err != nil {
			return nil, invalid("cannot read the job names: %w", err)
		}
	}
	if name := r.Get("name"); name != "" {
		c, err = s.confirmationOfJob(ctx, name)
	} else {
		c, err = s.confirmationOfPending(ctx, jobs)
	}
	if noLongerPending := connect.CodeOf(err) == connect.CodeInvalidArgument; noLongerPending {
		return nil, errStale
	}
	if err != nil {
		return nil, err
	}
	return c, r.posted.isFor(c.State())
}

// confirmationOfRetraction previews the retraction of a job.
func (s *site) confirmationOfRetraction(ctx context.Context, name string) (*confirmation, error) {
	if strings.TrimSpace(name) == "" {
		return nil, invalid("name a job")
	}
	res, err := call(ctx, s.approval.PreviewRetraction, &karasuv1.PreviewRetractionRequest{Retraction: &karasuv1.Retraction{Job: name}})
	return &confirmation{Job: name, Jobs: res.GetJobs(), Retracts: true, changes: res.GetChanges()}, err
}

func (s *site) confirmRetraction(ctx context.Context, r request) (*page, error) {
	c, err := s.confirmationOfRetraction(ctx, r.Get("name"))
	if err != nil {
		return nil, err
	}
	return c.page(r, "Retract "+c.Job, "retract")
}

// retract applies the confirmation of a retraction.
func (s *site) retract(ctx context.Context, r request) (next string, err error) {
	c, err := s.confirmationOfRetraction(ctx, r.Get("name"))
	if err == nil {
		err = r.posted.isFor(c.State())
	}
	if err != nil {
		return "sharing", err
	}
	_, err = call(ctx, s.main.RetractShare, &karasuv1.RetractShareRequest{Job: c.Job})
	if mayHaveRetracted := connect.CodeOf(err) != connect.CodePermissionDenied; mayHaveRetracted {
		s.retractions.Add(1)
	}
	return c.Back(), err
}

package web

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Nothing is published from a job's own page. Approving and resuming both lead to a confirmation that shows the
// records, and whose form is valid only for what it has shown.

// confirmation is what approving some jobs, or resuming one, would publish.
type confirmation struct {
	paged[*karasuv1.PreviewedRecord]
	// Job is set if the user has asked about one job.
	Job string
	// Jobs is empty if there is nothing to confirm.
	Jobs, Topics []string
	// AssumedTopics are those of the Topics whose later jobs the approval covers too.
	AssumedTopics []string
	Doubts        []*karasuv1.Doubt
	// Resumes is true if the job is retracted.
	Resumes bool
	IsHeld  bool

	records []*karasuv1.PreviewedRecord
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
func (c *confirmation) State() string {
	var findings []string
	for _, d := range c.Doubts {
		findings = append(findings, d.GetJob()+" "+d.GetKind()+" "+d.GetReason())
	}
	slices.Sort(findings)
	return digest(fmt.Sprintf("%t %d %q %q %q %q", c.Resumes, c.retractions, c.Jobs, c.Topics, c.AssumedTopics, findings))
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
	switch j.GetState() {
	case stateRetracted:
		c = &confirmation{Jobs: []string{j.GetJob()}, Topics: j.GetTopics(), Resumes: true, records: unpublished(j.GetRecords())}
	case stateUnapproved:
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
		records: unpublished(slices.Concat(res.GetPreview().GetRecords(), res.GetPreview().GetOtherRecords())), retractions: s.retractions.Load(),
	}, nil
}

func unpublished(records []*karasuv1.PreviewedRecord) []*karasuv1.PreviewedRecord {
	return slices.DeleteFunc(records, (*karasuv1.PreviewedRecord).GetShared)
}

// confirm is frozen, so that the user agrees to exactly what was shown.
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
	c.IsHeld = r.status.GetSharingHeld()
	c.paged, err = paginate(r.query, c.records)
	return &page{Title: "Publish " + cmp.Or(c.Job, "jobs"), template: "approve", view: c, Frozen: true}, err
}

// publish applies a confirmation.
func (s *site) publish(ctx context.Context, r request) (next string, err error) {
	c, err := s.confirmed(ctx, r)
	if err != nil {
		return "sharing", err
	}
	if c.Resumes {
		_, err = call(ctx, s.main.RetractShare, &karasuv1.RetractShareRequest{Job: c.Job, Undo: true})
	} else {
		_, err = call(ctx, s.approval.ApproveJobs, &karasuv1.ApproveJobsRequest{Jobs: c.Jobs, AssumedTopics: c.AssumedTopics})
	}
	if err == nil && c.Resumes { // a job that also lacks approval needs a second confirmation
		if j, err := s.sharingOf(ctx, c.Job); err == nil && j.GetState() == stateUnapproved {
			return "approve?name=" + url.QueryEscape(c.Job), nil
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

// updateSharing retracts or labels a job.
func (s *site) updateSharing(ctx context.Context, r request) (next string, err error) {
	name := r.Get("name")
	j, err := s.sharingOf(ctx, name)
	switch do := r.posted.text("do"); {
	case err != nil:
	case do == "retract" && j.GetState() == stateRetracted, do == "label" && j.GetState() != stateUnlabelled:
		err = errStale
	case do == "retract":
		_, err = call(ctx, s.main.RetractShare, &karasuv1.RetractShareRequest{Job: name})
		if mayHaveRetracted := connect.CodeOf(err) != connect.CodePermissionDenied; mayHaveRetracted {
			s.retractions.Add(1)
		}
	case do == "label":
		if err = s.label(ctx, name, r.posted); err == nil {
			return "approve?name=" + url.QueryEscape(name), nil
		}
	default:
		err = unknownAction(do)
	}
	return sharedJobLink(name), err
}

// label retracts a job and then labels it. It may lack nothing else, and would be published before its user has seen the records.
func (s *site) label(ctx context.Context, job string, f *form) error {
	labels := &karasuv1.JobLabels{
		Infrastructure: f.required("infrastructure", "where the job runs"), Framework: f.required("framework", "its framework"),
		Algorithm: f.required("algorithm", "its program or algorithm"), MachineType: f.text("type"),
	}
	if err := f.err(); err != nil {
		return err
	}
	if _, err := call(ctx, s.main.RetractShare, &karasuv1.RetractShareRequest{Job: job}); err != nil {
		return err
	}
	_, err := call(ctx, s.details.UpdateJob, &karasuv1.UpdateJobRequest{Job: job, Labels: labels})
	err = f.explain(err, map[string]string{"infrastructure": "infrastructure", "framework": "framework", "algorithm": "algorithm", "machine type": "type"})
	// Only a refusal proves that the job still has no labels.
	if errors.Is(err, errRejected) {
		_, undoErr := call(ctx, s.main.RetractShare, &karasuv1.RetractShareRequest{Job: job, Undo: true})
		return cmp.Or(undoErr, err)
	}
	return err
}

// KnownLabels returns the labels that an unlabelled job already has.
func (v sharedJobView) KnownLabels() *karasuv1.JobLabels {
	known := func(label string) string {
		if label == model.Unlabelled {
			return ""
		}
		return label
	}
	j := v.Private
	return &karasuv1.JobLabels{Infrastructure: known(j.GetInfrastructure()), Framework: known(j.GetFramework()), Algorithm: known(j.GetAlgorithm())}
}

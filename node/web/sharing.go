package web

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"

	"connectrpc.com/connect"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// The states in which a job is offered an action.
const (
	stateRetracted  = karasuv1.SharingState_SHARING_STATE_RETRACTED
	stateUnapproved = karasuv1.SharingState_SHARING_STATE_UNAPPROVED
	stateUnlabelled = karasuv1.SharingState_SHARING_STATE_UNLABELLED
)

// stateName is a state in links and templates, such as "published".
func stateName(s karasuv1.SharingState) string {
	return strings.ToLower(strings.TrimPrefix(s.String(), "SHARING_STATE_"))
}

func (s *site) sharingOf(ctx context.Context, job string) (*karasuv1.SharedJob, error) {
	if strings.TrimSpace(job) == "" {
		return nil, invalid("name a job")
	}
	list, err := call(ctx, s.approval.DescribeSharing, &karasuv1.DescribeSharingRequest{Job: job})
	return cmp.Or(list.GetJobs()...), err
}

func sharedJobLink(job string) string { return "shared-job?name=" + url.QueryEscape(job) }

// sharingView lists what is published about each job.
type sharingView struct {
	paged[*karasuv1.SharedJob]
	Query  query
	Policy *karasuv1.SharePolicy
	// States counts all jobs by state.
	States map[string]uint32
}

func (s *site) sharing(ctx context.Context, r request) (*page, error) {
	list, err := call(ctx, s.approval.DescribeSharing, &karasuv1.DescribeSharingRequest{})
	if err != nil {
		return nil, err
	}
	v := sharingView{Query: r.query, Policy: list.GetPolicy(), States: map[string]uint32{}}
	for _, j := range list.GetJobs() {
		v.States[stateName(j.GetState())]++
	}
	filter, state := strings.ToLower(strings.TrimSpace(r.Get("filter"))), r.Get("state")
	v.paged, err = paginate(r.query, slices.DeleteFunc(list.GetJobs(), func(j *karasuv1.SharedJob) bool {
		return !strings.Contains(strings.ToLower(j.GetJob()), filter) || state != "" && state != stateName(j.GetState())
	}))
	return &page{Title: "Sharing", template: "sharing", view: v}, err
}

// sharedJobView is a job's private runs beside its records.
type sharedJobView struct {
	*karasuv1.SharedJob
	Private *jobView
	// Current is what peers can have now, and Next what is not yet published.
	Current, Next []*karasuv1.PreviewedRecord
	Posted        *form
	// IsHeld is true while nothing can be published.
	IsHeld bool
}

func (s *site) sharedJob(ctx context.Context, r request) (*page, error) {
	analysis, err := call(ctx, s.analyze.AnalyzeJob, &karasuv1.AnalyzeJobRequest{Job: r.Get("name"), Solo: true})
	if err != nil {
		return nil, err
	}
	j, err := s.sharingOf(ctx, r.Get("name"))
	if err != nil {
		return nil, err
	}
	if j.GetState() == stateRetracted {
		j.Records = nil // they are what resuming would publish
	}
	v := sharedJobView{SharedJob: j, Private: &jobView{JobAnalysis: analysis.GetJob()}, Posted: r.posted, IsHeld: r.status.GetSharingHeld()}
	for _, record := range v.GetRecords() {
		if record.GetShared() {
			v.Current = append(v.Current, record)
			continue
		}
		v.Next = append(v.Next, record)
		if id := record.GetReplaces(); id != "" {
			old, err := s.storedRecord(ctx, id)
			if err != nil {
				return nil, err
			}
			v.Current = append(v.Current, old)
		}
	}
	return &page{Title: "Sharing of " + v.GetJob(), template: "shared-job", view: v}, nil
}

// storedRecord returns a record of the commons in the form of a preview.
func (s *site) storedRecord(ctx context.Context, id string) (*karasuv1.PreviewedRecord, error) {
	m, err := call(ctx, s.main.GetRecord, &karasuv1.GetRecordRequest{Id: id})
	return &karasuv1.PreviewedRecord{
		Record: m.GetRecord(), Bytes: m.GetHeld().GetBytes(), Shared: true, Summary: m.GetSummary(), Model: m.GetModel(),
		Runtime: m.GetRuntime(), RuntimeExtent: m.GetRuntimeExtent(), Stage: m.GetStage(), StageExtent: m.GetStageExtent(),
		Throughput: m.GetThroughput(), Announcement: m.GetAnnouncement(),
	}, err
}

// auditView is a page of the audit log, newest first.
type auditView struct {
	*karasuv1.ListAuditResponse
	paged[*karasuv1.AuditEntry]
	// IsStored is true for the IDs of the records that can be opened. A later revision replaces a record.
	IsStored map[string]bool
}

func (s *site) audit(ctx context.Context, r request) (*page, error) {
	offset, err := r.offset()
	if err != nil {
		return nil, err
	}
	log, err := call(ctx, s.main.ListAudit, &karasuv1.ListAuditRequest{Limit: offset + pageSize})
	if err != nil {
		return nil, err
	}
	v, entries := auditView{ListAuditResponse: log, IsStored: map[string]bool{}}, log.GetEntries()
	v.Rows, v.Pager = newest(entries[:max(0, len(entries)-int(offset))], pageSize), r.pager(offset, log.GetTotal())
	for _, entry := range v.Rows {
		_, err := s.storedRecord(ctx, entry.GetId())
		if err != nil && connect.CodeOf(err) != connect.CodeNotFound {
			return nil, err
		}
		v.IsStored[entry.GetId()] = err == nil
	}
	return &page{Title: "Audit log", template: "audit", view: v}, nil
}

func (s *site) record(ctx context.Context, r request) (*page, error) {
	record, err := s.storedRecord(ctx, r.Get("id"))
	return &page{Title: "Record", template: "record-page", view: record, Frozen: true}, err
}

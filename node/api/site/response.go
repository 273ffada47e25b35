package site

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
)

// confineResponse removes what is not the user's from a response, and names the rest as the user does.
func (c *call) confineResponse(ctx context.Context, request, response proto.Message) error {
	own, err := c.ownPart(ctx, request, proto.Clone(response)) // services cache parts of their answers
	if err != nil {
		return err
	}
	if err := eachMessage(own.ProtoReflect(), c.rename); err != nil {
		return err
	}
	proto.Reset(response)
	proto.Merge(response, own)
	return nil
}

// ownPart may change the response. Lists are limited where they are read, so that a request computes nothing for other users.
func (c *call) ownPart(ctx context.Context, request, response proto.Message) (proto.Message, error) {
	switch m := response.(type) {
	case *karasuv1.StatusResponse:
		return c.ownStatus(ctx, m)
	case *karasuv1.ImportExecutionsResponse:
		m.Moved = slices.DeleteFunc(m.GetMoved(), func(e *karasuv1.ImportedExecution) bool { return !c.user.Owns(e.GetJob()) })
	case *karasuv1.ReplaceRunsResponse:
		for i, stored := range m.GetKeptIds() {
			m.KeptIds[i] = c.askedIDs[stored]
		}
	case *karasuv1.PublishJobResponse:
		m.OperatorJob = request.(*karasuv1.PublishJobRequest).GetJob()
	}
	return response, nil
}

// ownStatus has the site's place among its peers, and counts only the user's data.
func (c *call) ownStatus(ctx context.Context, all *karasuv1.StatusResponse) (*karasuv1.StatusResponse, error) {
	workloads, err := c.DB.SelectWorkloads(ctx, private.Filter{JobPrefix: c.user.Prefix()})
	if err != nil {
		return nil, err
	}
	searches, err := c.DB.SelectSearches(ctx, c.user.Prefix())
	if err != nil {
		return nil, err
	}
	own := &karasuv1.StatusResponse{
		Version: all.GetVersion(), ApiLevel: all.GetApiLevel(), UptimeSeconds: all.GetUptimeSeconds(),
		Organisation: all.GetOrganisation(), PeerId: all.GetPeerId(),
		OwnRecords: all.GetOwnRecords(), ReceivedRecords: all.GetReceivedRecords(), Peers: all.GetPeers(), LastExchange: all.GetLastExchange(),
		SharingHeld: all.GetSharingHeld(), Token: all.GetToken(), Scopes: all.GetScopes(), Workloads: uint32(len(workloads)), Searches: uint32(len(searches)),
	}
	for _, w := range workloads {
		own.Runs += uint32(w.Runs())
	}
	return own, nil
}

// rename removes the user's prefix from one message. It fails if the message is about another's job,
// so that a mistake in a service reveals nothing.
func (c *call) rename(m protoreflect.Message) error {
	if field := jobField(m); field != nil && m.Has(field) && !c.user.Owns(m.Get(field).String()) {
		return fmt.Errorf("the answer was withheld, because its %s is about the job %q", m.Descriptor().Name(), m.Get(field).String())
	}
	switch m := m.Interface().(type) {
	case *karasuv1.Doubt:
		m.OperatorJob = m.GetJob()
	case *karasuv1.JobDetails:
		m.OperatorJob = m.GetJob()
	case *karasuv1.PooledProgram:
		c.omitColleagues(m)
	case *karasuv1.Weight:
		if isOfSite := m.GetAuthor() == ""; isOfSite && !c.user.Owns(m.GetWorkload()) {
			m.Workload = "" // it may be the name of a colleague's job
		}
	case *karasuv1.Execution:
		if job, named := m.GetProperties()[naming.PropertyJob]; named {
			m.Properties[naming.PropertyJob] = c.user.Typed(job)
		}
	}
	changeStrings(m, func(field protoreflect.Name, text string) string {
		switch field {
		case "job", "known_jobs", "former_names", "origin":
			return c.user.Typed(text)
		case "operator_job", "dataset", "definition", "run_id":
			return text
		}
		return c.user.Reword(text)
	})
	return nil
}

// omitColleagues removes the private curves and the names of the site's other jobs from a program's description.
func (c *call) omitColleagues(p *karasuv1.PooledProgram) {
	p.OwnCurves = slices.DeleteFunc(p.GetOwnCurves(), func(curve *karasuv1.TopicCurve) bool { return !c.user.Owns(curve.GetWorkload()) })
	p.Outliers = slices.DeleteFunc(p.GetOutliers(), func(o *karasuv1.OutlyingWorkload) bool {
		isOfSite := o.GetOrganisationId() == ""
		return isOfSite && !c.user.Owns(o.GetWorkload())
	})
}

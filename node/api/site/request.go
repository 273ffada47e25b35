package site

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/wire"
)

var errUnmatched = errors.New("only the site's operator can list the applications that belong to no job")

// confineRequest replaces every name, origin and run ID of a request with the user's stored one.
func (c *call) confineRequest(ctx context.Context, request proto.Message) error {
	optional := mayOmitJob(request)
	return eachMessage(request.ProtoReflect(), func(m protoreflect.Message) error {
		if err := c.storeJob(m, optional); err != nil {
			return err
		}
		return c.storeReferences(ctx, m.Interface())
	})
}

// mayOmitJob reports whether a request without a job stays among the user's jobs.
func mayOmitJob(request proto.Message) bool {
	switch request.(type) {
	case *karasuv1.RecommendRequest, *karasuv1.PredictRequest, *karasuv1.SweepRequest, *karasuv1.ListRunsRequest, *karasuv1.DeleteRunsRequest:
		return true
	}
	return false
}

func (c *call) storeJob(m protoreflect.Message, optional bool) error {
	field := jobField(m)
	if field == nil {
		return nil
	}
	name := m.Get(field).String()
	if optional && model.NormalizeName(name) == "" {
		m.Clear(field)
		return nil
	}
	stored, err := c.storedJob(name)
	m.Set(field, protoreflect.ValueOfString(stored))
	return err
}

func (c *call) storedJob(name string) (string, error) {
	name = model.NormalizeName(name)
	limit := model.MaxName - len(c.user.Prefix())
	if name == "" || len(name) > limit {
		return "", &model.FieldError{Field: "job", Problem: fmt.Sprintf("must be a name of 1 to %d bytes on a site's daemon: %q", limit, model.Clip(name))}
	}
	return c.user.Stored(name), nil
}

// storeReferences translates the fields other than job by which a message selects stored data.
func (c *call) storeReferences(ctx context.Context, message proto.Message) (err error) {
	switch m := message.(type) {
	case *karasuv1.Run:
		return c.storeOrigin(ctx, &m.Origin)
	case *karasuv1.ImportRunsRequest:
		m.JobPrefix = c.user.Prefix()
	case *karasuv1.RunAllocation:
		return c.storeID(ctx, &m.RunId)
	case *karasuv1.Execution:
		return c.storeExecution(ctx, m)
	case *karasuv1.GetExecutionRequest:
		return cmp.Or(c.storeOrigin(ctx, &m.Origin), c.storeID(ctx, &m.RunId))
	case *karasuv1.ListRunsRequest:
		return c.storeID(ctx, &m.Id)
	case *karasuv1.RunMetrics:
		return c.storeID(ctx, &m.RunId)
	case *karasuv1.DeleteRunsRequest:
		return c.storeIDs(ctx, m.GetIds())
	case *karasuv1.Replacement:
		return c.storeIDs(ctx, m.GetIds())
	case *karasuv1.UpdateJobRequest:
		if m.GetName() != "" {
			m.Name, err = c.storedJob(m.GetName())
		}
		return err
	case *karasuv1.ListDoubtsRequest:
		for i, name := range m.GetJobs() {
			if m.Jobs[i], err = c.storedJob(name); err != nil {
				return err
			}
		}
	case *karasuv1.ListWorkloadsRequest:
		if m.GetUnmatched() {
			return connect.NewError(connect.CodePermissionDenied, errUnmatched)
		}
	}
	return nil
}

// storeExecution writes a log's job into it, as karasu run does, so that no naming rule can give it to another user.
func (c *call) storeExecution(ctx context.Context, m *karasuv1.Execution) error {
	log, err := wire.ToExecution(m)
	if err != nil {
		return err
	}
	job, err := c.storedJob(cmp.Or(c.JobOf(log), naming.JobName(log)))
	if err != nil {
		return err
	}
	if err := c.storeOrigin(ctx, &m.Origin); err != nil {
		return err
	}
	if m.Properties == nil {
		m.Properties = map[string]string{}
	}
	m.Properties[naming.PropertyJob] = job
	return nil
}

package api

import (
	"context"
	"errors"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// ErrNoRecord says that the commons hold no such record.
var ErrNoRecord = errors.New("no such record")

// Publication is what the service asks about the records that the node publishes and holds.
type Publication interface {
	// Preview takes the zero trial for the policy as it is.
	Preview(ctx context.Context, trial share.Trial) (*karasuv1.PreviewShareResponse, error)
	Retract(ctx context.Context, req *karasuv1.RetractShareRequest) (*karasuv1.RetractShareResponse, error)
	Records(ctx context.Context, req *karasuv1.ListRecordsRequest) (*karasuv1.ListRecordsResponse, error)
	// Record takes an id or its first digits.
	Record(ctx context.Context, id string) (*karasuv1.GetRecordResponse, error)
	Audit(ctx context.Context, req *karasuv1.ListAuditRequest) (*karasuv1.ListAuditResponse, error)
}

// ListRecords implements the service.
func (s *Service) ListRecords(ctx context.Context, req *connect.Request[karasuv1.ListRecordsRequest]) (*connect.Response[karasuv1.ListRecordsResponse], error) {
	return reply(s.Publication.Records(ctx, req.Msg))
}

// GetRecord implements the service.
func (s *Service) GetRecord(ctx context.Context, req *connect.Request[karasuv1.GetRecordRequest]) (*connect.Response[karasuv1.GetRecordResponse], error) {
	return reply(s.Publication.Record(ctx, req.Msg.GetId()))
}

// ListAudit implements the service.
func (s *Service) ListAudit(ctx context.Context, req *connect.Request[karasuv1.ListAuditRequest]) (*connect.Response[karasuv1.ListAuditResponse], error) {
	return reply(s.Publication.Audit(ctx, req.Msg))
}

// Backup implements the service.
func (s *Service) Backup(ctx context.Context, _ *connect.Request[karasuv1.BackupRequest], stream *connect.ServerStream[karasuv1.BackupResponse]) error {
	if err := s.Daemon.Backup(ctx, stream.Send); err != nil {
		return detailed(err)
	}
	return nil
}

// MaintenanceService implements that service of the schema.
type MaintenanceService struct {
	Resume func(ctx context.Context, dryRun bool) (*karasuv1.ResumeSharingResponse, error)
	Prune  func(context.Context, *karasuv1.PruneRunsRequest) (*karasuv1.PruneRunsResponse, error)
}

// ResumeSharing implements the service.
func (m MaintenanceService) ResumeSharing(ctx context.Context, req *connect.Request[karasuv1.ResumeSharingRequest]) (*connect.Response[karasuv1.ResumeSharingResponse], error) {
	return reply(m.Resume(ctx, req.Msg.GetDryRun()))
}

// PruneRuns implements the service.
func (m MaintenanceService) PruneRuns(ctx context.Context, req *connect.Request[karasuv1.PruneRunsRequest]) (*connect.Response[karasuv1.PruneRunsResponse], error) {
	return reply(m.Prune(ctx, req.Msg))
}

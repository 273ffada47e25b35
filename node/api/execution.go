package api

import (
	"context"
	"fmt"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/importer"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// maxImportID bounds the identity of an import, in bytes.
const maxImportID = 64

// Importer is what the service asks of package importer.
type Importer interface {
	Import(ctx context.Context, in private.Import) (private.Imported, error)
	JoinSweeps(ctx context.Context, in *private.Import) (joined map[string]string, _ error)
	ImportBatch(ctx context.Context, executions []model.Execution, h naming.Hints, batch importer.Batch) (*karasuv1.ImportExecutionsResponse, error)
	// Execution takes an origin or the ID of a run.
	Execution(ctx context.Context, origin, runID string) (*karasuv1.GetExecutionResponse, error)
	// Unmatched groups the executions that are no runs and counts them.
	Unmatched(ctx context.Context) ([]*karasuv1.UnmatchedGroup, int, error)
	ApplyRules(ctx context.Context) (*karasuv1.ApplyRulesResponse, error)
	Split(ctx context.Context, job string) (*karasuv1.ApplyRulesResponse, error)
	AttachMetrics(ctx context.Context, runs []*karasuv1.RunMetrics) (updated, unchanged int, err error)
}

// ImportExecutions implements the service.
func (s *Service) ImportExecutions(ctx context.Context, req *connect.Request[karasuv1.ImportExecutionsRequest]) (*connect.Response[karasuv1.ImportExecutionsResponse], error) {
	executions := make([]model.Execution, 0, len(req.Msg.GetExecutions()))
	for i, m := range req.Msg.GetExecutions() {
		e, err := wire.ToExecution(m)
		if err != nil {
			return nil, fmt.Errorf("execution %d of %d: %w", i+1, len(req.Msg.GetExecutions()), err)
		}
		executions = append(executions, e)
	}
	h := naming.Hints{Infrastructure: req.Msg.GetHints().GetInfrastructure(), MachineType: req.Msg.GetHints().GetMachineType()}
	if len(req.Msg.GetImportId()) > maxImportID {
		return nil, Invalid("import_id is longer than %d bytes", maxImportID)
	}
	return reply(s.Importer.ImportBatch(ctx, executions, h, importer.Batch{ImportID: req.Msg.GetImportId(), Continued: req.Msg.GetContinued()}))
}

// GetExecution implements the service.
func (s *Service) GetExecution(ctx context.Context, req *connect.Request[karasuv1.GetExecutionRequest]) (*connect.Response[karasuv1.GetExecutionResponse], error) {
	return reply(s.Importer.Execution(ctx, req.Msg.GetOrigin(), req.Msg.GetRunId()))
}

// ListWorkloads implements the service.
func (s *Service) ListWorkloads(ctx context.Context, req *connect.Request[karasuv1.ListWorkloadsRequest]) (*connect.Response[karasuv1.ListWorkloadsResponse], error) {
	if req.Msg.GetUnmatched() {
		groups, n, err := s.Importer.Unmatched(ctx)
		return reply(&karasuv1.ListWorkloadsResponse{Unmatched: groups, UnmatchedExecutions: uint32(n)}, err)
	}
	workloads, err := s.Runs.Workloads(ctx)
	if err != nil {
		return nil, err
	}
	return reply(pageWorkloads(workloads, req.Msg))
}

// ApplyRules implements the service.
func (s *Service) ApplyRules(ctx context.Context, req *connect.Request[karasuv1.ApplyRulesRequest]) (*connect.Response[karasuv1.ApplyRulesResponse], error) {
	if req.Msg.GetSplit() != "" {
		return reply(s.Importer.Split(ctx, req.Msg.GetSplit()))
	}
	done, err := s.Importer.ApplyRules(ctx)
	if err != nil && ctx.Err() == nil { // mostly a mistake in config.toml
		err = connect.NewError(connect.CodeFailedPrecondition, err)
	}
	return reply(done, err)
}

// AttachMetrics implements the service.
func (s *Service) AttachMetrics(ctx context.Context, req *connect.Request[karasuv1.AttachMetricsRequest]) (*connect.Response[karasuv1.AttachMetricsResponse], error) {
	updated, unchanged, err := s.Importer.AttachMetrics(ctx, req.Msg.GetRuns())
	return reply(&karasuv1.AttachMetricsResponse{Updated: uint32(updated), Unchanged: uint32(unchanged)}, err)
}

package analyze

import (
	"context"
	"errors"

	"connectrpc.com/connect"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// AnalyzeFleet implements the AnalyzeService of the schema with [Service.Fleet].
func (s *Service) AnalyzeFleet(ctx context.Context, r *connect.Request[karasuv1.AnalyzeFleetRequest]) (*connect.Response[karasuv1.AnalyzeFleetResponse], error) {
	out, err := s.Fleet(ctx, r.Msg)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(out), nil
}

// AnalyzeJob implements the AnalyzeService of the schema with [Service.Job].
func (s *Service) AnalyzeJob(ctx context.Context, r *connect.Request[karasuv1.AnalyzeJobRequest]) (*connect.Response[karasuv1.AnalyzeJobResponse], error) {
	out, err := s.Job(ctx, r.Msg)
	if errors.Is(err, ErrUnknownJob) {
		return nil, connect.NewError(connect.CodeNotFound, err)
	}
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&karasuv1.AnalyzeJobResponse{Job: out}), nil
}

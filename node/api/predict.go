package api

import (
	"context"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/production/tuning"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Predict implements the service.
func (s *Service) Predict(ctx context.Context, req *connect.Request[karasuv1.PredictRequest]) (*connect.Response[karasuv1.PredictResponse], error) {
	out, err := s.Advisor.Predict(ctx, req.Msg)
	if err == nil {
		out.Doubts, err = s.doubtsOf(ctx, out.GetTarget().GetJob())
	}
	return reply(out, err)
}

// Sweep implements the service.
func (s *Service) Sweep(ctx context.Context, req *connect.Request[karasuv1.SweepRequest]) (*connect.Response[karasuv1.SweepResponse], error) {
	standing, err := s.standingOf(ctx, tuning.Inquiry{Workload: model.Workload{Job: model.NormalizeName(req.Msg.GetTarget().GetJob())}})
	if err != nil {
		return nil, err
	}
	out, err := s.Advisor.SweepFor(ctx, standing, req.Msg)
	if err == nil {
		out.Doubts = standing.Doubts
	}
	return reply(out, err)
}

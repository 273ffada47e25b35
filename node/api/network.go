package api

import (
	"context"

	"connectrpc.com/connect"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Peers is what the service asks about the node's peers.
type Peers interface {
	List(ctx context.Context) ([]*karasuv1.Peer, error)
	// Reset says how many peers were forgotten and taken off the greylist.
	Reset(ctx context.Context) (forgotten, pardoned int, err error)
	// CloneWarning is not empty if another daemon has the node's key.
	CloneWarning() string
}

// ListPeers implements the service.
func (s *Service) ListPeers(ctx context.Context, _ *connect.Request[karasuv1.ListPeersRequest]) (*connect.Response[karasuv1.ListPeersResponse], error) {
	peers, err := s.Peers.List(ctx)
	return reply(&karasuv1.ListPeersResponse{Peers: peers, CloneWarning: s.Peers.CloneWarning()}, err)
}

// ResetPeers implements the service.
func (s *Service) ResetPeers(ctx context.Context, _ *connect.Request[karasuv1.ResetPeersRequest]) (*connect.Response[karasuv1.ResetPeersResponse], error) {
	forgotten, pardoned, err := s.Peers.Reset(ctx)
	return reply(&karasuv1.ResetPeersResponse{Forgotten: uint32(forgotten), Pardoned: uint32(pardoned)}, err)
}

// ListTopics implements the service.
func (s *Service) ListTopics(ctx context.Context, req *connect.Request[karasuv1.ListTopicsRequest]) (*connect.Response[karasuv1.ListTopicsResponse], error) {
	topics, err := s.Topics(ctx, req.Msg.GetAll())
	out := &karasuv1.ListTopicsResponse{Topics: topics}
	if err == nil && req.Msg.GetCompareForecasts() {
		out.ForecastComparison, out.ProgramsWithoutPeers, err = s.Advisor.CompareHome(ctx)
	}
	return reply(out, err)
}

// Diagnose implements the service.
func (s *Service) Diagnose(ctx context.Context, _ *connect.Request[karasuv1.DiagnoseRequest]) (*connect.Response[karasuv1.DiagnoseResponse], error) {
	checks, err := s.Daemon.Diagnose(ctx)
	return reply(&karasuv1.DiagnoseResponse{Checks: checks}, err)
}

package api

import (
	"context"
	"errors"

	"connectrpc.com/connect"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

var errTrialsNeedRead = errors.New("a token that runs trials needs the scopes read and report")

// TrialService keeps the trials of another TrialService from tokens that may not list runs. Such a token runs
// production jobs, so it can read what their sizes mean, but it cannot change that.
type TrialService struct {
	Director karasuv1connect.TrialServiceHandler
	// Main adds the doubts to a search.
	Main *Service
}

// GetLogbook implements the service.
func (s TrialService) GetLogbook(ctx context.Context, req *connect.Request[karasuv1.GetLogbookRequest]) (*connect.Response[karasuv1.GetLogbookResponse], error) {
	res, err := s.Director.GetLogbook(ctx, req)
	mayChange := mayListRuns(ctx) && mayCall(ctx, karasuv1connect.TrialServiceSaveSetupProcedure)
	if err != nil || mayChange {
		return res, err
	}
	// These documents have hashes of command lines, which could confirm a guess.
	logbook := res.Msg.GetLogbook()
	if setup := logbook.GetSetup(); setup != nil {
		setup.MeasuredCommand = nil
	}
	for _, trial := range logbook.GetTrials() {
		trial.Details = nil
	}
	if mayListRuns(ctx) {
		return res, nil
	}
	return connect.NewResponse(&karasuv1.GetLogbookResponse{Logbook: &karasuv1.Logbook{Setup: logbook.GetSetup()}}), nil
}

// SaveSetup implements the service.
func (s TrialService) SaveSetup(ctx context.Context, req *connect.Request[karasuv1.SaveSetupRequest]) (*connect.Response[karasuv1.SaveSetupResponse], error) {
	return forReaders(ctx, req, s.Director.SaveSetup)
}

// ReviewTrials implements the service.
func (s TrialService) ReviewTrials(ctx context.Context, req *connect.Request[karasuv1.ReviewTrialsRequest]) (*connect.Response[karasuv1.ReviewTrialsResponse], error) {
	res, err := forReaders(ctx, req, s.Director.ReviewTrials)
	if err != nil {
		return nil, err
	}
	return reply(res.Msg, s.Main.addDoubts(ctx, res.Msg.GetState()))
}

// ClaimTrial implements the service.
func (s TrialService) ClaimTrial(ctx context.Context, req *connect.Request[karasuv1.ClaimTrialRequest]) (*connect.Response[karasuv1.ClaimTrialResponse], error) {
	return forReaders(ctx, req, s.Director.ClaimTrial)
}

// SaveTrial implements the service.
func (s TrialService) SaveTrial(ctx context.Context, req *connect.Request[karasuv1.SaveTrialRequest]) (*connect.Response[karasuv1.SaveTrialResponse], error) {
	return forReaders(ctx, req, s.Director.SaveTrial)
}

// EndTrials implements the service.
func (s TrialService) EndTrials(ctx context.Context, req *connect.Request[karasuv1.EndTrialsRequest]) (*connect.Response[karasuv1.EndTrialsResponse], error) {
	return forReaders(ctx, req, s.Director.EndTrials)
}

func forReaders[Req, Res any](ctx context.Context, req *Req, method func(context.Context, *Req) (*Res, error)) (*Res, error) {
	if !mayListRuns(ctx) {
		return nil, connect.NewError(connect.CodePermissionDenied, errTrialsNeedRead)
	}
	return method(ctx, req)
}

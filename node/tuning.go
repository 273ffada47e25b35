package node

import (
	"context"
	"errors"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/api/sharing"
	"github.com/karasu-project/karasu/node/production/tuning"
	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// spoolInterval is how often the daemon collects the reports that wrappers left in its home.
const spoolInterval = time.Minute

// tuningLoop keeps tuned jobs up to date with imports and undelivered reports.
func (a *App) tuningLoop(ctx context.Context) {
	a.run(ctx, func(ctx context.Context) {
		a.tuning.Run(ctx, func(err error) { a.complain(ctx, "update tuned jobs", err) })
	})
	for spool := wrapper.NewSpool(a.home.DataDir, ""); ctx.Err() == nil; {
		end := a.watchdog.Begin("collecting run reports", "")
		_, err := spool.Flush(ctx, spoolReceiver{a.tuning})
		end()
		a.complain(ctx, "collect run reports", err)
		select {
		case <-ctx.Done():
		case <-time.After(spoolInterval):
		}
	}
}

// spoolReceiver marks invalid reports as the API does, so that the spool sets them aside.
type spoolReceiver struct{ *tuning.Service }

func (s spoolReceiver) FinishRun(ctx context.Context, r *connect.Request[karasuv1.FinishRunRequest]) (*connect.Response[karasuv1.FinishRunResponse], error) {
	res, err := s.Service.FinishRun(ctx, r)
	if errors.Is(err, model.ErrInvalid) || errors.Is(err, catalog.ErrUnknownMachineType) || errors.Is(err, catalog.ErrUnknownInfrastructure) {
		err = connect.NewError(connect.CodeInvalidArgument, err)
	}
	return res, err
}

// tuneHandler copies operators' changes into the home's spool, for runs while the daemon is down.
type tuneHandler struct {
	*tuning.Service
	app *App
}

func (h tuneHandler) UpdateTuning(ctx context.Context, r *connect.Request[karasuv1.UpdateTuningRequest]) (*connect.Response[karasuv1.UpdateTuningResponse], error) {
	res, err := h.Service.UpdateTuning(ctx, r)
	if err == nil {
		h.app.complain(ctx, "save a tuning control for offline runs", wrapper.NewSpool(h.app.home.DataDir, "").Overrule(r.Msg, res.Msg.GetTuning()))
	}
	return res, err
}

// reviewHandler lets tuning follow an owner's decision on a job's doubts at once.
type reviewHandler struct {
	*sharing.Service
	tuning *tuning.Service
}

func (h reviewHandler) ConfirmRuns(ctx context.Context, r *connect.Request[karasuv1.ConfirmRunsRequest]) (*connect.Response[karasuv1.ConfirmRunsResponse], error) {
	res, err := h.Service.ConfirmRuns(ctx, r)
	if err != nil {
		return nil, err
	}
	return res, h.tuning.Reconsider(ctx, r.Msg.GetJob())
}

func (h reviewHandler) ApproveJobs(ctx context.Context, r *connect.Request[karasuv1.ApproveJobsRequest]) (*connect.Response[karasuv1.ApproveJobsResponse], error) {
	res, err := h.Service.ApproveJobs(ctx, r)
	if err != nil {
		return nil, err
	}
	return res, h.tuning.Reconsider(ctx, r.Msg.GetJobs()...)
}

package node

import (
	"cmp"
	"context"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// pruneInterval is the time between applications of retention.max_age. The first comes after
// pruneDelay, which leaves time for a dry run.
const pruneDelay, pruneInterval = time.Hour, 24 * time.Hour

// maintenance implements MaintenanceService.
type maintenance struct{ app *App }

func (m maintenance) ResumeSharing(ctx context.Context, req *connect.Request[karasuv1.ResumeSharingRequest]) (*connect.Response[karasuv1.ResumeSharingResponse], error) {
	out, err := m.app.ResumeSharing(ctx, req.Msg.GetDryRun())
	return connect.NewResponse(out), err
}

func (m maintenance) PruneRuns(ctx context.Context, req *connect.Request[karasuv1.PruneRunsRequest]) (*connect.Response[karasuv1.PruneRunsResponse], error) {
	out, err := m.app.prune(ctx, req.Msg)
	return connect.NewResponse(out), err
}

func (a *App) prune(ctx context.Context, req *karasuv1.PruneRunsRequest) (*karasuv1.PruneRunsResponse, error) {
	seconds := cmp.Or(req.GetMaxAgeSeconds(), time.Duration(a.config.Retention.MaxAge).Seconds())
	if !(seconds >= config.MinRetention.Seconds()) {
		return nil, api.Invalid("give a maximum age of at least 100d, with --older-than or as retention.max_age in config.toml")
	}
	cutoff := time.Unix(int64(max(0, float64(time.Now().Unix())-seconds)), 0)
	return jobs.Prune(ctx, a.private, cutoff, config.MinRetention, func(ids []string) (err error) {
		if !req.GetDryRun() {
			_, _, err = a.advisor.DeleteRuns(ctx, ids)
		}
		return err
	})
}

func (a *App) pruneLoop(ctx context.Context) {
	for wait := pruneDelay; a.config.Retention.MaxAge > 0; wait = pruneInterval {
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
		end := a.watchdog.Begin("pruning old runs", "")
		done, err := a.prune(ctx, nil)
		end()
		if a.complain(ctx, "retention", err); err == nil {
			a.logger.InfoContext(ctx, "pruned old runs", "jobs", len(done.GetRuns()), "unmatched", done.GetUnmatchedExecutions(), "kept", done.GetKept())
		}
	}
}

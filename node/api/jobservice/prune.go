package jobservice

import (
	"cmp"
	"context"
	"time"

	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/base/watchdog"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// pruneInterval is the time between applications of retention.max_age. The first comes after
// pruneDelay, which leaves time for a dry run.
const pruneDelay, pruneInterval = time.Hour, 24 * time.Hour

// Prune deletes the runs that are older than a request, or else MaxAge, allows.
func (s *Runs) Prune(ctx context.Context, req *karasuv1.PruneRunsRequest) (*karasuv1.PruneRunsResponse, error) {
	seconds := cmp.Or(req.GetMaxAgeSeconds(), s.MaxAge.Seconds())
	if !(seconds >= config.MinRetention.Seconds()) {
		return nil, api.Invalid("give a maximum age of at least 100d, with --older-than or as retention.max_age in config.toml")
	}
	cutoff := time.Unix(int64(max(0, float64(time.Now().Unix())-seconds)), 0)
	return jobs.Prune(ctx, s.DB, cutoff, config.MinRetention, func(ids []string) (err error) {
		if !req.GetDryRun() {
			_, _, err = s.Advisor.DeleteRuns(ctx, ids)
		}
		return err
	})
}

// PruneLoop applies MaxAge every day, until the context ends.
func (s *Runs) PruneLoop(ctx context.Context) {
	for wait := pruneDelay; s.MaxAge > 0; wait = pruneInterval {
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
		end := watchdog.Begin(ctx, "pruning old runs", "")
		done, err := s.Prune(ctx, nil)
		end()
		if watchdog.Complain(ctx, s.Logger, "retention", err); err == nil {
			s.Logger.InfoContext(ctx, "pruned old runs", "jobs", len(done.GetRuns()), "unmatched", done.GetUnmatchedExecutions(), "kept", done.GetKept())
		}
	}
}

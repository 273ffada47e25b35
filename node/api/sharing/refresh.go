package sharing

import (
	"context"
	"errors"
	"runtime/debug"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/base/watchdog"
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// shareDelay gathers changes of the private runs that come close together, such
	// as the batches of one import, into one refresh of what is shared.
	shareDelay = 300 * time.Millisecond
	// maxShareDelay bounds that wait while changes keep coming.
	maxShareDelay = 15 * time.Second
	// importDelay and maxImportDelay replace those once importedRuns have arrived. The batches of so large an import
	// can be further apart, and a refresh between two of them would fit most jobs in vain.
	importDelay    = 1500 * time.Millisecond
	maxImportDelay = 2 * time.Minute
	importedRuns   = 500
	// largeRefresh is the number of published records that indicates an import.
	largeRefresh = 16
	// renewInterval is how often unchanged records are looked at for their age.
	renewInterval = time.Hour
	// shareRetry is how soon a failed refresh is tried again; each further failure
	// doubles it, up to renewInterval.
	shareRetry = 30 * time.Second
)

var errPaused = errors.New("nothing is published while the home leaves a network; see karasu status")

// Run keeps what is shared in step with the private runs.
func (s *Service) Run(ctx context.Context) {
	changed, unsubscribe := s.private.Subscribe()
	defer unsubscribe()
	renew := time.NewTicker(renewInterval)
	defer renew.Stop()
	for failures, trigger := 0, share.Review; ; {
		var batch <-chan time.Time // set first, in case the refresh runs past it
		if p := s.publisher.Policy; p.BatchInterval > 0 {
			batch = time.After(time.Until(p.NextBatch(time.Now())))
		}
		runsBefore, _ := s.private.CountRuns(ctx) // a wrong count only changes a delay
		end := watchdog.Begin(ctx, "publishing", "")
		_, err := s.refresh(ctx, trigger)
		end()
		if err != nil && ctx.Err() == nil && !errors.Is(err, errRunsChanged) && !errors.Is(err, errPaused) {
			s.logger.ErrorContext(ctx, "background work failed", "work", "share", "error", err)
		}
		var retry <-chan time.Time
		if failures++; err == nil {
			failures = 0
		} else {
			retry = time.After(retryDelay(failures))
		}
		trigger = share.Review
		select {
		case <-ctx.Done():
			return
		case <-renew.C:
		case <-batch:
		case <-retry:
		case <-s.reshare:
		case <-changed:
			trigger = share.RunsChanged
			if !s.awaitQuiet(ctx, changed, runsBefore) {
				return
			}
		}
	}
}

// awaitQuiet waits until changes pause, so that a workload is first published with all runs
// of an import. It reports false if the context ends first.
func (s *Service) awaitQuiet(ctx context.Context, changed <-chan struct{}, runsBefore int) bool {
	for began := time.Now(); ; {
		pause, limit := shareDelay, maxShareDelay
		if runs, err := s.private.CountRuns(ctx); err == nil && runs-runsBefore >= importedRuns {
			pause, limit = importDelay, maxImportDelay
		}
		remaining := limit - time.Since(began)
		if remaining <= 0 {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		case <-time.After(min(pause, remaining)):
			return true
		}
	}
}

// PublishPending publishes the revisions that are waiting for the next batch. It implements
// karasuv1connect.PublicationServiceHandler.
func (s *Service) PublishPending(ctx context.Context, _ *connect.Request[karasuv1.PublishPendingRequest]) (*connect.Response[karasuv1.PublishPendingResponse], error) {
	if s.hold.Active() {
		return nil, membership.ErrHeld
	}
	done, err := s.refresh(ctx, share.Flush)
	if err != nil {
		s.RefreshSoon()
		return nil, err
	}
	return connect.NewResponse(&karasuv1.PublishPendingResponse{Shared: uint32(done.Shared), Withdrawn: uint32(done.Withdrawn)}), nil
}

// PublishDue publishes what the background work is about to, such as a job that was just imported. Revisions still
// wait for their batch.
func (s *Service) PublishDue(ctx context.Context) error {
	_, err := s.refresh(ctx, share.Review)
	if errors.Is(err, errRunsChanged) { // the background work follows an import that is still running
		return nil
	}
	return err
}

// PublishJob implements the ReviewService.
func (s *Service) PublishJob(ctx context.Context, req *connect.Request[karasuv1.PublishJobRequest]) (*connect.Response[karasuv1.PublishJobResponse], error) {
	job := model.NormalizeName(req.Msg.GetJob())
	if job == "" {
		return nil, api.Invalid("name the job to publish")
	}
	if s.hold.Active() {
		return nil, membership.ErrHeld
	}
	s.publisher.Expedite(job)
	if _, err := s.refresh(ctx, share.Review); err != nil {
		s.RefreshSoon()
		return nil, err
	}
	whole, err := s.isWhollyPublished(ctx, job)
	if err != nil {
		return nil, err
	}
	if whole { // there is no reason to look for, which takes a preview of all jobs
		return connect.NewResponse(&karasuv1.PublishJobResponse{State: statePublished}), nil
	}
	list, err := s.ListJobSharing(ctx, connect.NewRequest(&karasuv1.ListJobSharingRequest{Job: job}))
	if err != nil {
		return nil, err
	}
	result := list.Msg.GetJobs()[0]
	return connect.NewResponse(&karasuv1.PublishJobResponse{State: result.GetState(), Reasons: result.GetReasons()}), nil
}

// PublishSoon is [Service.PublishJob] in the background.
func (s *Service) PublishSoon(job string) {
	s.publisher.Expedite(job)
	s.RefreshSoon()
}

// retryDelay is how long to wait after so many failures in a row.
func retryDelay(failures int) time.Duration {
	return min(shareRetry<<min(failures-1, 16), renewInterval)
}

func (s *Service) refresh(ctx context.Context, trigger share.Trigger) (share.Refreshed, error) {
	s.refreshing.Lock()
	defer s.refreshing.Unlock()
	return s.refreshLocked(ctx, trigger)
}

// refreshLocked reads and publishes while the caller holds the lock: with two at once, the
// one that read first could publish last.
func (s *Service) refreshLocked(ctx context.Context, trigger share.Trigger) (share.Refreshed, error) {
	done, err := s.refreshOnce(ctx, trigger)
	if errors.Is(err, errForgottenRetraction) {
		before := done
		done, err = s.refreshOnce(ctx, trigger)
		done.Shared, done.Withdrawn = done.Shared+before.Shared, done.Withdrawn+before.Withdrawn
	}
	return done, err
}

func (s *Service) refreshOnce(ctx context.Context, trigger share.Trigger) (share.Refreshed, error) {
	if err := s.retractAgain(ctx); err != nil {
		return share.Refreshed{}, err
	}
	if err := s.private.FinishSizes(ctx); err != nil { // such a job is withheld, and the others go on
		s.logger.WarnContext(ctx, "complete the change of a job's unit", "error", err)
	}
	source, err := s.reloadSource(ctx)
	if err != nil || s.hold.Active() {
		return share.Refreshed{}, err
	}
	done, err := s.update(ctx, source, trigger)
	// The decisions go first, because an approval without its runs would never end.
	forgetErr := s.forgetDecisions(ctx, source.findings)
	if forgetErr == nil {
		forgetErr = s.forgetApprovedRuns(ctx, source.stored)
	}
	err = errors.Join(err, forgetErr, s.holds.keepOnly(ctx, source.stored))
	if done != (share.Refreshed{}) {
		s.logger.InfoContext(ctx, "share", "shared", done.Shared, "withdrawn", done.Withdrawn)
	}
	if done.Shared >= largeRefresh {
		// Imports leave much garbage behind, which a daemon at rest would hold on to.
		debug.FreeOSMemory()
	}
	return done, err
}

// update signs and publishes what has changed. A personal home signs nothing until it has a name.
func (s *Service) update(ctx context.Context, source *runSource, trigger share.Trigger) (share.Refreshed, error) {
	if s.unnamed {
		return share.Refreshed{}, nil
	}
	if s.paused {
		return share.Refreshed{}, connect.NewError(connect.CodeFailedPrecondition, errPaused)
	}
	return s.publisher.Update(ctx, source, trigger)
}

// reloadSource returns the source, and gives up the recovered studies that it outdates. The caller holds s.refreshing.
func (s *Service) reloadSource(ctx context.Context) (*runSource, error) {
	source, err := s.source(ctx, supposition{})
	if err != nil {
		return nil, err
	}
	if err := s.reviewRecovered(source); err != nil {
		return nil, err
	}
	isOutdated := func(w share.Withheld) bool { return w.Reason == reasonRecovered && !s.isRecovered(w.Workload) }
	if slices.ContainsFunc(source.withheld, isOutdated) {
		return s.source(ctx, supposition{})
	}
	return source, nil
}

// Pause waits for a running update, and then stops or resumes all changes of the published records.
func (s *Service) Pause(paused bool) {
	s.refreshing.Lock()
	defer s.refreshing.Unlock()
	s.paused = paused
	if !paused {
		s.RefreshSoon()
	}
}

// RefreshSoon has what is shared looked at soon.
func (s *Service) RefreshSoon() {
	select {
	case s.reshare <- struct{}{}:
	default: // it is asked for already
	}
}

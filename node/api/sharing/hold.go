package sharing

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"sync/atomic"

	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Hold stops all sending after a restore, and in a second history under the same key. Either lacks
// removals and retractions, and no peer can prove that it has them all, so only the operator ends the hold.
// It is safe for concurrent use.
type Hold struct {
	file   string
	active atomic.Bool
}

// OpenHold returns a hold that is active if the file exists.
func OpenHold(file string) *Hold {
	h := &Hold{file: file}
	_, err := os.Stat(file)
	h.active.Store(!errors.Is(err, fs.ErrNotExist))
	return h
}

// Begin starts the hold, with a warning that explains it to the user.
func (h *Hold) Begin(warning string) error {
	h.active.Store(true)
	return statefile.Write(h.file, []byte(warning))
}

// Warning returns what [Hold.Begin] was given, or "".
func (h *Hold) Warning() string {
	text, _ := os.ReadFile(h.file) // there is none without a hold
	return string(text)
}

// Active reports whether sharing is on hold.
func (h *Hold) Active() bool { return h.active.Load() }

// Resume recovers retractions and describes what is shared. Unless it is a dry run, it then ends
// the hold, after updating the stored records so that no retracted one is sent.
func (s *Service) Resume(ctx context.Context, dryRun bool) (*karasuv1.ResumeSharingResponse, error) {
	s.refreshing.Lock()
	defer s.refreshing.Unlock()
	if _, err := s.recoverRetractions(ctx, s.withdrawnSlots()); err != nil {
		return nil, err
	}
	source, sourceErr := s.reloadSource(ctx)
	retracted, retractedErr := s.private.Retracted(ctx)
	approved, err := s.private.Approvals(ctx)
	if err := errors.Join(sourceErr, retractedErr, err); err != nil {
		return nil, err
	}
	jobs := make(map[string]bool)
	for _, w := range source.workloads {
		if s.publisher.Policy.ModeFor(w.Workload.Topic()) != share.Off {
			jobs[w.Workload.Job] = true
		}
	}
	out := &karasuv1.ResumeSharingResponse{
		WasHeld: true, Jobs: slices.Sorted(maps.Keys(jobs)), FutureJobsApproved: approved.All,
		Retracted: &karasuv1.RetractShareResponse{Jobs: retracted.Jobs, Topics: retracted.Topics, RecoveredStudies: s.recoveredStudies()},
	}
	if dryRun {
		return out, nil
	}
	if _, err = s.update(ctx, source, share.Flush); err == nil {
		err = os.RemoveAll(s.hold.file)
	}
	if err != nil {
		return nil, fmt.Errorf("sharing is still paused: %w", err)
	}
	s.hold.active.Store(false)
	return out, nil
}

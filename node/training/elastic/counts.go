package elastic

import (
	"context"
	"errors"
	"maps"
	"sync"

	"github.com/karasu-project/karasu/optimizer/elastic"
)

// Counts since the service was created, but for the jobs, which are those of now.
type Counts struct {
	Running, Finished int
	// Reports and events, by what became of them; Refused are those of news that could
	// not be, or that the store did not take.
	Taken, Repeated, Late, Refused uint64
	// Decisions that changed a plan, by kind.
	Decisions map[string]uint64
}

// counters are safe for concurrent use.
type counters struct {
	mu sync.Mutex
	Counts
	// failing says that the store took nothing last.
	failing bool
}

// Counts tells what happened so far.
func (s *Service) Counts() Counts {
	s.mu.Lock()
	running, finished := len(s.stored), len(s.finished)
	s.mu.Unlock()
	s.counts.mu.Lock()
	defer s.counts.mu.Unlock()
	out := s.counts.Counts
	out.Running, out.Finished, out.Decisions = running, finished, maps.Clone(out.Decisions)
	return out
}

// news counts what became of news.
func (c *counters) news(n News, t Taken, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		c.Refused += uint64(n.Len())
		return
	}
	c.Taken += uint64(t.Taken)
	c.Repeated += uint64(t.Repeated)
	c.Late += uint64(t.Late)
}

// decided counts the decisions after a number.
func (c *counters) decided(all []elastic.Decision, after int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.Decisions == nil {
		c.Decisions = map[string]uint64{}
	}
	for _, d := range all {
		if d.Number > after {
			c.Decisions[string(d.Kind)]++
		}
	}
}

// wrote logs that the store began to fail, and that it works again: each failure is also
// the answer to somebody, of whom there may be many.
func (s *Service) wrote(ctx context.Context, err error) {
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return
	}
	s.counts.mu.Lock()
	was := s.counts.failing
	s.counts.failing = err != nil
	s.counts.mu.Unlock()
	switch {
	case err != nil && !was:
		s.Logger.ErrorContext(ctx, "training jobs cannot be stored; their reports are rejected", "error", err)
	case err == nil && was:
		s.Logger.InfoContext(ctx, "storage of training jobs has recovered")
	}
}

package ingest

import (
	"bufio"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"

	"google.golang.org/protobuf/encoding/protodelim"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/internal/spill"
	"github.com/karasu-project/karasu/store/wire"
)

// Staged is a source that has been read and validated to its end. Unlike a [Report] it keeps
// the runs in a temporary file, so a caller can reject a large source before storing any of it.
type Staged struct {
	// Runs counts distinct runs, Repeated their duplicates, and Bad the problems.
	Runs, Repeated, Bad int
	// Problems are the first [MaxShown].
	Problems []*Problem

	buffer  spill.Buffer
	omitted map[string]bool
	doubts  map[string]model.Doubt
}

// Stage reads a source and calls each for every distinct run. An error is about the source as
// a whole. The caller closes the result.
func Stage(ctx context.Context, source Source, each func(model.Run)) (*Staged, error) {
	s := &Staged{}
	if err := s.fill(ctx, source, each); err != nil {
		_ = s.Close() // its content is discarded
		return nil, err
	}
	return s, nil
}

func (s *Staged) fill(ctx context.Context, source Source, each func(model.Run)) error {
	out := bufio.NewWriter(&s.buffer)
	seen := map[[16]byte]struct{}{}
	for run, err := range source.Runs(ctx) {
		if problem, ok := errors.AsType[*Problem](err); ok {
			s.Bad++
			if len(s.Problems) < MaxShown && !problem.Repeated {
				s.Problems = append(s.Problems, problem)
			}
			continue
		}
		if err != nil {
			return err
		}
		message := wire.FromRun(run)
		var id [16]byte
		if _, err := hex.Decode(id[:], []byte(message.GetId())); err != nil {
			return fmt.Errorf("run ID: %w", err)
		}
		if _, repeated := seen[id]; repeated {
			s.Repeated++
			continue
		}
		seen[id] = struct{}{}
		s.Runs++
		each(run)
		if _, err := protodelim.MarshalTo(out, message); err != nil {
			return fmt.Errorf("staging runs: %w", err)
		}
	}
	return out.Flush()
}

// Omit removes the run with an ID from [Staged.All] and from the count. It must be one of the runs.
func (s *Staged) Omit(id string) {
	if s.omitted == nil {
		s.omitted = map[string]bool{}
	}
	if !s.omitted[id] {
		s.omitted[id] = true
		s.Runs--
	}
}

// Doubt gives the runs of some jobs a further doubt. The keys are the jobs.
func (s *Staged) Doubt(doubts map[string]model.Doubt) { s.doubts = doubts }

// All yields the distinct runs in the source's order. An error ends the sequence.
func (s *Staged) All() iter.Seq2[*karasuv1.Run, error] {
	return func(yield func(*karasuv1.Run, error) bool) {
		in := bufio.NewReader(io.NewSectionReader(&s.buffer, 0, math.MaxInt64))
		for range s.Runs + len(s.omitted) {
			run := &karasuv1.Run{}
			err := protodelim.UnmarshalFrom(in, run)
			if err == nil && s.omitted[run.GetId()] {
				continue
			}
			if doubt := s.doubts[run.GetWorkload().GetJob()]; doubt.Exists() {
				run.Doubts = wire.FromDoubts(wire.ToDoubts(run).With(doubt))
			}
			if !yield(run, err) || err != nil {
				return
			}
		}
	}
}

// Close releases the temporary file.
func (s *Staged) Close() error { return s.buffer.Close() }

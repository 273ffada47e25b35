package ingest

import (
	"bufio"
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"iter"
	"slices"

	"google.golang.org/protobuf/proto"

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
	places  []Place
	omitted map[string]bool
	doubts  map[string]model.Doubt
}

// Place is what orders a staged run.
type Place struct {
	// Job counts the source's jobs in order of appearance. Start is in Unix milliseconds, or 0.
	Job, Start int64
	Seconds    float64
	// Bytes is the size of the run's message.
	Bytes  int
	offset int64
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
	seen, jobs, offset := map[[16]byte]struct{}{}, map[string]int64{}, int64(0)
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
		encoded, err := proto.Marshal(message)
		if err == nil {
			_, err = out.Write(encoded)
		}
		if err != nil {
			return fmt.Errorf("staging runs: %w", err)
		}
		if _, isKnown := jobs[run.Workload.Job]; !isKnown {
			jobs[run.Workload.Job] = int64(len(jobs))
		}
		s.places = append(s.places, Place{jobs[run.Workload.Job], int64(message.GetStartUnixMillis()), run.RuntimeSeconds, len(encoded), offset})
		offset += int64(len(encoded))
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
func (s *Staged) All() iter.Seq2[*karasuv1.Run, error] { return s.At(s.places) }

// ByJob returns the places of all runs, in order of their jobs, starts and runtimes.
func (s *Staged) ByJob() []Place {
	return slices.SortedFunc(slices.Values(s.places), func(a, b Place) int {
		return cmp.Or(cmp.Compare(a.Job, b.Job), cmp.Compare(a.Start, b.Start), cmp.Compare(a.Seconds, b.Seconds), cmp.Compare(a.offset, b.offset))
	})
}

// At yields the runs at some places, unless they are omitted. An error ends the sequence.
func (s *Staged) At(places []Place) iter.Seq2[*karasuv1.Run, error] {
	return func(yield func(*karasuv1.Run, error) bool) {
		for _, place := range places {
			run, encoded := &karasuv1.Run{}, make([]byte, place.Bytes)
			_, err := s.buffer.ReadAt(encoded, place.offset)
			if err == nil {
				err = proto.Unmarshal(encoded, run)
			}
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

package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/wire"
)

const (
	// ExecutionBatch is the maximum number of executions per request.
	ExecutionBatch = 100
	// executionBytes bounds a request; a single execution may have up to wire.MaxExecution.
	executionBytes = 1 << 20
)

// ExecutionSender imports executions in batches. Call [ExecutionSender.Flush] at the end. It is
// not safe for concurrent use.
type ExecutionSender struct {
	Client karasuv1connect.KarasuServiceClient
	// Stored is called with the result of each execution and the label that it was added with.
	Stored func(label string, result *karasuv1.ImportedExecution)
	// Moved, if set, is called with the origin, job and topic of each earlier execution that a
	// batch moved to another job or topic.
	Moved func(result *karasuv1.ImportedExecution)

	// id identifies the import to the daemon.
	id      string
	sent    bool
	request *karasuv1.ImportExecutionsRequest
	labels  []string
	size    int
}

// Add queues an execution, and first sends the batch if that is full or has other hints.
// Dropped names what was omitted because the execution is too large.
func (s *ExecutionSender) Add(ctx context.Context, label string, e model.Execution, hints *karasuv1.ExecutionHints) (dropped []string, err error) {
	m, dropped := wire.FromExecution(e)
	n := proto.Size(m)
	if len(s.labels) >= ExecutionBatch || s.size+n > executionBytes || !proto.Equal(s.request.GetHints(), hints) {
		if err := s.Flush(ctx); err != nil {
			return nil, err
		}
	}
	if s.request == nil {
		s.id = cmp.Or(s.id, rand.Text())
		s.request = &karasuv1.ImportExecutionsRequest{Hints: hints, Continued: s.sent, ImportId: s.id}
	}
	s.request.Executions, s.labels, s.size = append(s.request.Executions, m), append(s.labels, label), s.size+n
	return dropped, nil
}

// Flush sends the queued executions. It ignores cancellation, so that the caller learns what was
// stored. After an error, part of the batch may be stored; sending it again is harmless.
func (s *ExecutionSender) Flush(ctx context.Context) error {
	if s.request == nil {
		return nil
	}
	res, err := s.Client.ImportExecutions(context.WithoutCancel(ctx), connect.NewRequest(s.request))
	if err != nil {
		return err
	}
	results := res.Msg.GetExecutions()
	if len(results) != len(s.labels) {
		return fmt.Errorf("the daemon returned %d results for %d executions", len(results), len(s.labels))
	}
	for i, m := range results {
		s.Stored(s.labels[i], m)
	}
	for _, m := range res.Msg.GetMoved() {
		if s.Moved != nil {
			s.Moved(m)
		}
	}
	s.request, s.labels, s.size, s.sent = nil, nil, 0, true
	return nil
}

package exchange

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

const (
	// gathering lets records that arrive together share a line. pause follows each report.
	gathering, pause = time.Second, 9 * time.Second
	// maxNamed is the number of organisations that get a line of their own in one report.
	maxNamed = 10
)

// ArrivalLog logs which organisations' records a node receives. However much peers send, it writes at most
// eleven lines in ten seconds, and keeps a bounded tally in between. It is safe for concurrent use.
type ArrivalLog struct {
	logger  *slog.Logger
	arrived chan struct{}

	mu    sync.Mutex
	named []*tally
	// unnamed counts the records of all further organisations.
	unnamed int
}

// tally is what one organisation has sent since the last report. Its quota bounds its topics.
type tally struct {
	id                   peer.ID
	name                 string
	records, retractions int
	topics               map[model.Topic]bool
}

// NewArrivalLog returns a log that writes nothing until it is run.
func NewArrivalLog(logger *slog.Logger) *ArrivalLog {
	return &ArrivalLog{logger: logger, arrived: make(chan struct{}, 1)}
}

// Note counts a newly stored record, unless it is about the network itself.
func (l *ArrivalLog) Note(r *commons.Record) {
	if r.Topic == commons.ControlTopic() {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	select {
	case l.arrived <- struct{}{}:
	default: // a report is already due
	}
	t := l.tallyOf(r)
	if t == nil {
		l.unnamed++
		return
	}
	t.topics[r.Topic] = true
	if r.Kind == karasuv1.RecordKind_RECORD_KIND_RETRACTION {
		t.retractions++
	} else {
		t.records++
	}
}

// tallyOf returns nil if the next report has no line left for the record's author.
func (l *ArrivalLog) tallyOf(r *commons.Record) *tally {
	if i := slices.IndexFunc(l.named, func(t *tally) bool { return t.id == r.Author }); i >= 0 {
		return l.named[i]
	}
	if len(l.named) == maxNamed {
		return nil
	}
	t := &tally{id: r.Author, name: r.Organisation, topics: map[model.Topic]bool{}}
	l.named = append(l.named, t)
	return t
}

// Run reports arrivals until ctx ends, and then reports the rest.
func (l *ArrivalLog) Run(ctx context.Context) {
	defer l.report(ctx)
	for await(ctx, l.arrived) && await(ctx, time.After(gathering)) {
		l.report(ctx)
		await(ctx, time.After(pause))
	}
}

// await reports false if ctx ends before the event.
func await[T any](ctx context.Context, event <-chan T) bool {
	select {
	case <-event:
		return true
	case <-ctx.Done():
		return false
	}
}

func (l *ArrivalLog) report(ctx context.Context) {
	l.mu.Lock()
	named, unnamed := l.named, l.unnamed
	l.named, l.unnamed = nil, 0
	l.mu.Unlock()
	for _, t := range named {
		l.logger.InfoContext(ctx, "received", "organisation", t.name, "records", t.records, "retractions", t.retractions, "topics", len(t.topics), "id", t.id.String())
	}
	if unnamed > 0 {
		l.logger.InfoContext(ctx, "received from further organisations", "records", unnamed)
	}
}

package elastic_test

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"

	service "github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/elastic"
	"github.com/karasu-project/karasu/store/private"
)

// TestNoServers: what cannot concern a job without parameter servers is refused.
func TestNoServers(t *testing.T) {
	s, c, _ := fresh(t)
	j := training("a")
	j.Mode, j.Current.Servers, j.Bounds.MaxServers = elastic.AllReduce, elastic.Group{}, 0
	start(t, s, j)
	c.minutes(1)
	_, report := s.Report(t.Context(), elastic.Report{Job: "a", Time: at(1), StepsPerSecond: 1, Workers: 1, Servers: 3})
	_, event := s.Notice(t.Context(), elastic.Event{Job: "a", Time: at(1), Kind: elastic.OutOfMemory, Role: elastic.Server})
	for _, err := range []error{report, event} {
		if !errors.Is(err, elastic.ErrInvalid) || !strings.Contains(err.Error(), "has no parameter servers") {
			t.Error(err)
		}
	}
	j.ID = "x\u202e"
	if _, err := s.Start(t.Context(), j); !errors.Is(err, elastic.ErrInvalid) {
		t.Errorf("a name that turns text around: %v", err)
	}
}

// TestCounts: what metrics are made of, and what the log says of a disk that is full.
func TestCounts(t *testing.T) {
	var log bytes.Buffer
	store, c := &failingStore{Store: nowhere{}}, &clock{begin}
	s := newService(t, service.Options{Store: store, Now: c.Now, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	start(t, s, training("a"))
	c.minutes(3)
	r := elastic.Report{Job: "a", Time: at(2), Step: 1, StepsPerSecond: 1, Workers: 1, Servers: 1}
	tell := func(r elastic.Report) { _, _ = s.Report(t.Context(), r) }
	tell(r)
	tell(r)
	r.Time = at(1)
	tell(r)
	r.Time, store.fail = at(3), private.ErrDiskFull
	tell(r)
	tell(r)
	store.fail = nil
	tell(r)
	if _, err := s.Finish(t.Context(), "a"); err != nil {
		t.Fatal(err)
	}
	want := service.Counts{Finished: 1, Taken: 2, Repeated: 1, Late: 1, Refused: 2, Decisions: map[string]uint64{"start": 1}}
	if diff := equal(want, s.Counts()); diff != "" {
		t.Error(diff)
	}
	if text := log.String(); strings.Count(text, "cannot be stored") != 1 || strings.Count(text, "has recovered") != 1 {
		t.Error(text)
	}
}

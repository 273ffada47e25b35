package api_test

import (
	"log/slog"
	"path/filepath"
	"slices"
	"testing"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/api"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestRequestsAreTrackedAndStreamsAreNot(t *testing.T) {
	events := make(chan string, 4)
	socket := filepath.Join(t.TempDir(), "s")
	s := api.NewServer(&api.Service{Daemon: fakeNode{}, Importer: fakeNode{}}, api.Options{
		Socket: socket, Logger: slog.New(slog.DiscardHandler),
		Track: func(procedure, _ string) func() {
			events <- "begin " + procedure
			return func() { events <- "end " + procedure }
		},
	})
	if err := s.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	daemon := unixClient(socket)
	if _, err := daemon.Status(t.Context(), connect.NewRequest(&karasuv1.StatusRequest{})); err != nil {
		t.Error(err)
	}
	if _, err := read(daemon.Backup(t.Context(), connect.NewRequest(&karasuv1.BackupRequest{}))); err != nil {
		t.Error(err)
	}
	if err := s.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	close(events)
	var got []string
	for event := range events {
		got = append(got, event)
	}
	if want := []string{"begin Status", "end Status"}; !slices.Equal(got, want) {
		t.Errorf("tracked %q, want %q", got, want)
	}
}

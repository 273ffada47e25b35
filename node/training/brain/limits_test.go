package brain_test

import (
	"net/http"
	"testing"
	"time"

	"connectrpc.com/connect"

	brainv1 "github.com/karasu-project/karasu/proto/brain"
	"github.com/karasu-project/karasu/proto/brain/brainconnect"
)

// encodings notes how answers come.
type encodings struct {
	http.RoundTripper
	seen []string
}

func (e *encodings) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := e.RoundTripper.RoundTrip(r)
	if err == nil {
		e.seen = append(e.seen, response.Header.Get("Grpc-Encoding"))
	}
	return response, err
}

// TestAnswersAreNotCompressed: they are small, although the client takes gzip.
func TestAnswersAreNotCompressed(t *testing.T) {
	d := newDaemon(t)
	address, transport := d.serve(t)
	seen := &encodings{RoundTripper: transport}
	client := brainconnect.NewBrainClient(&http.Client{Transport: seen}, "http://"+address, connect.WithGRPC())
	for range 3 {
		if _, err := client.GetJobMetrics(t.Context(), connect.NewRequest(&brainv1.JobMetricsRequest{JobUuid: "nobody"})); err != nil {
			t.Fatal(err)
		}
	}
	for _, encoding := range seen.seen {
		if encoding != "" && encoding != "identity" {
			t.Errorf("an answer was compressed with %q", encoding)
		}
	}
	if len(seen.seen) != 3 {
		t.Errorf("%d answers", len(seen.seen))
	}
}

// TestRoom: masters get no more than their room; jobs that fell silent make some, however often
// they reported.
func TestRoom(t *testing.T) {
	d := newDaemon(t)
	d.brain.Room = 2
	client := d.dial(t)
	tell := func(id string) error {
		d.set(d.clock().Add(time.Second))
		_, err := client.PersistMetrics(t.Context(), connect.NewRequest(runtimeOf(id, d.clock(), int64(d.clock().Minute()), 1, 1, 1, 4)))
		return err
	}
	for _, id := range []string{"a", "b", "a", "b"} {
		if err := tell(id); err != nil {
			t.Fatal(err)
		}
	}
	if err := tell("c"); connect.CodeOf(err) != connect.CodeResourceExhausted {
		t.Errorf("a third one: %v", err)
	}
	d.set(d.clock().Add(50 * time.Minute))
	if err := tell("b"); err != nil {
		t.Error(err)
	}
	d.set(d.clock().Add(11 * time.Minute))
	if err := tell("c"); err != nil {
		t.Errorf("after an hour: %v", err)
	}
	var left []string
	for _, j := range d.jobs.Jobs() {
		left = append(left, j.Job.ID)
	}
	if len(left) != 2 || left[0] != "b" || left[1] != "c" {
		t.Errorf("%q are left", left)
	}
}

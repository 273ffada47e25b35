package web_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/node/client"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/wire"
)

func TestAJobsPageShowsItsVersions(t *testing.T) {
	d := newDaemon(t, "acme")
	runs := daily("orders", 0, 10, 600)
	d.store(t, runs)
	user, changes := login(t, d.Server), client.Service(d.conn, karasuv1connect.NewJobServiceClient)
	if _, body := user.fetch(t, "job?name=orders", ""); strings.Contains(body, `id="versions"`) {
		t.Error("a job with one version lists it")
	}
	// The second of these has no run yet.
	for i, since := range []float64{wire.FromTime(runs[6].Start), 0} {
		call(t, changes.UpdateJob, &karasuv1.UpdateJobRequest{Job: "orders", NewVersion: true, SinceUnixMillis: since})
		want := fmt.Sprintf(`%d <span class="badge primary">current`, i+2)
		if _, body := user.fetch(t, "job?name=orders", ""); !strings.Contains(body, want) {
			t.Errorf("the page lacks %s:\n%s", want, body)
		}
	}
}

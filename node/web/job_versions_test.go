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

// Dated runs with input sizes answer together whatever their dataset, but a version of one dataset leaves the other alone.
func TestInterleavedDatasetsKeepTheirOwnVersions(t *testing.T) {
	d, runs := newDaemon(t, "acme"), daily("orders", 0, 12, 600)
	for i := range runs {
		runs[i].Workload.Dataset = []string{"east", "west"}[i%2]
	}
	d.store(t, runs)
	changes := client.Service(d.conn, karasuv1connect.NewJobServiceClient)
	for _, first := range []int{4, 7, 10} {
		selected := &karasuv1.JobLabels{Dataset: runs[first].Workload.Dataset}
		call(t, changes.UpdateJob, &karasuv1.UpdateJobRequest{Job: "orders", Workload: selected, NewVersion: true, SinceUnixMillis: wire.FromTime(runs[first].Start)})
	}
	table := login(t, d.Server).text(t, "job?name=orders", `id="versions"`, "</section>")
	for _, row := range []string{
		`"west" 2 current 2025-03-08 3 `, `"west" 1 - 3`,
		`"east" 3 current 2025-03-11 1 `, `"east" 2 2025-03-05 3 `, `"east" 1 - 2`,
	} {
		if !strings.Contains(table, row) {
			t.Errorf("the page lacks %s: %s", row, table)
		}
	}
}

package web_test

import (
	"fmt"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/client"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

func TestBrowserShowsWhatPeersAreWorth(t *testing.T) {
	b, d := startBrowser(t), newClusterDaemon(t)
	const topic = "campus/mpi/gromacs"
	d.join(t, member{name: "north", topic: topic, nodes: allNodes}, member{name: "south", topic: topic, nodes: allNodes}, member{name: "west", topic: topic, nodes: allNodes})
	own := func(i int, topic string) []model.Run {
		return member{name: fmt.Sprint("job", i), topic: topic, nodes: allNodes[:5]}.runs(t)
	}
	for i := range 4 {
		d.store(t, own(i, topic))
	}
	d.store(t, own(9, "campus/mpi/wrf"))
	d.visit(b, "network")
	b.see("#worth", "No peer has records of 1 program that you run: mpi/wrf.")
	b.lacks("#worth", "forecasts")
	d.visit(b, "topic?name=gromacs")
	b.see(".worth", "For 4 of your mpi/gromacs jobs", "with peers")
	b.see("#curves", "includes the private runs of 4 workloads of yours")

	workload := &karasuv1.Workload{Job: "study", Infrastructure: "campus", Framework: "mpi", Algorithm: "gromacs"}
	state := call(t, d.api.StartSearch, &karasuv1.StartSearchRequest{Settings: &karasuv1.SearchSettings{
		Workload: workload, MachineTypes: []string{"standard"}, ScaleOuts: []uint32{1, 2, 4, 8, 16, 32}, MinEfficiency: 0.7,
	}}).GetState()
	for range 10 {
		if size := state.GetNext().GetPrediction().GetConfiguration(); !state.GetNext().GetStop() {
			seconds := 1000 * (0.04 + 1/float64(size.GetScaleOut()))
			state = call(t, d.api.ReportRun, &karasuv1.ReportRunRequest{Job: "study", Configuration: size, RuntimeSeconds: seconds, Outcome: karasuv1.Outcome_OUTCOME_OK}).GetState()
		}
	}
	d.visit(b, "search?name=study")
	b.see("#worth", "From this job's first size alone", "with peers")
	b.see(".scaling .legend", "Peers", "Your runs")
	b.see("#measured", "north")
	b.inspect("study-with-peers")

	call(t, client.Service(d.conn, karasuv1connect.NewEvidenceServiceClient).Ignore, &karasuv1.IgnoreRequest{Organisation: "west"})
	d.visit(b, "network")
	b.see("#worth", "For 5 of your jobs", "Peers did better for")
	if marked := b.eval(`[...document.querySelectorAll('#peers tr')].filter(r => r.innerText.includes('ignored')).map(r => r.cells[0].innerText).join()`); marked != "west" {
		t.Errorf("the peers %q are marked as ignored", marked)
	}
	b.inspect("network-worth")
}

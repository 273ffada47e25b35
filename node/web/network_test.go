package web_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/web"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

func TestNetworkPageTotalsWhatPeersChanged(t *testing.T) {
	d := newDaemon(t, "acme")
	d.store(t, daily("orders", 0, 5, 900))
	d.addPeer(t)
	var answer *karasuv1.BeginRunResponse
	var status bytes.Buffer
	for i := range 2 {
		status.Reset()
		if i > 0 {
			report.PrintTuning(&status, call(t, d.tune.GetTuning, &karasuv1.GetTuningRequest{Job: "orders"}).GetTuning())
		}
		begin := &karasuv1.BeginRunRequest{RunId: fmt.Sprint(i), Job: "orders", InputBytes: 100e9}
		answer = call(t, d.tune.BeginRun, begin)
		call(t, d.tune.FinishRun, &karasuv1.FinishRunRequest{Run: begin, Result: karasuv1.RunResult_RUN_RESULT_SUCCEEDED, RuntimeSeconds: 900 + 100*float64(i)})
	}
	text := answer.GetPeers().GetText()
	if answer.GetPeers().GetJoined() != report.Configuration(answer.GetConfiguration()) || !strings.Contains(status.String(), text) {
		t.Fatalf("%v\n%s", answer, &status)
	}
	const want = "Peers changed 1 tuning decision. Of 1 trial among them, 1 cost less than the baseline and 0 failed or ran late."
	s := login(t, serve(t, web.Daemon{Name: "acme", Conn: d.conn}))
	for _, page := range []string{"network", "job?name=orders"} {
		if _, body := s.fetch(t, page, ""); !strings.Contains(body, want) {
			t.Errorf("%s:\n%s", page, body)
		}
	}
}

func TestAskingAboutAnUnpublishedTopicRaisesNoWarning(t *testing.T) {
	d := newDaemon(t, "acme")
	user := login(t, d.Server)
	const warning = "have no connected peer"
	asked := &karasuv1.Workload{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "kmeans"}
	call(t, d.api.Recommend, &karasuv1.RecommendRequest{Settings: &karasuv1.SearchSettings{Workload: asked}})
	if _, body := user.fetch(t, "network", ""); strings.Contains(body, warning) {
		t.Errorf("a topic without records raised a warning:\n%s", body)
	}
	d.store(t, scalingJob("orders"))
	call(t, client.Service(d.conn, karasuv1connect.NewPublicationServiceClient).PublishPending, &karasuv1.PublishPendingRequest{})
	if _, body := user.fetch(t, "network", ""); !strings.Contains(body, "1 of 1 "+warning) {
		t.Errorf("a topic with records and without peers raised no warning:\n%s", body)
	}
}

func TestNetworkPageCountsWarmStarts(t *testing.T) {
	d := newDaemon(t, "acme")
	d.join(t, member{name: "north", topic: "aws-ec2/spark/kmeans", nodes: allNodes})
	for job, sizes := range map[string][]uint32{"moved": {1, 2, 4, 8, 16, 32}, "fixed": {8}} {
		call(t, d.api.StartSearch, &karasuv1.StartSearchRequest{Settings: &karasuv1.SearchSettings{
			Workload:     &karasuv1.Workload{Job: job, Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "kmeans"},
			MachineTypes: []string{"m5.xlarge"}, ScaleOuts: sizes,
		}})
	}
	user := login(t, d.Server)
	for _, want := range []struct{ page, text string }{
		{"network", "Peers moved the first trial of 1 search."},
		{"network", "fixed</a>: Based on"},
		{"search?name=moved", "The records of north moved the first trial"},
	} {
		if _, body := user.fetch(t, want.page, ""); !strings.Contains(body, want.text) {
			t.Errorf("%s lacks %q:\n%s", want.page, want.text, body)
		}
	}
}

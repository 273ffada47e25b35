package elastic_test

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/testing/protocmp"

	service "github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/elastic"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// TestDoorsAgree: what one door answers, the other takes, and both mean the same.
func TestDoorsAgree(t *testing.T) {
	s, c, _ := fresh(t)
	h := service.Handler(s)
	shown := protojson.MarshalOptions{UseProtoNames: true, EmitUnpopulated: true}
	told := func(m proto.Message) string {
		t.Helper()
		raw, err := shown.Marshal(m)
		if err != nil {
			t.Fatal(err)
		}
		return string(raw)
	}
	answered := func(answer string, into proto.Message) {
		t.Helper()
		if err := protojson.Unmarshal([]byte(answer), into); err != nil {
			t.Fatalf("%v: %s", err, answer)
		}
	}

	job := training("a")
	job.Current.Pods = map[string]elastic.Resources{"A-ps-0": {CPU: 2}}
	code, answer := ask(h, "POST", "/jobs", told(service.FromJob(job)))
	if code != 200 {
		t.Fatal(code, answer)
	}
	var got karasuv1.ElasticDecision
	answered(answer, &got)
	state, err := s.Job("a")
	if err != nil {
		t.Fatal(err)
	}
	if diff := equal(job, state.Job); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff(service.FromDecision(state.LastDecision), &got, protocmp.Transform()); diff != "" {
		t.Error(diff)
	}

	c.minutes(1)
	report := elastic.Report{
		Job: "a", Time: at(1), Step: 5_000_000, StepsPerSecond: 2.5, Samples: 1e6, Workers: 1, Servers: 1,
		Pods: []elastic.PodUsage{{Name: "w", Role: elastic.Worker, CPU: 1, CPULimit: 2, Memory: 3e9, MemoryLimit: 8e9, StepSeconds: .5}},
	}
	if code, answer := ask(h, "POST", "/report", told(service.FromReport(report))); code != 200 {
		t.Fatal(code, answer)
	}
	event := elastic.Event{Job: "a", Time: at(1), Kind: elastic.OutOfMemory, Role: elastic.Worker, Pod: "w", Memory: 8 * gib}
	if code, answer := ask(h, "POST", "/report", told(service.FromEvent(event))); code != 200 {
		t.Fatal(code, answer)
	}
	if state, err = s.Job("a"); err != nil || len(state.Events) != 1 || state.Last.Step != 5_000_000 {
		t.Fatalf("%+v, %v", state, err)
	}
	if diff := equal(event, state.Events[0]); diff != "" {
		t.Error(diff)
	}
	raw, err := json.Marshal(report)
	if err != nil {
		t.Fatal(err)
	}
	var back karasuv1.ElasticReport
	answered(string(raw), &back)
	if diff := cmp.Diff(service.FromReport(report), &back, protocmp.Transform()); diff != "" {
		t.Error(diff)
	}

	_, answer = ask(h, "POST", "/finish?job=a", "")
	var finished karasuv1.FinishElasticJobResponse
	if err := (protojson.UnmarshalOptions{DiscardUnknown: true}).Unmarshal([]byte(answer), &finished); err != nil {
		t.Fatalf("%v: %s", err, answer)
	}
	if finished.GetReports() != 1 || finished.GetSummary().GetTopic().GetAlgorithm() != "cnn" || finished.GetSummary().GetWorkerMemory() == 0 {
		t.Error(answer)
	}
}

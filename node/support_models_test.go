package node_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	connectrpc "connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

var kmeans = model.Topic{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "kmeans"}

// kmeansRuns are three runs of a job on one configuration.
func kmeansRuns(job string, inputBytes float64, c model.Configuration, seconds float64) (runs []model.Run) {
	w := model.Workload{Infrastructure: kmeans.Infrastructure, Framework: kmeans.Framework, Algorithm: kmeans.Algorithm, Job: job, InputBytes: inputBytes}
	for day := range 3 {
		runs = append(runs, model.Run{
			Workload: w, Configuration: c, RuntimeSeconds: seconds + float64(day), Outcome: model.OK,
			Start: time.Date(2026, 1, 1+day, 0, 0, int(seconds), 0, time.UTC),
		})
	}
	return runs
}

// readerOf returns a node that has received the given number of records about a peer's runs.
func readerOf(t *testing.T, runs []model.Run, records int, sharing func(*config.Home, *config.Config)) *node.App {
	t.Helper()
	peer, reader := startNode(t, "acme", sharing, node.Options{}), startNode(t, "globex", nil, node.Options{})
	if _, _, err := peer.Importer().ImportRuns(t.Context(), runs); err != nil {
		t.Fatal(err)
	}
	connect(t, reader, peer)
	eventually(t, fmt.Sprint(records, " records"), func() bool {
		return len(reader.Commons().Usable(func(t model.Topic) bool { return t == kmeans })) == records
	})
	return reader
}

func TestSupportModelsCountOnceWithOrWithoutSummaries(t *testing.T) {
	var runs []model.Run
	for machine, work := range map[string]float64{"c5.xlarge": 16000, "m5.xlarge": 12000, "r5.xlarge": 4000} {
		for _, n := range []int{4, 8, 16} {
			runs = append(runs, kmeansRuns("theirs", 0, model.Configuration{MachineType: machine, ScaleOut: n}, 100+work/float64(n))...)
		}
	}
	for mode, records := range map[share.Mode]int{share.Summaries: 1, share.Models: 1, share.Both: 2} {
		t.Run(string(mode), func(t *testing.T) {
			a := readerOf(t, runs, records, func(_ *config.Home, c *config.Config) { c.Share.Policy = mode }).Advisor()
			for _, solo := range []bool{true, false} {
				state, err := a.StartSearch(t.Context(), &karasuv1.StartSearchRequest{Settings: &karasuv1.SearchSettings{
					Workload:     &karasuv1.Workload{Infrastructure: kmeans.Infrastructure, Framework: kmeans.Framework, Algorithm: kmeans.Algorithm, Job: fmt.Sprint("solo-", solo)},
					MachineTypes: []string{"c5.xlarge", "m5.xlarge", "r5.xlarge"}, ScaleOuts: []uint32{4, 8, 16}, Solo: solo,
				}})
				if err != nil {
					t.Fatal(err)
				}
				if first := state.GetNext().GetPrediction().GetConfiguration().GetMachineType(); (first == "r5.xlarge") == solo {
					t.Errorf("solo %t: the first run is on %s, and only the peer knows that r5.xlarge is cheapest", solo, first)
				}
			}
			related, err := a.Related(t.Context(), kmeans.Workload())
			if err != nil || len(related) != 1 || len(related[0].Summary.Points) != 9 {
				t.Fatalf("%d related jobs, want one with 9 configurations: %v", len(related), err)
			}
			named := slices.ContainsFunc(related[0].Summary.Points, func(p model.Point) bool { return p.Configuration.MachineType == "r5.xlarge" })
			if named != (mode != share.Models) {
				t.Errorf("machine types are named: %t", named)
			}
		})
	}
}

// The peer's jobs each ran at one size, so only its runtime model shows that nodes do not help.
func TestRuntimeModelsReachTuning(t *testing.T) {
	on := func(n int) model.Configuration { return model.Configuration{MachineType: "m5.xlarge", ScaleOut: n} }
	var runs []model.Run
	for n, gigabytes := range map[int]float64{4: 90, 8: 110, 12: 95, 16: 105, 24: 100} {
		runs = append(runs, kmeansRuns(fmt.Sprint("theirs-", n), gigabytes*1e9, on(n), 6*gigabytes)...)
	}
	joined := readerOf(t, runs, 1, func(_ *config.Home, c *config.Config) { c.Share.Policy, c.Share.RuntimeModels = share.Models, true })
	trial := func(app *node.App) uint32 {
		if _, _, err := app.Importer().ImportRuns(t.Context(), kmeansRuns("mine", 100e9, on(16), 600)); err != nil {
			t.Fatal(err)
		}
		for night := range 5 { // tuning first measures the baseline
			run := &karasuv1.BeginRunRequest{Job: "mine", RunId: fmt.Sprint("night-", night), Baseline: wire.FromConfiguration(on(16)), TargetSeconds: 750, InputBytes: 100e9}
			next, err := app.Tuning().BeginRun(t.Context(), connectrpc.NewRequest(run))
			if err != nil {
				t.Fatal(err)
			}
			size := next.Msg.GetConfiguration()
			if size.GetScaleOut() != 16 {
				return size.GetScaleOut()
			}
			report := &karasuv1.FinishRunRequest{Run: run, Configuration: size, Result: karasuv1.RunResult_RUN_RESULT_SUCCEEDED, RuntimeSeconds: 600, InputBytes: 100e9}
			if _, err := app.Tuning().FinishRun(t.Context(), connectrpc.NewRequest(report)); err != nil {
				t.Fatal(err)
			}
		}
		return 16
	}
	if alone, with := trial(startNode(t, "initech", nil, node.Options{})), trial(joined); with >= alone {
		t.Errorf("the first trial has %d nodes with the peer's model and %d alone", with, alone)
	}
}

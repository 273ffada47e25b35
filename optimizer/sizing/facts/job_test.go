package facts_test

import (
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
)

func TestWhichRunsProveASizeForPeaks(t *testing.T) {
	baseline := model.Configuration{MachineType: "m5.xlarge", ScaleOut: 16}
	small := model.Configuration{MachineType: "m5.xlarge", ScaleOut: 6}
	for _, c := range []struct {
		name       string
		sizedFor   history.Class
		inputBytes float64
		want       bool
	}{
		{"a run that was sized for the peak", history.Peak, 0, true},
		{"a run whose input shows the peak", history.Ordinary, 1e12, true},
		{"a run that only took long", history.Ordinary, 0, false},
	} {
		run := func(day int, on model.Configuration, tuning history.Tuning) *history.Run {
			return &history.Run{Tuning: tuning, Run: model.Run{
				Workload: model.Workload{InputBytes: c.inputBytes}, Configuration: on, Outcome: model.OK, RuntimeSeconds: 3000,
				Start: time.Date(2026, time.March, day, 0, 0, 0, 0, time.UTC),
			}}
		}
		peaks := history.History{Baseline: baseline, Class: history.Peak, Runs: []*history.Run{
			run(1, baseline, history.Tuning{}), run(8, small, history.Tuning{Chosen: true, Class: c.sizedFor}),
		}}
		j := facts.New(peaks, facts.Goal{}, func(string) cluster.Machine { return cluster.Machine{} }, facts.ArgumentEffect{})
		if got := j.Proven(small); got != c.want {
			t.Errorf("%s: proven is %t", c.name, got)
		}
	}
}

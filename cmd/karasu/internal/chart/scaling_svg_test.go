package chart

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func studyOn(machineType string) *karasuv1.SearchState {
	return &karasuv1.SearchState{Scaling: &karasuv1.Scaling{MachineType: machineType, MinEfficiency: 0.7, ChosenNodes: 2, Points: []*karasuv1.ScalingSize{
		{Nodes: 1, Runs: 1, SpeedUp: 1, Efficiency: 1}, {Nodes: 2, Runs: 1, SpeedUp: 1.8, Efficiency: 0.9},
	}}}
}

func hasLabel(t *testing.T, s *karasuv1.SearchState, label string) bool {
	t.Helper()
	path := filepath.Join(t.TempDir(), "study.svg")
	if err := WriteSearchSVG(path, s); err != nil {
		t.Fatal(err)
	}
	svg, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Contains(string(svg), ">"+label+"<")
}

func TestAStudysAxisNamesItsUnit(t *testing.T) {
	for machineType, unit := range map[string]string{
		"batch": "nodes", "batch-1cpu": "cores", "batch-4cpu": "tasks of 4 cores", "gpu-8cpu-1gpu": "GPUs", "gpu-8cpu-2gpu": "tasks of 2 GPUs", "exec-4c-16g": "executors",
	} {
		if !hasLabel(t, studyOn(machineType), unit) {
			t.Errorf("the chart of %s does not count %s", machineType, unit)
		}
	}
}

func TestAStudyMarksOnlyAnAnswer(t *testing.T) {
	doubtful, oneSize := studyOn("batch"), studyOn("batch")
	doubtful.Doubts = []*karasuv1.Doubt{{Kind: "flat"}}
	oneSize.Scaling.Points[0].Runs = 0
	for s, want := range map[*karasuv1.SearchState]bool{studyOn("batch"): true, doubtful: true, oneSize: false} {
		if got := hasLabel(t, s, "answer"); got != want {
			t.Errorf("an answer is marked: %t, want %t, in %v", got, want, s)
		}
	}
}

func TestAStudysPictureEndsAtItsLargestMeasuredOrAdvisedSize(t *testing.T) {
	s := studyOn("batch").GetScaling()
	s.Points = append(s.Points, &karasuv1.ScalingSize{Nodes: 4}, &karasuv1.ScalingSize{Nodes: 8})
	for advised, want := range map[uint32]int{1: 2, 2: 2, 4: 3, 8: 4} {
		s.ChosenNodes = advised
		if got := len(report.WithoutFarForecasts(s).GetPoints()); got != want {
			t.Errorf("with %d nodes advised, it has %d sizes, want %d", advised, got, want)
		}
	}
}

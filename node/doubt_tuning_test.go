package node_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	connectrpc "connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// nightly is a tuned job whose script asks for 40 nodes.
type nightly struct {
	t   *testing.T
	app *node.App
	// sizes are those of its runs so far.
	sizes  []uint32
	status *karasuv1.TuningStatus
}

func newNightly(t *testing.T) *nightly {
	return &nightly{t: t, app: startNode(t, "acme", nil, node.Options{})}
}

// run reports some nights, which all seem to succeed.
func (j *nightly) run(nights int, seconds func(nodes uint32) float64) {
	for range nights {
		run := &karasuv1.BeginRunRequest{
			Job: "nightly", RunId: fmt.Sprint(len(j.sizes)), Infrastructure: "aws-ec2", Framework: "mpi", Algorithm: "solver",
			Baseline: &karasuv1.Configuration{MachineType: "m5.xlarge", ScaleOut: 40},
		}
		begun, err := j.app.Tuning().BeginRun(j.t.Context(), connectrpc.NewRequest(run))
		if err != nil {
			j.t.Fatal(err)
		}
		size, noise := begun.Msg.GetConfiguration(), 1+0.002*float64(len(j.sizes)%5)
		report := &karasuv1.FinishRunRequest{Run: run, Configuration: size, Result: karasuv1.RunResult_RUN_RESULT_SUCCEEDED, RuntimeSeconds: noise * seconds(size.GetScaleOut())}
		ended, err := j.app.Tuning().FinishRun(j.t.Context(), connectrpc.NewRequest(report))
		if err != nil {
			j.t.Fatal(err)
		}
		j.sizes, j.status = append(j.sizes, size.GetScaleOut()), ended.Msg.GetTuning()
	}
}

func (j *nightly) isInDoubt() bool { return strings.Contains(j.status.GetReason(), "in doubt") }

func anHour(uint32) float64 { return 3600 }

func TestTuningGoesOnDespiteAFlatCurve(t *testing.T) {
	j := newNightly(t)
	j.run(24, anHour)
	if j.status.GetLastGood().GetScaleOut() > 10 || j.isInDoubt() || j.status.GetSavings().GetSavedUsd() <= 0 {
		t.Errorf("the job ran on %v: %v", j.sizes, j.status)
	}
}

// The job takes 1.7 times as long on its own size as on smaller ones.
func TestTuningKeepsASmallSizeThatIsTrulyFaster(t *testing.T) {
	j := newNightly(t)
	j.run(24, func(nodes uint32) float64 {
		if nodes < 40 {
			return 1284
		}
		return 2198
	})
	if j.status.GetLastGood().GetScaleOut() > 10 || j.isInDoubt() || j.status.GetSavings().GetSavedUsd() <= 0 {
		t.Errorf("the job ran on %v: %v", j.sizes, j.status)
	}
}

func TestTuningLeavesASizeThatCrashesUnseen(t *testing.T) {
	j := newNightly(t)
	j.run(14, func(nodes uint32) float64 {
		if nodes < 40 {
			return 900
		}
		return 3600
	})
	if slices.Min(j.sizes[7:]) < 40 || !j.isInDoubt() || j.status.GetSavings().GetSavedUsd() != 0 || j.status.GetExpectedSaving() != 0 {
		t.Errorf("the job ran on %v: %v", j.sizes, j.status)
	}
}

func TestADoubtKeepsTheSizeOnWhichTuningHasSettled(t *testing.T) {
	j := newNightly(t)
	scales := func(nodes uint32) float64 { return 3000 + 12000/float64(nodes) }
	j.run(30, scales)
	settled := j.status.GetLastGood().GetScaleOut()
	doubted := kmeansRuns("nightly", 0, model.Configuration{MachineType: "m5.xlarge", ScaleOut: 40}, 3300)[:1]
	doubted[0].Workload.Framework, doubted[0].Workload.Algorithm, doubted[0].Doubts = "mpi", "solver", model.ParseDoubts("the node was swapping")
	if _, _, err := j.app.Importer().ImportRuns(t.Context(), doubted); err != nil {
		t.Fatal(err)
	}
	j.run(20, scales)
	if later := j.sizes[30:]; settled >= 40 || slices.Min(later) != settled || slices.Max(later) != settled || !j.isInDoubt() {
		t.Errorf("the job had settled on %d, and ran on %v: %v", settled, j.sizes, j.status)
	}
}

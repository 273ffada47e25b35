package checkpoint_test

import (
	"errors"
	"math"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/checkpoint"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// TestBadInput gives each thing that cannot be answered an error of its kind that says
// what is wrong.
func TestBadInput(t *testing.T) {
	bare := chain(3, 1)
	bare.Graph, bare.Name, bare.ApplicationID = nil, "bare", "app-bare"
	other := chain(4, 1)
	other.Name, other.Framework, other.ApplicationID, other.Outcome = "other", "flink", "app-other", model.Failed
	a := over(t, chain(1, 1), chain(2, 1), bare, other)
	for _, tt := range []struct {
		name   string
		target *karasuv1.CheckpointTarget
		goal   *karasuv1.CheckpointGoal
		want   error
		says   string
	}{
		{"no target", nil, nil, model.ErrInvalid, "an application or a job"},
		{"two targets", &karasuv1.CheckpointTarget{App: "app-1", Job: "nightly"}, nil, model.ErrInvalid, "not both"},
		{"unknown application", app("app-9"), nil, private.ErrNoExecution, `"app-9"`},
		{"unknown job", job("daily"), nil, private.ErrNoExecution, `"daily"`},
		{"no stages", app("app-bare"), nil, checkpoint.ErrNoStages, "the record of spark/app-3"},
		{"a job without stages", job("bare"), nil, checkpoint.ErrNoStages, "1 stored run"},
		{"nothing to predict from", &karasuv1.CheckpointTarget{App: "app-other", Predicted: true}, nil, checkpoint.ErrNoPredictor, "stage data is stored, and no peer shares a predictor; import finished applications"},
		{"data size of a past run", &karasuv1.CheckpointTarget{App: "app-1", DataSize: 1}, nil, model.ErrInvalid, "only to predictions"},
		{"negative data size", &karasuv1.CheckpointTarget{Job: "nightly", DataSize: -1}, nil, model.ErrInvalid, "data size"},
		{"no number", &karasuv1.CheckpointTarget{Job: "nightly", DataSize: math.NaN()}, nil, model.ErrInvalid, "data size"},
		{"objective", app("app-1"), &karasuv1.CheckpointGoal{Objective: "speed"}, model.ErrInvalid, `"speed"`},
		{"weight without a mix", app("app-1"), &karasuv1.CheckpointGoal{Weight: new(.5)}, model.ErrInvalid, "weight"},
		{"weight", app("app-1"), &karasuv1.CheckpointGoal{Objective: "mix", Weight: new(2.0)}, model.ErrInvalid, "weight"},
		{"several cuts of a mix", app("app-1"), &karasuv1.CheckpointGoal{Objective: "mix", Cuts: 2}, model.ErrInvalid, "cuts"},
		{"negative budget", app("app-1"), &karasuv1.CheckpointGoal{DurableBytes: new(-1.0)}, model.ErrInvalid, "durable bytes"},
		{"share", app("app-1"), &karasuv1.CheckpointGoal{DurableShare: new(1.5)}, model.ErrInvalid, "durable share"},
		{"bandwidth", app("app-1"), &karasuv1.CheckpointGoal{WriteBandwidth: math.Inf(1)}, model.ErrInvalid, "bandwidth"},
		{"overhead", app("app-1"), &karasuv1.CheckpointGoal{MaxOverhead: new(0.0)}, model.ErrInvalid, "overhead"},
		{"cuts", app("app-1"), &karasuv1.CheckpointGoal{Cuts: 33}, model.ErrInvalid, "cuts"},
		{"rate", app("app-1"), &karasuv1.CheckpointGoal{FailuresPerHour: new(0.0)}, model.ErrInvalid, "failure rate"},
		{"no such stage", app("app-1"), &karasuv1.CheckpointGoal{Never: []string{"77"}}, model.ErrInvalid, `"77"`},
		{"no such call site", app("app-1"), &karasuv1.CheckpointGoal{Never: []string{"reduce"}}, model.ErrInvalid, `"reduce"`},
		{"no such host", app("app-1"), &karasuv1.CheckpointGoal{Hotspots: []string{"node-9"}}, model.ErrInvalid, "node-1, node-2"},
		{"hotspots of a restart", app("app-1"), &karasuv1.CheckpointGoal{Objective: "restart", Hotspots: []string{"node-1"}}, model.ErrInvalid, "hotspots"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, err := a.Advise(t.Context(), &karasuv1.AdviseCheckpointRequest{Target: tt.target, Goal: tt.goal})
			if !errors.Is(err, tt.want) || !strings.Contains(err.Error(), tt.says) || strings.Contains(err.Error(), "\n") {
				t.Errorf("error is %v, want one that wraps %v and says %q", err, tt.want, tt.says)
			}
		})
	}
}

// TestAdviceKeepsItsLimits on a large graph, whatever the objective.
func TestAdviceKeepsItsLimits(t *testing.T) {
	if testing.Short() {
		t.Skip("large graphs")
	}
	a := over(t, large(t, 2000))
	for _, goal := range []*karasuv1.CheckpointGoal{
		{DurableShare: new(.1)}, {Objective: "restart", DurableShare: new(.1), Cuts: 3}, {Objective: "mix", DurableShare: new(.1)}, {Cuts: 2, DurableShare: new(.1)},
	} {
		m := advise(t, a, app("app-1"), goal)
		if len(m.GetCuts()) == 0 || m.GetWorth().GetDurableBytes() > .1*m.GetOutputBytes()*(1+1e-9) {
			t.Errorf("%v: %d cuts that write %g of %g bytes", goal, len(m.GetCuts()), m.GetWorth().GetDurableBytes(), m.GetOutputBytes())
		}
	}
}

func TestASessionGetsNoAdvice(t *testing.T) {
	server := chain(1, 1)
	server.MainClass = "org.apache.spark.sql.connect.service.SparkConnectServer"
	if len(advise(t, over(t, chain(1, 1)), app("app-1"), wide()).GetCuts()) == 0 {
		t.Fatal("the same stages get no cut as a batch job")
	}
	a := over(t, server)
	for _, target := range []*karasuv1.CheckpointTarget{app("app-1"), job("nightly")} {
		if m := advise(t, a, target, wide()); m.GetWorthwhile() || len(m.GetCuts()) > 0 || m.GetCode() != nil || !strings.Contains(m.GetVerdict(), "server") {
			t.Errorf("%v: %d cuts: %s", target, len(m.GetCuts()), m.GetVerdict())
		}
	}
	live, err := a.Follow(t.Context(), &karasuv1.FollowCheckpointRequest{Execution: at(server, 250), Goal: wide()})
	if err != nil || live.GetPlanned() != nil || !strings.Contains(live.GetVerdict(), "server") {
		t.Errorf("while it runs: %v, %v", live, err)
	}
}

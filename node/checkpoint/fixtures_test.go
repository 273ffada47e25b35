package checkpoint_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/checkpoint"
	"github.com/karasu-project/karasu/optimizer/checkpoint/replay"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// day is when the first run of a test began.
func day(n int) time.Time { return time.Date(2026, 3, n, 3, 0, 0, 0, time.UTC) }

// chain is a job of five stages in a row that read 100 GB times a scale; the second writes
// little, which makes it the place to cut. Two hosts, of which the second comes late.
func chain(n int, scale float64) model.Execution {
	start := day(n)
	g := &model.StageGraph{}
	at := 0.0
	for i, gigabytes := range []float64{40, 2, 30, 30, 0} {
		s := model.Stage{
			ID: i, Name: fmt.Sprintf("map at Job.scala:%d", 10+i), Query: -1, Tasks: 8, Finished: 8, Outcome: model.OK,
			StartSeconds: at, EndSeconds: at + 100*scale, TaskSeconds: 800 * scale, RunSeconds: 800 * scale, ShuffleWriteBytes: gigabytes * 1e9 * scale,
		}
		if i > 0 {
			s.Parents = []int{i - 1}
		} else {
			s.InputBytes = 100e9 * scale
		}
		at = s.EndSeconds
		g.Stages = append(g.Stages, s)
	}
	return model.Execution{
		Origin: fmt.Sprintf("spark/app-%d/1/%d", n, start.UnixMilli()), Framework: "spark", ApplicationID: fmt.Sprintf("app-%d", n), Name: "nightly",
		Start: start, End: start.Add(time.Duration(at * 1e9)), Outcome: model.OK, InputBytes: 100e9 * scale,
		Cluster: model.Cluster{Hosts: 2, MaxExecutors: 2, ExecutorCores: 4},
		Executors: []model.Executor{
			{ID: "1", Host: "node-1", Cores: 4, RemovedSeconds: at},
			{ID: "2", Host: "node-2", Cores: 4, AddedSeconds: 250 * scale, RemovedSeconds: at},
		},
		Graph: g,
	}
}

func store(t testing.TB, executions ...model.Execution) *private.DB {
	t.Helper()
	db, err := private.Open(t.TempDir(), private.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := db.Close(); err != nil {
			t.Error(err)
		}
	})
	for _, e := range executions {
		_, err := db.PutExecution(t.Context(), e, private.Hints{}, func(model.Execution, private.Hints) *model.Run { return nil })
		if err != nil {
			t.Fatal(err)
		}
	}
	return db
}

func advisor(t testing.TB, o checkpoint.Options) *checkpoint.Advisor {
	t.Helper()
	a := checkpoint.New(o)
	t.Cleanup(a.Close)
	return a
}

func over(t testing.TB, executions ...model.Execution) *checkpoint.Advisor {
	t.Helper()
	return advisor(t, checkpoint.Options{Executions: store(t, executions...)})
}

func advise(t testing.TB, a *checkpoint.Advisor, target *karasuv1.CheckpointTarget, goal *karasuv1.CheckpointGoal) *karasuv1.AdviseCheckpointResponse {
	t.Helper()
	res, err := a.Advise(t.Context(), &karasuv1.AdviseCheckpointRequest{Target: target, Goal: goal})
	if err != nil {
		t.Fatal(err)
	}
	return res
}

func app(name string) *karasuv1.CheckpointTarget { return &karasuv1.CheckpointTarget{App: name} }
func job(name string) *karasuv1.CheckpointTarget { return &karasuv1.CheckpointTarget{Job: name} }

// one goal's fields, with room for writes.
func wide() *karasuv1.CheckpointGoal { return &karasuv1.CheckpointGoal{MaxOverhead: new(10.0)} }

func persisted(m *karasuv1.AdviseCheckpointResponse) (ids []uint32) {
	for _, s := range m.GetStages() {
		if s.GetPersist() {
			ids = append(ids, s.GetId())
		}
	}
	return ids
}

func unknownEnd(n int) model.Execution {
	e := chain(n, 1)
	e.Outcome = 0
	return e
}

// at is an execution as its log told it at a time.
func at(e model.Execution, seconds float64) *karasuv1.Execution {
	var stages []model.Stage
	for _, s := range e.Graph.Stages {
		if s.StartSeconds > seconds || s.StartSeconds == seconds && s.StartSeconds > 0 {
			continue
		}
		if s.EndSeconds > seconds {
			s.EndSeconds, s.Outcome, s.ShuffleWriteBytes, s.TaskSeconds = seconds, 0, 0, 0
		}
		stages = append(stages, s)
	}
	e.Graph, e.Outcome, e.Executors = &model.StageGraph{Stages: stages}, 0, nil
	e.End = e.Start.Add(time.Duration(seconds * 1e9))
	m, _ := wire.FromExecution(e)
	return m
}

func broken(e model.Execution, how func(*karasuv1.Stage)) *karasuv1.Execution {
	m := at(e, 450)
	how(m.GetGraph().GetStages()[1])
	return m
}

// large is a synthetic application of many stages.
func large(t testing.TB, n int) model.Execution {
	t.Helper()
	graph, err := replay.Synthetic(n)
	if err != nil {
		t.Fatal(err)
	}
	e := chain(1, 1)
	e.Graph = &model.StageGraph{}
	for _, s := range graph.Stages() {
		e.Graph.Stages = append(e.Graph.Stages, model.Stage{
			ID: s.ID, Name: fmt.Sprintf("map at Job.scala:%d", s.ID), Query: -1, Parents: s.Parents, Tasks: 8, Finished: 8, Outcome: model.OK,
			StartSeconds: s.Start, EndSeconds: s.End, TaskSeconds: s.End - s.Start, ShuffleWriteBytes: s.Bytes,
			OutputBytes: 1, // final stages write their results
		})
	}
	e.End = e.Start.Add(time.Duration((graph.Seconds() + 1) * 1e9))
	e.Executors = nil
	return e
}

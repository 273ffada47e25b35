package demo

import (
	"context"
	"fmt"
	"strconv"
	"time"

	rpc "connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/client"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/ingest/naming"
)

// Checkpoint is the advice for a simulated Spark job that failed in its last stage.
type Checkpoint struct {
	Job        string  `json:"job"`
	JobSeconds float64 `json:"job_seconds"`
	Worthwhile bool    `json:"worthwhile"`
	// WrittenBytes are written by every run, which takes WriteSeconds.
	WrittenBytes float64 `json:"written_bytes"`
	WriteSeconds float64 `json:"write_seconds"`
	// LostSeconds is what a failure costs on average with the checkpoint, and LostWithoutSeconds without it.
	LostSeconds        float64 `json:"lost_seconds"`
	LostWithoutSeconds float64 `json:"lost_without_seconds"`
}

const (
	failedJob = "monthly-report"
	// The job has failedExecutors executors of failedCores cores.
	failedExecutors, failedCores = 8, 4
)

// failedExecution is a job that scans, joins and aggregates for 50 minutes, and then fails while exporting.
func failedExecution(start time.Time) model.Execution {
	const slots, gb = failedExecutors * failedCores, 1e9
	e := model.Execution{
		Origin: "spark/application_1_0001/1", Framework: "spark", Version: "3.5.3", ApplicationID: "application_1_0001", Name: failedJob,
		Start: start, Outcome: model.Failed, Failure: "java.sql.SQLException", Jobs: 1, FailedJobs: 1, Graph: &model.StageGraph{},
	}
	elapsed, read := 0.0, 0.0
	for id, s := range []struct {
		name            string
		minutes, output float64
	}{{"scan", 20, 60 * gb}, {"join", 20, 30 * gb}, {"aggregate", 10, 0.5 * gb}, {"export", 10, 0}} {
		seconds := 60 * s.minutes
		stage := model.Stage{
			ID: id, Name: s.name, Outcome: model.OK, Tasks: slots, Finished: slots, StartSeconds: elapsed, EndSeconds: elapsed + seconds,
			TaskSeconds: slots * seconds, MaxTaskSeconds: seconds, ShuffleReadBytes: read, ShuffleWriteBytes: s.output,
		}
		if id > 0 {
			stage.Parents = []int{id - 1}
		}
		e.Graph.Stages = append(e.Graph.Stages, stage)
		e.Tasks.Count, e.Tasks.Seconds = e.Tasks.Count+slots, e.Tasks.Seconds+stage.TaskSeconds
		elapsed, read = elapsed+seconds, s.output
	}
	e.Graph.Stages[len(e.Graph.Stages)-1].Outcome = model.Failed
	e.End = start.Add(time.Duration(elapsed) * time.Second)
	e.Cluster = model.Cluster{
		Manager: "yarn", Hosts: failedExecutors, MaxExecutors: failedExecutors, ExecutorCores: failedCores, ExecutorMemoryBytes: 16 << 30, CoreSeconds: slots * elapsed,
	}
	for i := range failedExecutors {
		e.Executors = append(e.Executors, model.Executor{ID: strconv.Itoa(i + 1), Cores: failedCores, MemoryBytes: 16 << 30, RemovedSeconds: elapsed})
	}
	return e
}

// adviseCheckpoint stores the failed run in a member that serves its API, and asks how to shorten a retry.
func (m *member) adviseCheckpoint(ctx context.Context) (*Checkpoint, error) {
	e := failedExecution(time.Now().Add(-24 * time.Hour).Truncate(time.Second))
	if _, err := m.app.Importer().ImportExecutions(ctx, []model.Execution{e}, naming.Hints{}); err != nil {
		return nil, fmt.Errorf("import the failed run: %w", err)
	}
	daemon := client.Service(client.Unix(m.socket, client.Options{}), karasuv1connect.NewKarasuServiceClient)
	answer, err := daemon.AdviseCheckpoint(ctx, rpc.NewRequest(&karasuv1.AdviseCheckpointRequest{
		Target: &karasuv1.CheckpointTarget{App: model.OriginID(e.Origin)}, Goal: &karasuv1.CheckpointGoal{Objective: "restart"},
	}))
	if err != nil {
		return nil, fmt.Errorf("advise a checkpoint: %w", err)
	}
	advice, worth := answer.Msg, answer.Msg.GetWorth()
	return &Checkpoint{
		Job: failedJob, JobSeconds: advice.GetJobSeconds(), Worthwhile: advice.GetWorthwhile(),
		WrittenBytes: worth.GetDurableBytes(), WriteSeconds: worth.GetWriteSeconds(),
		LostSeconds: worth.GetLostSeconds(), LostWithoutSeconds: worth.GetLostWithoutSeconds(),
	}, nil
}

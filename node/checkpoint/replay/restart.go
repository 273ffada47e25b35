package replay

import (
	"context"
	"fmt"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stage"
	stagereplay "github.com/karasu-project/karasu/model/stage/replay"
	"github.com/karasu-project/karasu/node/checkpoint"
	optimizerreplay "github.com/karasu-project/karasu/optimizer/checkpoint/replay"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// RestartAdvice is what the advisor's cuts for the restart objective save on a set of recorded runs.
type RestartAdvice struct {
	Data string `json:"data"`
	// Cuts is the maximum number of cuts that was asked for.
	Cuts int `json:"cuts"`
	Runs int `json:"runs"`
	// Saved is the mean share of the work lost by a failure that the cuts save, whatever their verdict.
	Saved float64 `json:"saved"`
	// Overhead is the mean write time as a share of the runtime.
	Overhead float64 `json:"overhead"`
	// Worthwhile counts the runs whose verdict is "worth it".
	Worthwhile int `json:"worthwhile"`
}

// Restart stores the runs and asks the advisor about each, as checkpoint advise --app --objective restart does.
// The result has one entry for each maximum number of cuts.
func Restart(ctx context.Context, data string, runs []stagereplay.Query, cuts ...int) ([]RestartAdvice, error) {
	return adviseEach(ctx, data, runs, executionsOf(runs), cuts)
}

// RestartAfterFailure is [Restart] for the same runs with their sizes and times multiplied by a positive factor,
// each of which fails at the end of its last stage. That failure is all that the advisor knows of its job, as when
// checkpoint advise is given one log.
func RestartAfterFailure(ctx context.Context, data string, runs []stagereplay.Query, factor float64, cuts ...int) ([]RestartAdvice, error) {
	executions := executionsOf(runs)
	for i := range executions {
		enlarge(&executions[i], factor)
		failInLastStage(&executions[i])
	}
	return adviseEach(ctx, data, runs, executions, cuts)
}

// executionsOf returns each run as a job of its own.
func executionsOf(runs []stagereplay.Query) []model.Execution {
	jobs := make([]stage.Job, len(runs))
	for i, q := range runs {
		jobs[i] = q.Job
	}
	stage.FillSlots(jobs) // the cores limit how fast a SQL job writes
	executions := make([]model.Execution, len(runs))
	for i, q := range runs {
		q.Job = jobs[i]
		executions[i] = execution(q, i, past.Add(time.Duration(i)*time.Minute))
	}
	return executions
}

// enlarge multiplies the sizes and times that the recorded runs have. The cluster stays the same.
func enlarge(e *model.Execution, factor float64) {
	e.End = e.Start.Add(time.Duration(factor * float64(e.End.Sub(e.Start))))
	for i := range e.Graph.Stages {
		s := &e.Graph.Stages[i]
		for _, amount := range []*float64{
			&s.StartSeconds, &s.EndSeconds, &s.TaskSeconds, &s.InputBytes, &s.OutputBytes, &s.ShuffleReadBytes, &s.ShuffleWriteBytes,
		} {
			*amount *= factor
		}
	}
}

// failInLastStage fails the stage that ends last, which need not have the highest ID.
func failInLastStage(e *model.Execution) {
	e.Outcome = model.Failed
	var last *model.Stage
	for i, s := range e.Graph.Stages {
		if last == nil || s.EndSeconds >= last.EndSeconds {
			last = &e.Graph.Stages[i]
		}
	}
	if last != nil {
		last.Outcome, last.FailedTasks = model.Failed, 1
	}
}

// adviseEach has one execution for each run.
func adviseEach(ctx context.Context, data string, runs []stagereplay.Query, executions []model.Execution, cuts []int) (out []RestartAdvice, err error) {
	err = withAdvisor(ctx, executions, func(a *checkpoint.Advisor) error {
		for _, k := range cuts {
			r := RestartAdvice{Data: data, Cuts: k, Runs: len(runs)}
			for i, e := range executions {
				if err := r.add(ctx, a, e); err != nil {
					return fmt.Errorf("%s: %w", runs[i].Name, err)
				}
			}
			out = append(out, r)
		}
		return nil
	})
	return out, err
}

func (r *RestartAdvice) add(ctx context.Context, a *checkpoint.Advisor, e model.Execution) error {
	advice, err := a.Advise(ctx, &karasuv1.AdviseCheckpointRequest{
		Target: &karasuv1.CheckpointTarget{App: e.ApplicationID},
		Goal:   &karasuv1.CheckpointGoal{Objective: checkpoint.Restart, Cuts: uint32(r.Cuts)},
	})
	if err != nil {
		return err
	}
	if w := advice.GetWorth(); w.GetLostWithoutSeconds() > 0 {
		r.Saved += (1 - w.GetLostSeconds()/w.GetLostWithoutSeconds()) / float64(r.Runs)
		r.Overhead += w.GetWriteSeconds() / advice.GetJobSeconds() / float64(r.Runs)
	}
	if advice.GetWorthwhile() {
		r.Worthwhile++
	}
	return nil
}

// FromGraphs converts graphs to runs that have only the times, edges and output sizes of their stages.
func FromGraphs(jobs []optimizerreplay.Job) []stagereplay.Query {
	const noQuery = -1
	runs := make([]stagereplay.Query, len(jobs))
	for i, j := range jobs {
		var graph model.StageGraph
		for _, s := range j.Graph.Stages() {
			graph.Stages = append(graph.Stages, model.Stage{
				ID: s.ID, Parents: s.Parents, Query: noQuery, StartSeconds: s.Start, EndSeconds: s.End, ShuffleWriteBytes: s.Bytes,
			})
		}
		runs[i] = stagereplay.Query{Name: j.Name, Job: stage.Job{Group: j.Group, Graph: graph}}
	}
	return runs
}

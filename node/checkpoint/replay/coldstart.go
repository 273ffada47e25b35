// Package replay benchmarks the checkpoint advisor on recorded queries.
package replay

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	stagereplay "github.com/karasu-project/karasu/model/stage/replay"
	"github.com/karasu-project/karasu/node/checkpoint"
	optimizer "github.com/karasu-project/karasu/optimizer/checkpoint"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// ColdStartResult has the storage freed by three policies, each as a mean fraction of the
// best cut in hindsight. An output is freed only if all its readers are before the cut.
type ColdStartResult struct {
	Queries int `json:"queries"`
	// Immediate takes the first cut available.
	Immediate float64 `json:"immediate"`
	// Estimated infers the runtime from other applications, which is the default.
	Estimated float64 `json:"estimated"`
	// Known is given the true runtime.
	Known float64 `json:"known"`
}

// ColdStart follows each query as an application without an earlier run. Only other query
// groups are stored, stages are revealed as they start, and the write budget is the maximum.
func ColdStart(ctx context.Context, queries []stagereplay.Query, o stagereplay.Options) (*ColdStartResult, error) {
	r := &ColdStartResult{}
	groups := stagereplay.Groups(queries, o)
	for i, group := range groups {
		if err := r.addGroup(ctx, queries, group); err != nil {
			return nil, fmt.Errorf("query group %s: %w", group, err)
		}
		if o.Progress != nil {
			o.Progress(i+1, len(groups))
		}
	}
	n := float64(max(r.Queries, 1))
	r.Immediate, r.Estimated, r.Known = r.Immediate/n, r.Estimated/n, r.Known/n
	return r, nil
}

func (r *ColdStartResult) addGroup(ctx context.Context, queries []stagereplay.Query, group string) error {
	var stored, heldOut []model.Execution
	for i, q := range queries {
		if q.Group == group {
			heldOut = append(heldOut, execution(q, i, past.AddDate(0, 1, 0)))
		} else {
			stored = append(stored, execution(q, i, past))
		}
	}
	return withAdvisor(ctx, stored, func(a *checkpoint.Advisor) error {
		for _, e := range heldOut {
			if err := r.addQuery(ctx, a, e); err != nil {
				return err
			}
		}
		return nil
	})
}

// past is when the stored runs started.
var past = time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)

// withAdvisor calls use with an advisor whose temporary store holds the executions.
func withAdvisor(ctx context.Context, stored []model.Execution, use func(*checkpoint.Advisor) error) (err error) {
	dir, err := os.MkdirTemp("", "karasu-bench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	db, err := private.Open(dir, private.Options{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()

	unnamed := func(model.Execution, private.Hints) *model.Run { return nil }
	for _, e := range stored {
		if _, err := db.PutExecution(ctx, e, private.Hints{}, unnamed); err != nil {
			return err
		}
	}
	a := checkpoint.New(checkpoint.Options{Executions: db})
	defer a.Close()
	return use(a)
}

func (r *ColdStartResult) addQuery(ctx context.Context, a *checkpoint.Advisor, e model.Execution) error {
	g, _, err := optimizer.FromStages(*e.Graph, optimizer.Marks{})
	if err != nil {
		return err
	}
	best, err := optimizer.Solve(g, optimizer.Problem{Unlimited: true, FromTop: true, Reshuffles: true}, optimizer.Options{})
	if err != nil || best.ByteSeconds == 0 {
		return err
	}
	r.Queries++
	for sum, expectedSeconds := range map[*float64]float64{&r.Immediate: 1e-3, &r.Estimated: 0, &r.Known: e.RuntimeSeconds()} {
		freed, err := follow(ctx, a, e, expectedSeconds)
		if err != nil {
			return err
		}
		*sum += freed / best.ByteSeconds
	}
	return nil
}

// execution converts a query to an application with a unique name.
func execution(q stagereplay.Query, n int, start time.Time) model.Execution {
	id := fmt.Sprintf("query-%d", n)
	stages, seconds := slices.Clone(q.Graph.Stages), 0.0
	for i := range stages {
		stages[i].Outcome = model.OK
		seconds = max(seconds, stages[i].EndSeconds)
	}
	return model.Execution{
		Origin: fmt.Sprintf("spark/%s/1/%d", id, start.UnixMilli()), Framework: "spark", ApplicationID: id, Name: id,
		Start: start, End: start.Add(time.Duration(seconds * 1e9)), Outcome: model.OK,
		Cluster: model.Cluster{Hosts: 1, MaxExecutors: 1, ExecutorCores: max(1, q.Slots)}, Graph: &model.StageGraph{Stages: stages},
	}
}

// follow asks the advisor at each stage start and end, and returns the byte-seconds freed.
func follow(ctx context.Context, a *checkpoint.Advisor, e model.Execution, expectedSeconds float64) (float64, error) {
	var times []float64
	for _, s := range e.Graph.Stages {
		times = append(times, s.StartSeconds, s.EndSeconds)
	}
	slices.Sort(times)
	for _, now := range slices.Compact(times) {
		res, err := a.Follow(ctx, &karasuv1.FollowCheckpointRequest{
			Execution: snapshot(e, now), ExpectedSeconds: expectedSeconds, Goal: &karasuv1.CheckpointGoal{MaxOverhead: new(10.0)},
		})
		if err != nil {
			return 0, err
		}
		if res.GetCommit() {
			return freedBytes(e.Graph.Stages, res.GetPlanned().GetBefore()) * (e.RuntimeSeconds() - now), nil
		}
	}
	return 0, nil
}

// freedBytes sums the outputs before a cut that no stage after it reads.
func freedBytes(stages []model.Stage, cut []uint32) (bytes float64) {
	before := map[int]bool{}
	for _, id := range cut {
		before[int(id)] = true
	}
	for _, s := range stages {
		readsLater := func(r model.Stage) bool { return !before[r.ID] && slices.Contains(r.Parents, s.ID) }
		if before[s.ID] && !slices.ContainsFunc(stages, readsLater) {
			bytes += s.ShuffleWriteBytes
		}
	}
	return bytes
}

// snapshot returns the application as its event log shows it after the given time.
func snapshot(e model.Execution, seconds float64) *karasuv1.Execution {
	future := map[int]bool{}
	for _, s := range e.Graph.Stages {
		future[s.ID] = s.StartSeconds > seconds
	}
	var stages []model.Stage
	for _, s := range e.Graph.Stages {
		if future[s.ID] {
			continue
		}
		if s.EndSeconds > seconds {
			s.EndSeconds, s.Outcome, s.ShuffleWriteBytes, s.TaskSeconds = seconds, 0, 0, 0
		}
		s.Parents = slices.DeleteFunc(slices.Clone(s.Parents), func(id int) bool { return future[id] })
		stages = append(stages, s)
	}
	e.Graph, e.Outcome, e.End = &model.StageGraph{Stages: stages}, 0, e.Start.Add(time.Duration(seconds*1e9))
	m, _ := wire.FromExecution(e)
	return m
}

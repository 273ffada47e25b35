package consortium

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/optimizer/search/replay"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/wire"
)

// billedTunedRuns is the number of production runs that tuning sizes. Later ones stay on its best size.
const billedTunedRuns = 20

// losingTrial is what happens to a trial that can no longer be the answer.
type losingTrial int

const (
	runsToItsEnd losingTrial = iota
	// stoppedOnceLost is what karasu search run does for Slurm jobs and spark-submit.
	stoppedOnceLost
)

// billedSearch is a job's search on a node.
type billedSearch struct {
	job    billedJob
	daemon *daemon
	losing losingTrial
	state  *karasuv1.SearchState
	trials []noisyRun
	// named is the size that recommend names after the search.
	named model.Configuration
	// hadWitness is true if a trial has checked the work of the others.
	hadWitness bool
	// held is as in [SearchOutcome].
	held *float64
}

// search follows a node's search to its stop or its limit, and passes it to use. It then deletes the search
// and the job's runs. method "" is the default.
func (j billedJob) search(ctx context.Context, d *daemon, method string, losing losingTrial, use func(*billedSearch) error) (err error) {
	started, err := d.api().StartSearch(ctx, connect.NewRequest(&karasuv1.StartSearchRequest{Settings: j.settings(method), Baseline: j.baseline}))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, forget(ctx, d.api(), j.name)) }()
	s := &billedSearch{job: j, daemon: d, losing: losing, state: started.Msg.GetState()}
	if err := s.stateBaseline(ctx); err != nil {
		return err
	}
	for !s.state.GetNext().GetStop() && len(s.trials) < replay.MaxRuns {
		if err := s.try(ctx); err != nil {
			return err
		}
		if isDefaultPolicy := method == "" && losing == runsToItsEnd; isDefaultPolicy {
			if err := s.scoreIntervals(ctx); err != nil {
				return err
			}
		}
	}
	if !s.state.GetNext().GetStop() {
		if _, err := d.api().NextConfiguration(ctx, connect.NewRequest(&karasuv1.NextConfigurationRequest{Job: j.name, AtLimit: true})); err != nil {
			return err
		}
	}
	if s.named, err = d.recommend(ctx, j.settings(method)); err != nil {
		return err
	}
	return use(s)
}

// stateBaseline tells the node the job's baseline, if it has one, as karasu search run does.
func (s *billedSearch) stateBaseline(ctx context.Context) error {
	if s.job.baseline == nil {
		return nil
	}
	terms := &karasuv1.TrialTerms{Baseline: s.job.baseline, MaxRuns: replay.MaxRuns, Parallel: 1, MaxCostUsd: math.MaxFloat32}
	trials := client.Service(s.daemon.conn, karasuv1connect.NewTrialServiceClient)
	res, err := trials.ReviewTrials(ctx, connect.NewRequest(&karasuv1.ReviewTrialsRequest{Job: s.job.name, Terms: terms}))
	if err == nil {
		s.state = res.Msg.GetState()
	}
	return err
}

// try runs and reports the search's suggestion.
func (s *billedSearch) try(ctx context.Context) error {
	c, err := wire.ToConfiguration(s.state.GetNext().GetPrediction().GetConfiguration())
	if err != nil {
		return err
	}
	run := s.job.draw(c, s.trials)
	if limit := s.state.GetNext().GetLostAfterSeconds(); s.losing == stoppedOnceLost && limit > 0 && run.seconds > limit {
		run.seconds, run.stopped = limit, true
	}
	s.trials, s.hadWitness = append(s.trials, run), s.hadWitness || s.state.GetNext().GetChecksWork()
	s.state, err = report(ctx, s.daemon.api(), s.job.name, run)
	return err
}

// firstTrials returns n trials, even if the search has stopped earlier, unless it runs out of candidates.
func (s *billedSearch) firstTrials(ctx context.Context, n int) ([]noisyRun, error) {
	for len(s.trials) < n && s.state.GetNext().GetPrediction() != nil {
		if err := s.try(ctx); err != nil {
			return nil, err
		}
	}
	return s.trials[:min(len(s.trials), n)], nil
}

// tune runs the job in production as karasu run does, starting from the named size, and then deletes its tuning.
func (s *billedSearch) tune(ctx context.Context) (_ bill, err error) {
	j, tuner := s.job, s.daemon.tuner
	defer func() {
		_, undeleted := tuner.UpdateTuning(ctx, connect.NewRequest(&karasuv1.UpdateTuningRequest{Job: j.name, Forget: true}))
		err = errors.Join(err, undeleted)
	}()
	var production []noisyRun
	var status *karasuv1.TuningStatus
	for n := range billedTunedRuns {
		request := &karasuv1.BeginRunRequest{
			Job: j.name, RunId: fmt.Sprint("run", n), Baseline: wire.FromConfiguration(s.named), TargetSeconds: j.target, VaryMachineType: true,
			InputBytes: s.state.GetSettings().GetWorkload().GetInputBytes(),
		}
		begun, err := tuner.BeginRun(ctx, connect.NewRequest(request))
		if err != nil {
			return bill{}, err
		}
		c, err := wire.ToConfiguration(begun.Msg.GetConfiguration())
		if err != nil {
			return bill{}, err
		}
		run := j.draw(c, slices.Concat(s.trials, production))
		ending := &karasuv1.FinishRunRequest{Run: request, Result: karasuv1.RunResult_RUN_RESULT_SUCCEEDED, RuntimeSeconds: run.seconds}
		if run.seconds == 0 {
			ending.Result, ending.RuntimeSeconds = karasuv1.RunResult_RUN_RESULT_FAILED, failedSeconds
		}
		finished, err := tuner.FinishRun(ctx, connect.NewRequest(ending))
		if err != nil {
			return bill{}, err
		}
		production, status = append(production, run), finished.Msg.GetTuning()
	}
	final, err := wire.ToConfiguration(status.GetLastGood())
	return j.tunedBill(s.trials, production, final), err
}

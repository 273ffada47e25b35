package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// MaxCostRatio caps a run's cost over the optimum. A late or failed run counts as that much, as in the
// evaluation of the Karasu paper.
const MaxCostRatio = 3.0

// Story follows one new job from a peer's summary to a recommended cluster.
type Story struct {
	Workload      model.Workload
	TargetSeconds float64
	// Peer has made PeerRuns runs of the job's program, on other data. It is empty if no organisation has.
	Peer     string
	PeerRuns int
	// Alone and WithPeers are the runs on the job's first size.
	Alone, WithPeers Trial
	// Best is the run on the size that a search names after Trials trials, or nil if it names none.
	Best   *Trial
	Trials int
	// OptimumUSD is the cost of the cheapest run that meets the target, among Candidates configurations.
	OptimumUSD float64
	Candidates int
	// Of the newcomer's Jobs, peers made the first size of some Better, and of some Worse.
	Jobs, Better, Worse int
	// ExcessAlone and ExcessWithPeers are the mean cost of those first sizes above the optimum, as a fraction of it.
	ExcessAlone, ExcessWithPeers float64
	// Forecast is nil if the search has tried every size of its best machine type.
	Forecast *Forecast
	// Checkpoint and Training are nil unless the runs are simulated.
	Checkpoint *Checkpoint
	Training   *Training
}

// Trial is what the table says of a job on one configuration.
type Trial struct {
	Run    model.Run
	USD    float64
	InTime bool
}

// loss ranks a late or failed run behind any other.
func (t Trial) loss() float64 {
	if !t.InTime {
		return math.Inf(1)
	}
	return t.USD
}

// excess returns how much more a trial costs than the optimum, as a fraction of that.
func (t Trial) excess(optimumUSD float64) float64 {
	if !t.InTime {
		return MaxCostRatio - 1
	}
	return min(t.USD/optimumUSD, MaxCostRatio) - 1
}

// Tour is the short form of [Run]. It compares the first sizes of all new jobs, but searches only the first
// job that peers help, or the very first if they help none. It closes every node that it opened.
func Tour(ctx context.Context, o Options) (_ *Story, err error) {
	plan, err := split(o)
	if err != nil {
		return nil, err
	}
	progress := o.progress(len(plan.shared) + 2)
	peers, err := startHolders(ctx, o, plan, false, progress)
	defer func() { err = errors.Join(err, stopAll(ctx, peers)) }()
	if err != nil {
		return nil, err
	}
	m, err := openNode(ctx, o.Dir, nodeOptions{name: Newcomer, mode: share.Off, api: true}, nil)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, m.stop(ctx)) }()
	if err := m.join(ctx, peers); err != nil {
		return nil, err
	}

	story, truth, err := m.compareFirstSizes(ctx, plan.searches)
	if err != nil {
		return nil, err
	}
	story.Peer, story.PeerRuns = holderOf(truth.workload.Topic(), peers)
	if err := m.completeStory(ctx, story, truth, o.steps()); err != nil {
		return nil, fmt.Errorf("search %s: %w", truth.workload.Job, err)
	}
	progress("searched " + truth.workload.Job)
	if !o.Simulated {
		return story, nil
	}
	if story.Checkpoint, err = m.adviseCheckpoint(ctx); err != nil {
		return nil, err
	}
	story.Training, err = m.compareTraining(ctx, peers)
	return story, err
}

// holderOf returns the organisation with the most runs in a topic, and their number.
func holderOf(topic model.Topic, peers []*member) (name string, runs int) {
	for _, peer := range peers {
		held := slices.DeleteFunc(slices.Clone(peer.runs), func(r model.Run) bool { return r.Workload.Topic() != topic })
		if len(held) > runs {
			name, runs = peer.name, len(held)
		}
	}
	return name, runs
}

// compareFirstSizes begins a story, and returns the table of the job that it follows.
func (m *member) compareFirstSizes(ctx context.Context, jobs []share.Group) (_ *Story, followed *oracle, _ error) {
	s := &Story{Jobs: len(jobs)}
	for _, job := range jobs {
		truth, err := newOracle(job, m.price(job.Workload.Infrastructure))
		if err != nil {
			return nil, nil, err
		}
		alone, err := m.firstTrial(ctx, truth, "solo")
		if err != nil {
			return nil, nil, err
		}
		withPeers, err := m.firstTrial(ctx, truth, "network")
		if err != nil {
			return nil, nil, err
		}
		s.ExcessAlone += alone.excess(truth.optimum) / float64(s.Jobs)
		s.ExcessWithPeers += withPeers.excess(truth.optimum) / float64(s.Jobs)
		isBetter := withPeers.loss() < alone.loss()
		isFirstBetter := isBetter && s.Better == 0
		if followed == nil || isFirstBetter {
			followed, s.Alone, s.WithPeers = truth, alone, withPeers
		}
		if isBetter {
			s.Better++
		} else if withPeers.loss() > alone.loss() {
			s.Worse++
		}
	}
	s.Workload, s.TargetSeconds = followed.workload, followed.target
	s.OptimumUSD, s.Candidates = followed.optimum, len(followed.configurations)
	return s, followed, nil
}

// firstTrial looks up the size that karasu recommend gives a job without runs.
func (m *member) firstTrial(ctx context.Context, truth *oracle, mode string) (Trial, error) {
	answer, err := m.app.Advisor().Recommend(ctx, truth.settings(mode), nil)
	if err != nil {
		return Trial{}, fmt.Errorf("size %s (%s): %w", truth.workload.Job, mode, err)
	}
	return truth.trialOn(cmp.Or(answer.GetPredictions()...).GetConfiguration())
}

func (o *oracle) trialOn(size *karasuv1.Configuration) (Trial, error) {
	c, err := wire.ToConfiguration(size)
	run := o.runs[c]
	return Trial{Run: run, USD: o.prices[c] * run.RuntimeSeconds, InTime: o.valid(run)}, err
}

// completeStory searches until the search advises to stop, and then predicts a size that it has not tried.
func (m *member) completeStory(ctx context.Context, s *Story, truth *oracle, maxTrials int) error {
	settings := truth.settings("network")
	job := settings.GetWorkload().GetJob()
	state, err := m.app.Advisor().StartSearch(ctx, &karasuv1.StartSearchRequest{Settings: settings})
	if err != nil {
		return err
	}
	tried := map[model.Configuration]bool{}
	for ; s.Trials < maxTrials; s.Trials++ {
		next := state.GetNext()
		if next.GetStop() || next.GetExhausted() {
			break
		}
		trial, err := truth.trialOn(next.GetPrediction().GetConfiguration())
		if err != nil {
			return err
		}
		tried[trial.Run.Configuration] = true
		if state, err = m.report(ctx, job, trial.Run); err != nil {
			return err
		}
	}
	if state.GetIncumbent() == nil {
		return nil
	}
	best, err := truth.trialOn(state.GetIncumbent().GetConfiguration())
	if err != nil {
		return err
	}
	s.Best = &best
	for _, c := range slices.Backward(truth.configurations) {
		isComparable := c.MachineType == best.Run.Configuration.MachineType && truth.runs[c].Outcome == model.OK
		if isComparable && !tried[c] {
			forecast, err := m.forecastOf(ctx, &karasuv1.PredictionTarget{Job: job}, truth.runs[c])
			s.Forecast = &forecast
			return err
		}
	}
	return nil
}

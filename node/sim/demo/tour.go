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
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/wire"
)

// MaxCostRatio caps a run's cost over the optimum. A late or failed run counts as that much, as in the
// evaluation of the Karasu paper.
const MaxCostRatio = 3.0

// Story follows one new job from a peer's summary to a recommended cluster.
type Story struct {
	// Daemons are the organisations that hold runs.
	Daemons       []string
	Workload      model.Workload
	TargetSeconds float64
	// Source is nil if no organisation has published a summary of the job's program.
	Source *Source
	// FirstAnswer is what karasu recommend says before the job's first run.
	FirstAnswer      *karasuv1.RecommendResponse
	Alone, WithPeers Searched
	// OptimumUSD is the cost of the cheapest run that meets the target, among Candidates configurations.
	OptimumUSD float64
	Candidates int
	FirstSizes
}

// Source is an organisation that has run a program on other data.
type Source struct {
	Organisation string
	// Runs are its private ones, and Summary is what the newcomer has received of them.
	Runs    []model.Run
	Summary model.Summary
}

// Searched is a search that has run until it advised to stop.
type Searched struct {
	Trials []Trial
	// Best is nil if it names no size.
	Best *Trial
}

// FirstSizes compares the first sizes of all new jobs.
type FirstSizes struct {
	// Of the newcomer's Jobs, peers made the first size of some Better, and of some Worse.
	Jobs, Better, Worse int
	// ExcessAlone and ExcessWithPeers are the mean cost of those first sizes above the optimum, as a fraction of it.
	ExcessAlone, ExcessWithPeers float64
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

// Tour is the short form of [Run]. It compares the first sizes of all new jobs, but searches only the first of them,
// whether or not peers help it. It closes every node that it opened.
func Tour(ctx context.Context, o Options) (_ *Story, err error) {
	plan, err := split(o)
	if err != nil {
		return nil, err
	}
	progress := o.progress(len(plan.shared) + 2)
	o.Simulated = false // the holders need no training jobs
	peers, err := startHolders(ctx, o, plan, false, progress)
	defer func() { err = errors.Join(err, stopAll(ctx, peers)) }()
	if err != nil {
		return nil, err
	}
	m, err := open(ctx, o.Dir, Newcomer)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, m.stop(ctx)) }()
	if err := m.join(ctx, peers); err != nil {
		return nil, err
	}

	truth, err := m.oracleOf(plan.searches[0])
	if err != nil {
		return nil, err
	}
	s := &Story{Daemons: holders()[:len(peers)], Workload: truth.workload, TargetSeconds: truth.target, OptimumUSD: truth.optimum, Candidates: len(truth.configurations)}
	if s.Source, err = m.sourceOf(ctx, truth.workload.Topic(), peers); err != nil {
		return nil, err
	}
	if s.FirstSizes, err = m.compareFirstSizes(ctx, plan.searches); err != nil {
		return nil, err
	}
	if s.FirstAnswer, err = m.app.Advisor().Recommend(ctx, truth.settings("network"), nil); err != nil {
		return nil, err
	}
	// The search with peers is first, because it would also learn from the other one's runs.
	if s.WithPeers, err = m.searchToItsEnd(ctx, truth, "network", o.steps()); err != nil {
		return nil, err
	}
	s.Alone, err = m.searchToItsEnd(ctx, truth, "solo", o.steps())
	progress("searched " + truth.workload.Job)
	return s, err
}

func (m *member) oracleOf(job share.Group) (*oracle, error) {
	return newOracle(job, m.price(job.Workload.Infrastructure))
}

// sourceOf reads the first summary that the member has received in a topic.
func (m *member) sourceOf(ctx context.Context, topic model.Topic, peers []*member) (*Source, error) {
	records, err := m.app.Commons().All(func(t model.Topic) bool { return t == topic })
	if err != nil {
		return nil, err
	}
	for _, peer := range peers {
		if !slices.ContainsFunc(records, func(r *commons.Record) bool { return r.Organisation == peer.name }) {
			continue
		}
		preview, err := peer.app.Publication().Preview(ctx, share.Trial{})
		if err != nil {
			return nil, err
		}
		for _, r := range records {
			if r.Organisation == peer.name && r.Kind == karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY {
				summary, err := commons.DecodeSummary(r)
				isOtherJob := func(run model.Run) bool {
					return run.Workload.Topic() != topic || run.Workload.Job != preview.GetPrivateJobNames()[summary.Pseudonym]
				}
				return &Source{peer.name, slices.DeleteFunc(slices.Clone(peer.runs), isOtherJob), summary}, err
			}
		}
	}
	return nil, nil
}

func (m *member) compareFirstSizes(ctx context.Context, jobs []share.Group) (s FirstSizes, _ error) {
	s.Jobs = len(jobs)
	for _, job := range jobs {
		truth, err := m.oracleOf(job)
		if err != nil {
			return s, err
		}
		alone, errAlone := m.firstTrial(ctx, truth, "solo")
		withPeers, errWithPeers := m.firstTrial(ctx, truth, "network")
		if err := errors.Join(errAlone, errWithPeers); err != nil {
			return s, err
		}
		s.ExcessAlone += alone.excess(truth.optimum) / float64(s.Jobs)
		s.ExcessWithPeers += withPeers.excess(truth.optimum) / float64(s.Jobs)
		if withPeers.loss() < alone.loss() {
			s.Better++
		} else if withPeers.loss() > alone.loss() {
			s.Worse++
		}
	}
	return s, nil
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

// searchToItsEnd makes trials until the search advises to stop.
func (m *member) searchToItsEnd(ctx context.Context, truth *oracle, mode string, maxTrials int) (s Searched, err error) {
	settings := truth.settings(mode)
	job := settings.GetWorkload().GetJob()
	state, err := m.app.Advisor().StartSearch(ctx, &karasuv1.StartSearchRequest{Settings: settings})
	for err == nil && len(s.Trials) < maxTrials && !state.GetNext().GetStop() && !state.GetNext().GetExhausted() {
		var trial Trial
		if trial, err = truth.trialOn(state.GetNext().GetPrediction().GetConfiguration()); err == nil {
			s.Trials = append(s.Trials, trial)
			state, err = m.report(ctx, job, trial.Run)
		}
	}
	if err != nil {
		return s, fmt.Errorf("search %s: %w", job, err)
	}
	if state.GetIncumbent() != nil {
		s.Best = new(Trial)
		*s.Best, err = truth.trialOn(state.GetIncumbent().GetConfiguration())
	}
	return s, err
}

package search

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
	"github.com/karasu-project/karasu/model/failure"
)

// assumedSuccesses is added to the runs of a configuration that has been tried.
const assumedSuccesses = 0.5

// tally counts the runs of one configuration; candidate is -1 outside the candidates.
type tally struct {
	candidate     int
	configuration model.Configuration
	memoryGiB     float64
	failed, runs  int
}

// Size returns the candidate as the model of failures sees it.
func (c *Candidate) Size() failure.Size {
	return failure.Size{Configuration: c.Configuration, Resources: c.Resources}
}

// FitFailures returns the default model of a job's failures, given its runs and the supports that have its program.
func (p *Problem) FitFailures(observed []Observation) *failure.Model {
	return p.fitFailures(ensemble.Default().FailureShare, observed, p.Supports)
}

func (p *Problem) fitFailures(memoryShare float64, observed []Observation, supports []Support) *failure.Model {
	framework := model.FrameworkOf(p.Topic.Framework)
	framework.Style = cmp.Or(p.Style, framework.Style)
	job := failure.Job{HasRanks: failure.HasRanks(framework), MemoryShare: memoryShare, InputBytes: p.InputBytes}
	var runs []failure.Run
	for _, o := range observed {
		runs = append(runs, failure.Run{Size: p.sizeOf(o), Failed: o.Outcome == model.Failed, LackedMemory: o.LackedMemory})
	}
	var peers []failure.Peer
	for i := range supports {
		if s := &supports[i]; s.SameProgram(p.Topic) && s.Author != PredictionAuthor {
			peers = append(peers, failure.Peer{Owner: s.OwnerID(), Summary: &s.Summary})
		}
	}
	return failure.Fit(job, runs, peers)
}

func (p *Problem) sizeOf(o Observation) failure.Size {
	for i := range p.Candidates {
		if c := &p.Candidates[i]; c.Configuration == o.Configuration {
			return c.Size()
		}
	}
	return failure.Size{Configuration: o.Configuration, Resources: o.Resources}
}

// failuresOf returns the problem's model of failures, or fits one. It returns nil if the method predicts no failures.
func (m *Evidence) failuresOf(p *Problem, observed []Observation) *failure.Model {
	switch {
	case m.params.FailureShare == 0:
		return nil
	case p.Failures != nil:
		return p.Failures
	}
	return p.fitFailures(m.params.FailureShare, observed, p.Supports)
}

// expectFailures sets each candidate's probability of success. Without a model, it expects no failure until the
// job has had one, and then fits a model to the job's own runs.
func (h *history) expectFailures(p *Problem, observed []Observation, failures *failure.Model) {
	if hasFailed := len(h.points) < len(h.tallies); failures == nil && hasFailed {
		failures = p.fitFailures(ensemble.Default().FailureShare, observed, nil)
	}
	if failures == nil {
		h.success = slices.Repeat([]float64{1}, len(p.Candidates))
		return
	}
	h.success = make([]float64, len(p.Candidates))
	for i := range p.Candidates {
		h.success[i] = 1 - failures.Risk(p.Candidates[i].Size()).Total
	}
	for _, t := range h.tallies {
		if t.candidate >= 0 {
			h.success[t.candidate] = 1 - float64(t.failed)/(float64(t.runs)+assumedSuccesses)
		}
	}
}

// addFailureRisks adds what peers' failures show to the forecast for a compute-bound job's first run. That forecast
// knows only memory cliffs.
func (p *Problem) addFailureRisks(forecast *ensemble.FirstRunForecast, failures *failure.Model) {
	if failures == nil || !failures.PeersFailed() || cmp.Or(p.Style, model.StyleOf(p.Topic.Framework)) != model.ComputeBound {
		return
	}
	for i := range p.Candidates {
		risk := failures.Risk(p.Candidates[i].Size()).OfSize()
		if risk <= forecast.Risk[i] {
			continue
		}
		added := (risk - forecast.Risk[i]) / (1 - forecast.Risk[i])
		forecast.Excess[i] += added * (ensemble.MaxExcess - forecast.Excess[i])
		forecast.Risk[i] = risk
	}
}

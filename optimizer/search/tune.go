package search

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
)

// Defaults of [Tuning].
const (
	// DefaultTrialBudget is in runs of the baseline: 5% of the default horizon.
	DefaultTrialBudget = 1.5
	// DefaultTrialConfidence is the probability of meeting the deadline that a trial needs.
	DefaultTrialConfidence = 0.75
	// DefaultMaxMisses is the number of rejected configurations that ends trials.
	DefaultMaxMisses = 2
	// DefaultHorizon is a month of a daily job.
	DefaultHorizon = 30
)

// Tuning holds the settings of guarded tuning. Only Baseline is required. The deadline is
// [Problem.Target].
type Tuning struct {
	// Baseline is the configuration that the job had before tuning. It must be a candidate,
	// and is allowed whatever the bounds are.
	Baseline model.Configuration
	// Budget limits what tuned runs may cost beyond the baseline, net of their savings, in
	// runs of the baseline; 0 is DefaultTrialBudget. A trial starts only if it is 90% likely
	// to fit. BudgetUSD replaces it if positive, and needs the cost objective.
	Budget, BudgetUSD float64
	// Confidence is the minimum probability that a trial meets the deadline, in [0.5, 1);
	// 0 is DefaultTrialConfidence.
	Confidence float64
	// MaxMisses is how many configurations may miss the deadline or fail before trials
	// end; 0 is DefaultMaxMisses.
	MaxMisses int
	// Horizon is the number of runs within which a trial must pay for itself; 0 is
	// DefaultHorizon.
	Horizon int
	// MinNodes, MaxNodes and MachineTypes bound the choice; zero values do not.
	MinNodes, MaxNodes int
	MachineTypes       []string
	// Excluded are candidates that the caller has ruled out.
	Excluded map[model.Configuration]bool
	// Paused keeps the best known configuration and starts no trials.
	Paused bool
	// Pin, if set, is the candidate to use for every run.
	Pin model.Configuration
	// Pending are the configurations of unfinished runs. Only one trial runs at a time.
	Pending []model.Configuration
}

// TuningRun is one finished run of a tuned job, as measured.
type TuningRun struct {
	Observation
	// InputFactor is the runtime at this run's input size over that at the next run's; 0 is 1.
	InputFactor float64
	// Tuned marks runs whose configuration [Evidence.Tune] chose. Only they count towards
	// the budget and MaxMisses.
	Tuned bool
	// Excused runs are ignored: the cause was a bug in the job or a lost node.
	Excused bool
}

// TuningState classifies a [Decision].
type TuningState string

// The states of guarded tuning.
const (
	TuningBaseline TuningState = "baseline" // the baseline has no successful run yet
	TuningTrial    TuningState = "trial"    // an untried configuration
	TuningFallback TuningState = "fallback" // the previous run missed the deadline or failed
	TuningWaiting  TuningState = "waiting"  // another run is making a trial
	TuningSettled  TuningState = "settled"  // no trial is both allowed and worthwhile
	TuningPaused   TuningState = "paused"
	TuningPinned   TuningState = "pinned"
)

// Decision is the configuration for a job's next run.
type Decision struct {
	Configuration model.Configuration
	State         TuningState
	// Reason is one sentence for users, without a full stop.
	Reason string
	// Incumbent is the best configuration known to work: the one to fall back to.
	Incumbent model.Configuration
	// Prediction is of a run on Configuration; zero until the baseline has succeeded.
	Prediction Prediction
	// Saving is the incumbent's expected saving per run, as a fraction of the baseline.
	Saving float64
	// Spent is the net extra cost of the tuned runs, negative once tuning has paid off, and
	// Budget its limit. Both are in runs of the baseline.
	Spent, Budget float64
	// Trials counts the configurations that tuning has tried, Misses those it rejected.
	Trials, Misses int
}

// Tune chooses the configuration of a production job's next run. It is a pure function of
// its arguments. runs are in order of completion; to reopen tuning after drift, pass only
// those since the change. Invalid settings wrap [model.ErrInvalid].
//
// Deprecated: This policy is frozen, and the daemon does not use it. Use Advisor.Tune of package
// node/advisor, or the TuneService.
func (m *Evidence) Tune(p *Problem, runs []TuningRun, t Tuning) (*Decision, error) {
	if err := t.complete(p); err != nil {
		return nil, err
	}
	runs = slices.DeleteFunc(slices.Clone(runs), func(r TuningRun) bool { return r.Excused })
	observed := make([]Observation, len(runs))
	for i, r := range runs {
		observed[i] = r.Observation
		observed[i].RuntimeSeconds /= cmp.Or(r.InputFactor, 1)
	}
	post, err := m.posterior(p, observed)
	if err != nil {
		return nil, err
	}
	defer post.release()
	g := &guard{posterior: post, Tuning: t, baseline: p.index(t.Baseline)}
	if !g.known[g.baseline] {
		return nil, fmt.Errorf("the %s of the baseline %s is unknown; add it to the catalog: %w", p.Objective, t.Baseline, model.ErrInvalid)
	}
	return g.decide(runs), nil
}

// complete validates the settings and fills in defaults.
func (t *Tuning) complete(p *Problem) error {
	t.Budget, t.Confidence = cmp.Or(t.Budget, DefaultTrialBudget), cmp.Or(t.Confidence, DefaultTrialConfidence)
	t.MaxMisses, t.Horizon = cmp.Or(t.MaxMisses, DefaultMaxMisses), cmp.Or(t.Horizon, DefaultHorizon)
	t.MaxNodes = cmp.Or(t.MaxNodes, model.MaxScaleOut)
	var fault string
	switch {
	case len(p.Objectives) > 0:
		fault = "only one objective is supported"
	case p.index(t.Baseline) < 0:
		fault = fmt.Sprintf("baseline %s is not a candidate", t.Baseline)
	case t.pinned() && p.index(t.Pin) < 0:
		fault = fmt.Sprintf("pinned configuration %s is not a candidate", t.Pin)
	case !(t.Budget > 0 && t.BudgetUSD >= 0) || math.IsInf(t.Budget+t.BudgetUSD, 0):
		fault = "the trial budget must be positive and finite"
	case t.BudgetUSD > 0 && p.Objective != Cost:
		fault = "a trial budget in USD needs the cost objective"
	case !(t.Confidence >= .5 && t.Confidence < 1):
		fault = fmt.Sprintf("confidence must be at least 0.5 and below 1, not %g", t.Confidence)
	case t.MaxMisses < 0 || t.Horizon < 0:
		fault = "the horizon and the maximum number of misses must be positive"
	case t.MinNodes < 0 || t.MinNodes > t.MaxNodes:
		fault = fmt.Sprintf("%d to %d nodes is not a range", t.MinNodes, t.MaxNodes)
	default:
		return nil
	}
	return fmt.Errorf("tuning: %s: %w", fault, model.ErrInvalid)
}

func (t *Tuning) pinned() bool { return t.Pin != model.Configuration{} }

func (t *Tuning) allows(c model.Configuration) bool {
	return !t.Excluded[c] && c.ScaleOut >= t.MinNodes && c.ScaleOut <= t.MaxNodes && (len(t.MachineTypes) == 0 || slices.Contains(t.MachineTypes, c.MachineType))
}

// index returns the position of a configuration among the candidates, or -1.
func (p *Problem) index(c model.Configuration) int {
	for i := range p.Candidates {
		if p.Candidates[i].Configuration == c {
			return i
		}
	}
	return -1
}

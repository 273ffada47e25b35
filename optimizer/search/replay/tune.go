package replay

import (
	"context"
	"fmt"
	"io"
	"math"
	"text/tabwriter"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
)

// The protocol of a tuning episode.
const (
	pastRuns      = 5
	tunedRuns     = 30
	deadlineSlack = 1.25
	tuningNoiseSD = 0.05
	// worseMargin is the extra cost from which an episode is worse than not tuning.
	worseMargin = 0.05
)

// TuneConfig is one replay of guarded tuning. Of Config, Methods must be empty or hold one
// [search.Evidence]; Scenarios default to solo and real1.
type TuneConfig struct {
	Config
	// InputSpread varies input size and runtime uniformly by this fraction, in [0, 1). A
	// run's input is known only afterwards, and the deadline allows for the largest.
	InputSpread float64
	// StartWithin, if positive, limits starts to those that cost at most this fraction more
	// than the best configuration within their deadline.
	StartWithin float64
}

// TuneReport is what `karasu bench tune --json` prints.
type TuneReport struct {
	Rows        []TuneRow `json:"rows"`
	Workloads   int       `json:"workloads"`
	Skipped     int       `json:"skipped_runs"`
	Seed        uint64    `json:"seed"`
	SeedSets    int       `json:"seed_sets"`
	WallSeconds float64   `json:"wall_seconds"`
}

// TuneRow holds the means over the episodes of one scenario. Savings are fractions of the
// cost of staying on the starting configuration.
type TuneRow struct {
	Scenario string `json:"scenario"`
	Episodes int    `json:"episodes"`
	// Saved is over all runs, trials and failures included. SavedFinal is of the final
	// incumbent, SavedOracle of the best configuration within the deadline.
	Saved       float64 `json:"saved"`
	SavedFinal  float64 `json:"saved_final"`
	SavedOracle float64 `json:"saved_oracle"`
	// Missed is the fraction of runs that failed or missed the deadline.
	Missed float64 `json:"missed"`
	// Worse is the fraction of episodes that cost over 5% more than not tuning.
	Worse  float64 `json:"worse"`
	Trials float64 `json:"trials"`
}

// RunTuning replays guarded tuning with default settings. An episode starts on a random
// completed configuration with 5 past runs and a deadline of 1.25 times its runtime, and
// pays for 30 more runs. A run without a result costs its cluster until the deadline, plus
// a rerun on the incumbent. Each seed set has 15 episodes per workload.
//
// Deprecated: It replays a frozen policy. karasu bench consortium measures the daemon's.
func RunTuning(ctx context.Context, c TuneConfig) (*TuneReport, error) {
	start := time.Now()
	if !(c.InputSpread >= 0 && c.InputSpread < 1 && c.StartWithin >= 0) {
		return nil, fmt.Errorf("input spread %g must be in [0, 1) and start distance %g at least 0: %w", c.InputSpread, c.StartWithin, model.ErrInvalid)
	}
	if len(c.Scenarios) == 0 {
		for _, s := range Scenarios() {
			if s.Name == "solo" || s.Name == "real1" {
				c.Scenarios = append(c.Scenarios, s)
			}
		}
	}
	if len(c.Methods) == 0 {
		c.Methods = []Method{{"evidence", func() search.Method { return search.NewEvidence() }}}
	}
	r, skipped, err := newReplay(ctx, &c.Config)
	if err != nil {
		return nil, err
	}
	var jobs []job
	for s := range c.Scenarios {
		jobs = append(jobs, r.outcomes(c.Methods[0], &c.Scenarios[s])...)
	}
	episodes := make([]TuneRow, len(jobs))
	for i := range jobs {
		jobs[i].play = func(m search.Method, j job) error { return c.episode(m, r.problem(j), j, &episodes[i]) }
	}
	if err := r.run(ctx, jobs); err != nil {
		return nil, err
	}
	report := &TuneReport{Workloads: len(r.table), Skipped: skipped, Seed: c.Seed, SeedSets: c.SeedSets}
	n := len(jobs) / len(c.Scenarios)
	for i, s := range c.Scenarios {
		report.Rows = append(report.Rows, meanEpisode(s.Name, episodes[i*n:(i+1)*n]))
	}
	report.WallSeconds = time.Since(start).Seconds()
	return report, nil
}

func meanEpisode(scenario string, episodes []TuneRow) TuneRow {
	row, n := TuneRow{Scenario: scenario, Episodes: len(episodes)}, float64(len(episodes))
	for _, e := range episodes {
		row.Saved += e.Saved / n
		row.SavedFinal += e.SavedFinal / n
		row.SavedOracle += e.SavedOracle / n
		row.Missed += e.Missed / n
		row.Worse += e.Worse / n
		row.Trials += e.Trials / n
	}
	return row
}

// start draws a starting configuration, and returns the lowest cost within its deadline.
// cost is +Inf where a candidate did not complete or has no price.
func (c *TuneConfig) start(j job, cost []float64) (start int, optimum float64, err error) {
	for _, i := range j.seed.stream("start").Perm(len(cost)) {
		optimum = cost[i]
		for k, y := range j.w.logRuntime {
			if y <= j.w.logRuntime[i]+math.Log(deadlineSlack) {
				optimum = min(optimum, cost[k])
			}
		}
		if !math.IsInf(cost[i], 1) && (c.StartWithin == 0 || cost[i] <= (1+c.StartWithin)*optimum) {
			return i, optimum, nil
		}
	}
	return 0, 0, search.ErrUnknownPrice
}

func (c *TuneConfig) episode(m search.Method, p *search.Problem, j job, out *TuneRow) error {
	tuner, ok := m.(*search.Evidence)
	if !ok {
		return fmt.Errorf("tuning with %s: %w", m.Name(), search.ErrUnsupported)
	}
	w, index := j.w, map[model.Configuration]int{}
	cost := make([]float64, len(w.candidates))
	for i := range w.candidates {
		index[w.candidates[i].Configuration], cost[i] = i, math.Inf(1)
		if v, known := w.candidates[i].Value(p.Objective, math.Exp(w.logRuntime[i])); known && w.outcome[i] == model.OK {
			cost[i] = v
		}
	}
	start, optimum, err := c.start(j, cost)
	if err != nil {
		return err
	}
	deadline := deadlineSlack * (1 + c.InputSpread) * math.Exp(w.logRuntime[start])
	p.Target, p.NoiseSD, p.InputSD = time.Duration(deadline*float64(time.Second)), tuningNoiseSD, c.InputSpread/math.Sqrt(3)

	settings := search.Tuning{Baseline: w.candidates[start].Configuration}
	d := &search.Decision{Configuration: settings.Baseline}
	rng, paid, untuned := j.seed.stream("days"), 0., 0.
	var runs []search.TuningRun
	for n := range pastRuns + tunedRuns {
		i, input := index[d.Configuration], 1+c.InputSpread*(2*rng.Float64()-1)
		day := input * math.Exp(tuningNoiseSD*rng.NormFloat64())
		run := search.TuningRun{InputFactor: input, Tuned: n >= pastRuns, Observation: search.Observation{
			Configuration: d.Configuration, Resources: w.candidates[i].Resources, Outcome: w.outcome[i], RuntimeSeconds: day * math.Exp(w.logRuntime[i]),
		}}
		price := day * cost[i]
		if run.Outcome != model.OK {
			wasted, _ := w.candidates[i].Value(p.Objective, deadline)
			run.RuntimeSeconds, price = deadline, wasted+day*cost[index[d.Incumbent]]
		}
		if run.Tuned {
			paid, untuned = paid+price, untuned+day*cost[start]
			if run.Outcome != model.OK || run.RuntimeSeconds > deadline {
				out.Missed += 1. / tunedRuns
			}
		}
		if runs = append(runs, run); len(runs) >= pastRuns {
			if d, err = tuner.Tune(p, runs, settings); err != nil { //nolint:staticcheck // this replays the deprecated policy
				return err
			}
		}
	}
	out.Saved, out.SavedFinal, out.SavedOracle = 1-paid/untuned, 1-cost[index[d.Incumbent]]/cost[start], 1-optimum/cost[start]
	out.Trials = float64(d.Trials)
	if out.Saved < -worseMargin {
		out.Worse = 1
	}
	return nil
}

// WriteTable prints the rows as percentages.
func (r *TuneReport) WriteTable(w io.Writer) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	_, _ = fmt.Fprintln(t, "scenario\tepisodes\tsaved\tfinal\toracle\tmissed\tworse\ttrials\t")
	for _, row := range r.Rows {
		_, _ = fmt.Fprintf(t, "%s\t%d\t%.1f%%\t%.1f%%\t%.1f%%\t%.1f%%\t%.1f%%\t%.1f\t\n", row.Scenario, row.Episodes,
			100*row.Saved, 100*row.SavedFinal, 100*row.SavedOracle, 100*row.Missed, 100*row.Worse, row.Trials)
	}
	return t.Flush()
}

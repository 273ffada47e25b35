package advisor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/advice"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// notes describes the job's last change and the assumptions made for an assessed job.
func (t *evidence) notes() []string { return t.notesWith(t.peerNotes(t.forecastByEngine())) }

func (t *evidence) notesWith(peerNotes []string) []string {
	out := slices.Concat(t.remarks, t.labelNotes, peerNotes, advice.ForecastWarnings(t.job).Notes(), t.effect.notes)
	if len(t.past.runs) > 0 && t.past.job.AwaitsFirstRun(t.workload) {
		out = slices.Insert(out, 0, "the job's new version has no run yet, so these runtimes and probabilities are those of the version before, and may not hold")
	}
	if changes := t.job.Changes(); len(changes) > 0 {
		out = append(out, fmt.Sprintf("runtime changed: %s; earlier runs are adjusted by this factor", changes[len(changes)-1]))
	}
	low, high := t.job.InputRange()
	if t.workload.InputBytes == 0 && report.Size(low) != report.Size(high) {
		out = append(out, fmt.Sprintf("intervals and probabilities cover recent inputs of %s to %s (median %s)", report.Size(low), report.Size(high), report.Size(t.job.TypicalInput())))
	}
	return append(out, advice.MemoryWarnings(t.job).Notes()...)
}

// adviceNotes are the further warnings that karasu analyze gives for a job with a completed run.
func (found *answer) adviceNotes() []string {
	ev, options := found.model, found.ranking.options
	if ev.job.Runs() == 0 || len(options) == 0 {
		return nil
	}
	warnings := advice.ProductionWarnings(ev.job)
	comparesWithCurrent := ev.compared.ScaleOut == 0 && found.scaling == nil && !ev.job.Latest.Trial
	if comparesWithCurrent {
		warnings = append(warnings, advice.ComparisonWarnings(ev.job, options[0].Configuration)...)
	}
	return warnings.Notes()
}

// cliffNotes warns if the job itself or related jobs had too little memory on a configuration.
func (t *evidence) cliffNotes(c model.Configuration) []string {
	option := t.job.Option(c)
	if clause := cmp.Or(option.Setback(), option.Cliff.Warning()); clause != "" {
		return []string{clause}
	}
	return nil
}

// retryNotes say how the unfinished runs of a job that has never completed narrowed the candidates.
func (t *evidence) retryNotes() []string {
	if !t.neverCompleted() {
		return nil
	}
	var failed []model.Configuration
	for _, r := range t.job.Counted {
		if r.Outcome == model.Failed {
			failed = append(failed, r.Configuration)
		}
	}
	if len(failed) == 0 {
		if !t.usesFirstRunRule() { // a search handles timeouts in its own model
			return nil
		}
		largest := slices.MaxFunc(t.job.AttemptedSizes(), by(t.job.Cores))
		return []string{fmt.Sprintf("the job timed out on %s, so the next size has twice its vCPUs, or as many as possible", largest)}
	}
	if !t.advising() {
		return []string{fmt.Sprintf("the job failed on %s, so the next size is among the likeliest to complete; if its size was not the cause, fix the job and run that size again", failed[len(failed)-1])}
	}
	smallest, largest := slices.MinFunc(failed, by(t.job.MemoryGiB)), slices.MaxFunc(failed, by(t.job.MemoryGiB))
	if t.job.MemoryGiB(largest) >= doubtfulGrowth*t.job.MemoryGiB(smallest) {
		return []string{fmt.Sprintf("the job failed on sizes from %s to %s, so memory is probably not the cause; read its logs before you pay for a larger cluster", smallest, largest)}
	}
	return []string{fmt.Sprintf("the job failed on %s, so the next size has twice its memory, or as much as possible; if memory was not the cause, fix the job and run that size again", largest)}
}

// failureNotes say what the failures of a job and of its peers suggest about the sizes that it can use.
// Logs and tuning explain a job's failures themselves.
func (ev *evaluation) failureNotes() []string {
	if ev.job.Logged() || ev.job.Tuned() {
		return nil
	}
	return ev.problem.Failures.Explain()
}

// probablyFails reports whether a job without runs is more likely to fail on a candidate than not, given its peers' failures.
func (ev *evaluation) probablyFails(c model.Configuration) bool {
	p := ev.problem
	i := candidateIndex(p, c)
	return i >= 0 && len(ev.runs) == 0 && p.Failures.PeersFailed() && p.Failures.Risk(p.Candidates[i].Size()).OfSize() >= likelierThanNot
}

// doubtfulGrowth is the range of memory over which failures suggest another cause.
const doubtfulGrowth = 4

// by compares configurations by a quantity.
func by(quantity func(model.Configuration) float64) func(a, b model.Configuration) int {
	return func(a, b model.Configuration) int { return cmp.Compare(quantity(a), quantity(b)) }
}

// jobModel returns the job model of an assessed job, or nil without completed runs.
func (t *evidence) jobModel() *karasuv1.JobModel {
	if t.job.Runs() == 0 {
		return nil
	}
	m := &karasuv1.JobModel{Runs: uint32(t.job.Runs()), InputBytes: t.job.Input(), Noise: t.job.Noise()}
	m.InputLowBytes, m.InputHighBytes = t.job.InputRange()
	for _, c := range t.job.Changes() {
		m.Changes = append(m.Changes, &karasuv1.JobChange{StartUnixMillis: wire.FromTime(c.Start), Factor: c.Factor, Runs: uint32(c.Runs)})
	}
	return m
}

func (t *evidence) backtestNote(c model.Configuration) []string {
	if b := advice.Backtest(t.job, policy.Choice(c)); b != nil {
		return []string{"backtest: " + strings.TrimSuffix(b.GetText(), ".")}
	}
	return nil
}

// ownLogCaveats says that the peers who run a job's program do not refine its scaling.
func (ev *evaluation) ownLogCaveats() []string {
	isPeer := func(s search.Support) bool { return s.Author != "" && s.SameLabel(ev.problem.Topic) }
	if ev.job.Runs() == 0 || ev.job.Basis() != forecast.FromStages || !slices.ContainsFunc(ev.problem.Supports, isPeer) {
		return nil
	}
	return []string{"the job's scaling is predicted from its own event log; peers' jobs can only add memory cliffs and the speed of other machine types"}
}

// ageCaveats say if a job has not run for so long that it may have changed unseen.
func (a *Advisor) ageCaveats(ev *evaluation) []string {
	if len(ev.runs) == 0 || !ev.job.InProduction() {
		return nil
	}
	last := ev.runs[len(ev.runs)-1].Start
	age := a.Now().Sub(last)
	if last.IsZero() || age <= params.Window {
		return nil
	}
	return []string{fmt.Sprintf("the job last ran on %s, %d days ago, and may have changed since", last.Format(time.DateOnly), age/params.Day)}
}

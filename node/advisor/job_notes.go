package advisor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/advice"
	"github.com/karasu-project/karasu/node/internal/prediction"
	"github.com/karasu-project/karasu/node/internal/sizing/forecast"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/policy"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// notes describes the job's last change and the assumptions made for an assessed job.
func (t *evidence) notes() []string {
	out := slices.Concat(t.remarks, t.labelNotes, t.peerNotes(), t.job.Doubts(), t.effect.notes)
	if t.workload.IsPerStep() {
		out = append(out, advice.AsClause(report.Finding(report.FindingPerStep).GetText()))
	}
	if slices.ContainsFunc(t.runs, func(r model.Run) bool { return r.Timing == model.TimingExtrapolated }) {
		out = append(out, "the runtimes of short trials are extrapolated from the beginning of the job")
	}
	if changes := t.job.Changes(); len(changes) > 0 {
		out = append(out, fmt.Sprintf("runtime changed: %s; earlier runs are adjusted by this factor", changes[len(changes)-1]))
	}
	if text := t.inputNote(); text != "" {
		out = append(out, text)
	}
	for _, f := range t.job.InputMemoryWarnings() {
		out = append(out, advice.AsClause(report.Finding(report.FindingInputMemory, f.Figures...).GetText()))
	}
	if n := len(history.With(t.job.Judged(), history.InitialFailure)); n > 0 {
		out = append(out, fmt.Sprintf("ignoring %s before the job's first success on the same configuration", english.Plural(n, "failed run", "")))
	}
	if t.job.Memory().Bound() {
		out = append(out, fmt.Sprintf("the job caches or spills data; with less memory than %s it may be much slower than predicted", t.job.Current()))
	}
	return out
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
	smallest, largest := slices.MinFunc(failed, by(t.job.MemoryGiB)), slices.MaxFunc(failed, by(t.job.MemoryGiB))
	if t.job.MemoryGiB(largest) >= doubtfulGrowth*t.job.MemoryGiB(smallest) {
		return []string{fmt.Sprintf("the job failed on sizes from %s to %s, so memory is probably not the cause; read its logs before you pay for a larger cluster", smallest, largest)}
	}
	more := "twice its memory, or as much as possible"
	if len(failed) == 1 && !t.advising() {
		more = "twice its memory in total or per vCPU, or as much as possible"
	}
	return []string{fmt.Sprintf("the job failed on %s, so the next size has %s; if memory was not the cause, fix the job and run that size again", largest, more)}
}

// doubtfulGrowth is the range of memory over which failures suggest another cause.
const doubtfulGrowth = 4

// by compares configurations by a quantity.
func by(quantity func(model.Configuration) float64) func(a, b model.Configuration) int {
	return func(a, b model.Configuration) int { return cmp.Compare(quantity(a), quantity(b)) }
}

func (t *evidence) inputNote() string {
	var seen []float64
	want := t.workload.InputBytes
	for _, r := range t.counted {
		if r.Outcome == model.OK && r.Workload.InputBytes > 0 {
			seen = append(seen, r.Workload.InputBytes)
		}
	}
	switch low, high := t.job.InputRange(); {
	case t.job.Runs() == 0:
	case want > 0 && high == 0:
		return "the input size is ignored: no run of this job has one"
	case want > 0 && prediction.Outside(want, seen) != "":
		return fmt.Sprintf("extrapolation: an input of %s is %s; confirm with a trial run", report.Size(want), prediction.Outside(want, seen))
	case want == 0 && report.Size(low) != report.Size(high):
		return fmt.Sprintf("intervals and probabilities cover recent inputs of %s to %s (median %s)", report.Size(low), report.Size(high), report.Size(t.job.TypicalInput()))
	}
	return ""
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

package tuning

import (
	"cmp"
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/runs/rationale"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// This file collects the facts for [handover.Decide], and stores its decision.

// change is what a request changes about the job's command. The zero value is nothing.
type change struct {
	// size is the command's own if that is new, and otherwise nil.
	size *karasuv1.Configuration
	// beginsTuning is true for the first run that Karasu may size.
	beginsTuning bool
	// returnsToDefault is true if the previous run stated a size, and this one does not.
	returnsToDefault bool
}

func (l *ledger) baseline() handover.Baseline {
	b := handover.Baseline{Size: l.status.GetBaseline(), FromSearch: l.state.GetBaselineFromSearch(), AwaitsSearch: l.state.GetAwaitsSearch()}
	b.IsInterim = l.state.GetBaselineIsInterim()
	if b.FromSearch {
		b.EnlargedForSeconds = l.state.GetEnlargedForSeconds()
	}
	return b
}

// setBaseline begins a new generation if the job has run on another baseline.
func (l *ledger) setBaseline(d handover.Decision) {
	// Runs whose size is unknown had neither one that the command states only now, nor a search's result.
	hadKnownSize := l.status.GetBaseline() != nil || l.measured(nil)
	replacesSize := hadKnownSize || d.Origin != rationale.Imported
	if len(l.status.GetHistory()) > 0 && replacesSize && !proto.Equal(l.status.GetBaseline(), d.Size) {
		l.state.Generation++
	}
	l.status.Baseline, l.state.BaselineIsInterim = d.Size, d.IsInterim
	l.state.BaselineFromSearch, l.state.AwaitsSearch, l.state.EnlargedForSeconds = d.FromSearch, d.AwaitsSearch, d.EnlargedForSeconds
}

// correctBaseline stores the size that a log or a report shows the present baseline to have. The generation continues.
func (l *ledger) correctBaseline(size *karasuv1.Configuration) { l.status.Baseline = size }

// chooseBaseline decides for the run of a request, whose settings and target must already be stored.
func (l *ledger) chooseBaseline(ctx context.Context, r *karasuv1.BeginRunRequest, f handover.Facts) error {
	if f.NeedsSearch() {
		if err := l.addSearch(ctx, r, &f); err != nil {
			return err
		}
	}
	d, err := l.decideBaseline(ctx, r, &f)
	if err != nil {
		return err
	}
	switch {
	case d.Origin == rationale.Own && (d.AwaitsSearch && d.Objection != rationale.None || d.Objection == rationale.Uncompared):
		l.remark = d.Objection.Clause() + ", so it keeps its own size"
	case d.Origin.IsInterim():
		l.remark = d.Objection.Clause() + " and it has no size of its own, so it gets " + string(d.Origin) + "; --baseline sets another"
	case d.Origin == rationale.BestCompleted:
		l.remark = "the job has no size of its own, so it gets " + string(d.Origin) + "; --baseline sets another"
	case d.Origin == rationale.LargestTrial:
		l.remark = "no search has sized the job as it is now, so it gets its largest tried size; --baseline sets another"
	}
	l.setBaseline(d)
	return nil
}

// decideBaseline completes the facts with the sizes for a job without one of its own, if it needs them. They take time to find.
func (l *ledger) decideBaseline(ctx context.Context, r *karasuv1.BeginRunRequest, f *handover.Facts) (handover.Decision, error) {
	d := handover.Decide(*f)
	if isLastResort := d.Origin == rationale.LargestTrial && d.AwaitsSearch; d.Settled() != nil && !isLastResort {
		return d, nil
	}
	err := l.addFirstSizes(ctx, r, f)
	return handover.Decide(*f), err
}

// facts omits the job's search and the sizes of [ledger.decideBaseline], which take time to evaluate.
func (l *ledger) facts(r *karasuv1.BeginRunRequest, c change) handover.Facts {
	f := handover.Facts{
		Present: l.baseline(), Requested: c.size, IsStated: l.statesSize(), Own: l.ownSize(),
		Possible: r.GetPossibleSizes(), PossibleBefore: l.possibleBefore,
	}
	// A first run does not start on a trial that its search has rejected.
	if f.Present.FromSearch || l.state.GetWorkSinceUnixMillis() > 0 {
		f.LargestTrial = l.largestTrial(r)
	}
	hasRun := len(l.status.GetHistory()) > 0
	// A Slurm script with a new size is judged as before its first run, so that undoing the edit restores its search's result.
	// That includes a script which was given its size under a release that did not compare it with the search's.
	hasNewSize := c.size != nil || f.Present.FromSearch && l.hasResizedScript(f.Present.Size)
	editsSearchedScript := hasNewSize && l.terms.GetScript() != nil && (f.Present.FromSearch || f.Present.AwaitsSearch)
	f.HasOnlyDefault = c.returnsToDefault || r.GetSizeUnstated() && (!hasRun || editsSearchedScript)
	if hasRun {
		f.HasFallenBack, f.EndsWithLoss = l.failedProbation() != nil, l.production().EndsWithLossOn(f.Present.Size)
		f.HasNewTrial, f.HasNewVersion = l.hasNewTrial(), l.hasSearchedNewVersion()
	}
	return f
}

// ownSize returns the size in the job's script or defaults. A command without one has the latest other baseline on which it has
// completed, or else the baseline of its search or the size of its imported runs. It is nil if there is none.
func (l *ledger) ownSize() *karasuv1.Configuration {
	if own, err := l.spelled(l.state.GetSettings().GetBaseline()); own != nil && err == nil {
		return own
	}
	// Such a size is no fallback for a result that is at least as large.
	isFallback := func(size *karasuv1.Configuration) bool {
		return cluster.Smaller(jobs.Configuration(l.status.GetBaseline()), jobs.Configuration(size))
	}
	for _, e := range slices.Backward(l.status.GetHistory()) {
		wasEarlierBaseline := e.GetOnBaseline() && e.GetGeneration() != l.state.GetGeneration()
		if wasEarlierBaseline && e.GetResult() == succeeded && isFallback(e.GetConfiguration()) {
			return e.GetConfiguration()
		}
	}
	if named := l.terms.GetBaseline(); isFallback(named) {
		return named
	}
	if !l.state.GetBaselineFromSearch() {
		return nil
	}
	imported := slices.DeleteFunc(slices.Clone(l.comparableRuns()), func(r model.Run) bool { return job.IsProduction(r.Origin) })
	if size, isKnown := jobs.SizeInProduction(imported); isKnown && isFallback(wire.FromConfiguration(size)) {
		return wire.FromConfiguration(size)
	}
	return nil
}

// sizeBeforeSearch returns the own size of a job that has never run, as its search has seen it. It is nil
// if that has another machine type than the search's result, since the command may be unable to apply it.
func (l *ledger) sizeBeforeSearch(result *karasuv1.Configuration) *karasuv1.Configuration {
	own := l.terms.GetBaseline()
	if script := l.terms.GetScript(); script.GetScaleOut() > 0 || own == nil && l.terms.GetScriptHasNoSize() {
		own = &karasuv1.Configuration{MachineType: script.GetMachineType(), ScaleOut: max(script.GetScaleOut(), 1)}
	}
	if own.GetMachineType() != result.GetMachineType() {
		return nil
	}
	return own
}

// largestTrial returns the largest size of the job's machine type on which a trial of its present workload has completed, or nil.
func (l *ledger) largestTrial(r *karasuv1.BeginRunRequest) *karasuv1.Configuration {
	latest := l.latest()
	if latest == nil || l.status.GetBaseline() == nil && !latest.Trial {
		return nil
	}
	size := &karasuv1.Configuration{MachineType: cmp.Or(l.status.GetBaseline().GetMachineType(), latest.Configuration.MachineType)}
	part, _ := l.job().Divide(latest.Workload)
	for _, run := range part.Runs {
		if run.Trial && run.Outcome == model.OK && run.Configuration.MachineType == size.GetMachineType() {
			size.ScaleOut = max(size.GetScaleOut(), uint32(run.Configuration.ScaleOut))
		}
	}
	if size.GetScaleOut() <= l.status.GetBaseline().GetScaleOut() || !canApply(r, size) {
		return nil
	}
	return size
}

// needsApplying reports whether the job's command would not have the baseline by itself.
func (l *ledger) needsApplying() bool {
	hasChosenFallback := l.failedProbation() != nil && l.state.GetSettings().GetBaseline() == nil
	return l.state.GetBaselineFromSearch() || hasChosenFallback && l.state.GetSettings().GetSizeUnstated()
}

// statesSize reports whether the user has chosen the baseline, and not just left a size in a script or its defaults.
func (l *ledger) statesSize() bool {
	given := l.state.GetSettings()
	return given.GetBaseline() != nil && !given.GetSizeUnstated()
}

// followsStudy reports whether Karasu, and not the user, has chosen the baseline.
func (l *ledger) followsStudy() bool {
	return l.state.GetBaselineFromSearch() || l.state.GetAwaitsSearch() || l.state.GetAwaitsScript() || l.failedProbation() != nil
}

// followDeparture sets the job's search aside while its script asks for other resources. A job that would have followed
// its search does so again when the edit is undone or measured, unless its user has stated a size by then.
func (l *ledger) followDeparture(r *karasuv1.BeginRunRequest) {
	s := l.state
	if r.GetScriptHasDeparted() {
		s.AwaitsScript = s.GetAwaitsScript() || s.GetBaselineFromSearch() || s.GetAwaitsSearch() || len(l.status.GetHistory()) == 0
		return
	}
	s.AwaitsSearch, s.AwaitsScript = s.GetAwaitsSearch() || s.GetAwaitsScript() && r.GetSizeUnstated(), false
}

// hasNewTrial reports whether the job's search has gone on since its latest run in production, which must exist.
func (l *ledger) hasNewTrial() bool {
	entries := l.status.GetHistory()
	latest := jobs.Start(entries[len(entries)-1])
	return slices.ContainsFunc(l.runs, func(r model.Run) bool { return r.Trial && r.Start.After(latest) })
}

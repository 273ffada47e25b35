package jobs

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/harm"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// ReportOrigin starts the origin of a tuned run that is known only from its client's report.
const ReportOrigin = job.ProductionOrigin

// UnknownFramework labels a tuned command of which nothing else is known.
const UnknownFramework = "command"

// SecondChoice is the state of a run that alone got another size, because its usual one was unavailable or had just failed.
const SecondChoice = "second choice"

// Start returns when a tuned run began.
func Start(e *karasuv1.TunedRun) time.Time {
	return time.UnixMilli(int64(e.GetStartUnixMillis())).UTC()
}

// ExcludesOverhead reports whether an entry's runtime is that of the job itself, as its log or its
// platform states it, rather than that of the command that waited for it.
func ExcludesOverhead(e *karasuv1.TunedRun) bool { return e.GetImported() || e.GetBilled() }

// TuningOf returns what the engine needs of an entry of the ledger.
func TuningOf(e *karasuv1.TunedRun) history.Tuning {
	isImposed := e.GetState() == string(search.TuningPinned) || e.GetState() == SecondChoice
	t := history.Tuning{
		Chosen: !e.GetOnBaseline() && !isImposed, Unconfirmed: e.GetSizeUnconfirmed(), Forgiven: e.GetForgiven(),
		Reported: !e.GetResultFromLog(), Late: e.GetMissedDeadline(), Deadline: e.GetTargetSeconds(), OutOfTime: e.GetTimedOut(),
		OutOfMemory: ranOutOfMemory(e), NotStarted: e.GetNotStarted(), SecondChoice: e.GetState() == SecondChoice,
		Expected: history.Expectation{
			Seconds: e.GetExpected().GetRuntimeSeconds(), BaselineSeconds: e.GetExpected().GetBaselineSeconds(),
			LateFactor: e.GetExpected().GetLateFactor(), InputBytes: e.GetExpected().GetInputBytes(), Slowdown: e.GetExpected().GetSlowdown(),
		},
	}
	t.Excuse = e.GetLostNode() || e.GetResult() == karasuv1.RunResult_RUN_RESULT_EXCUSED
	t.Tolerated = t.Late && harm.Verdict(e.GetVerdict()) == harm.Good
	t.LateAnyway = harm.Verdict(e.GetVerdict()) == harm.Excused && ranNormally(e)
	t.Class = history.ClassAt(e.GetPeak(), e.GetQuiet())
	t.Scheduled, _ = wire.ToTime("scheduled", e.GetScheduledUnixMillis()) // validated on entry
	return t
}

// Assemble makes a history of copies of runs and the job's tuning state, which may be nil. With
// requested, a tuned run has the configuration that was requested, which under dynamic
// allocation is not its peak.
func Assemble(runs []*history.Run, state *karasuv1.StoredTuning, requested bool) history.History {
	h := history.History{Deadline: state.GetSettings().GetTargetSeconds(), Timeout: state.GetSettings().GetLimitSeconds()}
	h.HasLedger = state != nil
	h.Possible, h.PossibleIfBilled = possibleSizes(state.GetSettings().GetPossibleSizes())
	bounds := state.GetStatus().GetBounds()
	h.MinNodes, h.MaxNodes = int(bounds.GetMinNodes()), int(bounds.GetMaxNodes())
	h.Refused = refusedSizes(state.GetStatus().GetHistory())
	entries, byID := state.GetStatus().GetHistory(), map[string]*history.Run{}
	for _, original := range runs {
		r := new(*original)
		h.Runs = append(h.Runs, r)
		if len(entries) > 0 {
			byID[r.ID()] = r
			r.Archived = job.IsProduction(r.Origin) && r.Start.Before(Start(entries[0]))
		}
	}
	if requested {
		h.Baseline = Configuration(state.GetStatus().GetBaseline())
	}
	mergeOwnPeaks(h, state, byID)
	latest, overheads := h.Latest().Workload, []float64{}
	var tuned []*history.Run
	for _, e := range entries {
		if e.GetGeneration() == state.GetGeneration() {
			if h.Since.IsZero() && state.GetGeneration() > 1 {
				h.Since = Start(e)
			}
			if ExcludesOverhead(e) && e.GetResult() == karasuv1.RunResult_RUN_RESULT_SUCCEEDED {
				overheads = append(overheads, e.GetOverheadSeconds())
			}
		}
		r := byID[e.GetStoredRunId()]
		if r == nil {
			unstored := e.GetStoredRunId() == "" && requested && !e.GetOnBaseline() && outcome(e) != 0 && len(runs) > 0
			if isOfEarlierWork := e.GetStartUnixMillis() < state.GetWorkSinceUnixMillis(); !unstored || isOfEarlierWork {
				continue
			}
			if r = (&history.Run{Run: model.Run{Workload: latest}}); e.GetSizeIsCeiling() {
				r.HeldShare = 1 // the most that it can have held
			}
			h.Runs = append(h.Runs, r)
		}
		for _, id := range e.GetOtherStoredRunIds() {
			if other := byID[id]; other != nil {
				r.Log, other.Log, other.Verdict = r.Log.Join(other.Log), nil, history.OtherContext
			}
		}
		applyEntry(r, e, requested)
		tuned = append(tuned, r)
		// Resuming forgets bad runs, but not the peak that may have caused one.
		peak := r.Outcome == model.OK && e.GetInputBytes() > params.MaxInputGrowth*latest.InputBytes
		wasHarmful := !e.GetOnBaseline() && harm.Verdict(e.GetVerdict()).Harmful()
		if wasHarmful && r.Forgiven && !peak {
			history.Exclude(history.Forgiven, r)
		}
	}
	if len(overheads) > 0 {
		h.Overhead = stats.Median(overheads)
	}
	history.MarkUnmeasured(h.Runs)
	history.ExcludeBursts(tuned)
	history.MarkIncomplete(h.Runs)
	return h
}

// refusedSizes returns the sizes of the runs that did not start, unless the job
// has since succeeded on that size, or the user has resumed tuning.
func refusedSizes(entries []*karasuv1.TunedRun) (sizes []model.Configuration) {
	for _, e := range entries {
		c := Configuration(e.GetConfiguration())
		switch {
		case e.GetResult() == karasuv1.RunResult_RUN_RESULT_SUCCEEDED:
			sizes = slices.DeleteFunc(sizes, func(refused model.Configuration) bool { return refused == c })
		case e.GetNotStarted() && !e.GetForgiven():
			sizes = append(sizes, c)
		}
	}
	return sizes
}

// outcome returns how an entry ended, before its work is examined; 0 is unknown.
func outcome(e *karasuv1.TunedRun) model.Outcome {
	switch result := e.GetResult(); {
	case e.GetConfiguration() == nil, e.GetNotStarted():
		return 0
	case result == karasuv1.RunResult_RUN_RESULT_SUCCEEDED || e.GetIncomplete():
		return model.OK
	case result == karasuv1.RunResult_RUN_RESULT_CANCELLED && e.GetRuntimeSeconds() >= model.MinRuntime.Seconds():
		return model.Timeout
	case (result == karasuv1.RunResult_RUN_RESULT_UNSPECIFIED || result == karasuv1.RunResult_RUN_RESULT_UNKNOWN) && e.GetVerdict() != string(harm.Lost):
		return 0
	}
	return model.Failed
}

// ranOutOfMemory also covers a Slurm job, whose final state clients report only in the note.
func ranOutOfMemory(e *karasuv1.TunedRun) bool {
	return e.GetOutOfMemory() || strings.Contains(e.GetNote(), "OUT_OF_MEMORY")
}

func ranNormally(e *karasuv1.TunedRun) bool {
	return e.GetResult() == karasuv1.RunResult_RUN_RESULT_SUCCEEDED && !e.GetLostNode()
}

// wasDisturbed reports whether something other than its size may have made a run late or fail.
func wasDisturbed(e *karasuv1.TunedRun) bool {
	if e.GetOnBaseline() {
		return e.GetLostNode() && e.GetMissedDeadline()
	}
	// A baseline that is always late excuses a late trial, but does not show that its day was unusual.
	baselineIsLate := e.GetTargetSeconds() > 0 && e.GetExpected().GetBaselineSeconds() > e.GetTargetSeconds()
	measuresItsSize := baselineIsLate && ranNormally(e) && e.GetState() == string(search.TuningTrial)
	return e.GetVerdict() == string(harm.Excused) && !measuresItsSize
}

func applyEntry(r *history.Run, e *karasuv1.TunedRun, requested bool) {
	r.Tuning, r.Outcome = TuningOf(e), cmp.Or(outcome(e), r.Outcome)
	r.Start, r.RuntimeSeconds, r.Workload.InputBytes = Start(e), e.GetRuntimeSeconds(), e.GetInputBytes()
	r.Timing = cmp.Or(model.Timing(e.GetTiming()), r.Timing)
	// A shortage must leave no trace in the job's answers, which would otherwise take the second choice for its present size.
	if r.SecondChoice && !e.GetOnBaseline() {
		r.Verdict = history.SecondChoice
	} else if wasDisturbed(e) {
		r.Verdict = history.Excused
	}
	r.Lost = e.GetVerdict() == string(harm.Lost)
	if c := Configuration(e.GetConfiguration()); requested && c.ScaleOut > 0 {
		if r.Configuration = c; e.GetImported() {
			r.HeldShare = min(e.GetMeanScaleOut()/float64(c.ScaleOut), 1)
		}
	}
}

// mergeOwnPeaks gives the dynamically allocated runs that tuning did not resize their common size.
// Those with the baseline's settings count as runs on the baseline.
func mergeOwnPeaks(h history.History, state *karasuv1.StoredTuning, byID map[string]*history.Run) {
	entries, entryOf := state.GetStatus().GetHistory(), map[*history.Run]*karasuv1.TunedRun{}
	for _, e := range entries {
		entryOf[byID[e.GetStoredRunId()]] = e
	}
	own := slices.DeleteFunc(slices.Clone(h.Runs), func(r *history.Run) bool { return r.HeldShare == 0 || entryOf[r] != nil && !entryOf[r].GetOnBaseline() })
	history.MergePeaks(own)
	var peak model.Configuration
	for _, r := range own {
		if e := entryOf[r]; e != nil && e.GetGeneration() == state.GetGeneration() && e.GetResult() == karasuv1.RunResult_RUN_RESULT_SUCCEEDED {
			peak = r.Configuration
		}
	}
	for _, r := range own {
		if r.Configuration == peak && peak.MachineType == h.Baseline.MachineType {
			r.Configuration, r.HeldShare = h.Baseline, min(r.MeanScaleOut()/float64(h.Baseline.ScaleOut), 1)
		}
	}
}

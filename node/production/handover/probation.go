package handover

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Production is a job's runs under karasu run, oldest first.
type Production []*karasuv1.TunedRun

func succeeded(run *karasuv1.TunedRun) bool {
	return run.GetResult() == karasuv1.RunResult_RUN_RESULT_SUCCEEDED && !run.GetIncomplete()
}

// isOnProbation reports whether no other run has completed on a run's size with the same script. A run of an
// earlier release has no digest, and counts for every script.
func (p Production) isOnProbation(run *karasuv1.TunedRun) bool {
	return !slices.ContainsFunc(p, func(other *karasuv1.TunedRun) bool {
		hasSameSize := proto.Equal(other.GetConfiguration(), run.GetConfiguration())
		hasSameScript := other.GetScriptDigest() == "" || other.GetScriptDigest() == run.GetScriptDigest()
		return other != run && succeeded(other) && hasSameSize && hasSameScript
	})
}

// failsAgain reports whether a run and the one before it both failed on one size. That reopens its probation, because
// the job may have outgrown it.
func (p Production) failsAgain(run *karasuv1.TunedRun) bool {
	failedThere := func(other *karasuv1.TunedRun) bool {
		hasSameSize := proto.Equal(other.GetConfiguration(), run.GetConfiguration())
		return hasSameSize && other.GetResult() == karasuv1.RunResult_RUN_RESULT_FAILED && p.IsLost(other)
	}
	for _, earlier := range slices.Backward(p[:max(slices.Index(p, run), 0)]) {
		if isRepeat := earlier.GetState() == jobs.SecondChoice; !isRepeat {
			return failedThere(run) && failedThere(earlier)
		}
	}
	return false
}

// ShowsCrash reports whether a run's output ends with errors that no completed run has printed.
func (p Production) ShowsCrash(run *karasuv1.TunedRun) bool {
	printedThemToo := func(other *karasuv1.TunedRun) bool {
		return other != run && succeeded(other) && other.GetCrashDigest() == run.GetCrashDigest()
	}
	return run.GetCrashDigest() != "" && !slices.ContainsFunc(p, printedThemToo)
}

// IsLost reports whether a run may have been lost to its size, and the user has not resumed tuning since.
func (p Production) IsLost(run *karasuv1.TunedRun) bool {
	if run.GetForgiven() || run.GetLostNode() || succeeded(run) || p.lackedScriptsMemory(run) {
		return false
	}
	wasRejected := run.GetNotStarted() && run.GetFailedProbation()
	return run.GetResult() == karasuv1.RunResult_RUN_RESULT_FAILED || run.GetTimedOut() || p.ShowsCrash(run) || wasRejected
}

// lackedScriptsMemory reports whether a run was killed at the very memory that its script asked for, and the job has since
// completed with a script that asks for more. The request was then at fault, and not the size.
func (p Production) lackedScriptsMemory(run *karasuv1.TunedRun) bool {
	used := run.GetUsage()
	if used.GetEnding() != karasuv1.UsageEnding_USAGE_ENDING_OUT_OF_MEMORY || used.GetGrantedMib() != used.GetScriptMib() {
		return false
	}
	return slices.ContainsFunc(p[slices.Index(p, run)+1:], func(later *karasuv1.TunedRun) bool {
		return succeeded(later) && later.GetUsage().GetScriptMib() > used.GetScriptMib()
	})
}

// EndsWithLossOn reports whether the job's latest run had a size, and was lost.
func (p Production) EndsWithLossOn(size *karasuv1.Configuration) bool {
	if len(p) == 0 {
		return false
	}
	latest := p[len(p)-1]
	return proto.Equal(latest.GetConfiguration(), size) && p.IsLost(latest)
}

// Refutes reports whether a result of a search has failed its probation. A search that was restarted since has
// another chance. It is nil if it has been deleted.
func (p Production) Refutes(search *karasuv1.SearchState) bool {
	firstTrialUnixMillis := 0.0
	for _, step := range slices.Backward(search.GetSteps()) {
		if step.GetRun().GetTrial() {
			firstTrialUnixMillis = step.GetRun().GetStartUnixMillis()
		}
	}
	return slices.ContainsFunc(p, func(run *karasuv1.TunedRun) bool {
		return run.GetFailedProbation() && p.IsLost(run) && run.GetStartUnixMillis() >= firstTrialUnixMillis
	})
}

// Condemns reports whether the loss of a run on a search's result returns the job to its fallback.
func (p Production) Condemns(run *karasuv1.TunedRun, wasShrunk bool) bool {
	if wasShrunk {
		return WasKilled(run) || p.failsAgain(run) || p.isOnProbation(run)
	}
	// The fallback is slower, and unless a script asks for it, the job may never have worked there.
	mayNeedOwnRanks := run.GetScriptDigest() != "" && !run.GetTimedOut()
	return mayNeedOwnRanks && p.isOnProbation(run)
}

// WasKilled reports whether a run was ended for its memory or its time. Earlier runs with other inputs are no excuse for that.
func WasKilled(run *karasuv1.TunedRun) bool {
	ending := run.GetUsage().GetEnding()
	return run.GetTimedOut() || ending == karasuv1.UsageEnding_USAGE_ENDING_OUT_OF_MEMORY || ending == karasuv1.UsageEnding_USAGE_ENDING_KILLED
}

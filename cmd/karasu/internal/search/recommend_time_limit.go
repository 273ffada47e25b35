package search

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

const (
	// A job recurs once it has had recurringRuns in a row on one size, over recurringTime. At most latestRuns are read.
	recurringRuns, latestRuns = 3, 500
	recurringTime             = 24 * time.Hour
)

// withTimeLimit adds a longer --time to the options of a slower size, unless the curve of the job's search has done so.
func (c RecommendCmd) withTimeLimit(a *cmdutil.App, searched wrapper.Searched, r *karasuv1.RecommendResponse, options string) (string, error) {
	first := r.GetAnswer().GetPrediction()
	if isExplained(searched, r) || r.GetJobModel() == nil || first.GetRuntimeHighSeconds() == 0 || options == "" {
		return options, nil
	}
	listed, err := cmdutil.Call(a, cmdutil.Daemon.ListRuns, &karasuv1.ListRunsRequest{Job: c.Job, Limit: latestRuns})
	if err != nil {
		return "", err
	}
	var longer float64
	if searched.IsKnown() {
		own, _ := searched.OwnSize()
		seconds, ownSeconds := latestSeconds(listed.GetRuns(), first.GetConfiguration()), latestSeconds(listed.GetRuns(), wire.FromConfiguration(own))
		if ownSeconds > 0 {
			longer = a.Spool().LongerLimit(a.Ctx, searched, c.Job, a.Getenv, first.GetConfiguration(), seconds, seconds/ownSeconds)
		}
	} else {
		longer = longerLimitOfRuns(a, listed.GetRuns(), first, r.GetLatest())
	}
	if longer == 0 {
		return options, nil
	}
	a.Note("%s is slower than the job's own size, so it gets --time=%s", report.Configuration(first.GetConfiguration()), slurm.Minutes(longer))
	return options + " --time=" + slurm.Minutes(longer), nil
}

// latestSeconds returns the runtime of the latest completed run on a size, or 0.
func latestSeconds(runs []*karasuv1.Run, size *karasuv1.Configuration) float64 {
	for _, run := range slices.Backward(runs) {
		if proto.Equal(run.GetConfiguration(), size) && run.GetOutcome() == karasuv1.Outcome_OUTCOME_OK {
			return run.GetRuntimeSeconds()
		}
	}
	return 0
}

// longerLimitOfRuns returns the limit for a job whose script no search has seen, or 0 if it keeps its own.
func longerLimitOfRuns(a *cmdutil.App, runs []*karasuv1.Run, next, present *karasuv1.Prediction) float64 {
	// The site's maximum is unknown, and the job's limit may be just that, so it is raised only if it may not suffice.
	limit := handover.Limit{Seconds: limitInProduction(runs, present.GetConfiguration()), RaisesOnlyIfNeeded: true}
	if limit.Seconds == 0 || present.GetRuntimeSeconds() == 0 {
		a.Note("warning: the job may take %s on %s; check that its --time allows for that, because Karasu does not know its limit in production",
			report.Seconds(next.GetRuntimeHighSeconds()), report.Configuration(next.GetConfiguration()))
		return 0
	}
	if longer := limit.SecondsIfSlower(next.GetRuntimeSeconds(), next.GetRuntimeSeconds()/present.GetRuntimeSeconds()); longer > limit.Seconds {
		return longer
	}
	return 0
}

// limitInProduction returns the longest time limit that a recurring job has had on its present size, or 0. The runs are oldest first.
// An option overrides the script, so the limit of a seven-minute benchmark must never reach its 24-hour production.
func limitInProduction(runs []*karasuv1.Run, present *karasuv1.Configuration) (seconds float64) {
	var starts []float64
	for _, run := range slices.Backward(runs) {
		if !proto.Equal(run.GetConfiguration(), present) {
			break
		}
		if run.GetTimeLimitSeconds() > 0 && run.GetStartUnixMillis() > 0 {
			seconds, starts = max(seconds, run.GetTimeLimitSeconds()), append(starts, run.GetStartUnixMillis())
		} else if len(starts) == 0 { // it has no limit now
			return 0
		}
	}
	if len(starts) < recurringRuns || slices.Max(starts)-slices.Min(starts) < float64(recurringTime.Milliseconds()) {
		return 0
	}
	return seconds
}

package search

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// A job recurs once it has had recurringRuns in a row on one size, over recurringTime. At most latestRuns are read.
	recurringRuns, latestRuns = 3, 500
	recurringTime             = 24 * time.Hour
)

// withTimeLimit completes the options of sbatch for a job whose script no search has seen.
func (c RecommendCmd) withTimeLimit(a *cmdutil.App, r *karasuv1.RecommendResponse, options string) (string, error) {
	first := cmp.Or(r.GetPredictions()...)
	seconds := first.GetRuntimeHighSeconds()
	if r.GetJobModel() == nil || seconds == 0 || options == "" {
		return options, nil
	}
	listed, err := cmdutil.Call(a, cmdutil.Daemon.ListRuns, &karasuv1.ListRunsRequest{Job: c.Job, Limit: latestRuns})
	if err != nil {
		return "", err
	}
	// The site's maximum is unknown, and the job's limit may be just that, so it is raised only if it may not suffice.
	limit := handover.Limit{Seconds: limitInProduction(listed.GetRuns(), r.GetLatest().GetConfiguration()), RaisesOnlyIfNeeded: true}
	if limit.Seconds == 0 {
		a.Note("warning: the job may take %s on %s; check that its --time allows for that, because Karasu has not seen its limit",
			report.Seconds(seconds), report.Configuration(first.GetConfiguration()))
		return options, nil
	}
	present := r.GetLatest().GetRuntimeSeconds()
	longer := limit.SecondsIfSlower(first.GetRuntimeSeconds(), first.GetRuntimeSeconds()/present)
	if present == 0 || longer <= limit.Seconds {
		return options, nil
	}
	a.Note("%s is slower than the job's present size, so it gets --time=%s instead of %s",
		report.Configuration(first.GetConfiguration()), slurm.Minutes(longer), report.Counted(int(limit.Seconds/60), "minute"))
	return options + " --time=" + slurm.Minutes(longer), nil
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

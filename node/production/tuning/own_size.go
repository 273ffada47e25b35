package tuning

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A run that was rejected or has failed on a size that Karasu chose is followed at once by one on the job's own size.

// retreatWindow covers the attempts of one karasu run that Slurm rejects.
const retreatWindow = 10 * time.Minute

// sizeWithoutKarasu returns the baseline, or the size that a search's result has replaced. It may be nil.
func (l *ledger) sizeWithoutKarasu() *karasuv1.Configuration {
	if own, _ := l.facts(l.state.GetSettings(), change{}).Fallback(); own != nil && l.state.GetBaselineFromSearch() {
		return own
	}
	return l.status.GetBaseline()
}

// giveOwnSize replaces the size of an answer. That is no decision of tuning, so the job keeps its baseline.
func (l *ledger) giveOwnSize(answer *karasuv1.BeginRunResponse) {
	own := l.sizeWithoutKarasu()
	if proto.Equal(own, answer.GetConfiguration()) {
		return
	}
	answer.Configuration, answer.State, answer.Reason = own, string(search.TuningFallback), "this run alone gets the job's own size"
	if !proto.Equal(own, l.status.GetBaseline()) {
		answer.State = jobs.SecondChoice
	}
	answer.RuntimeSeconds, answer.Memory, answer.Backtest, answer.Peers = 0, nil, nil, nil
}

// addSlowdown tells the client how much longer than on the job's own size a run may take, so that it can raise a time limit.
// A job that has not run under tuning has no forecast, so its trials are compared.
func (l *ledger) addSlowdown(answer *karasuv1.BeginRunResponse, j *sizing.Assessment) {
	size, own := jobs.Configuration(answer.GetConfiguration()), jobs.Configuration(l.sizeWithoutKarasu())
	if size == own || !l.ranOnSlurm() && l.terms.GetScript() == nil {
		return
	}
	seconds, ownSeconds := l.medianSeconds(size), l.medianSeconds(own)
	if hasForecast := answer.GetRuntimeSeconds() > 0; hasForecast && ownSeconds > 0 {
		seconds, ownSeconds = answer.GetRuntimeSeconds(), j.Prediction(own).RuntimeSeconds
	}
	if ownSeconds > 0 && seconds > ownSeconds {
		answer.RuntimeSeconds, answer.Slowdown = seconds, new(seconds/ownSeconds)
	}
}

// medianSeconds is 0 unless a whole run has completed on a size.
func (l *ledger) medianSeconds(size model.Configuration) float64 {
	return l.medianAmong(size, func(run *model.Run) bool { return !run.Workload.IsPerStep() })
}

// medianAmong returns the median runtime of some of the runs that have completed on a size, or 0.
func (l *ledger) medianAmong(size model.Configuration, counts func(*model.Run) bool) float64 {
	var seconds []float64
	for _, run := range l.comparableRuns() {
		if run.Configuration == size && run.Outcome == model.OK && counts(&run) {
			seconds = append(seconds, run.RuntimeSeconds)
		}
	}
	if len(seconds) == 0 {
		return 0
	}
	return stats.Median(seconds)
}

// forgetRejections follows the report of a run. If Slurm has rejected the job's own request too, as during
// maintenance or after a typo in the script, then the sizes that it rejected just before were not the cause.
func (l *ledger) forgetRejections(e *karasuv1.TunedRun, r *karasuv1.FinishRunRequest) {
	wasRejected := r.GetExcludesQueue() && r.GetResult() == excused && r.GetUsage() == nil && r.GetShortage() != karasuv1.Shortage_SHORTAGE_BUSY
	if !wasRejected || !r.GetRun().GetNoTrial() || !proto.Equal(e.GetConfiguration(), l.sizeWithoutKarasu()) {
		return
	}
	l.status.History = slices.DeleteFunc(l.status.GetHistory(), func(other *karasuv1.TunedRun) bool {
		return other != e && other.GetNotStarted() && jobs.Start(e).Sub(jobs.Start(other)).Abs() < retreatWindow
	})
}

// wasRejectedForItsSize reports whether Slurm has rejected a run, and then ran the job on its own number of the same machines.
// A machine type that is refused is a shortage, which may end.
func (l *ledger) wasRejectedForItsSize(e *karasuv1.TunedRun) bool {
	if !e.GetNotStarted() || e.GetForgiven() {
		return false
	}
	history := l.status.GetHistory()
	return slices.ContainsFunc(history[slices.Index(history, e)+1:], func(later *karasuv1.TunedRun) bool {
		hasSameType := later.GetConfiguration().GetMachineType() == e.GetConfiguration().GetMachineType()
		followsAtOnce := jobs.Start(later).Sub(jobs.Start(e)) < retreatWindow
		return later.GetState() == jobs.SecondChoice && hasSameType && followsAtOnce && later.GetRuntimeSeconds() > 0
	})
}

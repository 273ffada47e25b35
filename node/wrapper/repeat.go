package wrapper

import (
	"context"
	"crypto/rand"

	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// retreat is the size that replaces one which Slurm refuses. Each is nearer to what the user wrote.
type retreat int

const (
	noRetreat retreat = iota
	toBaseline
	// toOwnSize makes the size in the script the baseline, in place of a search's result.
	toOwnSize
)

// retreat returns what follows if Slurm refuses the attempt's size.
func (a *attempt) retreat() retreat {
	own := a.report.GetRun().GetBaseline()
	isOwn := own == nil || proto.Equal(own, a.report.GetConfiguration())
	switch {
	case !a.report.GetOnBaseline():
		return toBaseline
	case a.answer.GetBaselineFromSearch() && !isOwn:
		return toOwnSize
	}
	return noRetreat
}

func (e ending) wasRefused() bool { return e.onSlurm != nil && e.onSlurm.wasRefused() }

// repeatIfNeeded runs a job again if a size that Karasu chose was refused or, with [Job.Rerun], has failed. It returns the last ending.
func (j *Job) repeatIfNeeded(ctx context.Context, a *attempt, end ending, signals signalQueue) ending {
	mayRerun, back := j.Rerun, noRetreat
	// Each pass retreats further or uses up the rerun, so the loop ends.
	for {
		endedOnSlurm := end.onSlurm != nil && (end.onSlurm.Kind == Stopped || end.onSlurm.Kind == NotStarted)
		failed := a.report.GetResult() == karasuv1.RunResult_RUN_RESULT_FAILED || endedOnSlurm
		switch {
		case end.wasRefused() && a.retreat() > back:
			back = a.retreat()
			j.Note("the job cannot start on that size; running it again")
		case mayRerun && failed && (!a.report.GetOnBaseline() || a.failedProbation):
			mayRerun = false
			j.Note("the job failed with exit code %d; running it again", end.code)
		default:
			return end
		}
		var err error
		if a, err = j.prepare(ctx, &karasuv1.BeginRunRequest{RunId: rand.Text(), NoTrial: true}, back); err != nil {
			j.Note("%v", err)
			return end
		}
		end = j.execute(ctx, a, signals)
	}
}

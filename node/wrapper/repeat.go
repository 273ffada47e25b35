package wrapper

import (
	"context"
	"crypto/rand"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// maxAttempts is far more than the number of machine types that a job has measured.
const maxAttempts = 64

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
	case !a.report.GetOnBaseline() && !a.isSecondChoice():
		return toBaseline
	case a.answer.GetBaselineFromSearch() && !isOwn:
		return toOwnSize
	}
	return noRetreat
}

func (a *attempt) isSecondChoice() bool { return a.answer.GetState() == jobs.SecondChoice }

// isTuned reports whether tuning has moved the attempt away from its baseline.
func (a *attempt) isTuned() bool { return a.retreat() == toBaseline && a.answer.GetState() != "pinned" }

func (e ending) wasRefused() bool { return e.onSlurm != nil && e.onSlurm.wasRefused() }

// canChangeType reports whether a command can be run on the other machine types that its job has had.
func canChangeType(kind command, r *karasuv1.BeginRunRequest) bool {
	if c, onSlurm := kind.(*slurmCommand); onSlurm && c.site.sizing.comparesGPUs() {
		return true
	}
	return r.GetVaryMachineType()
}

// hasSecondChoice asks the daemon whether it would replace the attempt's machine type. It does not if that is pinned or stated.
func (j *Job) hasSecondChoice(ctx context.Context, a *attempt) bool {
	question, size := proto.CloneOf(a.report.GetRun()), a.report.GetConfiguration()
	if size == nil || !a.online || !canChangeType(a.command, question) {
		return false
	}
	question.RunId, question.DryRun, question.NoTrial = "", true, true
	question.UnavailableMachineTypes = append(question.UnavailableMachineTypes, size.GetMachineType())
	answer, err := j.ask(ctx, question)
	return err == nil && !slices.Contains(question.GetUnavailableMachineTypes(), answer.GetConfiguration().GetMachineType())
}

// repeatIfNeeded runs a job again if it did not get the machines of a size that Karasu chose or, with [Job.Rerun], has
// failed there. It returns the last ending. restoreInput is the result of [markInput].
func (j *Job) repeatIfNeeded(ctx context.Context, a *attempt, end ending, signals signalQueue, restoreInput func() bool) ending {
	mayRerun, back := j.Rerun, noRetreat
	var missed []*karasuv1.Configuration
	wasMissed := func(size *karasuv1.Configuration) bool {
		return slices.ContainsFunc(missed, func(other *karasuv1.Configuration) bool { return proto.Equal(size, other) })
	}
	for range maxAttempts {
		size, lackedMachines := a.report.GetConfiguration(), a.report.GetShortage() != gotMachines
		if lackedMachines {
			missed = append(missed, size)
			j.Note("the job did not get its machines (%s), which does not count against its size", end.note)
		}
		endedOnSlurm := end.onSlurm != nil && (end.onSlurm.Kind == Stopped || end.onSlurm.Kind == NotStarted)
		failed := a.report.GetResult() == karasuv1.RunResult_RUN_RESULT_FAILED || endedOnSlurm
		canTakeBaseline := a.retreat() == toBaseline && back < toBaseline && !wasMissed(a.answer.GetBaseline())
		canTakeOwnSize := a.retreat() == toOwnSize && back < toOwnSize && !wasMissed(a.report.GetRun().GetBaseline())
		mayRunAgain := lackedMachines || mayRerun && failed
		hasLostInput := mayRunAgain && !restoreInput()
		needsRerun := mayRerun && failed && (!a.report.GetOnBaseline() || a.failedProbation)
		switch {
		// A quota concerns the size, so the baseline comes before another machine type.
		case end.wasRefused() && canTakeBaseline:
			back = toBaseline
			j.Note("the job cannot start on that size; running it again")
		case lackedMachines && hasLostInput && !end.wasRefused():
			j.Note("the job gets no other size, because its standard input is a pipe that it may have read; redirect that from a file")
			return end
		case lackedMachines && j.hasSecondChoice(ctx, a):
			back, j.unavailable = noRetreat, append(j.unavailable, size.GetMachineType())
		case lackedMachines && canTakeBaseline && a.isTuned(), end.wasRefused() && canTakeOwnSize:
			back = a.retreat()
			j.Note("the job cannot start on that size; running it again")
		case needsRerun && hasLostInput && !end.wasRefused():
			j.Note("the job is not repeated, because its standard input is a pipe that it may have read; redirect that from a file")
			return end
		case needsRerun:
			mayRerun = false
			j.Note("the job failed with exit code %d; running it again", end.code)
		default:
			if end.onSlurm == nil && failed && template(j.Command).hasType() && j.hasSecondChoice(ctx, a) {
				j.Note("%s", ShortageHint)
			}
			return end
		}
		var err error
		if a, err = j.prepare(ctx, &karasuv1.BeginRunRequest{RunId: rand.Text(), NoTrial: true}, back); err != nil {
			j.Note("%v", err)
			return end
		}
		end = j.execute(ctx, a, signals)
	}
	return end
}

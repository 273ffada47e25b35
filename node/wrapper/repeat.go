package wrapper

import (
	"context"
	"crypto/rand"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// maxAttempts is far more than the number of machine types that a job has measured.
const maxAttempts = 64

// retreat is the size that replaces one on which a run could not do its work. Each is nearer to what the user wrote.
type retreat int

const (
	noRetreat retreat = iota
	toBaseline
	// toOwnSize also leaves a baseline that is the result of the job's search.
	toOwnSize
)

func (a *attempt) isSecondChoice() bool { return a.answer.GetState() == jobs.SecondChoice }

func (a *attempt) isPinned() bool { return a.answer.GetState() == "pinned" }

// leavesBaseline reports whether tuning or a pin has moved the attempt away from its baseline.
func (a *attempt) leavesBaseline() bool { return !a.report.GetOnBaseline() && !a.isSecondChoice() }

func (a *attempt) isTuned() bool { return a.leavesBaseline() && !a.isPinned() }

// mayBeResized is false if the attempt certainly has the size that the user wrote.
func (a *attempt) mayBeResized() bool {
	return !a.report.GetOnBaseline() || a.answer.GetBaselineFromSearch()
}

func (e ending) wasRefused() bool { return e.onSlurm != nil && e.onSlurm.wasRefused() }

// canChangeType reports whether a command can be run on the other machine types that its job has had.
func canChangeType(kind command, r *karasuv1.BeginRunRequest) bool {
	if c, onSlurm := kind.(*slurmCommand); onSlurm && c.site.sizing.comparesGPUs() {
		return true
	}
	return r.GetVaryMachineType()
}

// hasSecondChoice asks the daemon whether it would replace the attempt's machine type. It does not if that is pinned or stated.
// There is no second choice while the daemon is down, or if the command cannot be given another type.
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

// otherOwnSize returns the size that the job has without Karasu, or nil if the attempt has that size or it is unknown.
func (j *Job) otherOwnSize(ctx context.Context, a *attempt) *karasuv1.Configuration {
	if !a.mayBeResized() {
		return nil
	}
	question := proto.CloneOf(a.report.GetRun())
	question.RunId, question.DryRun, question.NoTrial, question.OnOwnSize = "", true, true, true
	own := ownSizeOffline(question, a.answer)
	if a.online {
		if answer, err := j.ask(ctx, question); err == nil {
			own = answer.GetConfiguration()
		}
	}
	if proto.Equal(own, a.report.GetConfiguration()) {
		return nil
	}
	return own
}

// ownSizeOffline stands in for the daemon, which alone knows the own size of a searched command with placeholders.
func ownSizeOffline(r *karasuv1.BeginRunRequest, answer *karasuv1.BeginRunResponse) *karasuv1.Configuration {
	if own := r.GetBaseline(); own != nil && answer.GetBaselineFromSearch() {
		return own
	}
	return answer.GetBaseline()
}

// repeatIfNeeded runs a job again if it did not get the machines of a size that Karasu chose, or has failed there with
// [Job.Rerun]. It returns the last ending. restoreInput is the result of [markInput].
func (j *Job) repeatIfNeeded(ctx context.Context, a *attempt, end ending, signals signalQueue, restoreInput func() bool) ending {
	wasRepeated, back := false, noRetreat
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
		ownSize := sync.OnceValue(func() *karasuv1.Configuration { return j.otherOwnSize(ctx, a) })
		canTakeOwnSize := func() bool { return back < toOwnSize && ownSize() != nil && !wasMissed(ownSize()) }
		canTakeBaseline := a.leavesBaseline() && back < toBaseline && !wasMissed(a.answer.GetBaseline())
		rerunMayHelp := !wasRepeated && a.wasLost(end) && canTakeOwnSize() && !lacksMoreOn(ownSize(), a.report)
		needsRepeat := rerunMayHelp && j.Rerun
		mayRunAgain := lackedMachines || end.isRejected || needsRepeat
		// A job that Slurm has rejected has read nothing.
		hasLostInput := mayRunAgain && !restoreInput() && !end.isRejected
		switch {
		// A quota concerns the size, so the baseline comes before another machine type.
		case end.wasRefused() && canTakeBaseline:
			back = toBaseline
			j.Note("the job cannot start on that size; running it again")
		case lackedMachines && hasLostInput:
			j.Note("the job gets no other size, because its standard input is a pipe that it may have read; redirect that from a file")
			return end
		case lackedMachines && j.hasSecondChoice(ctx, a):
			back, j.unavailable = noRetreat, append(j.unavailable, size.GetMachineType())
		case lackedMachines && canTakeBaseline && a.isTuned():
			back = toBaseline
			j.Note("the job cannot start on that size; running it again")
		case end.isRejected && canTakeOwnSize():
			back = toOwnSize
			j.Note("the job cannot start on that size; running it again")
		case needsRepeat && hasLostInput:
			j.Note("the job is not repeated, because its standard input is a pipe that it may have read; redirect that from a file")
			return end
		case needsRepeat:
			wasRepeated, back = true, toOwnSize
			if !a.answer.GetBaselineFromSearch() { // the daemon may know a remedy, such as more memory
				back = noRetreat
			}
			j.Note("the job %s; running it again", end.describeFailure())
		default:
			failed := a.report.GetResult() == karasuv1.RunResult_RUN_RESULT_FAILED
			if end.onSlurm == nil && failed && template(j.Command).hasType() && j.hasSecondChoice(ctx, a) {
				j.Note("%s", ShortageHint)
			}
			if rerunMayHelp {
				j.Note("the job %s; if it is safe to run twice, add --rerun, which repeats such a run at once on another size", end.describeFailure())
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

package trials

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// longestShownSeconds hides the time after which a cheap trial would reach the cost limit.
const longestShownSeconds = 24 * 3600

// fill starts trials until all slots are taken, or else returns why the daemon assigns no more.
func (r *Runner) fill(ctx context.Context) karasuv1.TrialsEnd {
	end := r.fillSlots(ctx)
	if r.hasNoTrialLeft(end) && r.neverStarted != nil && !r.cannotProveCommand {
		r.cannotProveCommand = true
		end = r.fillSlots(ctx)
	}
	// A search does not end for the lack of sizes that were only put off.
	for end != noEnd && r.isIdle() && r.approachRejections() {
		end = r.fillSlots(ctx)
	}
	return end
}

// hasNoTrialLeft reports whether the search is about to end because no size is worth a trial or open to one.
func (r *Runner) hasNoTrialLeft(end karasuv1.TrialsEnd) bool {
	return (ends[end] == Concluded || ends[end] == Blocked) && r.isIdle()
}

func (r *Runner) fillSlots(ctx context.Context) karasuv1.TrialsEnd {
	if len(r.running) >= r.Limits.Parallel {
		return noEnd
	}
	r.fail(r.refresh(ctx))
	// Each pass takes a slot, fails or is interrupted, so the loop ends.
	for len(r.running) < r.Limits.Parallel && r.failure == nil && !r.interrupted() {
		if r.review.GetConcluded() {
			return karasuv1.TrialsEnd_TRIALS_END_CONCLUDED
		}
		if obstacle := r.decide().obstacle; obstacle != nil {
			r.fail(obstacle)
			break
		}
		end, err := r.startNext(ctx)
		r.fail(err)
		if end != noEnd {
			return end
		}
	}
	return noEnd
}

// startNext asks the daemon for a trial, and starts it.
func (r *Runner) startNext(ctx context.Context) (_ karasuv1.TrialsEnd, err error) {
	launcher := r.Launcher
	t := &trial{notes: notes{Phase: claimed, Command: r.command, Fingerprint: launcher.Fingerprint()}}
	if t.Trial, err = r.Journal.Add(t.notes); err != nil {
		return noEnd, fmt.Errorf("save a trial: %w", err)
	}
	res, err := r.Logbook.Director.ClaimTrial(ctx, connect.NewRequest(&karasuv1.ClaimTrialRequest{
		Job: r.job(), Terms: r.terms(ctx), TrialId: t.id(), Host: hostName(), Futility: strings.ToValidUTF8(r.decide().futility.reason, "?"), Refusals: uint32(r.refusals),
	}))
	if err != nil {
		return noEnd, cmp.Or(err, r.withdraw(ctx, t)) // the request may have claimed a size all the same
	}
	if end := res.Msg.GetEnd(); end != noEnd {
		return end, r.forget(t)
	}
	r.trials = append(r.trials, t)
	r.noteClaims()
	if launched, err := r.launch(ctx, t, res.Msg); !launched {
		return noEnd, cmp.Or(err, r.withdraw(ctx, t))
	}
	r.await(t)
	return noEnd, nil
}

// launch starts the trial that the daemon has assigned, unless the search is interrupted first.
func (r *Runner) launch(ctx context.Context, t *trial, assigned *karasuv1.ClaimTrialResponse) (launched bool, err error) {
	if t.Configuration, err = wire.ToConfiguration(assigned.GetTrial().GetConfiguration()); err != nil {
		return false, err
	}
	e := assigned.GetTrial().GetEstimate()
	t.Estimate = estimate{e.GetSeconds(), e.GetCost(), e.GetCostPerSecond(), e.GetObjectivePerSecond()}
	t.EarlierRuns, t.StopSeconds = int(assigned.GetEarlierRuns()), r.stopAfter(t, assigned.GetStopAfterSeconds())
	if err := t.SaveNotes(t.notes); err != nil || r.interrupted() {
		return false, err
	}
	launch := r.launchOf(t)
	launch.StopAfterSeconds = t.StopSeconds
	if remark := assigned.GetRemark(); remark != "" {
		r.Note("%s", remark)
	}
	r.announce(t, launch.StopAfterSeconds)
	if launch.StandIn, err = r.prepareCopy(t); err != nil || r.interrupted() {
		return false, err
	}
	if err := t.Start(ctx, launch); err != nil {
		return false, fmt.Errorf("start a trial: %w", err)
	}
	t.IsSlurmJob = t.OnSlurm()
	return true, nil
}

// launchOf describes the start of a trial or a closing run, without a time limit.
func (r *Runner) launchOf(t *trial) wrapper.Launch {
	launch := r.Launch
	launch.Launcher, launch.Workload, launch.Configuration = r.Launcher, r.state.GetSettings().GetWorkload(), wire.FromConfiguration(t.Configuration)
	return launch
}

// longWaitSeconds is the runtime from which a person wants to know how long a free trial will take.
const longWaitSeconds = 60

func (r *Runner) announce(t *trial, stopAfter float64) {
	text := fmt.Sprintf("trial %d of at most %d: %s", r.begun()+1, r.Limits.Runs, t.Configuration)
	if r.IsBrief {
		text = fmt.Sprintf("trial %d: %s", r.begun()+1, t.Configuration)
	}
	isCharged := Priced(r.state) || r.Launcher.Slurm
	switch seconds := t.Estimate.Seconds; {
	case seconds == 0:
	case isCharged || !r.IsBrief:
		text += fmt.Sprintf(", expected to take %s and %s", report.Seconds(seconds), r.describeEstimate(t))
	case seconds >= longWaitSeconds:
		text += ", about " + report.Seconds(seconds)
	}
	if spent := r.Spent(); r.IsBrief && isCharged && spent.Trials > 0 { // no line has reported those trials
		text += "; " + spent.Describe() + " spent so far"
	}
	launcher := r.Launcher
	if limit := launcher.TimeLimitOn(t.Configuration); r.Short == nil && limit > launcher.TimeLimitSeconds() {
		text += "; on this size, its time limit is raised to " + report.Seconds(limit)
	}
	if stopAfter > 0 && stopAfter < longestShownSeconds {
		text += "; it is stopped after " + report.Seconds(stopAfter)
	}
	r.Starting(text)
}

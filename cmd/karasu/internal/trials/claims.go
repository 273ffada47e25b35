package trials

import (
	"context"
	"slices"
	"time"

	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A claim that is not renewed belongs to a command that has died, perhaps with its container. The user is told its
// size and its host, because a job that was submitted to a cluster may still be there. That trial's cost is unknown,
// and does not count towards the limits.

// noteClaims returns the IDs of the journal's claimed trials, and makes them those that are renewed.
func (r *Runner) noteClaims() (ids []string) {
	for _, t := range r.trials {
		if t.Phase == claimed {
			ids = append(ids, t.id())
		}
	}
	r.claims.Store(&ids)
	return ids
}

// reclaim claims the size of an inherited trial again. Its claim may have lapsed.
func (r *Runner) reclaim(ctx context.Context, t *trial) error {
	if err := r.log(ctx, t); err != nil {
		return err
	}
	return r.refresh(ctx)
}

// awaitOtherCommands finds out whether the commands that have claimed trials from other journals are still alive.
// It waits until each claim has been renewed or has lapsed. The next review releases those that have lapsed.
func (r *Runner) awaitOtherCommands(ctx context.Context) error {
	own := r.noteClaims()
	res, err := r.Logbook.Read(ctx, own...)
	if err != nil {
		return err
	}
	undecided := map[string]float64{}
	for _, t := range res.GetLogbook().GetTrials() {
		if seconds, isClaimed := res.GetSilentSeconds()[t.GetId()]; isClaimed && !slices.Contains(own, t.GetId()) {
			undecided[t.GetId()] = seconds
			r.Note("a karasu search run on %s has claimed %s; waiting up to %s to see whether it is still running",
				report.Clean(t.GetHost()), report.Configuration(t.GetConfiguration()), wrapper.ClaimTerm)
		}
	}
	for range wrapper.ClaimTerm/progressInterval + 1 {
		if len(undecided) == 0 || len(r.signals) > 0 { // a signal stays in the queue until the inherited trials can get it
			break
		}
		time.Sleep(progressInterval)
		if res, err = r.Logbook.Read(ctx, own...); err != nil {
			return err
		}
		for id, earlier := range undecided {
			seconds, isClaimed := res.GetSilentSeconds()[id]
			undecided[id] = seconds
			if isAlive := !isClaimed || seconds < earlier; isAlive || seconds >= wrapper.ClaimTerm.Seconds() {
				delete(undecided, id)
			}
		}
	}
	return nil
}

func (r *Runner) noteReleased(released []*karasuv1.LoggedTrial) {
	for _, t := range released {
		r.Note("the claim on %s is released, because its karasu search run on %s has ended without a result; if that job is still queued or running, cancel it",
			report.Configuration(t.GetConfiguration()), report.Clean(t.GetHost()))
	}
}

// noteOtherClaims names the claims that remain when this command has no trial left. Their sizes may be the best.
func (r *Runner) noteOtherClaims() {
	for _, c := range r.state.GetClaims() {
		r.Note("warning: the result lacks %s, which somebody else has claimed; if that run has died, repeat this command after: "+
			"karasu search report --job %s --config %[1]s --abandon", report.Configuration(c), terminal.ShellWord(r.job()))
	}
}

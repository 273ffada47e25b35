package trials

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
)

// A study climbs from the smallest size, but a script's time limit is made for its own size. A trial that
// reaches that limit may have cost a day, and measures nothing.

// timeouts returns the trials of a Slurm study that reached a time limit.
func (r *Runner) timeouts() []*trial {
	if !r.isStudy() || !r.Launch.Launcher.Slurm {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(r.trials), func(t *trial) bool { return t.Outcome != model.Timeout })
}

// productionSize returns the size for which the script's time limit was chosen, or the largest candidate if
// that is smaller. A script that states no size is given a second trial.
func (r *Runner) productionSize(timeouts []*trial) int {
	size := r.Launch.Launcher.Own.ScaleOut
	if size == 0 {
		size = timeouts[0].Configuration.ScaleOut + 1
	}
	largest := 0
	for _, c := range r.candidates() {
		if r.available(c) || len(stepsOn(r.state, c)) > 0 {
			largest = max(largest, c.ScaleOut)
		}
	}
	return min(size, cmp.Or(largest, size))
}

// mayTimeOut reports whether a size is skipped after a timeout. One below the script's own is tried only
// once a larger one has completed in so few node hours that it must fit the limit too.
func (r *Runner) mayTimeOut(c model.Configuration) bool {
	timeouts := r.timeouts()
	if len(timeouts) == 0 || c.ScaleOut >= r.productionSize(timeouts) {
		return false
	}
	limitSeconds := r.withinTimeLimit(timeouts[0].ending.WallSeconds) // Slurm ends a job up to half a minute late
	showsFit := func(t *trial) bool {
		nodeSeconds := t.ending.WallSeconds * float64(t.Configuration.ScaleOut)
		isLarger := t.Configuration.ScaleOut > c.ScaleOut
		return t.Outcome == model.OK && isLarger && nodeSeconds <= limitSeconds*float64(c.ScaleOut)
	}
	return !slices.ContainsFunc(r.trials, showsFit)
}

// withinTimeLimit cuts a runtime to the time limit that the job states, if any.
func (r *Runner) withinTimeLimit(seconds float64) float64 {
	return min(seconds, cmp.Or(r.Launch.Launcher.TimeLimitSeconds(), seconds))
}

// reconsiderSlow releases the sizes that were skipped after a timeout, once a trial shows how long they take.
func (r *Runner) reconsiderSlow(ctx context.Context, ended *trial) error {
	if ended.Outcome != model.OK || len(r.timeouts()) == 0 {
		return nil
	}
	return r.releaseSkipped(ctx)
}

// timeLimitPattern describes a job that has never completed, and has reached its time limit on its own size. Otherwise it returns "".
func (r *Runner) timeLimitPattern() string {
	timeouts := r.timeouts()
	if len(timeouts) == 0 || fastestSeconds(r.state) > 0 {
		return ""
	}
	largest := slices.MaxFunc(timeouts, func(a, b *trial) int { return a.Configuration.ScaleOut - b.Configuration.ScaleOut })
	if largest.Configuration.ScaleOut < r.productionSize(timeouts) {
		return ""
	}
	limit := "a time limit after " + report.Seconds(largest.ending.WallSeconds)
	if stated := r.Launch.Launcher.TimeLimitSeconds(); stated > 0 && stated <= largest.ending.WallSeconds {
		limit = "its time limit of " + report.Seconds(stated)
	}
	return fmt.Sprintf("the job reached %s on %s and has never completed, so its runtime cannot be measured; with sbatch, --trial-time measures its speed instead",
		limit, largest.Configuration)
}

package trials

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// A control is a trial on the size where the job is most likely to work. It shows whether the errors of other trials depend on their size.

// maxFailedTrials is the number of failures after which a study that has never completed ends. The last is a control.
const maxFailedTrials = 5

// controlSize returns nil unless a control must be next.
func (r *Runner) controlSize() *karasuv1.Configuration {
	var size model.Configuration
	switch failed := r.failuresWithoutSuccess(); {
	case r.suspectsCrash() && !r.hasControls():
		size = r.nearestToOwn(r.isUntried)
	case r.isStudy() && len(failed) == maxFailedTrials-1:
		wanted := failed[len(failed)-1].Configuration
		wanted.ScaleOut *= 2
		if own := r.Launch.Launcher.Own; r.isUntried(own) {
			wanted = own
		}
		size = r.nearestTo(wanted, r.isUntried)
	}
	if size.ScaleOut == 0 {
		return nil
	}
	return wire.FromConfiguration(size)
}

// failuresWithoutSuccess returns the failed trials of a job that has never completed, smallest first.
func (r *Runner) failuresWithoutSuccess() []*trial {
	if fastestSeconds(r.state) > 0 {
		return nil
	}
	failed := slices.DeleteFunc(r.presentTrials(), func(t *trial) bool { return t.Outcome != model.Failed && !t.crashed() })
	slices.SortStableFunc(failed, func(a, b *trial) int { return a.Configuration.ScaleOut - b.Configuration.ScaleOut })
	return failed
}

// isUntried reports whether a size has no run, and can have a trial.
func (r *Runner) isUntried(c model.Configuration) bool {
	return c.Validate() == nil && len(stepsOn(r.state, c)) == 0 && !r.excluded(c) && r.available(c)
}

func (r *Runner) nearestToOwn(qualifies func(model.Configuration) bool) model.Configuration {
	return r.nearestTo(r.Launch.Launcher.Own, qualifies)
}

// nearestTo returns the search's size that qualifies and is nearest to one, or the zero value. It prefers the same machine type.
func (r *Runner) nearestTo(wanted model.Configuration, qualifies func(model.Configuration) bool) (nearest model.Configuration) {
	shortest := math.Inf(1)
	for _, listed := range r.review.GetListed() {
		c := configuration(listed)
		distance := math.Abs(math.Log(float64(c.ScaleOut) / float64(max(wanted.ScaleOut, 1))))
		if c.MachineType != wanted.MachineType {
			distance += math.Log(model.MaxScaleOut)
		}
		if distance <= shortest && qualifies(c) {
			nearest, shortest = c, distance
		}
	}
	return nearest
}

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
func (s *situation) controlSize() *karasuv1.Configuration {
	var size model.Configuration
	switch failed := s.failuresWithoutSuccess(); {
	case s.firstOfPair() != nil:
		size = s.secondSize(s.firstOfPair())
	case s.suspectsCrash() && !s.hasControls():
		size = s.nearestToOwn(s.isUntried)
	case s.isStudy() && len(failed) == maxFailedTrials-1:
		wanted := failed[len(failed)-1].Configuration
		wanted.ScaleOut *= 2
		if own := s.Launcher.Own; s.isUntried(own) {
			wanted = own
		}
		size = s.nearestTo(wanted, s.isUntried)
	}
	if size.ScaleOut == 0 {
		return nil
	}
	return wire.FromConfiguration(size)
}

// failuresWithoutSuccess returns the failed trials of a job that has never completed, smallest first.
func (s *situation) failuresWithoutSuccess() []*trial {
	if fastestSeconds(s.state) > 0 {
		return nil
	}
	failed := slices.DeleteFunc(s.presentTrials(), func(t *trial) bool { return t.Outcome != model.Failed && !t.crashed() })
	slices.SortStableFunc(failed, func(a, b *trial) int { return a.Configuration.ScaleOut - b.Configuration.ScaleOut })
	return failed
}

// isUntried reports whether a size has no run, and can have a trial.
func (s *situation) isUntried(c model.Configuration) bool {
	return c.Validate() == nil && len(stepsOn(s.state, c)) == 0 && !s.excluded(c) && s.available(c)
}

func (s *situation) nearestToOwn(qualifies func(model.Configuration) bool) model.Configuration {
	return s.nearestTo(s.ownSize(), qualifies)
}

// ownSize returns the size on which the job is known to work. Either part may be unknown.
func (s *situation) ownSize() model.Configuration {
	if s.Launcher.Slurm {
		return s.Launcher.Own
	}
	return configuration(s.Baseline)
}

// nearestTo returns the search's size that qualifies and is nearest to one, or the zero value. It prefers the same machine type.
func (s *situation) nearestTo(wanted model.Configuration, qualifies func(model.Configuration) bool) (nearest model.Configuration) {
	shortest := math.Inf(1)
	for _, listed := range s.review.GetListed() {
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

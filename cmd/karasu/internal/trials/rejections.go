package trials

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A size that was rejected shows that a quota lies somewhere between it and the largest size that has run. The
// sizes just below it would probably be rejected too, so a search puts off the upper half of that gap.

// isNearRejection reports whether a size is put off. A study needs no such rule, as it climbs from small sizes.
func (s *situation) isNearRejection(c model.Configuration) bool {
	ran, rejected := s.gapOn(c.MachineType)
	if s.isStudy() || ran == 0 || c.ScaleOut >= rejected {
		return false
	}
	open := float64(ran)
	for range s.approaches + 1 {
		open = math.Ceil(math.Sqrt(open * float64(rejected)))
	}
	return float64(c.ScaleOut) > open
}

// gapOn returns the largest size of a machine type that has run, and the next above it that did not start. Either may be 0.
func (s *situation) gapOn(machineType string) (ran, rejected int) {
	for _, step := range s.state.GetSteps() {
		if c := configuration(step.GetRun().GetConfiguration()); c.MachineType == machineType {
			ran = max(ran, c.ScaleOut)
		}
	}
	for _, t := range s.trials {
		c := t.Configuration
		showsLimit := t.refused && !t.crowded && t.ending.Kind != speedless
		isAboveRuns := c.MachineType == machineType && c.ScaleOut > ran
		isNearest := rejected == 0 || c.ScaleOut < rejected
		if showsLimit && isAboveRuns && isNearest {
			rejected = c.ScaleOut
		}
	}
	return ran, rejected
}

// approachRejections opens the lower half of the sizes that are put off, and reports whether there were any.
// Each call narrows every gap, so it soon returns false.
func (s *situation) approachRejections() bool {
	isPutOff := func(c *karasuv1.Configuration) bool { return s.isNearRejection(configuration(c)) }
	if !slices.ContainsFunc(s.review.GetListed(), isPutOff) {
		return false
	}
	s.approaches++
	return true
}

// doubtsCommand reports whether a trial that does not start may be the fault of the command, and not of its size.
func (s *situation) doubtsCommand() bool {
	presumesQuota := s.cannotProveCommand && s.isExplainedByQuota()
	return !s.commandHasWorked() && !presumesQuota
}

// isExplainedByQuota reports whether earlier runs give the search a result, and Slurm has only rejected sizes above
// the script's own.
func (s *situation) isExplainedByQuota() bool {
	own := s.Launcher.Own.ScaleOut
	hasOtherCause := func(t *trial) bool {
		isAboveQuota := t.wasRejected() && t.Configuration.ScaleOut > own
		return t.refused && !isAboveQuota
	}
	return own > 0 && fastestSeconds(s.state) > 0 && !slices.ContainsFunc(s.trials, hasOtherCause)
}

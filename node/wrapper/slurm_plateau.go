package wrapper

import (
	"slices"

	"github.com/karasu-project/karasu/node/platform/slurm"
)

// A fixed number of threads, ranks or GPUs seems to scale up to that number, and its runtime then stops changing.

// isUnexplainedPlateau reports whether the runtime is the same all along a step, and Slurm does not show that the job grew.
func (s series) isUnexplainedPlateau(step sizeStep) bool {
	isFromStart := step.from.Size == 1 // the check of the curve covers that
	if isFromStart || step.growth() < clearGrowth || step.use(s.layout.Unit) == used {
		return false
	}
	if hasNoRecord := s.layout.Unit == slurm.Node && step.to.Slurm.Tasks == 0; hasNoRecord {
		return false // many programs really stop scaling at some number of nodes
	}
	changesOnTheWay := func(t SizedEnding) bool {
		isWithin := step.from.Size < t.Size && t.Size < step.to.Size
		return isWithin && !sizeStep{step.from, t}.isFlat()
	}
	return step.isFlat() && !slices.ContainsFunc(s.trials, changesOnTheWay)
}

// approaches returns the steps that lead to the beginning of a plateau, from the smallest size.
func (s series) approaches(plateau sizeStep) []sizeStep {
	return slices.DeleteFunc(s.steps(), func(step sizeStep) bool { return step.to.Size != plateau.from.Size })
}

func (s series) beginsAbruptly(plateau sizeStep) bool {
	return slices.ContainsFunc(s.approaches(plateau), func(step sizeStep) bool { return step.efficiency() >= abruptEfficiency })
}

// beginsAtOwnSize also holds if the trials have just passed over the script's size, and gained no more than it would have.
func (s series) beginsAtOwnSize(plateau sizeStep) bool {
	size, approaches := plateau.from.Size, s.approaches(plateau)
	if size <= s.ownSize || len(approaches) == 0 {
		return size == s.ownSize
	}
	last := approaches[len(approaches)-1]
	passesOver := last.from.Size < s.ownSize && size < 2*s.ownSize
	effectiveSize := float64(last.from.Size) * last.speedUp()
	return passesOver && effectiveSize <= (1+plateauNoise)*float64(s.ownSize)
}

func (s series) addsIdleNode(plateau sizeStep) bool {
	a, b := plateau.from.Slurm, plateau.to.Slurm
	addsSecondNode := a.Nodes == 1 && b.Nodes > 1
	return addsSecondNode && (b.TaskNodes <= 1 || s.beginsAbruptly(plateau))
}

// isIdlePlateau goes by the CPU time if that is known, and otherwise by the shape of a curve within one node.
func (s series) isIdlePlateau(step sizeStep) bool {
	looksFixed := step.to.Slurm.Nodes == 1 && s.beginsAbruptly(step)
	return s.isUnexplainedPlateau(step) && (step.use(s.layout.Unit) == unused || looksFixed)
}

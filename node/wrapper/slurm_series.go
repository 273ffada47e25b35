package wrapper

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform/slurm"
)

const (
	// evidentEfficiency shows that a job has used the resources that a step added, in whatever way.
	evidentEfficiency = 0.8
	// plateauNoise is the change in runtime that counts as none, if the size has grown by clearGrowth.
	plateauNoise, clearGrowth = 0.05, 1.5
	// abruptEfficiency is that of a step after which a program would not stop scaling at once.
	abruptEfficiency = 0.75
)

// SizedEnding is a completed trial on some number of one machine type.
type SizedEnding struct {
	Ending
	Size int
}

// sizeStep leads from one trial to another on a larger size.
type sizeStep struct{ from, to SizedEnding }

func (s sizeStep) growth() float64 { return float64(s.to.Size) / float64(s.from.Size) }

func (s sizeStep) speedUp() float64 {
	return s.from.Seconds() / s.to.Seconds()
}

func (s sizeStep) efficiency() float64 { return s.speedUp() / s.growth() }

// isFlat allows for Slurm's whole seconds, unless a trial is so short that they hide any speed-up.
func (s sizeStep) isFlat() bool {
	const maxRounding = 0.1
	rounding := 0.0
	if s.to.StatedSeconds == 0 {
		rounding = min(1/s.to.WallSeconds, maxRounding)
	}
	return math.Abs(s.speedUp()-1) < plateauNoise+rounding
}

// series is the completed trials of a Slurm job on one machine type, from the smallest size.
type series struct {
	trials []SizedEnding
	layout slurm.Layout
	// ownSize and statedCPUsPerNode are what the script asks for, or 0.
	ownSize, statedCPUsPerNode int
	hasWorkerPerGPU            bool
}

// WithWorkerPerGPU returns the launcher of a job whose script or output shows that each GPU has a worker.
// [Launcher.DoubtAmong] accepts that where Slurm records no use of GPUs.
func (l *Launcher) WithWorkerPerGPU() *Launcher {
	known := *l
	known.hasWorkerPerGPU = true
	return &known
}

// DoubtAmong compares the completed trials of a Slurm job on one machine type, and returns their doubt, if any.
func (l *Launcher) DoubtAmong(trials []SizedEnding) model.Doubt {
	s := series{layout: slurm.Layout{Unit: slurm.Node}, ownSize: l.Own.ScaleOut, hasWorkerPerGPU: l.hasWorkerPerGPU}
	s.trials = slices.DeleteFunc(slices.Clone(trials), func(t SizedEnding) bool { return t.Slurm == nil })
	slices.SortStableFunc(s.trials, func(a, b SizedEnding) int { return a.Size - b.Size })
	if sizing := l.job.Site.sizing; sizing != nil {
		s.layout = sizing.Layout
	}
	if c, onSlurm := l.command.(*slurmCommand); onSlurm && !c.hasNodes() {
		s.statedCPUsPerNode = c.own.StatedCPUsPerNode()
	}
	return cmp.Or(s.fault(), model.Doubt{Reason: s.doubtOfUsage()})
}

// steps returns those from each trial to each on a larger size.
func (s series) steps() (steps []sizeStep) {
	for i, from := range s.trials {
		for _, to := range s.trials[i+1:] {
			if to.Size > from.Size {
				steps = append(steps, sizeStep{from, to})
			}
		}
	}
	return steps
}

// fault returns the first sign of a mistake in the job, if any.
func (s series) fault() model.Doubt {
	for _, step := range s.steps() {
		a, b := step.from.Slurm, step.to.Slurm
		switch {
		case a.GPUModel != "" && b.GPUModel != "" && a.GPUModel != b.GPUModel:
			return model.Doubt{Reason: model.DoubtTrialGPUs}
		case s.hasFixedTasks(step):
			return model.Doubt{Reason: model.DoubtFixedTasks, Count: a.Tasks}
		case s.differsByRounding(step):
			return model.Doubt{Reason: model.DoubtEqualFirstSizes, Count: s.ownSize}
		case !s.isUnexplainedPlateau(step):
		case s.addsIdleNode(step):
			return model.Doubt{Reason: model.DoubtIdleNode, Subject: string(s.layout.Unit)}
		case s.beginsAtOwnSize(step):
			return model.Doubt{Reason: model.DoubtPlateauAtOwnSize, Count: s.ownSize}
		}
	}
	return model.Doubt{}
}

// doubtOfUsage returns why the trials could mislead a peer although they hold for the job itself, or "".
func (s series) doubtOfUsage() model.DoubtReason {
	switch {
	case slices.ContainsFunc(s.trials, s.leavesCoresIdle):
		return model.DoubtIdleCores
	case slices.ContainsFunc(s.steps(), s.mayUseOneGPU):
		return model.DoubtUnprovenGPUs
	case slices.ContainsFunc(s.steps(), s.isIdlePlateau):
		return model.DoubtIdlePlateau
	}
	return ""
}

func (s series) hasFixedTasks(step sizeStep) bool {
	tasks := step.from.Slurm.Tasks
	isFixed := tasks > 0 && tasks == step.to.Slurm.Tasks
	needsTasks := s.layout.Unit == slurm.Node || s.layout.Unit == slurm.Task && step.to.showsRanks() // threads and GPUs need none
	return isFixed && needsTasks && step.efficiency() < evidentEfficiency
}

// differsByRounding keeps one second between two quick crashes from passing for a speed-up.
func (s series) differsByRounding(step sizeStep) bool {
	isBelowOwnSize := step.from.Size == 1 && step.to.Size < s.ownSize
	gainsOneSecond := step.to.StatedSeconds == 0 && step.from.WallSeconds-step.to.WallSeconds == 1
	return isBelowOwnSize && gainsOneSecond && !step.isFlat()
}

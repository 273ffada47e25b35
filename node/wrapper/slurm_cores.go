package wrapper

import (
	"context"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform/slurm"
)

// If a job asks for more memory than MaxMemPerCPU allows, Slurm gives its tasks further CPUs. A threaded program
// uses them, so that its trial would measure another size than it is stored under.
//
// If a trial's lowered request is too little, it fails, and the search goes on with larger sizes.

// usesAddedCPUs reports whether a job's tasks have threads. Plain ranks are as many as the size says, whatever CPUs they get.
func usesAddedCPUs(l slurm.Layout) bool {
	hasThreads := l.Unit == slurm.Core || l.Unit == slurm.Task && l.CPUs > max(l.Threads, 1)
	return hasThreads && !l.HoldsNodes
}

// readLimitOfMemory must precede [slurmCommand.memoryOfTrial].
func (l *Launcher) readLimitOfMemory(ctx context.Context) {
	if c, onSlurm := l.command.(*slurmCommand); onSlurm && c.site.sizing != nil && usesAddedCPUs(c.site.sizing.Layout) {
		_, _ = c.allowance(ctx) // if the site hides it, doubtOfAddedCPUs applies
	}
}

// memoryOfTrial returns the request with which a command for a size gets only its own cores, and whether that is less than the script's.
func (c *slurmCommand) memoryOfTrial(scaled *slurm.Command, layout slurm.Layout, size int) (_ slurm.Memory, isLess bool) {
	if !usesAddedCPUs(layout) {
		return slurm.Memory{}, false
	}
	return scaled.MemoryWithinCPUs(layout.FewestNodes(size), c.site.sizing.knownAllowance())
}

// doubtOfAddedCPUs returns none unless a trial got further threads all the same, as from a hidden limit or a site's plugin.
func doubtOfAddedCPUs(r *slurm.Record, layout slurm.Layout, size int) model.Doubt {
	asked := layout.CPUs
	if layout.Unit == slurm.Core {
		asked *= size
	}
	if gotAnotherCore := r.CPUsPerTask >= asked+max(layout.Threads, 1); !gotAnotherCore || !usesAddedCPUs(layout) {
		return model.Doubt{}
	}
	return model.Doubt{Reason: model.DoubtAddedCPUs, Count: r.CPUsPerTask, Asked: asked}
}

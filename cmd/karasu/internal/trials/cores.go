package trials

import (
	"runtime"
	"slices"

	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// warnOfTooFewCores reports the first trial that had more ranks or threads than this machine can run at once.
func (r *Runner) warnOfTooFewCores(t *trial) {
	hasWarned := slices.ContainsFunc(r.trials, func(earlier *trial) bool { return earlier.Phase == settled && r.exceedsCores(earlier) })
	if r.exceedsCores(t) && !hasWarned {
		r.Note("warning: this machine has %s, and the trial asked for %d ranks or threads; if the job runs here, that limits its speed, so list smaller sizes with --nodes",
			report.Counted(runtime.NumCPU(), "core"), t.Configuration.ScaleOut)
	}
}

// exceedsCores is false for a job that names its machines or states its runtime, because that may run anywhere.
func (r *Runner) exceedsCores(t *trial) bool {
	launcher := r.Launcher
	infrastructure := r.state.GetSettings().GetWorkload().GetInfrastructure()
	namesNoMachine := catalog.IsStandIn(infrastructure, t.Configuration.MachineType) || infrastructure == catalog.Hosts
	mayRunHere := namesNoMachine && launcher.CountsRanks() && !launcher.HidesSlurm && t.ending.StatedSeconds == 0
	return mayRunHere && t.Configuration.ScaleOut > runtime.NumCPU()
}

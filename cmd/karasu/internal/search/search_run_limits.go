package search

import (
	"errors"
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// statedLimit returns the flag with which the user has limited the cost of the trials, or "".
func (c searchRunCmd) statedLimit() string {
	switch {
	case c.MaxCost > 0:
		return "--max-cost"
	case c.MaxCoreHours != nil:
		return "--max-core-hours"
	}
	return ""
}

// newLauncher reads the command. A stated limit holds only if a trial can be ended, but ending an unknown launcher could
// leave its machines rented. The user must therefore decide before anything runs.
func (c searchRunCmd) newLauncher(a *cmdutil.App) (*wrapper.Launcher, error) {
	launcher, err := wrapper.NewLauncher(c.Command, c.Detached, c.Stoppable, a.Getenv)
	if err != nil {
		return nil, cmdutil.Usagef("%w", err)
	}
	limit, confirm := c.statedLimit(), c.confirmer(a)
	isOpen := limit != "" && c.Stoppable == nil && !launcher.Stoppable && !c.stopsAtCost(launcher)
	switch {
	case !isOpen:
		return launcher, nil
	case confirm == nil && launcher.OutlivesCommand:
		return nil, cmdutil.Usagef("%s cannot be enforced, because the job continues when its command is ended; "+
			"use a script that cancels the job on SIGTERM with --stoppable, or add --no-stoppable to let a trial exceed the limit", limit)
	case confirm == nil:
		return nil, cmdutil.Usagef("%s holds only if Karasu may end a trial; add --stoppable if ending the command also ends its job "+
			"and releases its machines, or --no-stoppable to let a trial exceed the limit", limit)
	case !launcher.OutlivesCommand && confirm(a.Ctx, limit+" holds only if Karasu may end a trial. Does ending the command also end its job and release its machines?"):
		return wrapper.NewLauncher(c.Command, c.Detached, new(true), a.Getenv)
	case a.Ctx.Err() == nil && confirm(a.Ctx, "Karasu cannot stop this job. Start the trials, although one may exceed "+limit+"?"):
		return launcher, nil
	}
	return nil, errors.New("no trial was started")
}

// stopsAtCost reports whether a program is ended at the stated limit without --stoppable. Its other trials run to their end.
func (c searchRunCmd) stopsAtCost(launcher *wrapper.Launcher) bool {
	return c.statedLimit() != "" && c.Stoppable == nil && !launcher.Stoppable && launcher.MayWorkHere() && !launcher.NamesScript()
}

// checkParallel refuses trials that would slow each other down, because they are ranks or threads of one machine.
func (c searchRunCmd) checkParallel(launcher *wrapper.Launcher, settings *karasuv1.SearchSettings) error {
	isSubmitted := launcher.Slurm || launcher.HidesSlurm || launcher.OutlivesCommand
	if c.Parallel == 1 || !launcher.CountsRanks() || isSubmitted {
		return nil
	}
	machineTypes, _ := dimensions(settings)
	isWholeMachine := func(name string) bool {
		return !catalog.IsPart(name) && !catalog.IsStandIn(settings.GetWorkload().GetInfrastructure(), name)
	}
	if slices.ContainsFunc(machineTypes, isWholeMachine) {
		return nil
	}
	return cmdutil.Usagef("with --parallel, the trials would share this machine's cores, and their runtimes would be wrong; " +
		"omit it, or write {nodes} in place of {ranks} if each trial gets machines of its own")
}

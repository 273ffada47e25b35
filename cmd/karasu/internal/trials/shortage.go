package trials

import (
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A search goes on without the machines that it cannot get. Its next command tries them again.

func (s *situation) lackedMachines(t *trial) bool { return s.Launcher.LackedMachines(t.ending) }

// skipType starts no further trial on a machine type. A size on which the job has completed can still be the result.
func (s *situation) skipType(machineType string) {
	s.lacking = append(s.lacking, machineType)
	s.remark("the command reports that %s is unavailable, so the search goes on without it", machineType)
}

// lackingTypes returns the machine types on which this command has met a shortage, and the search has no run.
func (r *Runner) lackingTypes() (names []string) {
	for _, t := range r.trials {
		name := t.Configuration.MachineType
		hasRun := slices.ContainsFunc(r.state.GetSteps(), func(step *karasuv1.SearchStep) bool {
			return step.GetRun().GetConfiguration().GetMachineType() == name
		})
		if !t.inherited && r.lackedMachines(t) && !hasRun && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// hasOtherType reports whether a size of another machine type than a trial's can still be tried.
func (s *situation) hasOtherType(t *trial) bool {
	return slices.ContainsFunc(s.review.GetListed(), func(listed *karasuv1.Configuration) bool {
		c := configuration(listed)
		return c.MachineType != t.Configuration.MachineType && !s.excluded(c) && s.available(c)
	})
}

// yieldsToBaseline reports whether a size is put off because the next trial that does not start would end the search. That trial
// belongs to the baseline's machine type, which the user is known to get, so it can tell a missing quota from a wrong command.
func (s *situation) yieldsToBaseline(c model.Configuration) bool {
	own := s.Baseline.GetMachineType()
	isLastAttempt := s.refusals == maxRefusals-1 && s.doubtsCommand()
	if !isLastAttempt || strings.EqualFold(own, c.MachineType) {
		return false
	}
	return slices.ContainsFunc(s.review.GetListed(), func(listed *karasuv1.Configuration) bool {
		return strings.EqualFold(own, listed.GetMachineType()) && s.isUntried(configuration(listed))
	})
}

// hintAtExitCode returns a clause, with its separator, for a failure that may have been a shortage. It is "" if the command cannot report one.
func (s *situation) hintAtExitCode() string {
	if launcher := s.Launcher; launcher.Slurm || launcher.Spark || !launcher.SetsMachineType {
		return ""
	}
	return "; " + wrapper.ShortageHint
}

// excludedTypes returns the user's names, and the search's machine types that they cover or that the cluster no longer has.
func (s *situation) excludedTypes() []string {
	names, settings := slices.Clone(s.Excluded), s.state.GetSettings()
	searched := slices.Clone(settings.GetMachineTypes())
	for _, c := range settings.GetConfigurations() {
		searched = append(searched, c.GetMachineType())
	}
	for _, machineType := range searched {
		if !slices.Contains(names, machineType) && s.excluded(model.Configuration{MachineType: machineType}) {
			names = append(names, machineType)
		}
	}
	return names
}

func (s *situation) excluded(c model.Configuration) bool {
	isNamed := slices.ContainsFunc(s.Excluded, func(name string) bool { return covers(name, c.MachineType) })
	return isNamed || slices.Contains(s.Launcher.GoneTypes(), c.MachineType)
}

// covers reports whether a name is that of a machine type, or of the node that it is a part of, as gpu.a100 is for gpu.a100-2cpu-1gpu.
func covers(name, machineType string) bool {
	return strings.EqualFold(name, machineType) || strings.EqualFold(name, catalog.NodeOf(machineType))
}

// noteExclusions warns of a name that excludes nothing, and names the machine types that are gone.
func (r *Runner) noteExclusions() {
	for _, name := range r.Excluded {
		if !slices.ContainsFunc(r.review.GetListed(), func(c *karasuv1.Configuration) bool { return covers(name, c.GetMachineType()) }) {
			r.Note("warning: --exclude %s matches none of the search's machine types", name)
		}
	}
	for _, machineType := range r.Launcher.GoneTypes() {
		r.Note("skipping %s, because the cluster no longer has it", catalog.NodeOf(machineType))
	}
}

func (r *Runner) killedSizes() (sizes []string) {
	for _, t := range slices.Concat(r.trials, r.closings) {
		if size := t.Configuration.String(); t.ending.Killed && !slices.Contains(sizes, size) {
			sizes = append(sizes, size)
		}
	}
	return sizes
}

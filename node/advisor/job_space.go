package advisor

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// latestRun returns the run that defines the job's current configuration, or nil.
func (t *task) latestRun() *history.Run {
	if len(t.history) == 0 {
		return nil
	}
	return t.past.Latest()
}

// ownScaleOuts returns the engine's default sizes for a job with runs.
func (t *task) ownScaleOuts() (out []int) {
	for _, c := range t.past.Sizes(t.workload.InputBytes) {
		out = append(out, c.ScaleOut)
	}
	return out
}

// defaultToOwnShape limits the default candidates of a job that runs on executors to its
// own executor shape: it has no machine type to choose.
func (t *task) defaultToOwnShape() {
	s, latest := t.settings, t.latestRun()
	if latest == nil || len(s.GetConfigurations()) > 0 {
		return
	}
	if _, executor := model.ParseExecutorShape(latest.Configuration.MachineType); !executor {
		return
	}
	if len(s.GetMachineTypes()) == 0 {
		s.MachineTypes = []string{latest.Configuration.MachineType}
	}
	if len(s.GetScaleOuts()) == 0 {
		for _, n := range t.ownScaleOuts() {
			s.ScaleOuts = append(s.ScaleOuts, uint32(n))
		}
	}
}

// withOwnSizes adds the job's own machine type and sizes to a default space, so that keeping the
// current configuration is always an option. A recommendation also considers all that the job ran on.
func (a *Advisor) withOwnSizes(t *task, space []catalog.Choice, accelerated bool) []catalog.Choice {
	latest := t.latestRun()
	if latest == nil {
		return space
	}
	add := func(c model.Configuration) {
		m, err := a.Catalog.Lookup(t.workload.Infrastructure, c.MachineType)
		if err != nil || m.Accelerated != accelerated || m.Executor() || m.VCPUs == 0 {
			return
		}
		c.MachineType = m.Name
		if !slices.ContainsFunc(space, func(x catalog.Choice) bool { return x.Configuration == c }) {
			space = append(space, catalog.Choice{Configuration: c, Machine: m})
		}
	}
	for _, n := range t.ownScaleOuts() {
		add(model.Configuration{MachineType: latest.Configuration.MachineType, ScaleOut: n})
	}
	for i := range t.history {
		if r := &t.history[i]; t.advising && r.Outcome == model.OK && !t.isDoubted(r) {
			add(r.Configuration)
		}
	}
	return space
}

package search

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// maxComparedRuns bounds the latest runs in which measured models of GPU are sought.
const maxComparedRuns = 1000

// measuredGPUs returns the best measured size of each machine type with GPUs, or nil unless the answer compares several.
// An answer has five sizes, which may all be forecasts for one model, so this asks again about the types that it omits.
func (c RecommendCmd) measuredGPUs(a *cmdutil.App, settings *karasuv1.SearchSettings, r *karasuv1.RecommendResponse) (measured []*karasuv1.Prediction) {
	isPlainRanking := r.GetJobModel() != nil && r.GetAnalysis() == nil && r.GetScaling() == nil && len(r.GetFront()) == 0 && !report.IsOnlyMeasured(r)
	if c.JSON || c.Job == "" || !isPlainRanking || len(r.GetPredictions()) == 0 {
		return nil
	}
	open := c.completedOnGPUs(a, settings)
	if !slices.ContainsFunc(open, func(size *karasuv1.Configuration) bool { return size.GetMachineType() != open[0].GetMachineType() }) {
		return nil
	}
	others := proto.CloneOf(settings)
	others.MachineTypes, others.ScaleOuts = nil, nil
	for range len(open) { // each round settles a type, or is the last
		before := len(measured)
		for _, p := range r.GetPredictions() {
			if size := p.GetConfiguration(); hasSize(open, size) {
				measured = append(measured, p)
				open = slices.DeleteFunc(open, func(o *karasuv1.Configuration) bool { return o.GetMachineType() == size.GetMachineType() })
			}
		}
		if isStuck := others.Configurations != nil && len(measured) == before; isStuck || len(open) == 0 {
			break
		}
		others.Configurations = open
		var err error
		if r, err = cmdutil.Call(a, cmdutil.Daemon.Recommend, &karasuv1.RecommendRequest{Settings: others}); err != nil {
			a.Note("some measured GPUs are not listed: %v", err)
			break
		}
		r = report.Suggesting(r)
	}
	return measured
}

// completedOnGPUs returns the sizes with GPUs on which the job has completed, as far as the settings admit them.
// It is nil if the runs or the catalog cannot be read, since the answer stands without them.
func (c RecommendCmd) completedOnGPUs(a *cmdutil.App, settings *karasuv1.SearchSettings) (sizes []*karasuv1.Configuration) {
	machines, err := a.Catalog("")
	if err != nil {
		return nil
	}
	stored, err := cmdutil.Call(a, cmdutil.Daemon.ListRuns, &karasuv1.ListRunsRequest{Job: c.Job, Limit: maxComparedRuns})
	if err != nil {
		return nil
	}
	runs := stored.GetRuns()
	for _, run := range runs {
		size, infrastructure := run.GetConfiguration(), run.GetWorkload().GetInfrastructure()
		counts := run.GetOutcome() == karasuv1.Outcome_OUTCOME_OK && run.GetIgnored() == ""
		if !counts || hasSize(sizes, size) || !admits(settings, size) || infrastructure != runs[len(runs)-1].GetWorkload().GetInfrastructure() {
			continue
		}
		if m, err := machines.Lookup(infrastructure, size.GetMachineType()); err == nil && m.Accelerated {
			sizes = append(sizes, size)
		}
	}
	return sizes
}

func admits(settings *karasuv1.SearchSettings, size *karasuv1.Configuration) bool {
	types, scaleOuts, listed := settings.GetMachineTypes(), settings.GetScaleOuts(), settings.GetConfigurations()
	hasType := len(types) == 0 || slices.ContainsFunc(types, func(name string) bool { return strings.EqualFold(name, size.GetMachineType()) })
	hasScaleOut := len(scaleOuts) == 0 || slices.Contains(scaleOuts, size.GetScaleOut())
	return hasType && hasScaleOut && (len(listed) == 0 || hasSize(listed, size))
}

func hasSize(sizes []*karasuv1.Configuration, size *karasuv1.Configuration) bool {
	return slices.ContainsFunc(sizes, func(other *karasuv1.Configuration) bool { return proto.Equal(other, size) })
}

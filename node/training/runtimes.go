// Package training joins the two histories of a training job: the speeds that it reports to package elastic,
// and its stored runs. [RunSource] presents runs to training plans, and [History] presents reports to the
// advisor. Neither stores anything, so nothing that they derive can be published.
package training

import (
	"context"
	"math"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/elastic"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/store/private"
)

// A plan reads the newest maxRuns runs of at most maxWorkloads workloads.
const maxWorkloads, maxRuns = 16, 200

// RunSource finds the runtimes that inform a training plan.
type RunSource struct {
	Store  *jobs.Store
	Judge  jobs.Judge
	Labels labels.Rule
	// Related returns the summaries of a topic's program. Only those of peers are used.
	Related func(context.Context, model.Workload) ([]search.Support, error)
}

// Runtimes returns those of own and peers' workloads of a job's model on its machine type.
func (s RunSource) Runtimes(ctx context.Context, j elastic.Job) ([]elastic.Runtimes, error) {
	on, ok := placementOf(s.Judge.Catalog, j)
	if !ok {
		return nil, nil
	}
	out, err := s.own(ctx, j, on)
	if err != nil || model.IsFallbackAlgorithm(j.Topic.Algorithm) {
		return out, err
	}
	related, err := s.Related(ctx, j.Topic.Workload())
	for _, peer := range related {
		if peer.Author == "" || !s.Judge.Catalog.SameMachines(peer.Summary.Topic.Infrastructure, j.Topic.Infrastructure) {
			continue
		}
		r := elastic.Runtimes{Author: peer.OwnerID(), LogSeconds: map[int]float64{}}
		for _, p := range peer.Summary.Points {
			if n := on.workers(p.Configuration); n > 0 && p.Outcome() == model.OK {
				r.LogSeconds[n] = p.LogRuntime
			}
		}
		out = append(out, r)
	}
	return out, err
}

// own returns the organisation's runtimes. Those under the job's name are assumed to be of its work. A plan
// without a name assumes that of the model's only workload, if that ran on several sizes.
func (s RunSource) own(ctx context.Context, j elastic.Job, on placement) (out []elastic.Runtimes, _ error) {
	workloads, err := s.workloads(ctx, j)
	if err != nil {
		return nil, err
	}
	for _, w := range workloads {
		runs, err := s.Store.Runs(ctx, private.Filter{Job: w.Workload.Job, Workload: &w.Workload, Latest: maxRuns})
		if err != nil {
			return nil, err
		}
		if runs, err = s.Judge.Counted(ctx, runs); err != nil {
			return nil, err
		}
		r := elastic.Runtimes{Job: w.Workload.Job, LogSeconds: on.logSeconds(runs)}
		isOnlyStudy := j.ID == "" && len(workloads) == 1 && len(r.LogSeconds) > 1
		r.SameWork = !w.Workload.IsPerUnit() && (isOnlyStudy || hasName(j, r.Job))
		out = append(out, r)
	}
	return out, nil
}

// workloads lists those of a job's model and machines: the job's own first, then the newest. It omits those
// of a site's users, because training jobs are the operator's.
func (s RunSource) workloads(ctx context.Context, j elastic.Job) ([]private.WorkloadCount, error) {
	all, err := s.Store.SelectWorkloads(ctx, private.Filter{})
	var named, others []private.WorkloadCount
	for _, count := range all {
		w := count.Workload
		sameModel := s.Labels.Same(labels.Of(w.Topic()), labels.Of(j.Topic))
		if !sameModel || users.Of(w.Job) != users.Operator || !s.Judge.Catalog.SameMachines(w.Infrastructure, j.Topic.Infrastructure) {
			continue
		}
		if hasName(j, w.Job) {
			named = append(named, count)
		} else if !model.IsFallbackAlgorithm(w.Algorithm) {
			others = append(others, count)
		}
	}
	newestFirst := func(a, b private.WorkloadCount) int { return b.Last.Compare(a.Last) }
	slices.SortStableFunc(named, newestFirst)
	slices.SortStableFunc(others, newestFirst)
	all = slices.Concat(named, others)
	return all[:min(len(all), maxWorkloads)], err
}

// nameOf returns a job's name without the "@SUFFIX" that the Python callbacks add to each run.
func nameOf(j elastic.Job) string {
	if at := strings.LastIndexByte(j.ID, '@'); at > 0 {
		return j.ID[:at]
	}
	return j.ID
}

func hasName(j elastic.Job, name string) bool {
	return name != "" && (j.ID == name || nameOf(j) == name)
}

// placement converts between a training job's workers and the nodes of a run.
type placement struct {
	machineType    string
	workersPerNode int
}

// placementOf reports false unless a job's workers fill a known machine type exactly, in GPUs or else in
// cores. It also does for a job with parameter servers, since a run does not say which nodes were servers.
func placementOf(c *catalog.Catalog, j elastic.Job) (placement, bool) {
	if j.MachineType == "" || j.Mode.Servers() {
		return placement{}, false
	}
	m, err := c.Lookup(j.Topic.Infrastructure, j.MachineType)
	pod := j.Current.Workers.Pod
	has, needs := m.VCPUs, pod.CPU
	if m.GPUs > 0 || pod.GPU > 0 {
		has, needs = float64(m.GPUs), float64(pod.GPU)
	}
	fillsNode := needs > 0 && has >= needs && math.Mod(has, needs) == 0
	if err != nil || !fillsNode || has/needs > elastic.MaxReplicas {
		return placement{}, false
	}
	return placement{m.Name, int(has / needs)}, true
}

// workers returns those that fill a configuration, or 0 on another machine type.
func (p placement) workers(c model.Configuration) int {
	if !strings.EqualFold(c.MachineType, p.machineType) {
		return 0
	}
	return c.ScaleOut * p.workersPerNode
}

// logSeconds returns the typical log runtime by workers, of the completed runs that had the input and
// arguments of the latest one. Runs must be oldest first.
func (p placement) logSeconds(runs []model.Run) map[int]float64 {
	runs = slices.DeleteFunc(runs, func(r model.Run) bool { return r.Outcome != model.OK || p.workers(r.Configuration) == 0 })
	logs := map[int][]float64{}
	for _, r := range runs {
		latest := runs[len(runs)-1].Workload
		if r.Workload.InputBytes == latest.InputBytes && slices.Equal(r.Workload.Arguments, latest.Arguments) {
			n := p.workers(r.Configuration)
			logs[n] = append(logs[n], math.Log(r.RuntimeSeconds))
		}
	}
	out := make(map[int]float64, len(logs))
	for n, completed := range logs {
		out[n] = model.TypicalRuntime(completed, nil)
	}
	return out
}

package training

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	service "github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

const (
	// datasetPrefix starts the dataset of every derived workload.
	datasetPrefix = "training reports with a "
	// unitPushes is the work of a job whose length is unknown. Its workload is [model.Workload.PerUnit].
	unitPushes = 10_000
)

// series has the finished training jobs of one topic and batch, which share their speeds.
type series struct {
	dataset string
	// jobs are oldest first.
	jobs   []*service.Finished
	speeds []nodeSpeed
	// own has the summaries of all finished jobs of the topic, including those that failed before they had a speed.
	own     []elastic.Summary
	catalog *catalog.Catalog
}

// nodeSpeed is the measured speed of workers that fill whole nodes.
type nodeSpeed struct {
	on              model.Configuration
	pushesPerSecond float64
}

func seriesOf(finished []*service.Finished, c *catalog.Catalog) (all []*series) {
	type key struct {
		topic   model.Topic
		dataset string
	}
	byKey, own := map[key]*series{}, map[model.Topic][]elastic.Summary{}
	for _, f := range finished {
		j := f.State.Job
		if f.Summary.Informative() {
			own[j.Topic] = append(own[j.Topic], f.Summary)
		}
		if len(f.Summary.Speeds) == 0 || j.Mode.Servers() {
			continue
		}
		k := key{j.Topic, fmt.Sprintf("%sglobal batch of %d", datasetPrefix, j.GlobalBatch)}
		if j.GlobalBatch == 0 {
			k.dataset = fmt.Sprintf("%sbatch of %d", datasetPrefix, j.Batch)
		}
		if byKey[k] == nil {
			byKey[k] = &series{dataset: k.dataset, catalog: c}
			all = append(all, byKey[k])
		}
		byKey[k].jobs = append(byKey[k].jobs, f)
	}
	for _, s := range all {
		s.speeds, s.own = nodeSpeeds(s.jobs, c), own[s.jobs[0].State.Job.Topic]
	}
	return all
}

func nodeSpeeds(finished []*service.Finished, c *catalog.Catalog) (out []nodeSpeed) {
	summaries := make([]elastic.Summary, len(finished))
	for i, f := range finished {
		summaries[i] = f.Summary
	}
	for _, curve := range elastic.Curves(summaries) {
		j := elastic.Job{Topic: curve.Topic, MachineType: curve.MachineType, Mode: curve.Mode}
		j.Current.Workers.Pod = elastic.Resources{CPU: curve.WorkerCores, GPU: curve.WorkerGPUs}
		on, ok := placementOf(c, j)
		if !ok {
			continue
		}
		for _, v := range curve.WithPauses().Measured() {
			if v.Workers%on.workersPerNode == 0 {
				nodes := model.Configuration{MachineType: on.machineType, ScaleOut: v.Workers / on.workersPerNode}
				out = append(out, nodeSpeed{nodes, math.Exp(v.Log)})
			}
		}
	}
	return out
}

// tooSmall returns the largest size on which a job is known to run out of memory, if there is one.
func (s *series) tooSmall(f *service.Finished) (model.Configuration, bool) {
	on, fillsNodes := placementOf(s.catalog, f.State.Job)
	if workers := f.State.FailingSize(s.own); fillsNodes && workers >= on.workersPerNode {
		return model.Configuration{MachineType: on.machineType, ScaleOut: workers / on.workersPerNode}, true
	}
	return model.Configuration{}, false
}

// latestFullRun returns the job of a name that ended last and was no smoke test, or nil.
func latestFullRun(finished []*service.Finished, name string) *service.Finished {
	named := slices.DeleteFunc(slices.Clone(finished), func(f *service.Finished) bool { return !hasName(f.State.Job, name) })
	if len(named) == 0 {
		return nil
	}
	slices.SortStableFunc(named, func(a, b *service.Finished) int { return b.At.Compare(a.At) })
	states := make([]*elastic.JobState, len(named))
	for i, f := range named {
		states[i] = &f.State
	}
	return named[elastic.LatestFullRun(states)]
}

// runs returns one for each measured size, with the time that a job of the series would train there.
// A size on which that job runs out of memory has a failed run instead.
func (s *series) runs(of *service.Finished, name string) (out []model.Run) {
	j := of.State.Job
	w := model.Workload{Infrastructure: j.Topic.Infrastructure, Framework: j.Topic.Framework, Algorithm: j.Topic.Algorithm, Job: name, Dataset: s.dataset}
	pushes := pushesOf(j)
	if pushes == 0 {
		w, pushes = w.PerUnit(), unitPushes
	}
	tooSmall, ranOut := s.tooSmall(of)
	if ranOut {
		out = append(out, model.Run{Workload: w, Configuration: tooSmall, Outcome: model.Failed, Start: of.State.Started, Trial: true})
	}
	for _, v := range s.speeds {
		if v.on.MachineType == tooSmall.MachineType && v.on.ScaleOut <= tooSmall.ScaleOut {
			continue
		}
		r := model.Run{
			Workload: w, Configuration: v.on, RuntimeSeconds: pushes / v.pushesPerSecond, Outcome: model.OK,
			Start: of.State.Started, Trial: true, Timing: model.TimingExtrapolated,
		}
		if r.Validate() == nil { // a speed can imply more years than a run may take
			out = append(out, r)
		}
	}
	return out
}

// pushesOf returns an all-reduce job's length in the unit of its speeds, or 0 if that is unknown or depends on its size.
func pushesOf(j elastic.Job) float64 {
	if batch := cmp.Or(j.GlobalBatch, j.Batch); j.TotalSamples > 0 && batch > 0 {
		return j.TotalSamples / float64(batch)
	}
	if j.GlobalBatch > 0 {
		return float64(j.TotalSteps)
	}
	return 0
}

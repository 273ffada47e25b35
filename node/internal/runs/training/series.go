package training

import (
	"cmp"
	"fmt"
	"math"

	"github.com/karasu-project/karasu/model"
	service "github.com/karasu-project/karasu/node/elastic"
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
	// tooSmall has, for each job, the largest size on which it is known to run out of memory, if there is one.
	tooSmall map[*service.Finished]model.Configuration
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
	byKey := map[key]*series{}
	for _, f := range finished {
		j := f.State.Job
		if len(f.Summary.Speeds) == 0 || j.Mode.Servers() {
			continue
		}
		k := key{j.Topic, fmt.Sprintf("%sglobal batch of %d", datasetPrefix, j.GlobalBatch)}
		if j.GlobalBatch == 0 {
			k.dataset = fmt.Sprintf("%sbatch of %d", datasetPrefix, j.Batch)
		}
		if byKey[k] == nil {
			byKey[k] = &series{dataset: k.dataset, tooSmall: map[*service.Finished]model.Configuration{}}
			all = append(all, byKey[k])
		}
		byKey[k].jobs = append(byKey[k].jobs, f)
		if on, fillsNodes := placementOf(c, j); fillsNodes && f.State.RuledOut >= on.workersPerNode {
			byKey[k].tooSmall[f] = model.Configuration{MachineType: on.machineType, ScaleOut: f.State.RuledOut / on.workersPerNode}
		}
	}
	for _, s := range all {
		s.speeds = nodeSpeeds(s.jobs, c)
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

// runs returns one for each measured size, with the time that a job of the series would train there.
// A size on which that job runs out of memory has a failed run instead.
func (s *series) runs(of *service.Finished, name string) (out []model.Run) {
	j := of.State.Job
	w := model.Workload{Infrastructure: j.Topic.Infrastructure, Framework: j.Topic.Framework, Algorithm: j.Topic.Algorithm, Job: name, Dataset: s.dataset}
	pushes := pushesOf(j)
	if pushes == 0 {
		w, pushes = w.PerUnit(), unitPushes
	}
	tooSmall, ranOut := s.tooSmall[of]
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

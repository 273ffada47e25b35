package history

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
)

// Select returns the runs of a job that belong to a workload. A workload without a dataset
// includes datasets that occur once, such as daily partitions, and dated runs with input sizes.
func Select(w model.Workload, runs []model.Run) []model.Run {
	successes := map[string]int{}
	for i := range runs {
		if runs[i].Outcome == model.OK {
			successes[runs[i].Workload.Dataset]++
		}
	}
	return seq.Filter(runs, func(r model.Run) bool {
		dataset, topic := r.Workload.Dataset, r.Workload.Topic()
		if r.AutoNamed { // the inferred class may differ between runs of one job
			topic.Algorithm = w.Algorithm
		}
		interchangeable := w.Dataset == "" && !r.Workload.IsPerStep() && (successes[dataset] <= 1 || sized(&r))
		return topic == w.Topic() && (dataset == w.Dataset || interchangeable)
	})
}

func sized(r *model.Run) bool { return r.Workload.InputBytes > 0 && !r.Start.IsZero() }

// Identify completes the labels given in w from the job's latest run that has them. It prefers
// completed runs: the labels of a run that failed early may be inferred wrongly.
func Identify(w model.Workload, runs []model.Run) (_ model.Workload, found bool) {
	fits := func(want, got string) bool { return want == "" || want == got }
	matching := seq.Filter(Wrap(runs), func(r *Run) bool {
		return fits(w.Infrastructure, r.Workload.Infrastructure) && fits(w.Framework, r.Workload.Framework) && fits(w.Algorithm, r.Workload.Algorithm)
	})
	latest := History{Runs: matching}.Latest()
	sameDataset := seq.Filter(matching, func(r *Run) bool { return r.Workload.Dataset == latest.Workload.Dataset })
	occursOnce := len(Completed(sameDataset)) <= 1
	oneOfSeveralSized := sized(&latest.Run) && len(sameDataset) < len(matching)
	isInterchangeable := (occursOnce || oneOfSeveralSized) && !latest.Workload.IsPerStep()
	if w.Dataset != "" || isInterchangeable {
		latest.Workload.Dataset = w.Dataset
	}
	return latest.Workload, len(matching) > 0
}

package jobs

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
)

// Resolved is the workload that a command means.
type Resolved struct {
	// Workload has the input and the arguments of the run that shows the job as it is.
	Workload model.Workload
	// Runs are those of its current version, oldest first. A version that has just begun has none.
	Runs []model.Run
}

// Resolve completes the labels and the dataset that a command states. What it states wins, then the workload that a search
// or the user has chosen, and then the job's latest run, on the stated dataset if it has any. found is false if no run has the stated labels.
func (j Job) Resolve(stated model.Workload) (_ Resolved, found bool) {
	w, found := j.Identify(stated)
	return Resolved{w, j.RunsOf(w)}, found
}

// Identify is [Job.Resolve] without the runs. It prefers completed runs, since the labels of one that failed early may
// be inferred wrongly.
func (j Job) Identify(stated model.Workload) (_ model.Workload, found bool) {
	if j.chosen != nil && !sameLabels(stated, *j.chosen) {
		j.chosen = nil
	}
	matching := slices.DeleteFunc(history.Wrap(j.Runs), func(r *history.Run) bool { return !sameTopic(stated, r.Workload) || !j.MayBeCurrent(&r.Run) })
	hasDataset := func(r *history.Run) bool { return r.Workload.Dataset == stated.Dataset }
	if stated.Dataset != "" && slices.ContainsFunc(matching, hasDataset) {
		matching = slices.DeleteFunc(matching, func(r *history.Run) bool { return !hasDataset(r) })
	}
	standing := j.standing()
	for _, r := range matching {
		r.Verdict = standing(&r.Run)
	}
	latest := history.History{Runs: matching}.Latest()
	w := latest.Workload
	switch {
	case stated.Dataset != "":
		w.Dataset = stated.Dataset
	case j.chosen != nil && j.chosen.Dataset != "":
	case isInterchangeable(latest, matching):
		w.Dataset = ""
	}
	return w, len(matching) > 0
}

// isInterchangeable reports whether a run's dataset is one of many, such as a daily partition.
func isInterchangeable(run *history.Run, all []*history.Run) bool {
	withDataset, completed := 0, 0
	for _, r := range all {
		if r.Workload.Dataset != run.Workload.Dataset {
			continue
		}
		withDataset++
		if r.Outcome == model.OK {
			completed++
		}
	}
	isOneOfSeveralSized := isSized(&run.Run) && withDataset < len(all)
	return (completed <= 1 || isOneOfSeveralSized) && !run.Workload.IsPerStep()
}

// RunsOf returns the runs of a workload's current version.
func (j Job) RunsOf(w model.Workload) []model.Run {
	belongs, standing := j.membersOf(w), j.standing()
	return j.where(func(r *model.Run) bool { return belongs(r) && standing(r) == history.Counts })
}

// SweepTasks returns the job's runs that would count if they did equal work.
func (j Job) SweepTasks() []model.Run {
	standing := j.standing()
	return j.where(func(r *model.Run) bool { return standing(r) == history.SweepTask })
}

func (j Job) where(keep func(*model.Run) bool) []model.Run {
	kept := make([]model.Run, 0, len(j.Runs))
	for i := range j.Runs {
		if keep(&j.Runs[i]) {
			kept = append(kept, j.Runs[i])
		}
	}
	return kept
}

// Only returns the job with some of its runs.
func (j Job) Only(keep func(*model.Run) bool) Job {
	j.Runs = j.where(keep)
	return j
}

// Divide returns the part of a job that belongs to a workload, with all versions and its short trials, and the rest.
func (j Job) Divide(w model.Workload) (part, rest Job) {
	belongs := j.familyOf(w)
	isOther := func(r *model.Run) bool { return !belongs(r) }
	j.chosen = nil
	return j.Only(belongs), j.Only(isOther)
}

// familyOf is [Job.membersOf] for both the whole runs of a workload and its times per step.
func (j Job) familyOf(w model.Workload) func(*model.Run) bool {
	isWhole, perStep := j.membersOf(w.WholeRun()), w.PerStep()
	return func(r *model.Run) bool { return isWhole(r) || hasTopic(r, w) && r.Workload.Dataset == perStep.Dataset }
}

// membersOf returns a test for a workload's runs. A workload without a dataset includes datasets that occur once,
// such as daily partitions, and dated runs with input sizes.
func (j Job) membersOf(w model.Workload) func(*model.Run) bool {
	successes := map[string]int{}
	for i := range j.Runs {
		if j.Runs[i].Outcome == model.OK {
			successes[j.Runs[i].Workload.Dataset]++
		}
	}
	return func(r *model.Run) bool {
		dataset := r.Workload.Dataset
		isOneOfMany := successes[dataset] <= 1 || isSized(r)
		isIncluded := w.Dataset == "" && !r.Workload.IsPerStep() && isOneOfMany
		return hasTopic(r, w) && (dataset == w.Dataset || isIncluded)
	}
}

// hasTopic ignores an inferred algorithm, which may differ between the runs of one job.
func hasTopic(r *model.Run, w model.Workload) bool {
	topic := r.Workload.Topic()
	if r.AutoNamed {
		topic.Algorithm = w.Algorithm
	}
	return topic == w.Topic()
}

func isSized(r *model.Run) bool { return r.Workload.InputBytes > 0 && !r.Start.IsZero() }

func fits(stated, stored string) bool { return stated == "" || stated == stored }

func sameTopic(stated, stored model.Workload) bool {
	return fits(stated.Infrastructure, stored.Infrastructure) && fits(stated.Framework, stored.Framework) && fits(stated.Algorithm, stored.Algorithm)
}

func sameLabels(stated, stored model.Workload) bool {
	return sameTopic(stated, stored) && fits(stated.Dataset, stored.Dataset)
}

// LatestRun returns the latest run of the job's current workload, of any version and outcome. The job must have runs.
func (j Job) LatestRun() model.Run {
	w, _ := j.Identify(model.Workload{})
	current, _ := j.Divide(w)
	return current.Runs[len(current.Runs)-1]
}

package jobs

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Versions are numbered along one timeline. A workload without a dataset may include several datasets, and a version that
// is begun for one of them leaves the others alone. Such a dataset is therefore listed and numbered separately.

// Listed is one entry in the list of a job's workloads.
type Listed struct {
	Workload model.Workload
	// Part is the job with only this entry's runs, of all versions.
	Part Job
	// IsCurrent is true if commands without labels mean these runs. That holds for the first entry, and may hold for more.
	IsCurrent bool
	// Versions are oldest first.
	Versions []*karasuv1.JobVersion
}

// List divides a job's runs into at most limit workloads, each with its own versions.
func (j Job) List(limit int) (all []Listed) {
	timelineOf := j.timelines() // which starts cover a run depends on all of the job's runs
	var isMeant func(*model.Run) bool
	for rest := j; len(rest.Runs) > 0 && len(all) < limit; {
		w, _ := rest.Identify(model.Workload{})
		w, rest.chosen = w.WholeRun(), nil
		if len(all) == 0 {
			isMeant = j.familyOf(w)
		}
		if family, _ := rest.Divide(w); w.Dataset == "" {
			w.Dataset = timelineOf.ownDataset(family.last())
		}
		belongs := rest.familyOf(w)
		isListed := func(r *model.Run) bool { return belongs(r) && (w.Dataset != "" || timelineOf.ownDataset(r) == "") }
		part := rest.Only(isListed)
		rest = rest.Only(func(r *model.Run) bool { return !isListed(r) })
		all = append(all, Listed{Workload: w, Part: part, IsCurrent: len(part.where(isMeant)) > 0, Versions: j.describeVersions(part.Runs)})
	}
	return all
}

// last returns the job's latest run, or an empty one.
func (j Job) last() *model.Run {
	if len(j.Runs) == 0 {
		return new(model.Run)
	}
	return &j.Runs[len(j.Runs)-1]
}

// ownDataset returns a run's dataset if that has versions of its own, or else "".
func (timelineOf timelineFinder) ownDataset(r *model.Run) (dataset string) {
	for _, start := range timelineOf(r) {
		dataset = cmp.Or(dataset, start.GetWorkload().GetDataset())
	}
	return dataset
}

// byDataset divides the runs of a workload by [timelineFinder.ownDataset]. Those of a stated dataset stay together.
func (j Job) byDataset(w model.Workload) map[string][]model.Run {
	part, _ := j.Divide(w)
	timelineOf, groups := j.timelines(), map[string][]model.Run{}
	for i := range part.Runs {
		dataset := cmp.Or(w.WholeRun().Dataset, timelineOf.ownDataset(&part.Runs[i]))
		groups[dataset] = append(groups[dataset], part.Runs[i])
	}
	return groups
}

// Versions describes those of a workload, oldest first, with the numbers that [Job.List] gives them. If it includes
// datasets with versions of their own, they are those of its other runs, or else of the dataset of its latest run.
func (j Job) Versions(w model.Workload) []*karasuv1.JobVersion {
	groups := j.byDataset(w)
	if runs, hasRuns := groups[w.WholeRun().Dataset]; hasRuns {
		return j.describeVersions(runs)
	}
	part, _ := j.Divide(w)
	return j.describeVersions(groups[j.timelines().ownDataset(part.last())])
}

// timelineOfRuns returns the starts that cover any of some of the job's runs.
func (j Job) timelineOfRuns(runs []model.Run) timeline {
	return slices.DeleteFunc(j.starts(), func(start *karasuv1.StoredVersion) bool {
		covers := j.coveredBy(start)
		return !slices.ContainsFunc(runs, func(r model.Run) bool { return covers(&r) })
	})
}

// describeVersions lists the versions of some of the job's runs. The current one has exactly the runs that count, which
// includes those that its start does not cover, such as a dataset's runs without an input size.
func (j Job) describeVersions(runs []model.Run) []*karasuv1.JobVersion {
	starts, out := j.timelineOfRuns(runs), []*karasuv1.JobVersion{{}}
	for _, start := range starts {
		if start.ResumesUnixMillis == nil {
			out = append(out, &karasuv1.JobVersion{StartUnixMillis: start.GetStartUnixMillis(), Reason: start.GetReason()})
		}
	}
	timelineOf, counts := j.timelines(), map[float64]uint32{}
	for i := range runs {
		r := &runs[i]
		if isSetAside := r.Doubts.Has(model.DoubtReplaced) || j.isUnchecked(r) || r.Allocation.IsStray || r.Allocation.IsOfSweep(); isSetAside {
			continue
		}
		own := timelineOf(r)
		for _, version := range own.versionsOf(r) {
			switch {
			case version == own.current():
				counts[starts.current()]++
			case version != starts.current():
				counts[version]++
			}
		}
	}
	for i, version := range out {
		version.Number = uint32(i + 1)
		version.Runs = counts[version.GetStartUnixMillis()]
		version.Current = version.GetStartUnixMillis() == starts.current()
	}
	return out
}

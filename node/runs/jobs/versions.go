package jobs

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// A job's record divides a workload's life into periods. Each stored start either begins a version or makes an earlier
// one current again, and a version is identified by the time at which it first began. The first version has the time 0.

// versionFrom returns the version that is current from a start on.
func versionFrom(start *karasuv1.StoredVersion) float64 {
	if start.ResumesUnixMillis != nil {
		return start.GetResumesUnixMillis()
	}
	return start.GetStartUnixMillis()
}

// timeline is the starts of one workload, oldest first.
type timeline []*karasuv1.StoredVersion

func (t timeline) current() float64 {
	if len(t) == 0 {
		return 0
	}
	return versionFrom(t[len(t)-1])
}

// before returns the starts up to a run.
func (t timeline) before(r *model.Run) timeline {
	for i, start := range t {
		if private.Precedes(r, start) {
			return t[:i]
		}
	}
	return t
}

// periodsOf returns the periods in which a run was measured, oldest first. Period n follows the first n starts.
// Only a row that is equal in several tables has more than one.
func (t timeline) periodsOf(r *model.Run) []int {
	first := len(t.before(r))
	periods := []int{first}
	for i := first; i < len(t); i++ {
		if private.IsShared(r, t[i]) {
			periods = append(periods, i+1)
		}
	}
	return periods
}

func (t timeline) versionsOf(r *model.Run) (versions []float64) {
	for _, period := range t.periodsOf(r) {
		if version := t[:period].current(); !slices.Contains(versions, version) {
			versions = append(versions, version)
		}
	}
	return versions
}

// starts returns those of all workloads, oldest first.
func (j Job) starts() []*karasuv1.StoredVersion {
	return slices.SortedStableFunc(slices.Values(j.record.GetVersions()), func(a, b *karasuv1.StoredVersion) int {
		return cmp.Compare(a.GetStartUnixMillis(), b.GetStartUnixMillis())
	})
}

// coveredBy returns a test for the runs whose timeline has a start.
func (j Job) coveredBy(start *karasuv1.StoredVersion) func(*model.Run) bool {
	return j.familyOf(wire.ToLabels("", start.GetWorkload()))
}

// timelineFinder returns the timeline of a run's workload.
type timelineFinder func(*model.Run) timeline

func (j Job) timelines() timelineFinder {
	all := j.starts()
	covers := make([]func(*model.Run) bool, len(all))
	for i, start := range all {
		covers[i] = j.coveredBy(start)
	}
	return func(r *model.Run) (own timeline) {
		for i, start := range all {
			if covers[i](r) {
				own = append(own, start)
			}
		}
		return own
	}
}

func (j Job) timelineOf(w model.Workload) timeline {
	if len(j.record.GetVersions()) == 0 {
		return nil
	}
	part, _ := j.Divide(w)
	return j.timelineOfRuns(part.Runs)
}

// standing returns a function that says whether a run describes the job as it is now, or else why not.
func (j Job) standing() func(*model.Run) history.Verdict {
	timelineOf := j.timelines()
	return func(r *model.Run) history.Verdict {
		switch own := timelineOf(r); {
		case len(own) > 0 && !slices.Contains(own.versionsOf(r), own.current()):
			return history.EarlierVersion
		case r.Doubts.Has(model.DoubtReplaced):
			return history.Replaced
		case j.isUnchecked(r):
			return history.Unchecked
		case r.Allocation.IsOfSweep():
			return history.SweepTask
		case r.Allocation.IsStray:
			return history.Stray
		}
		return history.Counts
	}
}

// WithoutEarlierVersions returns the runs that count in the current versions of all of the job's workloads.
func (j Job) WithoutEarlierVersions() []model.Run {
	standing := j.standing()
	return j.where(func(r *model.Run) bool { return standing(r) == history.Counts })
}

// HasEarlierVersion reports whether any of some of the job's runs is not of its workload's current version.
func (j Job) HasEarlierVersion(runs []model.Run) bool {
	standing := j.standing()
	return slices.ContainsFunc(runs, func(r model.Run) bool { return standing(&r) == history.EarlierVersion })
}

// WorkSince returns when a workload's version last changed, or when the user chose the workload if that was later.
// It is in Unix milliseconds, and 0 if neither has happened.
func (j Job) WorkSince(w model.Workload) (since float64) {
	if current := j.record.GetCurrent(); current.GetStated() {
		since = current.GetUnixMillis()
	}
	for _, start := range j.timelineOf(w) {
		since = max(since, start.GetStartUnixMillis())
	}
	return since
}

// AwaitsFirstRun reports whether a workload has only runs of earlier versions.
func (j Job) AwaitsFirstRun(w model.Workload) bool {
	if len(j.timelineOf(w)) == 0 {
		return false
	}
	part, _ := j.Divide(w)
	return len(part.WithoutEarlierVersions()) == 0
}

// AsLastMeasured returns the job without the latest version of the workload that a question means, if that version has no
// run yet. The one before it says more about the job than other jobs do.
func (j Job) AsLastMeasured(stated model.Workload) Job {
	if len(j.record.GetVersions()) == 0 {
		return j
	}
	if w, _ := j.Identify(stated); j.AwaitsFirstRun(w) {
		return j.Undone(w)
	}
	return j
}

// Undone returns the job as [Loader.UndoVersion] would leave it.
func (j Job) Undone(w model.Workload) Job {
	if starts := j.timelineOf(w); len(starts) > 0 {
		j.record = proto.CloneOf(j.record)
		j.joinLatestPeriods(j.record, starts)
	}
	return j
}

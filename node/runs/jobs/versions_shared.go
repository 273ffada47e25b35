package jobs

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// Retire stops some of a job's runs from counting in its current version. Other versions that share them keep them.
func (l *Loader) Retire(ctx context.Context, j Job, runs []model.Run) error {
	timelineOf := j.timelines()
	var shared, unshared []model.Run
	for _, r := range runs {
		if len(timelineOf(&r).versionsOf(&r)) > 1 {
			shared = append(shared, r)
		} else {
			unshared = append(unshared, r)
		}
	}
	if err := l.SetAside(ctx, unshared); err != nil || len(shared) == 0 {
		return err
	}
	return l.edit(ctx, shared[0].Workload.Job, func(record *karasuv1.StoredJob) {
		for _, r := range shared {
			own := timelineOf(&r)
			isCurrent := func(period int) bool { return own[:period].current() == own.current() }
			own.setPeriods(record, &r, slices.DeleteFunc(own.periodsOf(&r), isCurrent))
		}
	})
}

// Share lets some undated runs of a job's earlier versions count in its current one as well.
func (l *Loader) Share(ctx context.Context, j Job, runs []model.Run) error {
	if len(runs) == 0 {
		return nil
	}
	timelineOf := j.timelines()
	return l.edit(ctx, runs[0].Workload.Job, func(record *karasuv1.StoredJob) {
		for _, r := range runs {
			own := timelineOf(&r)
			own.setPeriods(record, &r, append(own.periodsOf(&r), len(own)))
		}
	})
}

// joinLatestPeriods removes the last of a workload's starts from a record.
func (j Job) joinLatestPeriods(record *karasuv1.StoredJob, starts timeline) {
	remaining, latest := starts[:len(starts)-1], starts[len(starts)-1]
	for i := range j.Runs {
		if r := &j.Runs[i]; private.IsShared(r, latest) {
			remaining.setPeriods(record, r, append(remaining.periodsOf(r), len(remaining)))
		}
	}
	record.Versions = slices.DeleteFunc(record.Versions, isSameStart(latest))
}

// setPeriods marks an undated run in a record, so that [timeline.periodsOf] returns the given periods.
func (t timeline) setPeriods(record *karasuv1.StoredJob, r *model.Run, periods []int) {
	mark := private.RunMark(r)
	for _, start := range record.GetVersions() {
		endedPeriod := slices.IndexFunc(t, isSameStart(start))
		if endedPeriod < 0 {
			continue
		}
		start.EarlierRuns = setMark(start.GetEarlierRuns(), mark, endedPeriod == periods[0])
		start.SharedRuns = setMark(start.GetSharedRuns(), mark, slices.Contains(periods[1:], endedPeriod+1))
	}
}

// setMark adds a mark to a sorted list, or removes it.
func setMark(marks []uint64, mark uint64, isListed bool) []uint64 {
	if isListed {
		return joinMarks(marks, []uint64{mark})
	}
	return slices.DeleteFunc(marks, func(other uint64) bool { return other == mark })
}

// joinMarks returns the sorted union of two lists.
func joinMarks(some, others []uint64) []uint64 {
	all := slices.Concat(some, others)
	slices.Sort(all)
	return slices.Compact(all)
}

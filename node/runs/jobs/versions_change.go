package jobs

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/conceal"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// maxKeptSetupBytes bounds what a record keeps of the setups of earlier versions. That is enough for about a hundred.
const maxKeptSetupBytes = 128 << 10

// NewVersion is the start of a version.
type NewVersion struct {
	Workload model.Workload
	Start    time.Time
	// Reason is a clause for users.
	Reason string
	// Includes reports whether a run that is not dated before the start belongs to the new version. If it is nil,
	// those with a date do.
	Includes func(*model.Run) bool
	// Shares reports whether an included run without a date also stays in its earlier versions. It is set with Includes.
	Shares func(*model.Run) bool
}

func (v NewVersion) includes(r *model.Run) bool {
	if v.Includes == nil {
		return !r.Start.IsZero()
	}
	return v.Includes(r)
}

// BeginVersion stores the start of a version. Storing it again changes nothing.
func (l *Loader) BeginVersion(ctx context.Context, v NewVersion) error {
	j, err := l.OpenWhole(ctx, v.Workload.Job)
	if err != nil {
		return err
	}
	return l.addStart(ctx, j, v, nil)
}

// UseVersion makes one of a workload's versions current again, together with the command and the sizing that its trials
// had. The error wraps [model.ErrInvalid] if there is no such version, or if the number means another for each dataset.
func (l *Loader) UseVersion(ctx context.Context, j Job, w model.Workload, number int, now time.Time) error {
	all, groups := j.Versions(w), j.byDataset(w)
	_, hasOwnNumbers := groups[w.WholeRun().Dataset]
	if isAmbiguous := !hasOwnNumbers && len(groups) > 1 && number > 1; isAmbiguous {
		return &model.FieldError{Field: "job", Problem: fmt.Sprintf("%q has separate versions for each dataset; select one with --dataset", w.Job)}
	}
	if number > len(all) {
		return &model.FieldError{Field: "job", Problem: fmt.Sprintf("%q has no version %d; karasu jobs show lists its versions", w.Job, number)}
	}
	wanted := all[number-1]
	isOnOtherVersion := func(runs []model.Run) bool { return j.timelineOfRuns(runs).current() != wanted.GetStartUnixMillis() }
	if !slices.ContainsFunc(slices.Collect(maps.Values(groups)), isOnOtherVersion) {
		return nil
	}
	if err := l.addStart(ctx, j, NewVersion{Workload: w, Start: now}, new(wanted.GetStartUnixMillis())); err != nil {
		return err
	}
	starts := j.timelineOf(w)
	for i, start := range slices.Backward(starts) {
		if endedIt := starts[:i].current() == wanted.GetStartUnixMillis(); endedIt {
			return l.restoreSetup(ctx, w, start)
		}
	}
	return nil
}

// addStart ends a workload's latest period. resumes is nil if a new version begins.
func (l *Loader) addStart(ctx context.Context, j Job, v NewVersion, resumes *float64) error {
	db, ok := l.from.(records)
	if !ok {
		return errNoRecords
	}
	logbook, err := db.GetLogbook(ctx, v.Workload.Job)
	if err != nil {
		return err
	}
	start := &karasuv1.StoredVersion{
		Workload: wire.FromLabels(v.Workload.WholeRun(), ""), StartUnixMillis: wire.FromTime(v.Start), Reason: v.Reason, ResumesUnixMillis: resumes,
		EarlierSizing: logbook.GetSetup().GetSizing(), EarlierCommand: conceal.Document(logbook.GetSetup().GetMeasuredCommand()),
	}
	starts := j.timelineOf(v.Workload)
	for _, other := range starts {
		if involvesRollback := resumes != nil || other.ResumesUnixMillis != nil; involvesRollback { // their order must not change
			start.StartUnixMillis = max(start.GetStartUnixMillis(), other.GetStartUnixMillis()+1)
		}
	}
	var marks []uint64
	included := map[uint64]bool{}
	part, _ := j.Divide(v.Workload)
	for i := range part.Runs {
		r := &part.Runs[i]
		isOfLatestPeriod := len(starts.before(r)) == len(starts)
		switch {
		case private.Precedes(r, start):
		case !v.includes(r) && isOfLatestPeriod:
			marks = append(marks, private.RunMark(r))
		case !v.includes(r) || !r.Start.IsZero():
		case v.Shares(r):
			marks = append(marks, private.RunMark(r))
			start.SharedRuns = append(start.SharedRuns, private.RunMark(r))
		default:
			included[private.RunMark(r)] = true
		}
	}
	start.EarlierRuns = marks
	return l.edit(ctx, v.Workload.Job, func(record *karasuv1.StoredJob) {
		for _, other := range record.GetVersions() {
			if proto.Equal(other.GetWorkload(), start.GetWorkload()) {
				other.EarlierRuns = slices.DeleteFunc(other.EarlierRuns, func(mark uint64) bool { return included[mark] })
			}
		}
		putStart(record, start)
		dropOldSetups(record)
	})
}

// putStart adds a start to a record, or only its marks if the record has it.
func putStart(record *karasuv1.StoredJob, start *karasuv1.StoredVersion) {
	stored := start
	if at := slices.IndexFunc(record.GetVersions(), isSameStart(start)); at >= 0 {
		stored = record.GetVersions()[at]
	} else {
		record.Versions = append(record.Versions, start)
	}
	stored.EarlierRuns = joinMarks(stored.GetEarlierRuns(), start.GetEarlierRuns())
	stored.SharedRuns = joinMarks(stored.GetSharedRuns(), start.GetSharedRuns())
}

func isSameStart(start *karasuv1.StoredVersion) func(*karasuv1.StoredVersion) bool {
	return func(other *karasuv1.StoredVersion) bool {
		return other.GetStartUnixMillis() == start.GetStartUnixMillis() && proto.Equal(other.GetWorkload(), start.GetWorkload())
	}
}

func dropOldSetups(record *karasuv1.StoredJob) {
	total := 0
	for _, start := range slices.Backward(record.GetVersions()) {
		total += len(start.GetEarlierSizing()) + len(start.GetEarlierCommand())
		if total > maxKeptSetupBytes {
			start.EarlierSizing, start.EarlierCommand = nil, nil
		}
	}
}

// restoreSetup gives a workload's search the setup that it had until a start. A sizing that is no longer known stays
// as it is, because production needs its unit.
func (l *Loader) restoreSetup(ctx context.Context, w model.Workload, until *karasuv1.StoredVersion) error {
	db, ok := l.from.(records)
	if !ok {
		return errNoRecords
	}
	logbook, logbookErr := db.GetLogbook(ctx, w.Job)
	search, searchErr := l.Search(ctx, model.Workload{Job: w.Job})
	isOfOtherWorkload := search != nil && !sameLabels(w.WholeRun(), wire.ToLabels(w.Job, search.GetSettings().GetWorkload()).WholeRun())
	if err := cmp.Or(logbookErr, searchErr); err != nil || logbook.GetSetup() == nil || isOfOtherWorkload {
		return err
	}
	logbook.Setup.MeasuredCommand = until.GetEarlierCommand()
	if sizing := until.GetEarlierSizing(); len(sizing) > 0 {
		logbook.Setup.Sizing = sizing
	}
	return db.PutLogbook(ctx, w.Job, logbook)
}

// UndoVersion takes back the latest change of a workload's version, so that the runs on both sides of it count. The error
// wraps [model.ErrInvalid] if it has only one version.
func (l *Loader) UndoVersion(ctx context.Context, j Job, w model.Workload) error {
	starts := j.timelineOf(w)
	if len(starts) == 0 {
		return &model.FieldError{Field: "job", Problem: fmt.Sprintf("%q has only one version, so there is none to undo", w.Job)}
	}
	latest := starts[len(starts)-1]
	err := l.edit(ctx, w.Job, func(record *karasuv1.StoredJob) { j.joinLatestPeriods(record, starts) })
	if wasRollback := latest.ResumesUnixMillis != nil; err != nil || !wasRollback {
		return err
	}
	return l.restoreSetup(ctx, w, latest)
}

// SetDoubts stores what a function makes of the doubts of some runs.
func (l *Loader) SetDoubts(ctx context.Context, runs []model.Run, doubts func(own model.Doubts) model.Doubts) error {
	if len(runs) == 0 {
		return nil
	}
	db, ok := l.from.(records)
	if !ok {
		return errNoRecords
	}
	byID := make(map[string]model.Doubts, len(runs))
	for i := range runs {
		byID[runs[i].ID()] = doubts(runs[i].Doubts)
	}
	return db.SetDoubts(ctx, byID)
}

// SetAside keeps some stored runs from counting, because other measurements stand in their place.
func (l *Loader) SetAside(ctx context.Context, runs []model.Run) error {
	return l.SetDoubts(ctx, runs, func(model.Doubts) model.Doubts { return model.DoubtsFor(model.DoubtReplaced) })
}

package jobs

import (
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

var errNoRecords = errors.New("this store keeps no records of jobs")

// Job is a job's record together with its stored runs. It alone decides which workload a command means, and
// which runs belong to that workload's current version.
type Job struct {
	// Runs are those of all workloads and versions, oldest first.
	Runs []model.Run

	// record may be nil.
	record *karasuv1.StoredJob
	// chosen is nil unless a search or the user has chosen one of several workloads.
	chosen *model.Workload
	// remeasuredSince is when the job's search began to measure it again, in Unix milliseconds, or 0 if it is not doing so.
	remeasuredSince float64
}

// isUnchecked reports whether a run is a trial that only its own search may use so far.
func (j Job) isUnchecked(r *model.Run) bool {
	return j.remeasuredSince > 0 && r.Trial && wire.FromTime(r.Start) >= j.remeasuredSince
}

// Unchecked returns the trials of a search that is still measuring the job again.
func (j Job) Unchecked() []model.Run { return j.where(j.isUnchecked) }

// WithUnchecked returns the job as that search sees it.
func (j Job) WithUnchecked() Job {
	j.remeasuredSince = 0
	return j
}

// records is the optional part of a [Source] that keeps jobs. Without it, each has one version.
type records interface {
	JobRecord(job string) *karasuv1.StoredJob
	EditJob(ctx context.Context, job string, edit func(*karasuv1.StoredJob), undoubted ...string) error
	ReplaceRuns(ctx context.Context, replacements []private.Replacement) (private.Replaced, error)
	SetDoubts(ctx context.Context, doubts map[string]model.Doubts) error
	GetLogbook(ctx context.Context, job string) (*karasuv1.Logbook, error)
	PutLogbook(ctx context.Context, job string, logbook *karasuv1.Logbook) error
}

// KeepsRecords reports whether jobs can have versions.
func (l *Loader) KeepsRecords() bool {
	_, ok := l.from.(records)
	return ok
}

func (l *Loader) record(job string) *karasuv1.StoredJob {
	if db, ok := l.from.(records); ok {
		return db.JobRecord(job)
	}
	return nil
}

func (l *Loader) edit(ctx context.Context, job string, edit func(*karasuv1.StoredJob)) error {
	db, ok := l.from.(records)
	if !ok {
		return errNoRecords
	}
	return db.EditJob(ctx, job, edit)
}

// Open returns a job with the runs of [Loader.Runs].
func (l *Loader) Open(ctx context.Context, name string) (Job, error) {
	runs, err := l.Runs(ctx, name)
	if err != nil {
		return Job{}, err
	}
	return l.JobOf(ctx, runs)
}

// OpenWhole returns a job with all of its runs.
func (l *Loader) OpenWhole(ctx context.Context, name string) (Job, error) {
	if model.NormalizeName(name) == "" {
		return Job{}, nil
	}
	runs, err := l.from.Runs(ctx, private.Filter{Job: name})
	if err != nil {
		return Job{}, err
	}
	return l.JobOf(ctx, runs)
}

// JobOf returns the job of some stored runs, which must be all or the latest of it.
func (l *Loader) JobOf(ctx context.Context, runs []model.Run) (Job, error) {
	if len(runs) == 0 {
		return Job{}, nil
	}
	first := runs[0].Workload
	j, err := l.withState(ctx, runs)
	if err != nil {
		return j, err
	}
	isOtherWorkload := func(r model.Run) bool {
		return r.Workload.Topic() != first.Topic() || r.Workload.Dataset != first.Dataset
	}
	if !slices.ContainsFunc(runs, isOtherWorkload) {
		return j, nil
	}
	choice, err := l.choice(ctx, first.Job)
	if w := wire.ToLabels(first.Job, choice.GetWorkload()); choice != nil && j.stillHolds(w, choice.GetUnixMillis()) {
		j.chosen = &w
	}
	return j, err
}

// withState returns the job of at least one run, without a chosen workload.
func (l *Loader) withState(ctx context.Context, runs []model.Run) (Job, error) {
	name := runs[0].Workload.Job
	j := Job{Runs: runs, record: l.record(name)}
	if !slices.ContainsFunc(runs, func(r model.Run) bool { return r.Trial }) {
		return j, nil
	}
	search, err := l.LatestSearch(ctx, name)
	if check := search.GetCheck(); check.GetRemeasurement() != nil {
		j.remeasuredSince = check.GetSinceUnixMillis()
	}
	return j, err
}

// choice returns the latest choice of a job's workload, or nil. A search makes one, unless the job was already in production.
func (l *Loader) choice(ctx context.Context, job string) (*karasuv1.StoredChoice, error) {
	stored := l.record(job).GetCurrent()
	search, err := l.Search(ctx, model.Workload{Job: job})
	if err != nil || search.GetCreatedUnixMillis() <= stored.GetUnixMillis() {
		return stored, err
	}
	tuned, err := l.Tuning(ctx, job)
	if RanInProductionBefore(tuned, search.GetCreatedUnixMillis()) {
		return stored, err
	}
	searched := wire.ToLabels(job, search.GetSettings().GetWorkload()).WholeRun()
	return &karasuv1.StoredChoice{Workload: wire.FromLabels(searched, ""), UnixMillis: search.GetCreatedUnixMillis()}, err
}

// RanInProductionBefore reports whether a job's tuning, which may be nil, has a stored run that began before a time.
func RanInProductionBefore(tuned *karasuv1.StoredTuning, unixMillis float64) bool {
	return slices.ContainsFunc(tuned.GetStatus().GetHistory(), func(e *karasuv1.TunedRun) bool {
		return e.GetStoredRunId() != "" && e.GetStartUnixMillis() < unixMillis
	})
}

// stillHolds reports whether a chosen workload has a completed run, and the job has not run as another since.
func (j Job) stillHolds(chosen model.Workload, unixMillis float64) (hasCompleted bool) {
	for i := range j.Runs {
		switch r := &j.Runs[i]; {
		case r.Outcome != model.OK, j.isUnchecked(r):
		case fitsChoice(r, chosen):
			hasCompleted = true
		case !r.Trial && wire.FromTime(r.Start) > unixMillis:
			return false
		}
	}
	return hasCompleted
}

func fitsChoice(r *model.Run, chosen model.Workload) bool {
	return hasTopic(r, chosen) && fits(chosen.Dataset, r.Workload.WholeRun().Dataset)
}

// MayBeCurrent reports false for a run outside the workload that has been chosen for the job.
func (j Job) MayBeCurrent(r *model.Run) bool { return j.chosen == nil || fitsChoice(r, *j.chosen) }

// Choose makes a workload its job's current one. isStated is true if the user asks for that.
func (l *Loader) Choose(ctx context.Context, w model.Workload, now time.Time, isStated bool) error {
	return l.edit(ctx, w.Job, func(record *karasuv1.StoredJob) {
		record.Current = &karasuv1.StoredChoice{Workload: wire.FromLabels(w.WholeRun(), ""), UnixMillis: wire.FromTime(now), Stated: isStated}
	})
}

// KeepChoice stores the choice that a job's search has made, before that search is deleted.
func (l *Loader) KeepChoice(ctx context.Context, name string) error {
	j, err := l.Open(ctx, name)
	if err != nil || j.chosen == nil || !l.KeepsRecords() {
		return err
	}
	choice, err := l.choice(ctx, j.chosen.Job)
	if err != nil {
		return err
	}
	return l.edit(ctx, name, func(record *karasuv1.StoredJob) { record.Current = choice })
}

// HasRecord reports false for a job with one version, for which no workload has been stored as chosen.
func (j Job) HasRecord() bool {
	onlyRates := &karasuv1.StoredJob{Job: j.record.GetJob(), Billing: j.record.GetBilling()}
	return j.record != nil && !proto.Equal(j.record, onlyRates)
}

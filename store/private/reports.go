package private

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// A run that is both reported to a search and imported is stored once, in its imported
// version, whichever arrives first. Search.imported_runs lists the runs merged this way,
// so that each import stands for at most one report.

// maxReportMatches is the number of a job's latest runs that a report is compared with.
const maxReportMatches = 1000

// mergeReport replaces the search's ith run with an imported run, if it is a report of it.
// The imported run then inherits the report's timing.
func mergeReport(s *karasuv1.Search, i int, imported *model.Run) bool {
	m := s.GetRuns()[i]
	// Searches of older versions also hold the runs from before they began.
	if m.GetOrigin() != "" || m.GetStartUnixMillis() < s.GetCreatedUnixMillis() || slices.Contains(s.GetImportedRuns(), m.GetId()) {
		return false
	}
	reported, err := wire.ToRun(m)
	if err != nil || !job.SameRun(&reported, imported) {
		return false
	}
	if wasStartedBySearch := reported.Timing != model.TimingMeasured; wasStartedBySearch && endedBefore(s, imported) {
		return false
	}
	id := imported.ID()
	if indexOfRun(s, id) >= 0 {
		return false
	}
	imported.Timing = inheritedTiming(&reported, imported)
	imported.LackedMemory, imported.Use = imported.LackedMemory || reported.LackedMemory, imported.Use.Or(reported.Use)
	s.Runs[i], s.ImportedRuns = wire.FromRun(*imported), append(s.ImportedRuns, id)
	return true
}

// endedBefore reports whether a run had ended when a search was created.
func endedBefore(s *karasuv1.Search, r *model.Run) bool {
	return !r.Start.IsZero() && wire.FromTime(r.Start.Add(r.Runtime())) < s.GetCreatedUnixMillis()
}

func indexOfRun(s *karasuv1.Search, id string) int {
	return slices.IndexFunc(s.GetRuns(), func(m *karasuv1.Run) bool { return m.GetId() == id })
}

// searchOf returns the search of a job, or nil if it has none.
func searchOf(t *indexTxn, job string) (*karasuv1.Search, error) {
	key := searchKey(job)
	value, err := t.Get(key)
	if errors.Is(err, ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return decodeSearch(key, value)
}

// supersedeReport deletes the report of a newly imported run, if its job's search has one, and
// marks the run if it is a trial of that search.
func supersedeReport(t *indexTxn, imported *model.Run) error {
	s, err := searchOf(t, imported.Workload.Job)
	if err != nil {
		return err
	}
	for i, m := range s.GetRuns() {
		if mergeReport(s, i, imported) {
			return errors.Join(deleteRun(t, m.GetId()), writeSearch(t, s), markMerged(t, s, imported.ID()))
		}
	}
	if answersClaim(s, imported) {
		return markTrials(t, imported.ID())
	}
	return nil
}

// markMerged gives imported runs what their search knows of them.
func markMerged(t *indexTxn, s *karasuv1.Search, ids ...string) error {
	for _, id := range ids {
		reported := model.TimingMeasured
		if i := indexOfRun(s, id); i >= 0 {
			reported = model.Timing(s.GetRuns()[i].GetTiming())
		}
		err := amendRun(t, id, func(r *model.Run) { r.Trial, r.Timing = true, cmp.Or(r.Timing, reported) })
		if err != nil {
			return err
		}
	}
	return nil
}

// withoutImported merges into the search the reports whose runs are already imported, and
// returns the others. It must be called within an update, so that no import intervenes.
func (d *DB) withoutImported(ctx context.Context, s *karasuv1.Search, reports []model.Run) ([]model.Run, error) {
	if len(reports) == 0 {
		return nil, nil
	}
	stored, err := d.Runs(ctx, Filter{Job: s.GetSettings().GetWorkload().GetJob(), Latest: maxReportMatches})
	if err != nil {
		return nil, err
	}
	stored = slices.DeleteFunc(stored, func(r model.Run) bool { return d.isMeasuredAgain(s, &r) })
	slices.Reverse(stored)
	return slices.DeleteFunc(slices.Clone(reports), func(report model.Run) bool {
		i := indexOfRun(s, report.ID())
		return i >= 0 && slices.ContainsFunc(stored, func(r model.Run) bool { return mergeReport(s, i, &r) })
	}), nil
}

// isMeasuredAgain reports whether a search's report that resembles a stored run is a new measurement all the same.
// That holds for the trials of earlier searches, and for all older runs of a job that may have changed.
func (d *DB) isMeasuredAgain(s *karasuv1.Search, stored *model.Run) bool {
	if stored.Doubts.Has(model.DoubtReplaced) || s.GetCheck().GetRemeasurement() != nil && stored.Start.IsZero() {
		return true
	}
	versions := d.jobs.get(stored.Workload.Job).GetVersions()
	if stored.Start.IsZero() {
		mark := RunMark(stored)
		return slices.ContainsFunc(versions, func(v *karasuv1.StoredVersion) bool { return slices.Contains(v.GetEarlierRuns(), mark) })
	}
	since := max(s.GetCreatedUnixMillis(), s.GetCheck().GetSinceUnixMillis())
	mayHaveChanged := s.GetCheck().GetState().GetOutcome() != ""
	for _, version := range versions {
		since, mayHaveChanged = max(since, version.GetStartUnixMillis()), true
	}
	return wire.FromTime(stored.Start) < since && (stored.Trial || mayHaveChanged)
}

func writeSearch(t *indexTxn, s *karasuv1.Search) error {
	value, err := marshal(s)
	if err != nil {
		return fmt.Errorf("search: %w: %w", model.ErrInvalid, err)
	}
	if len(value) > MaxSearch {
		return fmt.Errorf("%w: search of %d bytes, at most %d", ErrTooLarge, len(value), MaxSearch)
	}
	return t.Set(searchKey(s.GetSettings().GetWorkload().GetJob()), value)
}

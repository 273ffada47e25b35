package ingest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/ingest/internal/conflict"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/runtable"
	"github.com/karasu-project/karasu/store/wire"
)

// maxListedJobs is the number of jobs above which one listing of all runs replaces one per job.
const maxListedJobs = 100

// comparedJobs are the jobs whose stored runs a table is compared with.
type comparedJobs struct {
	names map[string]bool
	all   bool
}

func (j *comparedJobs) add(row model.Run) {
	// An application may be stored under another job than its row names.
	j.all = j.all || row.Origin != "" || len(j.names) > maxListedJobs
	if !j.all {
		j.names[row.Workload.Job] = true
	}
}

// storedRuns lists the runs of the jobs.
func (j *comparedJobs) storedRuns(ctx context.Context, daemon cmdutil.Daemon) conflict.Runs {
	names := slices.Sorted(maps.Keys(j.names))
	if j.all {
		names = []string{""}
	}
	return func(yield func(model.Run, error) bool) {
		for _, job := range names {
			for page, err := range client.RunPages(ctx, daemon, job, 0) {
				if err != nil {
					yield(model.Run{}, err)
					return
				}
				for _, m := range page.GetRuns() {
					if !yield(wire.ToRun(m)) {
						return
					}
				}
			}
		}
	}
}

// comparedTable is what the comparison with stored runs needs to know of a table, beside its rows.
type comparedTable struct {
	jobs   comparedJobs
	doubts []runtable.Doubt
	reread []runtable.Reread
	// zone is that of the table's dates, or nil if every start has a time of day.
	zone    *time.Location
	account runtable.Account
	// rowJobs has all jobs of the table's rows.
	rowJobs map[string]bool
	order   lineOrder
	// newNames has the present name of each job that has been renamed since an earlier import of the table.
	newNames map[string]string
	// interrupted are the rows of a dump that are attempts, but no runs.
	interrupted []*karasuv1.InterruptedAttempt
}

// sizeReadings gives the other readings of the table's rows their sizes.
func (t *comparedTable) sizeReadings(staged *sizedTable) {
	for i, d := range t.doubts {
		t.doubts[i].Run = staged.sized(d.Run)
	}
	for i, r := range t.reread {
		t.reread[i] = runtable.Reread{Run: staged.sized(r.Run), Former: staged.sized(r.Former)}
	}
}

// store sends a table to the daemon, and resolves its conflicts with the runs stored before.
// Runs are replaced only after the table's other rows were accepted.
func (c importTable) store(a *cmdutil.App, staged *sizedTable, table *comparedTable, r *importResult) error {
	daemon, err := a.Client()
	if err != nil {
		return err
	}
	table.sizeReadings(staged)
	benchmarks, err := c.benchmarksOfStoredJobs(staged)
	if err == nil {
		err = benchmarks.correctLabels(a, daemon, c.Replace)
	}
	if err != nil {
		return err
	}
	compared, earlier, err := c.compare(a, daemon, staged, table)
	if err == nil && !c.Replace {
		compared.Conflicts, err = withoutMovedRows(a, compared.Conflicts)
	}
	mayNotRead := lacksScope(err)
	switch {
	case a.Ctx.Err() != nil:
		return errInterrupted
	case mayNotRead && c.Replace:
		return errors.New("--replace needs a token with the admin scope; nothing was stored")
	case mayNotRead:
		a.Note("this token cannot read runs, so the table was not checked for corrections of stored runs")
	case err != nil:
		return err
	}
	reviews, resumes, err := benchmarks.announce(a, table.order, c.Replace)
	if err != nil {
		return err
	}
	labels, err := c.labelsForStoredJobs(staged)
	if err != nil {
		return err
	}
	r.skipUndecided(a, staged, compared.Undecided)
	toKeep, toRetire, toReplace := c.divide(compared.Conflicts)
	toKeep, toReplace = append(toKeep, earlier.conflicting...), append(toReplace, earlier.superseded...)
	before := staged.Runs
	for _, found := range earlier.standing {
		omitRows(staged, found)
	}
	alreadyStored := before - staged.Runs
	if earlier.isConfirmed && staged.Runs == 0 && r.isUnconfirmed() {
		r.Reading = nil // the guess is not used
	}
	for _, found := range toKeep {
		if excludesRow(found) {
			omitRows(staged, found)
		}
	}
	if table.account.IsDump { // runs leave their former job first, and the daemon then sees them beside all other attempts
		if err := r.replace(a, toReplace, false); err != nil {
			return err
		}
		alreadyStored, toReplace = alreadyStored-int(r.Imported+r.Unchanged), nil
	}
	// If these rows were imported first, each would stand beside its old version until that is deleted.
	for _, found := range slices.Concat(toReplace, toRetire) {
		omitRows(staged, found)
	}
	answer, err := sendStaged(a, daemon, client.StagedImport{Rows: staged.Staged, Interrupted: table.interrupted, Replace: c.Replace})
	r.addAnswer(a, answer)
	if err != nil {
		return err
	}
	r.Unchanged = uint32(max(int(r.Unchanged)+alreadyStored, 0))
	r.Demoted += compared.Demoted
	if err = r.keep(a.Ctx, daemon, toKeep); err == nil {
		err = errors.Join(r.replace(a, toRetire, true), r.replace(a, toReplace, false))
	}
	if err != nil {
		return fmt.Errorf("the table's new rows were imported, but its conflicts were not all resolved; import it again: %w", err)
	}
	if changesNothing := r.Imported == 0 && r.Replaced == 0; changesNothing && !c.Replace && !resumes {
		return warnOfOutdatedCopies(a, reviews)
	}
	if err := labels.apply(a); err != nil {
		return err
	}
	return r.review(a, reviews)
}

// divide separates the conflicts that are only reported, those whose runs stop counting, and those whose runs are deleted.
func (c importTable) divide(conflicts []conflict.Conflict) (toKeep, toRetire, toReplace []conflict.Conflict) {
	for _, found := range conflicts {
		counted, isCorrection := found.Corrected()
		switch {
		case c.Replace && found.Replaceable():
			toReplace = append(toReplace, found.Split(maxReplacementRows)...)
		case c.Replace || !isCorrection: // with --replace, the review decides
			toKeep = append(toKeep, found)
		case len(counted.Stored) > 0:
			toRetire = append(toRetire, counted.Split(maxReplacementRows)...)
		}
	}
	return toKeep, toRetire, toReplace
}

func omitRows(staged *sizedTable, found conflict.Conflict) {
	for _, row := range found.Rows {
		staged.Omit(row.ID())
	}
}

// skipUndecided omits the rows that wait for the user's choice of an outcome column.
func (r *importResult) skipUndecided(a *cmdutil.App, staged *sizedTable, rows []runtable.Doubt) {
	if len(rows) == 0 {
		return
	}
	for _, row := range rows {
		staged.Omit(row.Run.ID())
	}
	r.Skipped += len(rows)
	advice := withColumn(`an earlier import may have read "{column}" as the outcome; add {choice}`, rows[0].Column)
	a.Note("skipped %s: %s", report.Counted(len(rows), "row"), advice)
}

// excludesRow reports whether the row of a conflict must not be stored beside its stored run.
func excludesRow(found conflict.Conflict) bool {
	return slices.Contains([]conflict.Evidence{conflict.SameOrigin, conflict.SameRow, conflict.Remapped}, found.Evidence)
}

// keptAs is the resolution of a conflict whose stored runs are not replaced.
func keptAs(found conflict.Conflict) resolution {
	switch {
	case found.Evidence == conflict.SameRow:
		return keptOutcome
	case found.Evidence == conflict.StoredTwice:
		return keptDuplicate
	case found.Evidence == conflict.Remapped:
		return keptMapping
	case found.Evidence == conflict.SameResult:
		return keptOtherSize
	case found.Evidence == conflict.SameOrigin && found.Replaceable():
		return keptStored
	}
	return keptAsRepeat
}

// keep records conflicts whose runs stay. For a run with a log, --replace would not help.
func (r *importResult) keep(ctx context.Context, daemon cmdutil.Daemon, conflicts []conflict.Conflict) error {
	for _, found := range conflicts {
		logged, err := hasLog(ctx, daemon, found.Stored[0])
		if err != nil {
			return err
		}
		how := keptAs(found)
		if logged {
			how = keptLog
		}
		r.addConflict(found, how)
	}
	return nil
}

func hasLog(ctx context.Context, daemon cmdutil.Daemon, run model.Run) (bool, error) {
	if run.Origin == "" {
		return false, nil
	}
	_, err := daemon.GetExecution(ctx, connect.NewRequest(&karasuv1.GetExecutionRequest{Origin: run.Origin}))
	if connect.CodeOf(err) == connect.CodeNotFound {
		return false, nil
	}
	return err == nil, err
}

// addConflict records a resolved conflict, with one correction per stored run.
func (r *importResult) addConflict(found conflict.Conflict, how resolution) {
	var imported []runValues
	for _, row := range found.Rows[:min(len(found.Rows), maxShownRows)] {
		imported = append(imported, valuesOf(row))
	}
	measured := func(run model.Run) bool { return run.Metrics != model.Metrics{} }
	rowsMeasured := slices.ContainsFunc(found.Rows, measured)
	for _, run := range found.Stored {
		r.Corrections = append(r.Corrections, correction{
			RunID: run.ID(), Resolution: how, Stored: valuesOf(run), Imported: imported, Column: found.Column, needsChoice: !found.Replaceable(),
			DeletedUtilisation: how == replaced && measured(run) && !rowsMeasured,
		})
	}
	switch {
	case how == replaced:
		r.Replaced += len(found.Stored)
	case found.Evidence > conflict.SameResult:
		r.Conflicts += len(found.Stored)
	}
}

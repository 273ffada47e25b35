package ingest

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"iter"
	"maps"
	"path/filepath"
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/pairing"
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

func (j *comparedJobs) add(job string) {
	if j.all = j.all || len(j.names) > maxListedJobs; !j.all {
		j.names[job] = true
	}
}

// storedRuns lists the runs of the jobs.
func (j *comparedJobs) storedRuns(ctx context.Context, daemon cmdutil.Daemon) iter.Seq2[model.Run, error] {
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
	// source is what the daemon needs to pair the rows with its runs. It is nil for a dump.
	source  *karasuv1.ImportedTable
	account runtable.Account
	// rowJobs has all jobs of the table's rows.
	rowJobs map[string]bool
	order   lineOrder
	// newNames has the present name of each job that has been renamed since an earlier import of the table.
	newNames map[string]string
	// interrupted are the rows of a dump that are attempts, but no runs.
	interrupted []*karasuv1.InterruptedAttempt
}

// checksumsOf identifies the files of a command by their base names, so that a table is recognised from any folder. Files that
// share one, such as run1/results.csv and run2/results.csv, are identified by their paths. A stream gets 0.
func checksumsOf(files []string) map[string]uint32 {
	withBase, checksums := map[string]int{}, map[string]uint32{}
	for _, path := range files {
		withBase[filepath.Base(path)]++
	}
	for _, path := range files {
		name := filepath.Base(path)
		if withBase[name] > 1 {
			name = filepath.Clean(path)
		}
		if path != "-" {
			checksums[path] = crc32.ChecksumIEEE([]byte(name))
		}
	}
	return checksums
}

// sourceOf describes a table that has been read.
func (c importTable) sourceOf(name string, table *runtable.Table, runs int) *karasuv1.ImportedTable {
	if table.Account().IsDump {
		return nil
	}
	source := &karasuv1.ImportedTable{KeepBoth: c.KeepBoth, Reviewed: runs <= maxBenchmarkRows}
	source.NameChecksum = c.checksums[name]
	if name != "-" {
		source.PathChecksum = crc32.ChecksumIEEE([]byte(filepath.Clean(name)))
	}
	for _, other := range c.Files {
		if other != name && other != "-" {
			source.OtherFiles = append(source.OtherFiles, c.checksums[other])
		}
	}
	if table.HasDates() {
		source.DateZone = c.Timezone
	}
	return source
}

// store sends a table to the daemon, after it has replaced any guess at that table.
func (c importTable) store(a *cmdutil.App, staged *sizedTable, table *comparedTable, r *importResult) error {
	daemon, err := a.Client()
	if err != nil {
		return err
	}
	benchmarks, err := c.benchmarksOfStoredJobs(staged)
	if err == nil {
		err = benchmarks.correctLabels(a, daemon, c.Replace)
	}
	if err != nil {
		return err
	}
	earlier, err := c.findEarlierReadings(a, daemon, staged, table)
	switch mayNotRead := lacksScope(err); {
	case a.Ctx.Err() != nil:
		return errInterrupted
	case mayNotRead && c.Replace:
		return errors.New("--replace needs a token with the admin scope; nothing was stored")
	case err != nil && !mayNotRead:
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
	standing := r.omitReadings(staged, table, earlier)
	if err := r.replace(a, earlier.superseded); err != nil {
		return err
	}
	sentTwice := int(r.Imported + r.Unchanged)
	uncompared := 0
	answer, err := sendStaged(a, daemon, client.StagedImport{
		Rows: staged.Staged, Interrupted: table.interrupted, Replace: c.Replace, Table: table.source, HadJob: c.hasJob,
		OnUncompared: func(rows int) { uncompared += rows },
	})
	if r.addAnswer(a, answer); err != nil {
		return err
	}
	r.noteUncompared(a, uncompared)
	if answer.GetRefused() {
		return r.refusal(len(c.Files) > 1)
	}
	r.Unchanged = uint32(max(int(r.Unchanged)+standing-sentTwice, 0))
	if changesNothing := r.Imported == 0 && r.Replaced == 0; changesNothing && !c.Replace && !resumes {
		return warnOfOutdatedCopies(a, reviews)
	}
	if err := labels.apply(a); err != nil {
		return err
	}
	return r.review(a, reviews)
}

// noteUncompared says that some new rows may be corrections which nothing has recognised.
func (r *importResult) noteUncompared(a *cmdutil.App, rows int) {
	if rows == 0 {
		return
	}
	note := fmt.Sprintf("warning: a job has too many rows without a time of day to look for corrections, so all of its stored runs still count beside %s; "+
		"remove any that are outdated with karasu runs delete, or begin again with karasu jobs delete", report.Counted(rows, "new row"))
	r.Notes = append(r.Notes, note)
	a.Note("%s", note)
}

// omitReadings leaves out the rows whose runs stay as another reading made them. It counts those that add nothing.
func (r *importResult) omitReadings(staged *sizedTable, table *comparedTable, earlier earlierReadings) (standing int) {
	before := staged.Runs
	for _, pair := range earlier.standing {
		staged.Omit(pair.Row.ID())
	}
	standing = before - staged.Runs
	if earlier.isConfirmed && staged.Runs == 0 && r.isUnconfirmed() {
		r.Reading = nil // the guess is not used
	}
	for _, pair := range earlier.conflicting {
		staged.Omit(pair.Row.ID())
		for _, run := range pair.Stored {
			r.addCorrection(run, pair.Row, pairing.OtherReading)
		}
	}
	if table.source != nil {
		table.source.Partial = staged.Runs < before
	}
	return standing
}

// refusal asks about the runs that new rows have displaced from their table.
func (r *importResult) refusal(hasOtherFiles bool) error {
	stored := "nothing was stored"
	if r.Imported > 0 {
		stored = "only " + report.Counted(r.Imported, "run") + " of other jobs could be stored"
	}
	remedy := "add --replace if they correct or outdate those runs, or --keep-both if all of them count"
	if hasOtherFiles { // --replace would also outdate the runs of those
		remedy = "if they correct those runs, remove each with karasu runs delete --id ID and repeat the command; if all of them count, add --keep-both"
	}
	return &fileError{fmt.Errorf("new rows have taken the place of stored runs in this table, so %s; %s", stored, remedy)}
}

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
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest"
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

func stagedRows(staged *ingest.Staged) conflict.Runs {
	return func(yield func(model.Run, error) bool) {
		for m, err := range staged.All() {
			if err != nil {
				yield(model.Run{}, err)
				return
			}
			if !yield(wire.ToRun(m)) {
				return
			}
		}
	}
}

// store sends a table to the daemon, and resolves its conflicts with the runs stored before.
// A run is deleted only after the whole table was accepted.
func (c importTable) store(a *cmdutil.App, staged *ingest.Staged, jobs *comparedJobs, zone *time.Location, r *importResult) error {
	daemon, err := a.Client()
	if err != nil {
		return err
	}
	conflicts, err := conflict.Find(stagedRows(staged), jobs.storedRuns(a.Ctx, daemon), zone)
	mayNotRead := connect.CodeOf(err) == connect.CodePermissionDenied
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
	if r.Imported, r.Unchanged, err = sendStaged(a, daemon, staged); err != nil {
		return err
	}
	for _, found := range conflicts {
		how, err := c.resolve(a.Ctx, daemon, found)
		if err != nil {
			return fmt.Errorf("the table was imported, but its conflicts were not all resolved; import it again: %w", err)
		}
		r.addConflict(found, how)
	}
	return nil
}

// resolve replaces the stored runs of a conflict if the user asked for that and it is safe.
func (c importTable) resolve(ctx context.Context, daemon cmdutil.Daemon, found conflict.Conflict) (resolution, error) {
	if !found.Replaceable() {
		return keptAsRepeat, nil
	}
	kept := keptBoth
	if found.Evidence == conflict.SameOrigin {
		kept = keptStored
		// Deleting the run would delete the log's stages, which a row cannot bring back.
		if logged, err := hasLog(ctx, daemon, found.Stored[0]); logged || err != nil {
			return keptLog, err
		}
	}
	if !c.Replace {
		return kept, nil
	}
	if err := ctx.Err(); err != nil {
		return kept, err
	}
	return replaced, replace(context.WithoutCancel(ctx), daemon, found)
}

func hasLog(ctx context.Context, daemon cmdutil.Daemon, run model.Run) (bool, error) {
	_, err := daemon.GetExecution(ctx, connect.NewRequest(&karasuv1.GetExecutionRequest{Origin: run.Origin}))
	if connect.CodeOf(err) == connect.CodeNotFound {
		return false, nil
	}
	return err == nil, err
}

func replace(ctx context.Context, daemon cmdutil.Daemon, found conflict.Conflict) error {
	for runs := range slices.Chunk(found.Stored, client.ImportBatch) {
		request := &karasuv1.DeleteRunsRequest{}
		for _, run := range runs {
			request.Ids = append(request.Ids, run.ID())
		}
		if _, err := daemon.DeleteRuns(ctx, connect.NewRequest(request)); err != nil {
			return err
		}
	}
	if found.Evidence != conflict.SameOrigin {
		return nil
	}
	// The row has the ID of the deleted run, so the import has not stored it yet.
	request := &karasuv1.ImportRunsRequest{Runs: []*karasuv1.Run{wire.FromRun(found.Rows[0])}}
	_, err := daemon.ImportRuns(ctx, connect.NewRequest(request))
	return err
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
			RunID: run.ID(), Resolution: how, Stored: valuesOf(run), Imported: imported,
			DeletedUtilisation: how == replaced && measured(run) && !rowsMeasured,
		})
	}
	switch {
	case how == replaced:
		r.Replaced += len(found.Stored)
	case found.Evidence != conflict.SameSetup:
		r.Conflicts += len(found.Stored)
	}
	// The daemon counted the row of a stored application as already stored.
	if found.Evidence == conflict.SameOrigin && r.Unchanged > 0 {
		r.Unchanged--
		if how == replaced {
			r.Imported++
		}
	}
}

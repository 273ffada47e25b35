package ingest

import (
	"fmt"
	"iter"
	"maps"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/ingest/internal/readings"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/wire"
)

const (
	// maxBenchmarkRows is the most that the daemon reviews of one job. A longer table is a history of production.
	maxBenchmarkRows = 2000
	// minBenchmarkRows is the fewest that make a curve, or that cannot equal stored runs by chance.
	minBenchmarkRows = 3
)

// benchmarks are a table's rows for the jobs that already have runs.
type benchmarks map[string][]model.Run

func (c importTable) benchmarksOfStoredJobs(staged *sizedTable) (benchmarks, error) {
	if staged.Runs > maxBenchmarkRows {
		return nil, nil
	}
	stored, _ := c.storedJobs() // the comparison with stored runs reports an error
	found := benchmarks{}
	for row, err := range staged.rows() {
		if err != nil {
			return nil, err
		}
		if _, hasRuns := stored[row.Workload.Job]; hasRuns {
			found[row.Workload.Job] = append(found[row.Workload.Job], row)
		}
	}
	maps.DeleteFunc(found, func(_ string, rows []model.Run) bool { return len(rows) < minBenchmarkRows && !c.Replace })
	return found, nil
}

// lacksScope reports whether the token's scope has denied a request.
func lacksScope(err error) bool { return connect.CodeOf(err) == connect.CodePermissionDenied }

// announce returns a request for each job's review, and whether an interrupted import has left one undone. It must be
// called before the rows are stored.
func (b benchmarks) announce(a *cmdutil.App, order lineOrder, replaces bool) (requests []*karasuv1.ReviewTableRequest, resumes bool, _ error) {
	daemon, err := cmdutil.Service(a, karasuv1connect.NewJobServiceClient)
	if err != nil {
		return nil, false, err
	}
	for _, job := range slices.Sorted(maps.Keys(b)) {
		request := &karasuv1.ReviewTableRequest{Job: job, Replace: replaces, Announce: true}
		for _, row := range order.withRepeats(b[job]) {
			request.Rows = append(request.Rows, wire.FromRun(row))
		}
		switch res, err := daemon.ReviewTable(a.Ctx, connect.NewRequest(request)); {
		case err == nil:
			request.KnownRows, resumes = res.Msg.GetKnownRows(), resumes || res.Msg.GetResumes()
		case !lacksScope(err):
			return nil, false, err
		}
		request.Announce, requests = false, append(requests, request)
	}
	return requests, resumes, nil
}

// review lets the daemon decide which of a job's other runs count beside the stored rows.
func (r *importResult) review(a *cmdutil.App, requests []*karasuv1.ReviewTableRequest) error {
	daemon, err := cmdutil.Service(a, karasuv1connect.NewJobServiceClient)
	if err != nil {
		return err
	}
	for _, request := range requests {
		job := request.GetJob()
		res, err := daemon.ReviewTable(a.Ctx, connect.NewRequest(request))
		if lacksScope(err) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("the table was imported, but not compared with the other runs of %q; import it again: %w", job, err)
		}
		if notice := res.Msg.GetNotice(); notice != "" {
			r.noteOutdated(a, job, fmt.Sprintf("%s; to count all runs: karasu jobs set %s --undo-version", notice, terminal.ShellWord(job)))
		}
		if n := res.Msg.GetReplacedRuns(); n > 0 {
			r.noteOutdated(a, job, fmt.Sprintf("the table counts instead of %s, which karasu runs list still shows", report.Counted(n, "earlier run")))
		}
		if isDump := request.GetRows()[0].GetAllocation().GetFromDump(); isDump { // it has no sweeps, and its rows repeat nothing
			continue
		}
		keepsAllRuns := res.Msg.GetNotice() == "" && res.Msg.GetReplacedRuns() == 0
		if err := r.noteRepeats(a, request, keepsAllRuns); err != nil {
			return err
		}
	}
	return nil
}

// noteOutdated says that some of a job's runs no longer count.
func (r *importResult) noteOutdated(a *cmdutil.App, job, text string) {
	line := job + ": " + text
	r.Notes = append(r.Notes, line)
	a.Note("%s", report.Clean(line))
}

// correctLabels relabels each job that has the same undated table under another program, or without --replace
// warns of it. Dated rows identify their runs singly.
func (b benchmarks) correctLabels(a *cmdutil.App, daemon cmdutil.Daemon, replaces bool) error {
	changes, err := cmdutil.Service(a, karasuv1connect.NewJobServiceClient)
	if err != nil {
		return err
	}
	for _, job := range slices.Sorted(maps.Keys(b)) {
		if !slices.ContainsFunc(b[job], func(row model.Run) bool { return row.Start.IsZero() }) {
			continue
		}
		wanted := b[job][0].Workload
		former, err := formerProgram(b[job], (&comparedJobs{names: map[string]bool{job: true}}).storedRuns(a.Ctx, daemon))
		if err != nil {
			return err
		}
		if former == nil {
			continue
		}
		if !replaces {
			a.Note("warning: %s already has these rows as %s/%s; to give them one label, import the table with the right labels and --replace",
				report.Clean(job), former.GetFramework(), former.GetAlgorithm())
			continue
		}
		request := &karasuv1.UpdateJobRequest{Job: job, Workload: former, Labels: &karasuv1.JobLabels{Framework: wanted.Framework, Algorithm: wanted.Algorithm}}
		switch _, err := changes.UpdateJob(a.Ctx, connect.NewRequest(request)); {
		case lacksScope(err):
			return nil
		case err != nil:
			return err
		}
		a.Note("%s: relabelled from %s/%s to %s/%s", report.Clean(job), former.GetFramework(), former.GetAlgorithm(), wanted.Framework, wanted.Algorithm)
	}
	return nil
}

// formerProgram returns the other labels of a job's undated runs if each of them is a row, and otherwise nil.
func formerProgram(rows []model.Run, stored iter.Seq2[model.Run, error]) (*karasuv1.JobLabels, error) {
	wanted := rows[0].Workload.Topic()
	var former []model.Workload
	for run, err := range stored {
		if err != nil {
			return nil, err
		}
		own := run.Workload
		if !run.Start.IsZero() || own.Topic() == wanted {
			continue
		}
		run.Workload.Framework, run.Workload.Algorithm = wanted.Framework, wanted.Algorithm
		if !slices.ContainsFunc(rows, func(row model.Run) bool { return readings.IsSameRun(run, row) }) {
			return nil, nil
		}
		former = append(former, own)
	}
	hasOtherProgram := func(row model.Run) bool { return row.Workload.Topic() != wanted }
	if len(former) < minBenchmarkRows || !former[0].Topic().IsLabelled() || !wanted.IsLabelled() || slices.ContainsFunc(rows, hasOtherProgram) {
		return nil, nil
	}
	return wire.FromLabels(former[0], ""), nil
}

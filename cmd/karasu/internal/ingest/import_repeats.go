package ingest

import (
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/pairing"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// noteRepeats says if an appended sweep counts as repeats. No row repeats a run that no longer counts, but
// the JSON form still lists such a run as a correction if the table was meant to replace it.
func (r *importResult) noteRepeats(a *cmdutil.App, request *karasuv1.ReviewTableRequest, keepsAllRuns bool) error {
	outdated, err := outdatedRuns(a, request.GetJob())
	if err != nil {
		return err
	}
	for i, c := range r.Corrections {
		if c.Resolution == pairing.Repeated && outdated.ids[c.RunID] {
			r.Corrections[i].Outdated = true
		}
	}
	if !request.GetReplace() {
		r.Corrections = slices.DeleteFunc(r.Corrections, func(c correction) bool { return c.Outdated })
	}
	if keepsAllRuns && appendsSweep(request, outdated) {
		a.Note("%s: the new rows count as repeats of the file's older ones; if the job has changed, import only the new rows with --replace", report.Clean(request.GetJob()))
	}
	return nil
}

// runSet identifies stored runs by their IDs, and rows by their marks.
type runSet struct {
	ids   map[string]bool
	marks map[uint64]bool
}

// outdatedRuns returns those of a job that are of an earlier version, or have been replaced.
func outdatedRuns(a *cmdutil.App, job string) (runSet, error) {
	outdated := runSet{ids: map[string]bool{}, marks: map[uint64]bool{}}
	daemon, err := a.Client()
	if err != nil {
		return outdated, err
	}
	for page, err := range client.RunPages(a.Ctx, daemon, job, 0) {
		if err != nil {
			return outdated, err
		}
		for _, m := range page.GetRuns() {
			if !cmdutil.IsOutdated(m) {
				continue
			}
			run, err := wire.ToRun(m)
			if err != nil {
				return outdated, err
			}
			outdated.ids[run.ID()], outdated.marks[private.RunMark(&run)] = true, true
		}
	}
	return outdated, nil
}

// appendsSweep reports whether a table has new rows for several sizes on which it also has stored ones that count.
func appendsSweep(request *karasuv1.ReviewTableRequest, outdated runSet) bool {
	stored, added := map[model.Configuration]bool{}, map[model.Configuration]bool{}
	for i, m := range request.GetRows() {
		row, _ := wire.ToRun(m) // the daemon has validated it
		switch {
		case outdated.marks[private.RunMark(&row)]:
		case slices.Contains(request.GetKnownRows(), uint32(i)):
			stored[row.Configuration] = true
		default:
			added[row.Configuration] = true
		}
	}
	repeated := 0
	for size := range added {
		if stored[size] {
			repeated++
		}
	}
	return repeated >= minBenchmarkRows
}

// warnOfOutdatedCopies reports each appended sweep that has added nothing, because it equals runs that no longer count.
func warnOfOutdatedCopies(a *cmdutil.App, requests []*karasuv1.ReviewTableRequest) error {
	for _, request := range requests {
		copies := trailingCopies(request.GetRows())
		if len(copies) < minBenchmarkRows {
			continue
		}
		outdated, err := outdatedRuns(a, request.GetJob())
		if err != nil {
			return err
		}
		if slices.ContainsFunc(copies, func(mark uint64) bool { return outdated.marks[mark] }) {
			a.Note("warning: %s: the file's last rows equal runs that no longer count; if the job is as it was then, import only its last sweep with --replace",
				report.Clean(request.GetJob()))
		}
	}
	return nil
}

// trailingCopies returns the marks of the rows at a table's end that repeat earlier ones.
func trailingCopies(rows []*karasuv1.Run) (copies []uint64) {
	seen := map[uint64]bool{}
	for _, m := range rows {
		row, _ := wire.ToRun(m) // it was encoded from a valid row
		if mark := private.RunMark(&row); seen[mark] {
			copies = append(copies, mark)
		} else {
			seen[mark], copies = true, nil
		}
	}
	return copies
}

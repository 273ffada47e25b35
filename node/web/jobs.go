package web

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// How long a request analyzes changed jobs before the list shows the rest as pending.
const (
	firstWaitMillis      = 100
	backgroundWaitMillis = 1000
)

// namedFailing is the number of failing jobs that the warning names.
const namedFailing = 5

// jobsView is the list of jobs.
type jobsView struct {
	*karasuv1.AnalyzeFleetResponse
	paged[jobRow]
	Query query
	// File is set in a report, which has no server to sort or filter it.
	File bool
	// Unassigned counts stored applications that belong to no job.
	Unassigned uint32
	// Searches is the number of stored searches.
	Searches uint32
	// Columns that would be empty are left out.
	HasIdle, HasMonthly, HasSaving, HasChanges bool
	// Form is nil in a report.
	Form *form
	// HasPeriod is true if the user has chosen one. Figures that cannot be limited to it are then left out.
	HasPeriod bool
	// Failing are the first of the jobs that fail repeatedly.
	Failing []jobRow
}

type jobRow struct {
	*karasuv1.JobAnalysis
	Link  string
	Drift *karasuv1.RuntimeChange
}

// Status, Saving and Spent are the job's cells.
func (r jobRow) Status() string  { return report.JobStatus(r.JobAnalysis) }
func (r jobRow) Saving() float64 { return possibleSaving(r.JobAnalysis) }
func (r jobRow) Spent() string   { return report.Spent(r.GetSpend()) }

// Note labels a job that is not a live batch job.
func (r jobRow) Note() string {
	if r.Status() == report.StatusStopped {
		return "no longer runs"
	}
	return strings.ToLower(report.JobNote(r.JobAnalysis))
}

// firstFailing returns a few rows of jobs that fail repeatedly.
func firstFailing(rows []jobRow) []jobRow {
	failing := slices.DeleteFunc(slices.Clone(rows), func(r jobRow) bool { return r.Status() != report.StatusFailing })
	return failing[:min(len(failing), namedFailing)]
}

// Changed returns the job's latest changes.
func (r jobRow) Changed() []*karasuv1.FollowUp { return report.ListedFollowUps(r.JobAnalysis) }

// Period and Kinds describe the spend.
func (v *jobsView) Period() string { return report.SpendPeriod(v.GetTotals().GetSpend()) }
func (v *jobsView) Kinds() string  { return report.SpendKinds(v.GetTotals().GetSpend()) }

// SpendNotes say what the spend includes and lacks.
func (v *jobsView) SpendNotes() []string {
	if v.ChoosesTag() {
		return nil
	}
	return report.SpendNotes(v.GetTotals().GetSpend())
}

// Covered and CoveredFailures name the runs that the spend covers.
func (v *jobsView) Covered() string {
	return report.SpendCoverage(v.GetTotals().GetSpend().GetTotal(), 0)
}

func (v *jobsView) CoveredFailures() string {
	return report.FailureCoverage(v.GetTotals().GetSpend().GetTotal())
}

func newJobsView(fleet *karasuv1.AnalyzeFleetResponse) *jobsView {
	v := &jobsView{AnalyzeFleetResponse: fleet}
	for _, j := range fleet.GetJobs() {
		row := jobRow{JobAnalysis: j, Link: jobLink(j.GetJob())}
		if changes := j.GetChanges(); len(changes) > 0 {
			row.Drift = changes[len(changes)-1]
		}
		v.Rows, v.HasIdle = append(v.Rows, row), v.HasIdle || j.IdleShare != nil
		v.HasChanges = v.HasChanges || len(j.GetFollowUps()) > 0
		v.HasMonthly, v.HasSaving = v.HasMonthly || j.MonthlyCostUsd != nil, v.HasSaving || row.Saving() > 0
	}
	return v
}

func jobLink(name string) string { return "job?name=" + url.QueryEscape(name) }

func (s *site) jobs(ctx context.Context, r request) (*page, error) {
	offset, err := r.offset()
	if err != nil {
		return nil, err
	}
	f := &form{values: r.Values}
	list := fleetRequest(r, f)
	fleet, err := s.fleetPage(ctx, list, offset)
	if err != nil {
		return nil, err
	}
	v := newJobsView(fleet)
	v.Form, v.HasPeriod = f, hasPeriod(list)
	if fleet.GetTotals().GetJobsFailing() > 0 { // they may be on another page, but come first in the usual order
		list.Sort, list.Reverse = "", false
		if fleet, err = s.fleetPage(ctx, list, 0); err != nil {
			return nil, err
		}
		v.Failing = firstFailing(newJobsView(fleet).Rows)
	}
	v.Query, v.Pager, v.Unassigned = r.query, r.pager(offset, v.GetTotals().GetJobs()), r.status.GetUnmatchedExecutions()
	v.Searches = r.status.GetSearches()
	return &page{Title: "Jobs", template: "jobs", view: v}, nil
}

// column is a heading that sorts the list.
type column struct {
	Label, Key, Link string
	// Order is the value of aria-sort; empty unless the list is sorted by this column.
	Order string
}

// Column returns the heading for a sort key of the API.
func (v *jobsView) Column(label, key string) column {
	c, reverse := column{Label: label, Key: key}, ""
	if v.File {
		return c
	}
	if v.Query.Get("sort") == key {
		reversed := v.Query.Get("reverse") != ""
		if c.Order = "descending"; reversed != (key == "job") {
			c.Order = "ascending"
		}
		if !reversed {
			reverse = "1"
		}
	}
	c.Link = v.Query.With("sort", key, "reverse", reverse, "page", "")
	return c
}

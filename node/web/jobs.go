package web

import (
	"cmp"
	"context"
	"net/url"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// How long a request analyzes changed jobs before the list shows the rest as pending.
const (
	firstWaitMillis      = 100
	backgroundWaitMillis = 1000
)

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
	// HasShapes is true if a job's sizes count executors.
	HasShapes bool
}

type jobRow struct {
	*karasuv1.JobAnalysis
	Link  string
	Drift *karasuv1.RuntimeChange
}

// Status, Note and Spent are the job's cells.
func (r jobRow) Status() string { return report.JobStatus(r.JobAnalysis) }
func (r jobRow) Note() string   { return strings.ToLower(report.JobNote(r.JobAnalysis)) }
func (r jobRow) Spent() string  { return report.Spent(r.GetSpend()) }

// Changed returns the job's latest changes.
func (r jobRow) Changed() []*karasuv1.FollowUp { return report.ListedFollowUps(r.JobAnalysis) }

// Period, Kinds and SpendNotes describe the spend.
func (v *jobsView) Period() string       { return report.SpendPeriod(v.GetTotals().GetSpend()) }
func (v *jobsView) Kinds() string        { return report.SpendKinds(v.GetTotals().GetSpend()) }
func (v *jobsView) SpendNotes() []string { return report.SpendNotes(v.GetTotals().GetSpend()) }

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
		_, isShape := model.ParseExecutorShape(j.GetMachineType())
		v.HasShapes = v.HasShapes || isShape
		v.HasChanges = v.HasChanges || len(j.GetFollowUps()) > 0
		v.HasMonthly, v.HasSaving = v.HasMonthly || j.MonthlyCostUsd != nil, v.HasSaving || j.GetAdvice().GetSavingUsd() > 0
	}
	return v
}

func jobLink(name string) string { return "job?name=" + url.QueryEscape(name) }

func (s *site) jobs(ctx context.Context, r request) (*page, error) {
	offset, err := r.offset()
	if err != nil {
		return nil, err
	}
	list := &karasuv1.AnalyzeFleetRequest{
		Filter: strings.TrimSpace(r.Get("filter")), Action: r.Get("advice"), Sort: r.Get("sort"), Reverse: r.Get("reverse") != "",
		Offset: offset, Limit: pageSize, MaxWaitMs: firstWaitMillis, Since: r.Get("since"), Until: r.Get("until"), By: strings.TrimSpace(r.Get("by")),
	}
	if r.background {
		list.MaxWaitMs = backgroundWaitMillis
	}
	fleet, err := call(ctx, s.analyze.AnalyzeFleet, list)
	if err != nil {
		return nil, err
	}
	v := newJobsView(fleet)
	v.Query, v.Pager, v.Unassigned = r.query, r.pager(offset, fleet.GetTotals().GetJobs()), r.status.GetUnmatchedExecutions()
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
	if cmp.Or(v.Query.Get("sort"), "saving") == key {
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

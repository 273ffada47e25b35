package web

import (
	"context"
	"fmt"
	"io"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// Report is the content of an HTML report.
type Report struct {
	// Fleet is the list of jobs. Those without a history are fetched from Source.
	Fleet  *karasuv1.AnalyzeFleetResponse
	Source karasuv1connect.AnalyzeServiceClient
	// DeadlineSeconds is the deadline that the jobs were analyzed for, or 0.
	DeadlineSeconds float64
	// Progress may be nil.
	Progress func(done, total int)
}

// WriteReport writes the list and a page for each job as one self-contained HTML document.
func WriteReport(ctx context.Context, w io.Writer, r Report) error {
	list := newJobsView(r.Fleet)
	list.File = true
	jobs := make([]*jobView, len(list.Rows))
	for i, j := range r.Fleet.GetJobs() {
		if len(j.GetHistory()) == 0 {
			res, err := call(ctx, r.Source.AnalyzeJob, &karasuv1.AnalyzeJobRequest{Job: j.GetJob()})
			if err != nil {
				return err
			}
			j = res.GetJob()
		}
		jobs[i], list.Rows[i].Link = &jobView{JobAnalysis: j, File: true, Deadline: r.DeadlineSeconds}, fmt.Sprint("#job-", i)
		if r.Progress != nil {
			r.Progress(i+1, len(jobs))
		}
	}
	list.Failing = firstFailing(list.Rows)
	out, err := (&page{Title: "Job report", template: "report", view: map[string]any{"List": list, "Jobs": jobs}, Frozen: true}).render()
	if err != nil {
		return fmt.Errorf("render the report: %w", err)
	}
	_, err = w.Write(out)
	return err
}

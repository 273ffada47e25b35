package web

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// versionRow is one version of one of a job's workloads.
type versionRow struct {
	*karasuv1.JobVersion
	Workload, Since string
	// IsCurrent is true for the version that answers are about.
	IsCurrent bool
}

// versions returns nothing for a job with only one.
func (s *site) versions(ctx context.Context, job string) (rows []versionRow) {
	res, _ := call(ctx, s.details.GetJob, &karasuv1.GetJobRequest{Job: job, WithoutPublication: true})
	for _, w := range res.GetDetails().GetWorkloads() {
		for _, v := range slices.Backward(w.GetVersions()) {
			isCurrent := w.GetCurrent() && v.GetNumber() == report.CurrentVersion(w)
			rows = append(rows, versionRow{v, report.JobLabels(w.GetLabels()), report.VersionStart(v), isCurrent})
		}
	}
	if len(rows) == 1 {
		return nil
	}
	return rows
}

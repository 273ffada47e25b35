package analyze

import (
	"time"

	"github.com/karasu-project/karasu/node/internal/jobs"
	"github.com/karasu-project/karasu/node/internal/sizing/sparklog"
	"github.com/karasu-project/karasu/node/report"
)

// jobless has the starts of the batch applications that ended without running a Spark job, by job. They
// are no runs: a driver that found nothing to do writes the same log as one that waited in vain.
type jobless map[string][]time.Time

func joblessOf(unfinished []*unfinishedRun) jobless {
	out := jobless{}
	for i, u := range unfinished {
		ended := len(jobs.Killed(unfinished[i:i+1])) == 0
		if name := u.Run.Workload.Job; ended && u.Kind == sparklog.KindBatch {
			out[name] = append(out[name], u.Run.Start)
		}
	}
	return out
}

// warn mentions those that started after a job's latest run.
func (all jobless) warn(a *analysis) {
	later := 0
	for _, start := range all[a.GetJob()] {
		if start.After(a.activity.last) {
			later++
		}
	}
	if later > 0 {
		a.Advice.Warnings = append(a.Advice.Warnings, report.Finding(report.FindingJobless, float64(later)))
	}
}

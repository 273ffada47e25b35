package analyze

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
)

// jobless has the batch applications that ended without running a Spark job, by job. They do not
// count as runs, because a driver that found nothing to do writes the same log as one that waited in vain.
type jobless map[string][]model.Run

// warn mentions those that started after a job's latest run.
func (all jobless) warn(a *analysis) {
	later := 0
	for _, r := range all[a.GetJob()] {
		if r.Start.After(a.activity.last) {
			later++
		}
	}
	if later > 0 {
		a.Advice.Warnings = append(a.Advice.Warnings, report.Finding(report.FindingJobless, float64(later)))
	}
}

package elastic

import (
	"fmt"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

// reportingJobs returns the running jobs that the reports are of, in the order of their first reports.
func (s *Service) reportingJobs(reports []elastic.Report) (jobs []elastic.JobState) {
	seen := map[string]bool{}
	for _, r := range reports {
		if seen[r.Job] {
			continue
		}
		seen[r.Job] = true
		if state, err := s.Job(r.Job); err == nil {
			jobs = append(jobs, state)
		}
	}
	return jobs
}

// warnings describes the changes of speed and the stragglers that jobs have confirmed since the
// given states.
func (s *Service) warnings(earlier []elastic.JobState) (notes []string) {
	for _, before := range earlier {
		after, err := s.Job(before.Job.ID)
		if err != nil {
			continue // it has finished
		}
		id := model.Clip(after.Job.ID)
		if after.SpeedChange != before.SpeedChange {
			notes = append(notes, fmt.Sprintf("job %q: %s", id, after.SpeedChange))
		}
		known := map[string]bool{}
		for _, v := range before.Slow {
			known[v.Pod] = v.Times >= s.Policy.StragglerReports
		}
		for _, v := range after.Slow {
			if v.Times >= s.Policy.StragglerReports && !known[v.Pod] {
				notes = append(notes, fmt.Sprintf("job %q: worker %q takes %.1f times as long per step as the median worker: replace its host", id, model.Clip(v.Pod), v.Value))
			}
		}
	}
	return notes
}

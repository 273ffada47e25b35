package elastic

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

// jobsIn returns the running jobs that news are of, each once.
func (s *Service) jobsIn(n News) (jobs []elastic.JobState) {
	var ids []string
	for _, r := range n.Reports {
		ids = append(ids, r.Job)
	}
	for _, e := range n.Events {
		ids = append(ids, e.Job)
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if state, err := s.Job(id); err == nil {
			jobs = append(jobs, state)
		}
	}
	return jobs
}

// warnings describes the changes of speed, stragglers and sizes with too little memory that jobs
// have confirmed since the given states.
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
		if after.Exhausted != before.Exhausted {
			notes = append(notes, fmt.Sprintf("job %q: %s", id, after.MemoryRemedy()))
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

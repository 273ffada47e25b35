package elastic

import (
	"cmp"
	"slices"
	"time"
)

// A smoke test is a run that was over within smokeTestTime, and was to do less than smokeTestShare of another run's work.
const (
	smokeTestTime  = 10 * time.Minute
	smokeTestShare = .1
)

// LatestFullRun returns the index of the first among a job's runs that is no smoke test, or -1 if there are no runs.
// It reads only their length, batch, start and last report.
func LatestFullRun(newestFirst []*JobState) int {
	var most float64
	for _, run := range newestFirst {
		most = max(most, run.intendedSamples())
	}
	return slices.IndexFunc(newestFirst, func(run *JobState) bool { // the run with the most samples is one
		samples := run.intendedSamples()
		lasted := run.Last != nil && run.Last.Time.Sub(run.Started) >= smokeTestTime
		return samples == 0 || samples >= smokeTestShare*most || lasted
	})
}

// intendedSamples returns the samples that a run was to train on, or else those that it reached; 0 is unknown.
func (s *JobState) intendedSamples() float64 {
	steps := cmp.Or(s.Job.TotalSteps, cmp.Or(s.Last, &Report{}).Step)
	return cmp.Or(s.Job.TotalSamples, float64(steps)*max(s.Job.batch(), 1))
}

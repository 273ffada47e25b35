package elastic

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/elastic"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// template is the run whose description the next run is assumed to have.
type template struct {
	run *karasuv1.ElasticStatus
	// smokeTests is the number of later runs that were passed over.
	smokeTests int
	// maxDeviceBatch replaces that of the run.
	maxDeviceBatch uint32
}

// templateAmong returns the latest of one or more runs that is no smoke test.
func templateAmong(runs []*karasuv1.ElasticStatus) template {
	runs = slices.SortedStableFunc(slices.Values(runs), func(a, b *karasuv1.ElasticStatus) int {
		return b.GetStarted().AsTime().Compare(a.GetStarted().AsTime())
	})
	states := make([]*elastic.JobState, len(runs))
	for i, run := range runs {
		states[i] = extentOf(run)
	}
	i := elastic.LatestFullRun(states)
	return template{runs[i], i, latestDeviceLimit(runs[:i+1], runs[i].GetJob())}
}

// extentOf returns what [elastic.LatestFullRun] reads of a run.
func extentOf(run *karasuv1.ElasticStatus) *elastic.JobState {
	job := run.GetJob()
	state := &elastic.JobState{Started: run.GetStarted().AsTime(), Job: elastic.Job{
		Batch: int(job.GetBatch()), GlobalBatch: int(job.GetGlobalBatch()), TotalSteps: int64(job.GetTotalSteps()), TotalSamples: job.GetTotalSamples(),
	}}
	if last := run.GetLastReport(); last != nil {
		state.Last = &elastic.Report{Time: last.GetTime().AsTime(), Step: int64(last.GetStep())}
	}
	return state
}

// latestDeviceLimit returns the latest max_device_batch that a run with a job's batch stated, or 0.
// A smoke test counts, because it is how a user checks that a lower limit fits.
func latestDeviceLimit(newestFirst []*karasuv1.ElasticStatus, like *karasuv1.ElasticJob) uint32 {
	for _, run := range newestFirst {
		job := run.GetJob()
		sameBatch := cmp.Or(job.GetGlobalBatch(), job.GetBatch()) == cmp.Or(like.GetGlobalBatch(), like.GetBatch())
		if sameBatch && job.GetMaxDeviceBatch() > 0 {
			return job.GetMaxDeviceBatch()
		}
	}
	return 0
}

// assumptions name the run, and the length and batch of the job that is planned after it.
func (t template) assumptions(planned *karasuv1.ElasticJob) []string {
	like := fmt.Sprintf("a run like %q, with %s and %s", model.Clip(t.run.GetJob().GetId()), lengthText(planned), batchText(planned))
	if t.smokeTests > 0 {
		like += ", and not like " + english.Plural(t.smokeTests, "later smoke test", "")
	}
	last := t.run.GetLastReport()
	reached, total := last.GetStep(), t.run.GetJob().GetTotalSteps()
	// A client may not report the steps since its last full interval.
	stoppedEarly := reached > 0 && total-reached > 2*last.GetStepsPerSecond()*cmp.Or(last.GetSeconds(), time.Minute.Seconds())
	if stoppedEarly && planned.GetTotalSteps() == total {
		return []string{like, fmt.Sprintf("all steps are to be done, although that run reached step %.0f: to plan only the rest, pass --steps", reached)}
	}
	return []string{like}
}

func lengthText(job *karasuv1.ElasticJob) string {
	switch {
	case job.GetTotalSamples() > 0:
		return fmt.Sprintf("%.0f samples", job.GetTotalSamples())
	case job.GetTotalSteps() > 0:
		return fmt.Sprintf("%.0f steps", job.GetTotalSteps())
	}
	return "an unknown length"
}

func batchText(job *karasuv1.ElasticJob) string {
	text := "an unknown batch"
	if n := job.GetGlobalBatch(); n > 0 {
		text = fmt.Sprintf("a global batch of %d", n)
	} else if n := job.GetBatch(); n > 0 {
		text = fmt.Sprintf("a batch of %d per worker", n)
	}
	if n := job.GetMaxDeviceBatch(); n > 0 {
		text += fmt.Sprintf(" (at most %d per device)", n)
	}
	return text
}

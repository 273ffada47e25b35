package elastic

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A smoke test is a run that was over within smokeTestTime, and was to do less than smokeTestShare of another run's work.
const (
	smokeTestTime  = 10 * time.Minute
	smokeTestShare = .1
)

// template is the run whose description the next run is assumed to have.
type template struct {
	run *karasuv1.ElasticStatus
	// smokeTests is the number of later runs that were passed over.
	smokeTests int
}

// templateAmong returns the latest of one or more runs that is no smoke test.
func templateAmong(runs []*karasuv1.ElasticStatus) template {
	runs = slices.SortedStableFunc(slices.Values(runs), func(a, b *karasuv1.ElasticStatus) int {
		return b.GetStarted().AsTime().Compare(a.GetStarted().AsTime())
	})
	var most float64
	for _, run := range runs {
		most = max(most, samplesOf(run))
	}
	isFullRun := func(run *karasuv1.ElasticStatus) bool {
		samples := samplesOf(run)
		return samples == 0 || samples >= smokeTestShare*most || timeSpent(run) >= smokeTestTime
	}
	i := slices.IndexFunc(runs, isFullRun) // the run with the most samples is one
	return template{runs[i], i}
}

// samplesOf returns the samples that a run was to train on, or else those that it reached; 0 is unknown.
func samplesOf(run *karasuv1.ElasticStatus) float64 {
	job, last := run.GetJob(), run.GetLastReport()
	batch := cmp.Or(job.GetGlobalBatch(), job.GetBatch(), 1)
	return cmp.Or(job.GetTotalSamples(), cmp.Or(job.GetTotalSteps(), last.GetStep())*float64(batch))
}

// timeSpent is the time from a run's start to its last report.
func timeSpent(run *karasuv1.ElasticStatus) time.Duration {
	if run.GetLastReport() == nil {
		return 0
	}
	return run.GetLastReport().GetTime().AsTime().Sub(run.GetStarted().AsTime())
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

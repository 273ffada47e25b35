package metrics

import (
	"maps"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// tuningReader collects realised savings. All are gauges, since an imported log or a
// deleted run revises them.
type tuningReader struct{ source Source }

// Describe implements [prometheus.Collector]. The series depend on the jobs, so it lists none.
func (tuningReader) Describe(chan<- *prometheus.Desc) {}

// Collect implements [prometheus.Collector].
func (r tuningReader) Collect(out chan<- prometheus.Metric) {
	if r.source.Tuning == nil {
		return
	}
	var total *karasuv1.RealisedSavings
	var suspended, harmed float64
	for _, t := range r.source.Tuning() {
		stopped := 0.0
		if t.GetState() == string(policy.Suspended) {
			stopped = 1
		}
		suspended, harmed = suspended+stopped, harmed+float64(t.GetHarmedRuns())
		if total = report.AddSavings(total, t.GetSavings()); r.source.JobNames {
			// Prometheus reserves the label "job" for the scrape target.
			labels := prometheus.Labels{"job_name": t.GetJob()}
			sendSavings(out, "karasu_tuned_job_", labels, t.GetSavings(), float64(t.GetHarmedRuns()))
			sendGauge(out, "karasu_tuned_job_suspended", "1 if too many lost or late runs keep the job on its own settings.", labels, stopped)
		}
	}
	sendSavings(out, "karasu_tuned_", nil, total, harmed)
	sendGauge(out, "karasu_tuning_suspended_jobs", "Jobs that too many lost or late runs keep on their own settings.", nil, suspended)
}

func sendGauge(out chan<- prometheus.Metric, name, help string, labels prometheus.Labels, value float64) {
	out <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, nil, labels), prometheus.GaugeValue, value)
}

func sendSavings(out chan<- prometheus.Metric, prefix string, labels prometheus.Labels, s *karasuv1.RealisedSavings, harmed float64) {
	gauge := func(name, help string, value float64) { sendGauge(out, prefix+name, help, labels, value) }
	gauge("harmed_runs", "Runs lost or late on a tuned size, among each job's latest 60.", harmed)
	gauge("saved_margin_usd", "Half the width of the saving's 90% interval.", s.GetMarginUsd())
	gauge("saved_usd", "Cost on the baseline at equal input, minus actual cost.", s.GetSavedUsd())
	gauge("cost_usd", "Cost of tuned runs, including trials and failures.", s.GetCostUsd())
	for _, h := range s.GetHours() {
		inUnit := prometheus.Labels{"unit": h.GetCostUnit()}
		maps.Copy(inUnit, labels)
		sendGauge(out, prefix+"saved_margin_hours", "Half the width of the 90% interval of the saving in hours.", inUnit, h.GetMargin())
		sendGauge(out, prefix+"saved_hours", "Saving of the runs without a price, in core, GPU or billing hours.", inUnit, h.GetSaved())
		sendGauge(out, prefix+"cost_hours", "Cost of the tuned runs without a price, in core, GPU or billing hours.", inUnit, h.GetCost())
	}
	gauge("runs", "Finished runs under tuning.", float64(s.GetRuns()))
	gauge("trials", "Runs on an untried size.", float64(s.GetTrials()))
	gauge("failures", "Failed runs, and cancelled, killed or unreported ones on a tuned size.", float64(s.GetFailures()))
	gauge("deadline_misses", "Runs that missed their deadline.", float64(s.GetDeadlineMisses()))
}

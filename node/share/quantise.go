package share

import (
	"math"
	"math/bits"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/gp"
	"github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/model/stage"
	"github.com/karasu-project/karasu/model/throughput"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Measurements are rounded before they are published, because precise values leak information. For
// example, the exact ratio of two runtimes in whole milliseconds reveals both runtimes. Rounding happens
// before noise is added and before any model is fitted.
const (
	// LogStep is the step to which the natural logarithms of runtimes and sizes are rounded. One step
	// changes a runtime or size by 2%. The rounding error has a standard deviation of 0.6%, well below the
	// variation between runs.
	LogStep = 0.02
	// UtilisationStep is the step to which utilisation is rounded. Utilisation ranges from 0 to 1.
	UtilisationStep = 0.05
	// countBits is the number of significant bits that are kept in a run count. The possible counts are 1
	// to 8, then 10, 12, 14, 16, 20 and so on.
	countBits = 3
	// weightStep is the step to which dimensionless model weights are rounded.
	weightStep = 0.01
)

// roundTo rounds v to the nearest multiple of step. The reciprocal of step must be an integer, because
// roundTo divides by the reciprocal instead of multiplying by step. That gives results such as 0.3 rather
// than 0.30000000000000004.
func roundTo(v, step float64) float64 {
	n := math.Round(v / step)
	if n == 0 {
		return 0 // avoid -0, which would reveal that v was negative
	}
	return n / math.Round(1/step)
}

func quantiseLog(v float64) float64 { return roundTo(v, LogStep) }

// quantiseAmount rounds a duration or size so that its logarithm is a multiple of LogStep. If v is not
// positive, for example 0 for an unknown value, it is returned unchanged.
func quantiseAmount(v float64) float64 {
	if !(v > 0) {
		return v
	}
	return math.Exp(quantiseLog(math.Log(v)))
}

// quantiseCount rounds a run count down to countBits significant bits. Most new runs of a recurring job
// then leave the published count unchanged, and so need no new revision.
func quantiseCount(n int) int {
	drop := max(bits.Len(uint(max(n, 0)))-countBits, 0)
	return n >> drop << drop
}

// quantiseSummary rounds the run counts, utilisation and log runtimes in s.
//
// It rounds each absolute log runtime first and subtracts the mean afterwards. If it subtracted first,
// every change in the mean would give new rounding errors. A peer could then cancel the errors by
// averaging several revisions.
func quantiseSummary(s *model.Summary) {
	steps, observed := 0.0, 0.0
	for i := range s.Points {
		p := &s.Points[i]
		p.OK, p.Failed, p.Timeout = quantiseCount(p.OK), quantiseCount(p.Failed), quantiseCount(p.Timeout)
		m := p.Metrics
		p.Metrics = model.Metrics{
			CPU: quantiseUtilisation(m.CPU), Memory: quantiseUtilisation(m.Memory),
			Disk: quantiseUtilisation(m.Disk), Network: quantiseUtilisation(m.Network),
		}
		if p.Observed() {
			p.LogRuntime = quantiseLog(s.Level + p.LogRuntime)
			steps += math.Round(p.LogRuntime / LogStep) // sum whole steps, so that the order of the points cannot affect the result
			observed++
		}
	}
	s.Level = quantiseLog(math.Floor(steps/max(observed, 1)+0.5) * LogStep)
	for i := range s.Points {
		if p := &s.Points[i]; p.Observed() {
			p.LogRuntime = min(max(quantiseLog(p.LogRuntime-s.Level), -maxShownDeviation), maxShownDeviation)
		}
	}
}

func quantiseUtilisation(p *model.Percentiles) *model.Percentiles {
	if p == nil {
		return nil
	}
	return &model.Percentiles{P10: roundTo(p.P10, UtilisationStep), P50: roundTo(p.P50, UtilisationStep), P90: roundTo(p.P90, UtilisationStep)}
}

// quantiseSupport rounds the fitted weights of a support model. It leaves w.Inputs unchanged, because the
// inputs describe configurations and contain no measurements.
func quantiseSupport(w *gp.Weights) {
	for i, v := range w.Targets {
		w.Targets[i] = roundTo(v, weightStep)
	}
	for i, v := range w.LengthScales {
		w.LengthScales[i] = throughput.Significant(v)
	}
	w.SignalSD, w.NoiseSD = throughput.Significant(w.SignalSD), throughput.Significant(w.NoiseSD)
	if w.Spread > 0 {
		w.Spread = max(roundTo(w.Spread, weightStep), weightStep)
	}
}

// quantiseInputs rounds the input sizes that a runtime model is fitted to.
func quantiseInputs(runs []model.Run) {
	for i := range runs {
		w := &runs[i].Workload
		w.InputBytes = min(quantiseAmount(w.InputBytes), model.MaxInputBytes)
	}
}

// quantiseHistory rounds runtimes and run counts in place. It groups the runs by context and scale-out,
// and replaces each run's runtime with the rounded median of its group. It also drops runs so that each
// group's size is rounded down.
func quantiseHistory(history []predict.History) {
	for i, h := range history {
		var runs []predict.Observation
		for _, s := range predict.Summarise(h.Runs) {
			seconds := min(max(quantiseAmount(s.MedianSeconds), model.MinRuntime.Seconds()), model.MaxRuntime.Seconds())
			for range quantiseCount(s.Repeats) {
				runs = append(runs, predict.Observation{ScaleOut: s.ScaleOut, RuntimeSeconds: seconds})
			}
		}
		history[i].Runs = runs
	}
}

// quantiseJob rounds the measurements that a stage model is fitted to.
func quantiseJob(j *stage.Job) {
	j.DataSize = quantiseAmount(j.DataSize)
	j.Graph.Stages = slices.Clone(j.Graph.Stages)
	for i := range j.Graph.Stages {
		s := &j.Graph.Stages[i]
		duration := s.RuntimeSeconds()
		for _, v := range []*float64{
			&duration, &s.StartSeconds, &s.TaskSeconds, &s.RunSeconds, &s.CPUSeconds, &s.GCSeconds, &s.MaxTaskSeconds, &s.PeakExecutionBytes,
			&s.InputBytes, &s.InputRecords, &s.OutputBytes, &s.OutputRecords, &s.SpillMemoryBytes, &s.SpillDiskBytes,
			&s.ShuffleReadBytes, &s.ShuffleReadRecords, &s.ShuffleWriteBytes, &s.ShuffleWriteRecords,
		} {
			*v = quantiseAmount(*v)
		}
		s.EndSeconds = s.StartSeconds + duration
	}
	estimates := make(map[int]stage.Estimate, len(j.Estimates))
	for id, e := range j.Estimates {
		e.Bytes, e.Rows = quantiseAmount(e.Bytes), quantiseAmount(e.Rows)
		estimates[id] = e
	}
	j.Estimates = estimates
}

// quantiseStageModel rounds a stage model's leaf values and calibration parameters. It does not round the
// trees' split thresholds, because that could send a stage down the wrong branch. The thresholds reveal no
// precise measurement anyway: they were drawn at random between values that were already rounded.
func quantiseStageModel(m *karasuv1.StageModel) {
	m.Blend, m.Shift = roundTo(m.GetBlend(), weightStep), quantiseLog(m.GetShift())
	for _, f := range append([]*karasuv1.StageForest{m.GetEnd()}, m.GetForests()...) {
		f.Factor, f.Floor = throughput.Significant(f.GetFactor()), throughput.Significant(f.GetFloor())
		for i, feature := range f.GetFeatures() {
			if feature == 0 {
				f.Values[i] = float32(quantiseLog(float64(f.GetValues()[i])))
			}
		}
	}
}

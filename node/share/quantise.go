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

// Measurements are quantised here, after any noise and before a model is fitted to them.
// At full precision, the ratio of two runtimes in whole milliseconds reveals both.
const (
	// LogStep is the resolution of the natural logarithm of runtimes and sizes: 2%. The
	// rounding error has a standard deviation of 0.6%, well below run-to-run noise.
	LogStep = 0.02
	// UtilisationStep is the resolution of utilisation, which is between 0 and 1.
	UtilisationStep = 0.05
	// countBits is how many leading bits of a run count are kept: 1 to 8, 10, 12, 14, 16, 20...
	countBits = 3
	// weightStep is the resolution of dimensionless model weights.
	weightStep = 0.01
)

// roundTo rounds to a step that divides 1. Dividing last gives the shortest decimal form.
func roundTo(v, step float64) float64 {
	n := math.Round(v / step)
	if n == 0 {
		return 0 // -0 would reveal the sign
	}
	return n / math.Round(1/step)
}

func quantiseLog(v float64) float64 { return roundTo(v, LogStep) }

// quantiseAmount rounds seconds or bytes on the log scale. Zero and unknown
// values are unchanged.
func quantiseAmount(v float64) float64 {
	if !(v > 0) {
		return v
	}
	return math.Exp(quantiseLog(math.Log(v)))
}

// quantiseCount rounds down, so that most runs of a recurring job cause no revision.
func quantiseCount(n int) int {
	drop := max(bits.Len(uint(max(n, 0)))-countBits, 0)
	return n >> drop << drop
}

// quantiseSummary rounds the medians on a fixed grid and only then centres them. Rounding
// centred values would shift the grid with every revision, and a peer could average the
// rounding error away.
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
			steps += math.Round(p.LogRuntime / LogStep) // a sum of integers does not depend on their order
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

// quantiseSupport rounds fitted weights. Inputs describe configurations, not measurements.
func quantiseSupport(w *gp.Weights) {
	for i, v := range w.Targets {
		w.Targets[i] = roundTo(v, weightStep)
	}
	for i, v := range w.LengthScales {
		w.LengthScales[i] = throughput.Significant(v)
	}
	w.SignalSD, w.NoiseSD = throughput.Significant(w.SignalSD), throughput.Significant(w.NoiseSD)
}

// quantiseInputs rounds the input sizes that a runtime model is fitted to.
func quantiseInputs(runs []model.Run) {
	for i := range runs {
		w := &runs[i].Workload
		w.InputBytes = min(quantiseAmount(w.InputBytes), model.MaxInputBytes)
	}
}

// quantiseHistory replaces the runs of each context and scale-out by their rounded median.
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

// quantiseStageModel rounds leaves and calibration. Thresholds are drawn at random between
// quantised values; rounding them again would move stages to the wrong side.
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

package search

import (
	"fmt"
	"math"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
	"github.com/karasu-project/karasu/model/gp"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/model/stats"
)

// SummaryOfModel returns s with the points that a workload's support model implies, for use where
// its summary is not published. The model holds the resources of each configuration and
// standardised runtimes. So machine types are hidden, those with equal resources are merged,
// failures are unknown, and the spread of the runtimes is guessed unless the weights state it.
// The error wraps [gp.ErrWeights] or [model.ErrInvalid].
func SummaryOfModel(s model.Summary, w *gp.Weights) (model.Summary, error) {
	if err := w.Validate(); err != nil {
		return s, err
	}
	if w.Dimensions != gp.FeatureDimensions {
		return s, fmt.Errorf("%w: %d dimensions, want %d", gp.ErrWeights, w.Dimensions, gp.FeatureDimensions)
	}
	s.Points, s.Absolute, s.Level = nil, false, 0
	var points []ensemble.Point
	index, mean := map[model.Configuration]int{}, stats.Mean(w.Targets)
	for i, z := range w.Targets {
		c, r := gp.FromFeatures(w.Inputs[i*w.Dimensions:])
		c.MachineType = fmt.Sprintf("%s%08x%08x", hiddenPrefix, math.Float32bits(float32(r.VCPUs)), math.Float32bits(float32(r.MemoryGiB)))
		points = append(points, ensemble.Point{Nodes: float64(c.ScaleOut), CoresPerNode: r.VCPUs, GiBPerNode: r.MemoryGiB})
		if _, ok := index[c]; !ok {
			index[c], s.Points = len(s.Points), append(s.Points, model.Point{Configuration: c, Resources: r})
		}
		q := &s.Points[index[c]]
		q.OK++
		q.LogRuntime += (z - mean - q.LogRuntime) / float64(q.OK)
	}
	if err := s.Validate(); err != nil {
		return s, err
	}
	spread := w.Spread
	if spread == 0 {
		n := min(len(points), maxOtherPoints)
		var err error
		if spread, err = ensemble.Spread(ensemble.Default(), points[:n], w.Targets[:n]); err != nil {
			return s, fmt.Errorf("%w: %w", gp.ErrWeights, err)
		}
	}
	for i := range s.Points {
		s.Points[i].LogRuntime *= spread
	}
	SortPoints(s.Points)
	return s, s.Validate()
}

// maxPredictedSD is the error of log runtime beyond which a runtime model is extrapolating.
const maxPredictedSD = 0.5

// Predicted returns the support with the relative runtimes that its runtime model predicts for a
// workload, at half to twice the scale-out of a configuration. Sizes that the model is unsure of
// get no point, and none does if it cannot describe the workload.
func (s Support) Predicted(w model.Workload, on model.Configuration, r model.Resources) Support {
	if s.Runtime == nil || r.Accelerated || r.Validate() != nil {
		return s
	}
	predictor, err := s.Runtime.Condition(predict.ContextOf(w, on.MachineType, r), nil)
	if err != nil {
		return s
	}
	var points []model.Point
	level, last := 0., 0
	for _, factor := range [...]float64{.5, .7, 1, 1.4, 2} {
		n := max(int(math.Round(factor*float64(on.ScaleOut))), 1)
		if d, err := predictor.Predict(n); err == nil && n > last && d.Variance() <= maxPredictedSD*maxPredictedSD {
			points = append(points, model.Point{Configuration: model.Configuration{MachineType: on.MachineType, ScaleOut: n}, Resources: r, LogRuntime: d.LogMedian, OK: 1})
			level, last = level+d.LogMedian, n
		}
	}
	for i := range points {
		points[i].LogRuntime -= level / float64(len(points))
	}
	s.Summary.Points, s.Summary.ExactInputBytes, s.Summary.InputSizeLog2 = points, w.InputBytes, w.InputSizeLog2()
	return s
}

package gp

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"

	"github.com/karasu-project/karasu/model"
)

// MinSupportPoints is the number of configurations with a runtime below which a
// workload makes no support model: two runtimes have no shape.
const MinSupportPoints = 3

// maxSupportPoints bounds what a model is trained on. One hundred configurations
// fit in 20 ms, and pin down three features more than well.
const maxSupportPoints = 100

// TrainSupport fits the model that a workload may share to the points of its
// summary. It uses their [model.Runtimes]. It is deterministic, and does not depend on
// the order of the points. Of more than 100 configurations those with most
// runs count, and among equals an even mix. It wraps [ErrInput] where fewer than [MinSupportPoints] are usable.
func TrainSupport(points []model.Point) (*Weights, error) {
	w, err := TrainSupportWithSpread(points)
	if err == nil {
		w.Spread = 0
	}
	return w, err
}

// TrainSupportWithSpread is [TrainSupport] for a model that is shared without its summary. It also sets
// [Weights.Spread], which reveals the ratios of the runtimes.
func TrainSupportWithSpread(points []model.Point) (*Weights, error) {
	g, err := FitPoints(points)
	if err != nil {
		return nil, err
	}
	w := g.Weights()
	w.Spread = min(g.scale, MaxSpread)
	if isFlat := slices.Max(w.Targets)-slices.Min(w.Targets) < 1; isFlat { // equal values were not scaled
		w.Spread = minScale
	}
	sortByFeatures(w)
	return w, nil
}

// sortByFeatures puts a model's points in an order that their values determine. The order of
// fitting would reveal the most used configuration, and the machine type through [Shuffled].
func sortByFeatures(w *Weights) {
	rows := make([][]float64, len(w.Targets))
	for i, target := range w.Targets {
		rows[i] = append(slices.Clone(w.Inputs[i*w.Dimensions:(i+1)*w.Dimensions]), target)
	}
	slices.SortFunc(rows, slices.Compare)
	for i, row := range rows {
		copy(w.Inputs[i*w.Dimensions:], row[:w.Dimensions])
		w.Targets[i] = row[w.Dimensions]
	}
}

// FitPoints is [TrainSupport] before the model is put in its shared form: its
// values are in the units of the points.
func FitPoints(points []model.Point) (*GP, error) {
	used := model.Runtimes(points)
	for _, p := range used {
		if err := p.Configuration.Validate(); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrInput, err)
		}
		if err := p.Resources.Validate(); err != nil {
			return nil, fmt.Errorf("%w: %s: %w", ErrInput, p.Configuration, err)
		}
	}
	if len(used) < MinSupportPoints {
		return nil, fmt.Errorf("%w: %d configurations with a runtime, want %d", ErrInput, len(used), MinSupportPoints)
	}
	slices.SortStableFunc(used, func(a, b model.Point) int {
		return cmp.Or(
			cmp.Compare(b.OK+b.Timeout, a.OK+a.Timeout),
			cmp.Compare(Shuffled(a.Configuration), Shuffled(b.Configuration)),
			cmp.Compare(a.LogRuntime, b.LogRuntime))
	})
	used = used[:min(len(used), maxSupportPoints)]
	var x, y []float64
	for _, p := range used {
		x = AppendFeatures(x, p.Configuration, p.Resources)
		y = append(y, p.LogRuntime)
	}
	return Fit(x, FeatureDimensions, y)
}

// Shuffled orders configurations in no order that means anything.
func Shuffled(c model.Configuration) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(c.String())) // never fails
	return h.Sum64()
}

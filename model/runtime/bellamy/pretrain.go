package bellamy

import (
	"context"
	"math"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/runtime"
)

// MaxContexts bounds the contexts that [Pretrain] uses, and so its time: 30 contexts of six
// scale-outs take about a second.
const MaxContexts = 128

// Pretrain returns a network of [RoundedFamily], trained on up to [MaxContexts] contexts of one
// algorithm. Errors are those of [Learner.Fit].
func Pretrain(ctx context.Context, history []predict.History) (*General, error) {
	history = predict.Thin(history, MaxContexts)
	return newGeneral(PartialUnfreeze, roundedSchema(history)).fit(ctx, history)
}

// TrainLocally returns a network of [RoundedFamily] that knows only the runs of one job. Errors
// are those of [General.FineTune].
func TrainLocally(job []predict.History) (*Tuned, error) {
	return newGeneral(Local, roundedSchema(job)).FineTune(job)
}

func roundedSchema(history []predict.History) schema {
	s := newSchema(history)
	s.rounded = true
	return s
}

// ScaleOuts returns the smallest and largest scale-out that the network was pre-trained on. A
// network that saw only one states a range around it.
func (g *General) ScaleOuts() (low, high int) {
	const nodes = scaleFeatures - 1 // the last scale feature is the scale-out itself
	bound := func(v float64) int { return int(min(max(math.Round(v), 1), model.MaxScaleOut)) }
	return bound(g.norms.low[nodes]), bound(g.norms.high[nodes])
}

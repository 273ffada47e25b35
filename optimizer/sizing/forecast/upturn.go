package forecast

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// coverUpturn corrects a tuned job's estimate if the nearest measured sizes show that more nodes slow it down, which
// the ensemble does not expect. The estimate then also covers what those measurements alone suggest.
func (f *Forecaster) coverUpturn(c model.Configuration, e scaling.Estimate) scaling.Estimate {
	small, large, found := f.measuredAround(c)
	if !f.job.Tuned() || !found || large.seconds <= params.ClearlySlower*small.seconds {
		return e
	}
	growth := func(a *anchor) float64 { return float64(c.ScaleOut) / float64(a.on.ScaleOut) }
	slope := math.Log(large.seconds/small.seconds) / math.Log(growth(small)/growth(large))
	suggested := small.seconds * math.Pow(growth(small), min(slope, 1))
	if isBetween := growth(small) > 1 && growth(large) < 1; isBetween { // the fastest size may be here
		suggested = max(small.seconds/growth(small), large.seconds*growth(large))
	}
	median := calc.Possible(math.Sqrt(suggested * e.Seconds))
	return scaling.Estimate{Seconds: median, Low: min(e.Low, suggested, median), High: max(e.High, suggested, median)}
}

// measuredAround returns the nearest measured sizes of a configuration's machine type: one on each side, or else the
// nearest and the next one that differs enough from it.
func (f *Forecaster) measuredAround(c model.Configuration) (small, large *anchor, found bool) {
	below := calc.Filter(f.anchors, func(a *anchor) bool { return cluster.Smaller(a.on, c) })
	above := calc.Filter(f.anchors, func(a *anchor) bool { return cluster.Smaller(c, a.on) })
	slices.Reverse(below)
	if len(below) > 0 && len(above) > 0 {
		return below[0], above[0], farApart(below[0], above[0])
	}
	side := slices.Concat(below, above)
	next := slices.IndexFunc(side, func(a *anchor) bool { return farApart(a, side[0]) })
	switch {
	case next < 0:
		return nil, nil, false
	case len(below) > 0:
		return side[next], side[0], true
	}
	return side[0], side[next], true
}

func farApart(a, b *anchor) bool {
	return calc.LogDistance(float64(a.on.ScaleOut), float64(b.on.ScaleOut)) >= math.Log(params.TrendSpan)
}

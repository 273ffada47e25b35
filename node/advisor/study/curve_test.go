package study

import (
	"math"
	"testing"
)

func TestEfficiencyIsRelativeToTheFirstSize(t *testing.T) {
	for _, first := range []int{1, 2, 3, 16} {
		curve := Curve{{Nodes: first, Seconds: 120}, {Nodes: 2 * first, Seconds: 60}, {Nodes: 4 * first, Seconds: 40}}
		for i, want := range []float64{1, 1, .75} {
			if got := curve.Efficiency(i); math.Abs(got-want) > 1e-12 {
				t.Errorf("from %d to %d nodes: got %g, want %g", first, curve[i].Nodes, got, want)
			}
		}
	}
}

func TestAnUntriedSizeGetsTheSlopeOfItsNeighbours(t *testing.T) {
	turning := Curve{{Nodes: 2, Seconds: 1600}, {Nodes: 8, Seconds: 100}, {Nodes: 32, Seconds: 400}}
	for _, c := range []struct {
		curve Curve
		nodes int
		want  float64
	}{{turning, 1, 3200}, {turning, 4, 400}, {turning, 16, 200}, {turning, 64, 400}, {turning[:2], 16, 50}, {turning[:1], 1, 1600}, {turning[:1], 4, 800}} {
		if got := c.curve.AtBest(c.nodes); math.Abs(got-c.want) > 1e-6 {
			t.Errorf("%v gives %d nodes %g s, want %g", c.curve, c.nodes, got, c.want)
		}
	}
}

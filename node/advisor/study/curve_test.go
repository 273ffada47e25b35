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

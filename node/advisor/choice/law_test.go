package choice_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/karasu-project/karasu/node/advisor/choice"
)

// ran describes a run on some nodes under a target, which it is sure to meet with a tenth to spare.
func ran(nodes int, seconds, targetSeconds float64) choice.Measurement {
	return choice.Measurement{Value: float64(nodes) * seconds, Seconds: seconds, Overrun: seconds / targetSeconds, IsSure: 1.1*seconds <= targetSeconds}
}

func TestWhichMeasuredSizeOverrules(t *testing.T) {
	seconds := []float64{1000, 550, 400, 900} // on 1, 2, 4 and 8 nodes
	for name, c := range map[string]struct {
		target      float64
		named, want int
	}{
		"the cheapest size":                      {math.Inf(1), 0, -1},
		"a size that costs a tenth more":         {math.Inf(1), 1, -1},
		"a far dearer size":                      {math.Inf(1), 2, 0},
		"a cheaper rival is late":                {700, 2, 1},
		"a cheaper rival is not sure":            {560, 2, -1},
		"a cheap size is far too late":           {700, 0, 1},
		"a cheap size is a little late":          {900, 0, -1},
		"no size is in time":                     {100, 3, 2},
		"no size is sure, and the named in time": {410, 2, -1},
	} {
		var measured []choice.Measurement
		for i, s := range seconds {
			measured = append(measured, ran(1<<i, s, c.target))
		}
		if got := choice.Overruling(measured[c.named], measured); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestNoMeasuredSizeBeatsALawfulOne(t *testing.T) {
	random, overruled := rand.New(rand.NewPCG(1, 161)), 0
	const cases = 2000
	for range cases {
		target := 100 * math.Exp(3*random.Float64())
		draw := func(nodes int) choice.Measurement { return ran(nodes, 200*math.Exp(2*random.Float64()), target) }
		named, measured := draw(1+random.IntN(16)), make([]choice.Measurement, random.IntN(6))
		for i := range measured {
			measured[i] = draw(1 << i)
		}
		if i := choice.Overruling(named, measured); i >= 0 {
			rival := measured[i]
			if rival.Value >= named.Value && rival.Seconds >= named.Seconds {
				t.Fatalf("%v overrules %v, although it is neither cheaper nor faster", rival, named)
			}
			if again := choice.Overruling(rival, measured); again >= 0 {
				t.Fatalf("%v overrules %v, and is overruled by %v", rival, named, measured[again])
			}
			named, overruled = rival, overruled+1
		}
		noneIsSure := !slices.ContainsFunc(measured, func(m choice.Measurement) bool { return m.IsSure })
		for _, m := range measured {
			isFarCheaper := m.IsSure && named.Value > 1.25*m.Value
			isFarFaster := noneIsSure && named.Seconds > max(target, 1.25*m.Seconds)
			if isFarCheaper || isFarFaster {
				t.Fatalf("with a target of %.0f s, %v beats %v", target, m, named)
			}
		}
	}
	if overruled < cases/4 || overruled > 3*cases/4 {
		t.Errorf("%d of %d sizes are overruled, so the cases test only one side", overruled, cases)
	}
}

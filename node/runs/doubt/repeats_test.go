package doubt

import (
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
)

func TestRepeatsThatDisagree(t *testing.T) {
	for name, c := range map[string]struct {
		onTwo, onFour []float64
		apart         time.Duration
		isDoubted     bool
	}{
		"noise":                       {[]float64{1000, 1100, 930}, []float64{520, 560, 500}, time.Hour, false},
		"two inputs under one name":   {[]float64{1000, 4000}, []float64{520, 2100}, time.Hour, true},
		"one slow run among many":     {[]float64{1000, 1010, 990, 1700}, []float64{520, 525, 515, 530}, time.Hour, false},
		"no repeats":                  {[]float64{1000}, []float64{3000}, time.Hour, false},
		"one size":                    {[]float64{1000, 4000}, nil, time.Hour, false},
		"a history whose work varies": {[]float64{1000, 4000, 900, 3000, 500, 2500, 800}, []float64{520, 2100}, 24 * time.Hour, false},
	} {
		var runs []model.Run
		for nodes, runtimes := range map[int][]float64{2: c.onTwo, 4: c.onFour} {
			for i, seconds := range runtimes {
				runs = append(runs, model.Run{
					Configuration: model.Configuration{MachineType: "batch", ScaleOut: nodes}, RuntimeSeconds: seconds, Outcome: model.OK,
					Start: time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC).Add(time.Duration(i) * c.apart),
				})
			}
		}
		if got := OfRepeats(runs); len(got) > 0 != c.isDoubted {
			t.Errorf("%s: doubts = %v, want one: %t", name, got, c.isDoubted)
		}
	}
}

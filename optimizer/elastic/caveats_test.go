package elastic

import (
	"strings"
	"testing"
)

func TestAFirstPlanSaysWhatLimitsIt(t *testing.T) {
	j := nightly()
	j.MachineType = "p5.48xlarge"
	ofPeer := func(sizes ...int) Knowledge {
		c := Curves(pastRuns(j, halfSerial, sizes...).Jobs)[0].Summary
		c.Author = "globex"
		return Knowledge{Curves: []Summary{c}}
	}
	for name, c := range map[string]struct {
		known Knowledge
		hours float64
		says  string
	}{
		"the deadline needs a size out of reach": {runsAt(j, [2]float64{1, 1}), 7, "16 workers may meet the deadline"},
		"a cheaper size is untested":             {runsAt(j, [2]float64{1, 1}, [2]float64{2, 2}, [2]float64{16, 8}), 8, "4 workers may cost less"},
		"a size had one slow run":                {runsAt(j, [2]float64{2, 2}, [2]float64{4, 1.2}, [2]float64{8, 6.5}), 8, "the only run on 4 workers was slower than on 2"},
		"peers ran only on more":                 {ofPeer(8, 16), 60, "no run on fewer than 8 workers is known"},
	} {
		j.Bounds.DeadlineSeconds = c.hours * 3600
		if d := start(t, newController(t), j, c.known); !strings.Contains(d.Reason, c.says) {
			t.Errorf("%s: %s", name, d.Reason)
		}
	}
}

func TestAPlanWithinItsMeasurementsHasNoCaveat(t *testing.T) {
	j := nightly()
	d := start(t, newController(t), j, pastRuns(j, linear, 1, 2, 4, 8, 16))
	if strings.Contains(d.Reason, ";") {
		t.Error(d.Reason)
	}
}

package tuning

import (
	"math"
	"testing"

	"github.com/karasu-project/karasu/model"
)

// The job reads a twentieth of its files, and its logs begin to state their size.
func TestANewMeasureOfInputIsNotGrowth(t *testing.T) {
	const factor = 20
	s, control := newSimulated(t, 1, 12, 0, steady), newSimulated(t, 1, 12, 0, steady)
	isQuery := func(x *model.Execution) { x.QuerySignature = "0123456789abcdef" }
	s.edits, control.edits = []func(*model.Execution){isQuery}, []func(*model.Execution){isQuery}
	for day := range 12 {
		if day == 6 {
			s.edits = append(s.edits, func(x *model.Execution) {
				x.InputMeasure, x.ReadBytes, x.InputBytes = model.InputFiles, x.InputBytes, factor*x.InputBytes
			})
		}
		s.next("")
		control.next("")
	}
	history := s.get().GetHistory()
	for day, want := range control.get().GetHistory() {
		got := history[day]
		scaled := func(a, b float64) bool { return math.Abs(a-factor*b) <= 1e-6*a }
		sameSize := got.GetConfiguration().GetScaleOut() == want.GetConfiguration().GetScaleOut()
		if !sameSize || !scaled(got.GetInputBytes(), want.GetInputBytes()) || !scaled(got.GetExpected().GetInputBytes(), want.GetExpected().GetInputBytes()) {
			t.Errorf("day %d: %v with an input of %g (expected %g), but %v with %g (expected %g) in the old measure", day,
				got.GetConfiguration(), got.GetInputBytes(), got.GetExpected().GetInputBytes(),
				want.GetConfiguration(), want.GetInputBytes(), want.GetExpected().GetInputBytes())
		}
	}
}

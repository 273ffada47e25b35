package deadline

import (
	"errors"
	"math"
	"testing"

	"github.com/karasu-project/karasu/model"
)

func TestValidate(t *testing.T) {
	if err := Validate(10, .9); err != nil {
		t.Error(err)
	}
	for _, bad := range [][2]float64{{0, .9}, {-1, .9}, {math.NaN(), .9}, {math.Inf(1), .9}, {10, .4}, {10, 1}, {10, math.NaN()}} {
		if err := Validate(bad[0], bad[1]); !errors.Is(err, model.ErrInvalid) {
			t.Errorf("deadline %g, confidence %g: %v", bad[0], bad[1], err)
		}
	}
}

package margin

import (
	"math"
	"slices"
	"testing"

	"github.com/karasu-project/karasu/model"
)

// sizesOf returns 1, 2, 4 and more nodes with equal repeats, whose objectives are their node time and their runtime.
func sizesOf(seconds []float64, repeats int, limit float64) (sizes []Size) {
	for i, s := range seconds {
		nodes := 1 << i
		sizes = append(sizes, Size{model.Configuration{ScaleOut: nodes}, slices.Repeat([]float64{s}, repeats), []float64{s * float64(nodes), s}, limit})
	}
	return sizes
}

func TestMargins(t *testing.T) {
	study := func(result, repeats int, seconds ...float64) Margin {
		return OfStudy(sizesOf(seconds, repeats, 0), result, 0.7)
	}
	within := func(limit float64, result int, seconds ...float64) Margin {
		return OfSearch(sizesOf(seconds, 1, limit), result)
	}
	front := func(limit float64, repeats int, members []int, seconds ...float64) Margin {
		return OfFront(sizesOf(seconds, repeats, limit), members, members[0])
	}
	never := math.Inf(1)
	for name, c := range map[string]struct {
		margin          Margin
		deciding, close []int
	}{
		"a clear study":                    {study(1, 1, 100, 55, 50, 50), []int{1, 2, 4}, nil},
		"a result with 71%":                {study(1, 1, 100, 70, 60), []int{1, 2, 4}, []int{2}},
		"the same with equal repeats":      {study(1, 3, 100, 70, 60), []int{1, 2, 4}, nil},
		"a size with 68% beyond the bound": {study(0, 1, 100, 99, 37), []int{1, 2, 4}, []int{4}},
		"a clear search":                   {within(50, 2, 100, 60, 40, 30, 30), []int{4, 8, 2}, nil},
		"a result just in time":            {within(61, 1, 100, 60), []int{2, 1}, []int{2}},
		"a cheaper size just late":         {within(99, 1, 100, 70), []int{2, 1}, []int{1}},
		"a rival of the same cost":         {within(never, 0, 100, 51, 40), []int{1, 2}, []int{2}},
		"no size in time":                  {within(59, -1, 100, 60), []int{2}, []int{2}},

		"a clear front":                   {front(never, 1, []int{0, 1, 2}, 100, 70, 50, 80), []int{1, 2, 4}, nil},
		"a member that is barely faster":  {front(never, 1, []int{0, 1, 2}, 100, 70, 69), []int{1, 2, 4}, []int{4}},
		"that member with equal repeats":  {front(never, 3, []int{0, 1, 2}, 100, 70, 69), []int{1, 2, 4}, nil},
		"a size that is barely dominated": {front(never, 1, []int{0, 1}, 100, 70, 71), []int{1, 2, 4}, []int{4}},
		"a member just in time":           {front(101, 1, []int{0, 1}, 100, 70), []int{1, 2}, []int{1}},
		"a dominated size just late":      {front(99, 1, []int{0, 1}, 80, 60, 100), []int{1, 2}, nil},
	} {
		var deciding, closeSizes []int
		for _, size := range c.margin.Deciding {
			deciding = append(deciding, size.ScaleOut)
		}
		for _, call := range c.margin.CloseCalls {
			closeSizes = append(closeSizes, call.Size.ScaleOut)
		}
		if !slices.Equal(deciding, c.deciding) || !slices.Equal(closeSizes, c.close) {
			t.Errorf("%s: %v decide and %v are close, want %v and %v", name, deciding, closeSizes, c.deciding, c.close)
		}
	}
}

package doubt

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/karasu-project/karasu/model"
)

// doubling returns a curve on 1, 2, 4 and more nodes.
func doubling(seconds ...float64) (points []model.Point) {
	for i, s := range seconds {
		size := model.Configuration{MachineType: "batch", ScaleOut: 1 << i}
		points = append(points, model.Point{Configuration: size, Resources: model.Resources{VCPUs: 8, MemoryGiB: 32}, LogRuntime: math.Log(s), OK: 1})
	}
	return points
}

func larger(points []model.Point) []model.Point {
	for i := range points {
		points[i].Configuration.MachineType, points[i].Resources.VCPUs = "fat", 64
	}
	return points
}

func failedBut(completed int, points []model.Point) []model.Point {
	for i := range points {
		if i != completed {
			points[i].OK, points[i].Failed = 0, 1
		}
	}
	return points
}

func firstStopped(points []model.Point) []model.Point {
	points[0].OK, points[0].Timeout = 0, 1
	return points
}

func allStopped(points []model.Point) []model.Point {
	for i := range points {
		firstStopped(points[i:])
	}
	return points
}

func kindOf(points []model.Point, style model.Style) Kind {
	for _, d := range OfCurve(points, style) {
		return d.Kind
	}
	return ""
}

func TestCurves(t *testing.T) {
	for name, c := range map[string]struct {
		points []model.Point
		style  model.Style
		want   Kind
	}{
		"stopped late":         {firstStopped(doubling(80, 60, 60, 70)), model.ComputeBound, ""},
		"stopped early":        {firstStopped(doubling(62, 60, 60, 70)), model.ComputeBound, Flat},
		"fixed ranks":          {doubling(49, 50, 49), model.ComputeBound, Flat},
		"a rate as seconds":    {doubling(1.9, 3.6, 6.6, 11), model.Caching, Flat},
		"a hidden crash":       {doubling(61, 14, 14), model.ComputeBound, Superlinear},
		"a checkpoint":         {doubling(49, 2.5, 1.7), model.ComputeBound, Superlinear},
		"only time limits":     {allStopped(doubling(60, 60, 60)), model.ComputeBound, Unfinished},
		"oversized machines":   {append(doubling(100, 60), larger(doubling(49, 50))...), model.Caching, ""},
		"one wrong study":      {append(doubling(100, 60), larger(doubling(49, 50))...), model.ComputeBound, Flat},
		"flat from the start":  {append(doubling(49, 50), larger(doubling(49, 40))...), model.Caching, Flat},
		"fixed domains":        {failedBut(1, doubling(9, 50, 9)), model.ComputeBound, OneSize},
		"shared files":         {failedBut(2, doubling(9, 9, 50)), model.ComputeBound, OneSize},
		"too little memory":    {failedBut(2, doubling(9, 9, 50)), model.Caching, ""},
		"one crash":            {failedBut(0, doubling(50, 9)), model.ComputeBound, ""},
		"steps that wait":      {doubling(64, 64, 64, 64, 44), model.ComputeBound, Flat},
		"a late cliff":         {doubling(64, 64, 64, 20), model.Caching, ""},
		"one size":             {doubling(49), model.ComputeBound, ""},
		"poor scaling":         {doubling(100, 85, 80, 90), model.ComputeBound, ""},
		"slightly superlinear": {doubling(100, 36, 17), model.ComputeBound, ""},
		"a memory cliff":       {doubling(600, 100, 55), model.ComputeBound, ""},
		"a cache that fits":    {doubling(3000, 1500, 100), model.Caching, ""},
		"one slow size":        {doubling(100, 50, 60, 13), model.ComputeBound, ""},
	} {
		if got := kindOf(c.points, c.style); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// With 5% of noise and in any order, Amdahl's law passes and a job that ignores its size does not.
func TestTrueCurvesPassAndFalseOnesDoNot(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		serial, style := 0.5*random.Float64(), model.Style(random.IntN(3))
		var scaling, fixed []float64
		for i := range 2 + random.IntN(6) {
			noise := 0.95 + 0.1*random.Float64()
			scaling, fixed = append(scaling, noise*(serial+(1-serial)/float64(int(1)<<i))), append(fixed, noise)
		}
		for want, points := range map[Kind][]model.Point{"": doubling(scaling...), Flat: doubling(fixed...)} {
			random.Shuffle(len(points), func(i, j int) { points[i], points[j] = points[j], points[i] })
			if got := kindOf(points, style); got != want {
				t.Fatalf("got %q, want %q for %+v", got, want, points)
			}
		}
	}
}

func TestASizeThatIsFarSlowerThanASmallerOne(t *testing.T) {
	for name, c := range map[string]struct {
		points     []model.Point
		isDoubtful bool
	}{
		"crashes that look like scaling": {doubling(95, 60, 660, 360), true},
		"on one of two types":            {append(doubling(400, 200, 110), larger(doubling(20, 100))...), true},
		"past the optimum":               {doubling(100, 60, 70, 140), false},
		"a stopped smaller size":         {firstStopped(doubling(20, 100, 60)), false},
	} {
		if got := OfSlowdown(c.points, nil); (len(got) > 0) != c.isDoubtful {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestSmallerSizesConfirmTheFastSizeOfARisingCurve(t *testing.T) {
	for name, c := range map[string]struct {
		points      []model.Point
		isConfirmed bool
	}{
		"a quota of two CPUs":            {doubling(400, 206, 412, 824), true},
		"two equal crashes":              {doubling(20, 18, 400), false},
		"a crash on the smallest size":   {doubling(20, 400), false},
		"crashes, and then a real curve": {doubling(95, 60, 660, 360), false},
		"a crash on one size":            {doubling(400, 20, 110), false},
	} {
		if got := OfSlowdown(c.points, nil); len(got) != 1 || got[0].ScalesUpToFastSize != c.isConfirmed {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

// runsOn returns completed runs on a point's size.
func runsOn(p model.Point, seconds ...float64) (runs []model.Run) {
	for _, s := range seconds {
		runs = append(runs, model.Run{Configuration: p.Configuration, RuntimeSeconds: s, Outcome: model.OK})
	}
	return runs
}

func TestASlowdownCountsOnlyIfTheRunsShowIt(t *testing.T) {
	acrossTypes := append(doubling(100), larger(doubling(1100))...)
	acrossTypes[1].OK = 2
	for name, points := range map[string][]model.Point{"one type": doubling(100, 400), "two types": acrossTypes} {
		small, large := points[0], points[1]
		for _, c := range []struct {
			onLarge    []float64
			isDoubtful bool
		}{
			{[]float64{1100, 1200, 1150}, true},
			{[]float64{1100, 1200, 90}, true}, // one early exit
			{[]float64{1100, 1200, 1150, 90, 80}, false},
		} {
			runs := append(runsOn(small, 100, 105), runsOn(large, c.onLarge...)...)
			if got := OfSlowdown(points, runs); (len(got) > 0) != c.isDoubtful {
				t.Errorf("%s, %v: got %v", name, c.onLarge, got)
			}
			if work, _ := OfWork(points, runs, model.Caching); (len(work.Suspects) > 0) != c.isDoubtful {
				t.Errorf("%s, %v: the suspects are %v", name, c.onLarge, work.Suspects)
			}
		}
	}
}

func TestOneHeavyDayOnAMiddleSizeIsNoSlowdown(t *testing.T) {
	points := doubling(1300, 4500, 2500)
	runs := slices.Concat(runsOn(points[0], 1300, 1350), runsOn(points[1], 4500), runsOn(points[2], 1100, 1050, 3100, 3200, 2900))
	if got := OfSlowdown(points, runs); got != nil {
		t.Error(got)
	}
	if work, _ := OfWork(points, runs, model.Caching); slices.Contains(work.Suspects, "1xbatch") {
		t.Error(work.Suspects)
	}
}

func TestSingleSlowRunsOnOtherTypesCountIfTheyAreNoFewerThanTheRest(t *testing.T) {
	for _, c := range []struct {
		onLarger   []float64
		isDoubtful bool
	}{{[]float64{1500}, true}, {[]float64{430, 230}, true}, {[]float64{1500, 60, 40}, false}, {[]float64{280, 150}, false}} {
		points := append(doubling(50), larger(doubling(c.onLarger...))...)
		if got := OfSlowdown(points, nil); (len(got) > 0) != c.isDoubtful {
			t.Errorf("%v: got %v", c.onLarger, got)
		}
	}
}

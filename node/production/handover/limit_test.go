package handover

import (
	"math/rand/v2"
	"testing"

	"github.com/karasu-project/karasu/node/platform/slurm"
)

func TestAJobThatFinishedInTimeStillDoes(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		serial := 0.3 * random.Float64()
		truth := func(size int) float64 { return 1e5 * (serial + (1-serial)/float64(size)) }
		l := Limit{OwnSize: 1 + random.IntN(64), IsWholeRun: random.IntN(2) == 0}
		for doublings := range 1 + random.IntN(7) {
			l.Curve = append(l.Curve, Point{1 << doublings, truth(1 << doublings)})
		}
		l.Seconds = truth(l.OwnSize) * (1.02 + 3*random.Float64())
		l.MaxSeconds = l.Seconds * float64(random.IntN(4))
		result := l.Curve[random.IntN(len(l.Curve))].Size

		size := Request{Limit: l, Curve: l.Curve, OwnSize: l.OwnSize}.Size(result)
		seconds := l.SecondsOn(size)
		switch {
		case seconds < max(truth(size), l.Seconds):
			t.Fatalf("%+v: size %d needs %.0f s, and gets %.0f", l, size, truth(size), seconds)
		case l.MaxSeconds > 0 && seconds > l.MaxSeconds:
			t.Fatalf("%+v: %.0f s exceed the maximum", l, seconds)
		case l.MaxSeconds == 0 && size != result, size > max(result, l.OwnSize):
			t.Fatalf("%+v: the result %d became %d", l, result, size)
		}
	}
}

func TestLimitsOfAJobThatShrinksFrom16To4(t *testing.T) {
	for name, c := range map[string]struct {
		limit Limit
		want  Point
	}{
		"raised":                      {Limit{Seconds: 600, IsWholeRun: true}, Point{4, 1200}},
		"capped":                      {Limit{Seconds: 900, MaxSeconds: 1500, IsWholeRun: true}, Point{4, 1500}},
		"another size":                {Limit{Seconds: 600, MaxSeconds: 900, IsWholeRun: true}, Point{8, 840}},
		"finishes within -maxh":       {Limit{Seconds: 1000, Stop: slurm.Stop{Seconds: 900, MayResume: true}, IsWholeRun: true}, Point{8, 1440}},
		"always reaches -maxh":        {Limit{Seconds: 600, Stop: slurm.Stop{Seconds: 300}, IsWholeRun: true}, Point{4, 600}},
		"-maxh and unknown work":      {Limit{Seconds: 600, Stop: slurm.Stop{Seconds: 550}}, Point{16, 600}},
		"-maxh with a checkpoint":     {Limit{Seconds: 600, Stop: slurm.Stop{Seconds: 550, MayResume: true}}, Point{4, 600}},
		"ample":                       {Limit{Seconds: 3600, IsWholeRun: true}, Point{4, 7200}},
		"ample, with hidden limits":   {Limit{Seconds: 3600, IsWholeRun: true, RaisesOnlyIfNeeded: true}, Point{4, 3600}},
		"a whole trial just fitted":   {Limit{Seconds: 1020, MaxSeconds: 1020, IsWholeRun: true, HasWholeTrials: true}, Point{4, 1020}},
		"always reached":              {Limit{Seconds: 120, IsWholeRun: true}, Point{4, 120}},
		"unknown work":                {Limit{Seconds: 3600}, Point{4, 7200}},
		"unknown work at the maximum": {Limit{Seconds: 3600, MaxSeconds: 3600}, Point{16, 3600}},
	} {
		c.limit.OwnSize, c.limit.Curve = 16, Curve{{1, 3000}, {4, 1000}, {8, 700}, {16, 500}}
		size := Request{Limit: c.limit, Curve: c.limit.Curve, OwnSize: 16}.Size(4)
		if got := (Point{size, c.limit.SecondsOn(size)}); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

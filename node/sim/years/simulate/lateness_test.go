package main

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/karasu-project/karasu/node/sim/years"
	"github.com/karasu-project/karasu/node/sim/years/lives"
)

func slowedBy(factor float64, l *lives.Life, days ...int) *lives.Life {
	for _, day := range days {
		l.Days[day].Luck *= factor
	}
	return l
}

// withInput states each day's work as the input.
func withInput(l *lives.Life, work func(day int) float64) *lives.Life {
	for day := range l.Days {
		l.Days[day].InputBytes = work(day) * (64 << 30)
	}
	return l
}

func constantWork(int) float64 { return 1 }

// slightlyLateJob misses its target by 5% on its 8 nodes.
func slightlyLateJob(days int) *lives.Life {
	return lives.Formula(1, 8, days, 3050, func(_ int, n float64) float64 { return 200 + 24000/n })
}

// failingOffBaseline makes the runs of some days fail on every size but the user's.
func failingOffBaseline(l *lives.Life, days ...int) *lives.Life {
	for _, day := range days {
		for size := range l.Sizes {
			l.Days[day].Typical[size].Fails = size != l.Own
		}
	}
	return l
}

// lateAtEnd counts the late or lost runs among the last ten.
func lateAtEnd(r *lives.Record) (count int) {
	for day := len(r.Days) - 10; day < len(r.Days); day++ {
		if r.Bad(day, r.Choices[day].Size) {
			count++
		}
	}
	return count
}

func TestATunedJobDoesNotStayLate(t *testing.T) {
	fasterOnFewerNodes := lives.Formula(1, 10, 30, 2500, func(_ int, n float64) float64 { return 3600 * math.Pow(n/10, 0.3) })
	for _, c := range []struct {
		name        string
		life        *lives.Life
		isSuspended bool
		maxNeedless int
	}{
		{"after a cold first run", slowedBy(2, onMPI(fasterOnFewerNodes), 0), false, 7},
		{"after five slow days", slowedBy(1.5, withInput(slightlyLateJob(50), constantWork), 12, 17, 23, 29, 34), true, 10},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := mustTune(t, c.life)
			score := lives.Score(r)
			if lateAtEnd(r) > 1 || score.Needless > c.maxNeedless || score.OverBound || score.Suspended != c.isSuspended {
				t.Errorf("%+v:\n%s", score, traceLife(r))
			}
		})
	}
}

func forSeeds(t *testing.T, seeds uint64, check func(t *testing.T, seed uint64, random *rand.Rand)) {
	t.Helper()
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			check(t, seed, rand.New(rand.NewPCG(seed, 2)))
		})
	}
}

func TestAColdFirstRunKeepsNoJobLate(t *testing.T) {
	forSeeds(t, 12, func(t *testing.T, seed uint64, random *rand.Rand) {
		// More nodes slow the job down, but by less than a cold start may. A quarter of its own are in time.
		own, exponent := 8+random.IntN(17), 0.2+0.3*random.Float64()
		seconds := func(_ int, n float64) float64 { return 3600 * math.Pow(n/float64(own), exponent) }
		l := lives.Formula(seed, own, 24, (1.1+0.6*random.Float64())*seconds(0, float64(own)/4), seconds)
		l.Framework = []string{"spark", "mpi"}[seed%2]
		slowedBy(1.3+1.7*random.Float64(), l, 0)
		if r := mustTune(t, l); lateAtEnd(r) > 3 {
			t.Errorf("the job stays late:\n%s", traceLife(r))
		}
	})
}

var slowNights = flag.Uint64("slow-nights", 8, "number of lives with a slow night")
var firstSlowNight = flag.Uint64("first-slow-night", 8, "seed of the first of those")

func TestASlowNightKeepsTheBoundOnHarm(t *testing.T) {
	forSeeds(t, *slowNights, func(t *testing.T, i uint64, _ *rand.Rand) {
		seed := *firstSlowNight + i
		random := rand.New(rand.NewPCG(seed, 3))
		// The job is in time on its own size, which is at or beyond its fastest.
		own := 6 + random.IntN(11)
		fastest := float64(own) * (0.6 + 0.4*random.Float64())
		seconds := func(_ int, n float64) float64 { return 1500 * (fastest/n + n/fastest) }
		l := lives.Formula(seed, own, 20, (1.1+0.15*random.Float64())*seconds(0, float64(own)), seconds)
		l.Framework = []string{"spark", "mpi"}[random.IntN(2)]
		r := mustTune(t, slowedBy(1.4+random.Float64(), l, int(seed%4)))
		if score := lives.Score(r); score.OverBound {
			t.Errorf("tuning made %d runs late:\n%s", score.Harmed, traceLife(r))
		}
	})
}

func TestSlowDaysKeepNoJobLate(t *testing.T) {
	forSeeds(t, 8, func(t *testing.T, seed uint64, random *rand.Rand) {
		target := 3200 / (1.04 + 0.06*random.Float64())
		l := lives.Formula(seed, 8, 48, target, func(_ int, n float64) float64 { return 200 + 24000/n })
		for day := 8; day < 34; day += 3 + random.IntN(3) {
			l.Days[day].Luck *= 1.5 + random.Float64()
		}
		if seed%2 == 0 {
			withInput(l, constantWork)
		}
		if r := mustTune(t, l); lateAtEnd(r) > 3 {
			t.Errorf("the job stays late:\n%s", traceLife(r))
		}
	})
}

func TestALateBaselineDoesNotRaiseTheBoundOnLostRuns(t *testing.T) {
	forSeeds(t, 8, func(t *testing.T, seed uint64, random *rand.Rand) {
		l := slightlyLateJob(45)
		for day := 4 + random.IntN(8); day < len(l.Days); day++ {
			if seed%2 == 0 || random.IntN(2) == 0 {
				failingOffBaseline(l, day)
			}
		}
		r, lost := mustTune(t, l), 0
		for day, choice := range r.Choices {
			if l.Days[day].Typical[choice.Size].Fails {
				lost++
			}
		}
		mayBeExcused := int(seed % 2) // a failure between completed runs may be chance
		if lost < years.MaxHarmed || lost > years.MaxHarmed+mayBeExcused {
			t.Errorf("%d runs are lost:\n%s", lost, traceLife(r))
		}
	})
}

// growingJob has no target, and states its input. More input slows down small sizes, but not its own 16 nodes. Those even
// gain if a share of their time is overhead that larger partitions avoid.
func growingJob(seed uint64, dailyGrowth, overheadShare float64) *lives.Life {
	work := func(day int) float64 { return math.Pow(1+dailyGrowth, float64(day)) }
	return withInput(lives.Formula(seed, 16, 60, 0, func(day int, n float64) float64 {
		nodesPerWork := n / work(day)
		return 2000 * max(3.3/nodesPerWork, 1-overheadShare+overheadShare*nodesPerWork/16)
	}), work)
}

func TestGrowthHidesNoLateRuns(t *testing.T) {
	forSeeds(t, 6, func(t *testing.T, seed uint64, random *rand.Rand) {
		r := mustTune(t, growingJob(seed, 0.006+0.008*random.Float64(), 0.4*random.Float64()))
		if harmed := lives.Score(r).Harmed; harmed > years.MaxHarmed {
			t.Errorf("%d runs are late:\n%s", harmed, traceLife(r))
		}
	})
}

package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/karasu-project/karasu/node/sim/years/lives"
)

func mustTune(t *testing.T, l *lives.Life) *lives.Record {
	t.Helper()
	r, err := tune(t.Context(), l)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func withSlowDays(l *lives.Life, days ...int) *lives.Life {
	for _, day := range days {
		l.Days[day].Luck *= 1.8
	}
	return l
}

func onMPI(l *lives.Life) *lives.Life {
	l.Framework = "mpi"
	return l
}

// stepAt returns a value that changes on a day.
func stepAt(day, first int, before, after float64) float64 {
	if day < first {
		return before
	}
	return after
}

func TestNoStateIsFinalWithoutEvidence(t *testing.T) {
	moreInput := lives.Formula(6, 16, 60, 0, func(day int, n float64) float64 { return 2000 + stepAt(day, 22, 5000, 14500)/n })
	for day := range moreInput.Days {
		moreInput.Days[day].InputBytes = stepAt(day, 22, 1, 1.9) * (64 << 30)
	}
	// After one typical run, no smaller size is safe yet.
	tightTarget := lives.Formula(5, 16, 40, 6200, func(_ int, n float64) float64 { return 3000 + 6000/n + 120*n })
	tightTarget.Days[0].Luck = 1
	for _, c := range []struct {
		name string
		life *lives.Life
		// The job has at most maxNeedless late runs that the clairvoyant avoids, and ends on minNodes to maxNodes.
		maxNeedless, minNodes, maxNodes int
	}{
		{"a late job grows", lives.Formula(1, 8, 40, 1500, func(_ int, n float64) float64 { return 60 + 28000/n }), 5, 20, 26},
		{"a late job that is slower on more nodes shrinks", onMPI(lives.Formula(2, 24, 40, 2200, func(_ int, n float64) float64 { return 400 + 2000/n + 100*n })), 5, 2, 3},
		{"two misses do not keep a job from growing", withSlowDays(lives.Formula(3, 8, 70, 3300, func(day int, n float64) float64 { return 1000 + stepAt(day, 30, 10000, 18500)/n }), 14, 25), 6, 9, 11},
		{"a slow day on the first trial does not end tuning", withSlowDays(lives.Formula(4, 16, 70, 0, func(_ int, n float64) float64 { return 3000 + 2000/n }), 1), 1, 2, 3},
		{"a probe for memory does not end tuning", tightTarget, 1, 3, 4},
		{"more input does not hide late runs", moreInput, 3, 7, 8},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := mustTune(t, c.life)
			nodes, needless := finalNodes(r), lives.Score(r).Needless
			if needless > c.maxNeedless || nodes < c.minNodes || nodes > c.maxNodes {
				t.Errorf("%d runs are late needlessly, and the job ends on %d nodes:\n%s", needless, nodes, traceLife(r))
			}
		})
	}
}

// drawLateJob returns a job on a smooth curve, which may turn upwards. Its own size misses the target from the
// start or once its work has grown, and another size meets it with 20% to spare.
func drawLateJob(seed uint64) *lives.Life {
	random := rand.New(rand.NewPCG(seed, 1))
	uniform := func(low, high float64) float64 { return low + (high-low)*random.Float64() }
	own, onset, framework := 4+random.IntN(21), 12*random.IntN(2), []string{"spark", "mpi"}[random.IntN(2)]
	// The shares are of the runtime on the job's own size.
	serial, communication := uniform(0, 0.3), uniform(0, 0.02)
	if random.IntN(3) == 0 {
		serial, communication = serial/2, uniform(0.75, 0.84)
	}
	relative := func(n float64) float64 {
		growth := n / float64(own)
		return serial + (1-serial-communication)/growth + communication*growth
	}
	fastest := 1.0
	for n := 1; n <= 4*own; n++ {
		fastest = min(fastest, relative(float64(n)))
	}
	target := uniform(1.2*fastest, max(1.2*fastest, 0.95))
	l := lives.Formula(seed, own, 40, math.Round(3000*target), func(day int, n float64) float64 {
		return 3000 * stepAt(day, onset, 0.8*target, 1) * relative(n)
	})
	l.Framework, l.About = framework, fmt.Sprintf("%s, serial %.2f, communication %.2f", framework, serial, communication)
	return l
}

func TestALateJobFindsATimelySize(t *testing.T) {
	for seed := range uint64(60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			if r := mustTune(t, drawLateJob(seed)); lives.Score(r).Stuck {
				t.Errorf("the job is late on 15 of 20 runs:\n%s", traceLife(r))
			}
		})
	}
}

func TestALifeKeepsItsOwnSizeAfterASearchInDoubt(t *testing.T) {
	flat := lives.Formula(1, 8, 5, 2000, func(int, float64) float64 { return 1000 })
	flat.Searched = true
	if r := mustTune(t, flat); r.Baseline != flat.Own || r.Choices[0].Size != flat.Own {
		t.Errorf("the job leaves its size:\n%s", traceLife(r))
	}
}

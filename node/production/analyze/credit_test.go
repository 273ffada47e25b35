package analyze

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
)

// waits delays a run by the time that its executors take to arrive.
func waits(seconds float64) edit {
	return func(e *model.Execution) {
		held := e.Cluster.CoreSeconds
		lasts(e.RuntimeSeconds() + seconds)(e)
		e.Cluster.CoreSeconds = held
		for i := range e.Executors {
			e.Executors[i].AddedSeconds = seconds
		}
		for i := range e.Graph.Stages {
			e.Graph.Stages[i].StartSeconds += seconds
			e.Graph.Stages[i].EndSeconds += seconds
		}
	}
}

func TestAShorterWaitForExecutorsIsNoSaving(t *testing.T) {
	before := staged(8, 600).with(waits(900))
	after := staged(8, 600).with(conf("spark.speculation", "true"), waits(7))
	j := analyzeRuns(t, nil, slices.Concat(times(5, before), times(5, after))...)
	want := "Since 6 October (spark.speculation unset to true): $0.286 to $0.286 a run, 10 to 10 minutes. " +
		"These runs do not confirm a difference in cost. The runs waited unequally for executors, so all figures assume a wait of 7s."
	if got := followUps(j); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestWaitsForExecutorsDoNotChangeASaving(t *testing.T) {
	saving := func(waitBefore, waitAfter func() float64) float64 {
		var history []synthetic
		for range 6 {
			history = append(history, staged(32, 600).with(waits(waitBefore())))
		}
		for range 4 {
			history = append(history, staged(8, 600).with(waits(waitAfter())))
		}
		return Totals(analyzeRuns(t, nil, history...)).GetConfirmedSavingUsd()
	}
	random := rand.New(rand.NewPCG(49, 6))
	short := func() float64 { return 10 * random.Float64() }
	long := func() float64 { return 100 + 900*random.Float64() }
	want := saving(short, short)
	for range 10 {
		for _, got := range []float64{saving(long, short), saving(short, long)} {
			if want <= 0 || math.Abs(got/want-1) > 0.03 {
				t.Fatalf("saved $%.2f, but $%.2f without the waits", got, want)
			}
		}
	}
}

func TestUndoingALaterChangeKeepsASaving(t *testing.T) {
	large, small := staged(32, 600, 500), staged(8, 600, 500)
	broken := small.with(conf("spark.sql.shuffle.partitions", "8"), fails)
	j := analyzeRuns(t, nil, slices.Concat(times(20, large), times(6, small), times(1, broken), times(4, small))...)
	want := "Since 21 October (32 to 8 executors): $2.04 to $0.518 a run, 18 to 18 minutes. Saved so far: $15.18.\n" +
		"From 27 October to 28 October (spark.sql.shuffle.partitions unset to 8): 1 of 1 run failed. Extra cost: $0.518. The change was undone."
	if got := followUps(j); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestInterruptionsDoNotChangeASaving(t *testing.T) {
	large, small := staged(32, 600), staged(8, 600)
	interruptions := []synthetic{
		small.with(conf("spark.sql.shuffle.partitions", "8"), fails),
		small.with(conf("spark.speculation", "true")),
		staged(16, 600),
	}
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 49))
		plain := append(times(6, large), small)
		interrupted := slices.Clone(plain)
		for range 1 + random.IntN(4) {
			resumed := times(1+random.IntN(3), small)
			plain = append(plain, resumed...)
			interrupted = slices.Concat(interrupted, times(1+random.IntN(2), interruptions[random.IntN(len(interruptions))]), resumed)
		}
		want := Totals(analyzeRuns(t, nil, plain...)).GetConfirmedSavingUsd()
		j := analyzeRuns(t, nil, interrupted...)
		if got := Totals(j).GetConfirmedSavingUsd(); want <= 0 || !near(got, want) {
			t.Errorf("seed %d: saved $%.2f, want $%.2f:\n%s", seed, got, want, followUps(j))
		}
	}
}

func TestAnEarlierHarmfulChangeIsUndoneAfterALaterOne(t *testing.T) {
	before, costlier := staged(8, 600), staged(8, 1200).with(conf("spark.speculation", "true"))
	broken := staged(4, 1200).with(conf("spark.speculation", "true"), fails)
	j := analyzeRuns(t, nil, slices.Concat(times(6, before), times(3, costlier), times(1, broken), times(3, costlier))...)
	rest := j.GetAdvice().GetClusterChange().GetText()
	if j.GetAdvice().GetAction() != report.ActionUndo || !strings.Contains(rest, "Remove spark.speculation") || report.UndoResizes(j) {
		t.Errorf("%s %s\n%s", brief(j.GetAdvice()), rest, followUps(j))
	}
}

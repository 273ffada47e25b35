package sparklog

import (
	"cmp"
	"math"
	"testing"

	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/store/ingest/spark"
)

func recorded(t *testing.T, name string) *Log {
	t.Helper()
	for l, err := range spark.FindPath(t.Context(), modeltest.Recorded(t, name+".gz")) {
		if err != nil {
			t.Fatal(err)
		}
		e, err := l.Read(t.Context(), spark.Options{})
		if err != nil {
			t.Fatal(err)
		}
		return Examine(e)
	}
	t.Fatalf("%s is no event log", name)
	return nil
}

func poolOf(v *Log, workers int) Pool {
	return Pool{Workers: workers, Executors: 1, StartSeconds: max(v.StartSeconds, params.ExecutorStartSeconds)}
}

// Each job ran on real Spark, and again with other settings. The first runs were on a busier
// machine, so shares are compared, from the arrival of the first executor.
func TestReplayPredictsTheReleasedShare(t *testing.T) {
	reruns := map[string]string{"remedies/cached": "cached", "remedies/delta": "delta"}
	for _, job := range []string{"cached", "delta", "dynamic", "gaps", "held", "hotkeys", "partitions", "spread", "threads", "waves"} {
		reruns[job+"/after"] = job
	}
	for rerun, job := range reruns {
		t.Run(rerun, func(t *testing.T) {
			before, after := recorded(t, job+"/before"), recorded(t, rerun)
			own := before.Allocate(before.Allocator, poolOf(before, before.Cluster.MaxExecutors))
			if !before.Reproduces(own) {
				t.Errorf("the replay is %+v, but the log has %.0f s and %.0f executor s", own, before.Profile.RuntimeSeconds, before.ExecutorSeconds())
			}
			if after.Profile == nil {
				return // it failed
			}
			maximum := cmp.Or(after.MaxExecutors, after.Cluster.MaxExecutors)
			replay := before.Allocate(after.Allocator, poolOf(before, maximum))
			predicted := 1 - replay.ExecutorSeconds/(float64(maximum)*(replay.Seconds-before.arrivals[0]))
			measured := 1 - after.ExecutorSeconds()/(float64(maximum)*(after.Profile.RuntimeSeconds-after.arrivals[0]))
			t.Logf("%.0f%% predicted, %.0f%% released", 100*predicted, 100*measured)
			if math.Abs(predicted-measured) > 0.1 {
				t.Error("that is more than 10 points apart")
			}
		})
	}
}

func TestReplayPredictsWholeWaves(t *testing.T) {
	before, after := recorded(t, "waves/before"), recorded(t, "waves/after")
	predicted, measured := before.Slowdown(after.Profile.Slots), after.Profile.RuntimeSeconds/before.Profile.RuntimeSeconds
	if measured < predicted.Low || measured > predicted.High || math.Abs(predicted.Seconds/measured-1) > 0.05 {
		t.Errorf("the rerun took %.2f times as long, but the prediction is %+v", measured, predicted)
	}
}

func TestTimesAreReadAsSparkDoes(t *testing.T) {
	for value, want := range map[string]float64{"90": 0.09, "10min": 600, "10m": 600, "2H": 7200, "500ms": 0.5, "1d": 86400, "": 7, "-1": 7, "soon": 7} {
		if got := seconds(value, 1e-3, 7); math.Abs(got-want) > 1e-9 {
			t.Errorf("%q is %g s, want %g s", value, got, want)
		}
	}
}

package analyze

import (
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
)

// taking is a job whose 960 equal tasks keep its executors busy for some seconds.
func taking(executors int, seconds float64) synthetic {
	const tasks = 960
	each := seconds / math.Ceil(tasks/float64(4*executors))
	return synthetic{executors: executors, tasks: tasks, edits: []edit{requests(executors), lasts(seconds), func(e *model.Execution) {
		stage := &e.Graph.Stages[0]
		stage.TaskSeconds, stage.MaxTaskSeconds, stage.EndSeconds = tasks*each, each, seconds
		e.Tasks.Seconds, e.Tasks.RunSeconds = tasks*each, tasks*each
	}}}
}

func requests(executors int) edit { return conf(platform.KeyInstances, strconv.Itoa(executors)) }

func TestGrowthThatTheLogsRefuteIsNotAdvised(t *testing.T) {
	usual := times(4, taking(20, 1680))
	for name, c := range map[string]struct {
		history []synthetic
		action  string
	}{
		"a quota":             {times(5, taking(20, 1680).with(requests(40))), "none"},
		"a shared bottleneck": {slices.Concat(times(4, taking(10, 1680)), usual), "none"},
		"a job that scales":   {slices.Concat(times(4, taking(10, 3360)), usual), "grow"},
		"one busy night":      {slices.Concat(usual, times(1, taking(10, 3360).with(requests(20))), usual), "grow"},
	} {
		j := analyzeRuns(t, &karasuv1.AnalyzeJobRequest{DeadlineSeconds: 1200}, c.history...)
		if got := j.GetAdvice(); got.GetAction() != c.action {
			t.Errorf("%s: got %q, want %s", name, brief(got), c.action)
		}
		for _, p := range j.GetScaling() {
			if c.action == "none" && p.GetRuntimeSeconds() < 1600 {
				t.Errorf("%s: %d executors are said to take %.0f s", name, p.GetScaleOut(), p.GetRuntimeSeconds())
			}
		}
	}
}

func TestAJobThatScalesPoorlyIsNotForecastToScaleBetter(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 20 {
		small := 4 + random.IntN(12)
		large, exponent := small*(2+random.IntN(2)), 0.6*random.Float64()
		truth := func(executors int) float64 { return 9000 / math.Pow(float64(executors), exponent) }
		j := analyzeRuns(t, nil, slices.Concat(times(3, taking(small, truth(small))), times(3, taking(large, truth(large))))...)
		if len(j.GetScaling()) < 5 {
			t.Fatalf("the curve is %v", j.GetScaling())
		}
		for _, p := range j.GetScaling() {
			if floor := truth(max(large, int(p.GetScaleOut()))); p.GetRuntimeSeconds() < 0.95*floor {
				t.Fatalf("measured on %d and %d: %d executors are said to take %.0f s, want %.0f", small, large, p.GetScaleOut(), p.GetRuntimeSeconds(), floor)
			}
		}
	}
}

func TestOnlyTheLedgerStatesWhatTuningHasSaved(t *testing.T) {
	wrapped := conf(naming.PropertyRun, "nightly")
	j := analyzeRuns(t, nil, slices.Concat(times(2, staged(32, 600).with(wrapped)), times(3, staged(8, 600).with(wrapped)))...)
	if saved := Totals(j).GetConfirmedSavingUsd(); saved != 0 || !strings.Contains(followUps(j), "karasu tune status") {
		t.Errorf("$%.2f are confirmed: %s", saved, followUps(j))
	}
}

func TestAFailureIsNotPresentedAsAMissedTarget(t *testing.T) {
	usual := times(3, oversized())
	j := analyzeRuns(t, &karasuv1.AnalyzeJobRequest{DeadlineSeconds: 900}, slices.Concat(usual, times(2, oversized(fails).on(4)), usual)...)
	_, veto, _ := strings.Cut(j.GetAdvice().GetReason().GetText(), "is ruled out: ")
	if !strings.Contains(veto, "failed") {
		t.Error(j.GetAdvice().GetReason().GetText())
	}
}

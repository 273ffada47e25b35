package model_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/karasu-project/karasu/model"
)

var evidenceMachines = map[string]model.Resources{
	"m": {VCPUs: 4, MemoryGiB: 16}, "r": {VCPUs: 4, MemoryGiB: 32}, "gpu": {VCPUs: 4, MemoryGiB: 16, Accelerated: true},
}

func completedOn(nodes int, machineType string, seconds float64) model.Run {
	return model.Run{Configuration: model.Configuration{MachineType: machineType, ScaleOut: nodes}, RuntimeSeconds: seconds, Outcome: model.OK}
}

func doubtsOf(runs []model.Run) []model.Implausibility {
	return model.Implausibilities(runs, func(machineType string) model.Resources { return evidenceMachines[machineType] })
}

func TestDoubts(t *testing.T) {
	with := func(r model.Run, inputBytes float64, arguments ...model.Argument) model.Run {
		r.Workload.InputBytes, r.Workload.Arguments = inputBytes, arguments
		return r
	}
	full, iterations := model.Argument{Name: "mode", Text: "full"}, model.Argument{Name: "iterations", Number: 100}
	usual := []model.Run{with(completedOn(16, "m", 1500), 200e9, full, iterations), with(completedOn(12, "m", 1900), 200e9, full, iterations)}
	for name, c := range map[string]struct {
		last []model.Run
		want model.Implausibility
	}{
		"a smoke test":                  {[]model.Run{completedOn(4, "m", 25)}, model.TooFast},
		"a smoke test on the same size": {[]model.Run{completedOn(16, "m", 25)}, model.TooFast},
		"minutes typed as seconds":      {[]model.Run{completedOn(24, "r", 18)}, model.TooFast},
		"a repeat":                      {[]model.Run{completedOn(4, "m", 28), completedOn(4, "m", 25)}, model.Plausible},
		"the end of a memory cliff":     {[]model.Run{completedOn(16, "r", 80)}, model.Plausible},
		"a small input":                 {[]model.Run{with(completedOn(4, "m", 25), 2e9)}, model.Plausible},
		"a tiny input":                  {[]model.Run{with(completedOn(4, "m", 20), 100e6)}, model.OddInput},
		"two tiny inputs":               {[]model.Run{with(completedOn(4, "m", 21), 150e6), with(completedOn(4, "m", 20), 100e6)}, model.Plausible},
		"megabytes typed for gigabytes": {[]model.Run{with(completedOn(16, "m", 1500), 200e6)}, model.OddInput},
		"terabytes typed for gigabytes": {[]model.Run{with(completedOn(16, "m", 1500), 200e12)}, model.OddInput},
		"a huge input that takes long":  {[]model.Run{with(completedOn(16, "m", 900_000), 200e12)}, model.Plausible},
		"a lost digit on few nodes":     {[]model.Run{completedOn(4, "m", 280)}, model.TooFast},
		"faster on fewer nodes":         {[]model.Run{completedOn(4, "m", 450)}, model.Plausible},
		"fewer iterations":              {[]model.Run{with(completedOn(4, "m", 25), 200e9, model.Argument{Name: "iterations", Number: 1})}, model.Plausible},
		"another mode":                  {[]model.Run{with(completedOn(4, "m", 25), 200e9, model.Argument{Name: "mode", Text: "delta"})}, model.Plausible},
		"a GPU":                         {[]model.Run{completedOn(4, "gpu", 25)}, model.Plausible},
		"an unknown machine type":       {[]model.Run{completedOn(4, "other", 25)}, model.Plausible},
		"a hang":                        {[]model.Run{completedOn(24, "m", 100_000)}, model.TooSlow},
		"a memory cliff":                {[]model.Run{completedOn(8, "m", 100_000)}, model.Plausible},
		"a peak":                        {[]model.Run{completedOn(16, "m", 1400), completedOn(16, "m", 100_000)}, model.Plausible},
		"a hang on the usual input":     {[]model.Run{completedOn(16, "m", 1400), with(completedOn(16, "m", 100_000), 200e9)}, model.TooSlow},
		"a hang beside one run":         {[]model.Run{completedOn(16, "m", 100_000)}, model.TooSlow},
	} {
		got := doubtsOf(slices.Concat(usual, c.last))
		if want := append(make([]model.Implausibility, len(got)-1), c.want); !slices.Equal(got, want) {
			t.Errorf("%s: doubts %v, want %v", name, got, want)
		}
	}
}

func TestSmokeTestsOnDistantSizesDoNotConfirmEachOther(t *testing.T) {
	runs := []model.Run{completedOn(3, "m", 20), completedOn(16, "m", 9), completedOn(8, "m", 1300), completedOn(8, "m", 1320), completedOn(8, "m", 1290)}
	if got := doubtsOf(runs); got[0] != model.TooFast || got[1] != model.TooFast {
		t.Errorf("doubts %v, want the first two runs too fast", got)
	}
}

func TestDoubtsIgnoreTheOrderAndSpareSomeRun(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 2000 {
		runs := make([]model.Run, 1+random.IntN(7))
		for i := range runs {
			runs[i] = completedOn(1+random.IntN(32), []string{"m", "r"}[random.IntN(2)], math.Exp(14*random.Float64()))
			runs[i].Workload.InputBytes = []float64{0, 1e6, 1e9, 1e9, 1e12}[random.IntN(5)]
		}
		doubts := doubtsOf(runs)
		slices.Reverse(runs)
		reversed := doubtsOf(runs)
		slices.Reverse(reversed)
		if !slices.Equal(doubts, reversed) || !slices.Contains(doubts, model.Plausible) {
			t.Fatalf("%v in one order and %v in the other, for %v", doubts, reversed, runs)
		}
	}
}

func TestAStoppedRunNeverLowersTheTypicalRuntime(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	draw := func(n int) (values []float64) {
		for range n {
			values = append(values, 100*random.Float64())
		}
		return values
	}
	for range 1000 {
		completed, stopped := draw(1+random.IntN(4)), draw(1+random.IntN(4))
		if with, without := model.TypicalRuntime(completed, stopped), model.TypicalRuntime(completed, nil); with < without {
			t.Fatalf("%v take %g, but %g with runs stopped at %v", completed, without, with, stopped)
		}
	}
}

func TestRuntimesKeepOnlyBoundsThatAreSlowerThanExpected(t *testing.T) {
	point := func(nodes int, seconds float64, ok, failed, timeout int) model.Point {
		return model.Point{
			Configuration: model.Configuration{MachineType: "m", ScaleOut: nodes}, Resources: evidenceMachines["m"],
			LogRuntime: math.Log(seconds), OK: ok, Failed: failed, Timeout: timeout,
		}
	}
	for name, c := range map[string]struct {
		points []model.Point
		want   []int
	}{
		"stopped early":              {[]model.Point{point(2, 600, 0, 0, 1), point(4, 600, 0, 0, 1)}, []int{8, 16}},
		"stopped late":               {[]model.Point{point(4, 3000, 0, 0, 1)}, []int{8, 16, 4}},
		"both stopped at one limit":  {[]model.Point{point(2, 3000, 0, 0, 1), point(4, 3000, 0, 0, 1)}, []int{8, 16, 4}},
		"stopped on more nodes":      {[]model.Point{point(32, 600, 0, 0, 1)}, []int{8, 16, 32}},
		"stopped once and completed": {[]model.Point{point(4, 900, 1, 0, 1)}, []int{8, 16, 4}},
		"stopped once and failed":    {[]model.Point{point(4, 600, 0, 1, 1)}, []int{8, 16}},
	} {
		var got []int
		for _, p := range model.Runtimes(append([]model.Point{point(8, 520, 1, 0, 0), point(16, 290, 1, 0, 0)}, c.points...)) {
			got = append(got, p.Configuration.ScaleOut)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: runtimes on %v nodes, want %v", name, got, c.want)
		}
	}
}

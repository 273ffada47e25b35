package doubt

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/karasu-project/karasu/model"
)

// judge gives each point one trial.
func judge(points []model.Point, style model.Style) (*Work, []Doubt) {
	var runs []model.Run
	for _, p := range points {
		runs = append(runs, runsOn(p, math.Exp(p.LogRuntime))...)
	}
	for i := range runs {
		runs[i].Trial = true
	}
	return OfWork(points, runs, style)
}

func TestWhichSizesAreTooFast(t *testing.T) {
	for name, c := range map[string]struct {
		points []model.Point
		style  model.Style
		want   []string
	}{
		"crashes on small sizes":       {doubling(20, 22, 400, 210), model.Caching, []string{"1xbatch", "2xbatch"}},
		"crashes on large sizes":       {doubling(400, 210, 10, 10), model.ComputeBound, []string{"4xbatch", "8xbatch"}},
		"a crash on another type":      {append(doubling(40), larger(doubling(200))...), model.Caching, []string{"1xbatch"}},
		"a cache that fits":            {doubling(3000, 1500, 100), model.Caching, nil},
		"slower on more nodes":         {doubling(1284, 1500, 2198), model.Caching, nil},
		"gradually slower on more":     {doubling(1000, 1500, 2400, 4200), model.Caching, nil},
		"eight times the cores":        {append(doubling(800), larger(doubling(50))...), model.ComputeBound, nil},
		"a hang between two sizes":     {doubling(100, 400, 90), model.Caching, nil},
		"a baseline that was too slow": {append(doubling(20), firstStopped(larger(doubling(1200)))...), model.Caching, []string{"1xbatch"}},
		"one slow size among twelve":   {doubling(900, 800, 700, 600, 500, 500, 500, 500, 500, 500, 500, 2000), model.Caching, nil},
		"runs of under a second":       {doubling(0.1, 0.9), model.Caching, nil},
	} {
		if work, _ := judge(c.points, c.style); !slices.Equal(work.Suspects, c.want) {
			t.Errorf("%s: got %v, want %v", name, work.Suspects, c.want)
		}
	}
}

// A job can be limited by its nodes' disks, links or memory buses, as on the real clusters of Flora and PB3Opt.
func TestMoreNodesWithTheSameCoresExplainAFasterJob(t *testing.T) {
	on := func(machineType string, nodes int, seconds float64) model.Point {
		const totalCores = 128
		perNode := float64(totalCores / nodes)
		return model.Point{
			Configuration: model.Configuration{MachineType: machineType, ScaleOut: nodes},
			Resources:     model.Resources{VCPUs: perNode, MemoryGiB: perNode}, LogRuntime: math.Log(seconds), OK: 1,
		}
	}
	for name, c := range map[string]struct {
		onManyNodes float64
		style       model.Style
		isSuspect   bool
	}{"a sort": {811, model.Caching, false}, "an early crash": {200, model.Caching, true}, "a simulation": {811, model.ComputeBound, false}} {
		if work, _ := judge([]model.Point{on("fat", 4, 5547), on("thin", 16, c.onManyNodes)}, c.style); (len(work.Suspects) > 0) != c.isSuspect {
			t.Errorf("%s: the suspects are %v", name, work.Suspects)
		}
	}
}

func TestEqualRuntimesAreADoubtOnlyOnVeryDifferentSizes(t *testing.T) {
	for name, c := range map[string]struct {
		points               []model.Point
		areEqual, isDoubtful bool
	}{
		"two types":       {append(doubling(40), larger(doubling(34))...), true, true},
		"twice the nodes": {doubling(40, 34), true, false},
		"poor scaling":    {doubling(40, 34, 30), false, false},
	} {
		if work, doubts := judge(c.points, model.Caching); work.HasEqualRuntimes != c.areEqual || (len(doubts) > 0) != c.isDoubtful {
			t.Errorf("%s: got %+v and %v", name, work, doubts)
		}
	}
}

func TestATableThatScalesPoorlyIsNoDoubt(t *testing.T) {
	points := doubling(125, 110, 100)
	if _, doubts := OfWork(points, runsOn(points[0], 125), model.Caching); len(doubts) > 0 {
		t.Error(doubts)
	}
}

func TestRuntimesShowNothingOfWorkThatMayDependOnTheSize(t *testing.T) {
	for name, run := range map[string]model.Run{
		"training":       {Workload: model.Workload{Framework: "pytorch"}},
		"a short trial":  {Timing: model.TimingExtrapolated},
		"a size in GPUs": {Configuration: model.Configuration{MachineType: "ampere-8cpu-1gpu", ScaleOut: 1}},
	} {
		run.RuntimeSeconds = 95
		if work, _ := OfWork(doubling(95, 95, 110), []model.Run{run}, model.ComputeBound); work != nil {
			t.Errorf("%s: got %+v", name, work)
		}
	}
}

// With 5% of noise, no size of a job that follows Amdahl's law is suspect. If it crashes early below some size,
// exactly the crashing sizes are.
func TestEarlyCrashesAreSuspectAndTrueRuntimesAreNot(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 1000 {
		serial, style, sizes := random.Float64(), model.Style(random.IntN(3)), 2+random.IntN(6)
		var seconds []float64
		for i := range sizes {
			seconds = append(seconds, 1e5*(serial+(1-serial)/float64(int(1)<<i)))
		}
		var crashed []string
		for i := range random.IntN(sizes) {
			seconds[i], crashed = 0.2*seconds[sizes-1], append(crashed, doubling(seconds...)[i].Configuration.String())
		}
		for i := range seconds {
			seconds[i] *= 0.95 + 0.1*random.Float64()
		}
		if work, _ := judge(doubling(seconds...), style); !slices.Equal(work.Suspects, crashed) {
			t.Fatalf("got %v, want %v for %v", work.Suspects, crashed, seconds)
		}
	}
}

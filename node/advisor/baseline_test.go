package advisor_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func sqlOnEC2(job string) *karasuv1.SearchSettings {
	return &karasuv1.SearchSettings{Solo: true, Workload: &karasuv1.Workload{Job: job, Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "sql"}}
}

func TestABaselineJoinsTheCandidatesThatAreNotListed(t *testing.T) {
	f, baseline := newFixture(t), &karasuv1.Configuration{MachineType: "c5a.xlarge", ScaleOut: 7}
	for name, c := range map[string]struct {
		types       []string
		scaleOuts   []uint32
		isCandidate bool
	}{
		"defaults":         {nil, nil, true},
		"its-type":         {[]string{"c5a.xlarge", "m5.xlarge"}, nil, true},
		"its-scale-out":    {nil, []uint32{4, 7}, true},
		"other-types":      {[]string{"m5.xlarge"}, nil, false},
		"other-scale-outs": {nil, []uint32{4, 8}, false},
	} {
		s := sqlOnEC2(name)
		s.MachineTypes, s.ScaleOuts = c.types, c.scaleOuts
		succeeded(f.StartSearch(t.Context(), &karasuv1.StartSearchRequest{Settings: s, Baseline: baseline}))
		forecasts := succeeded(f.Describe(t.Context(), &karasuv1.GetSearchRequest{Job: name, Forecasts: true})).GetForecasts()
		if slices.ContainsFunc(forecasts, func(p *karasuv1.Prediction) bool { return proto.Equal(p.GetConfiguration(), baseline) }) != c.isCandidate {
			t.Errorf("%s: that the baseline is a candidate should be %t", name, c.isCandidate)
		}
	}
}

func TestAnUnknownBaselineIsRefusedIfTheCandidatesDependOnIt(t *testing.T) {
	f := newFixture(t)
	request := &karasuv1.StartSearchRequest{Settings: sqlOnEC2("job"), Baseline: &karasuv1.Configuration{MachineType: "g5.xlarg", ScaleOut: 1}}
	if _, err := f.StartSearch(t.Context(), request); err == nil || !strings.Contains(err.Error(), `baseline: unknown machine type "g5.xlarg"`) {
		t.Errorf("got the error %v", err)
	}
	request.Settings.MachineTypes = []string{"m5.xlarge"}
	succeeded(f.StartSearch(t.Context(), request))
}

// Whatever its limit, a search either marks its baseline as uncompared, or has a result that is hardly dearer.
func TestASearchAnswersForItsBaseline(t *testing.T) {
	const searches = 48
	f, types := newFixture(t), []string{"c5.xlarge", "m5.xlarge", "r5.xlarge"}
	usdPerHour := map[string]float64{"c5.xlarge": 0.17, "m5.xlarge": 0.192, "r5.xlarge": 0.252}
	var dearer, uncompared int
	for seed := range searches {
		random := rand.New(rand.NewPCG(uint64(seed), 2))
		serial, work, speeds := 100+600*random.Float64(), 4000+8000*random.Float64(), map[string]float64{}
		for _, name := range types {
			speeds[name] = math.Exp(0.15 * random.NormFloat64())
		}
		seconds := func(c *karasuv1.Configuration) float64 {
			return (serial + work/float64(c.GetScaleOut())) / speeds[c.GetMachineType()]
		}
		cost := func(c *karasuv1.Configuration) float64 {
			return seconds(c) * float64(c.GetScaleOut()) * usdPerHour[c.GetMachineType()]
		}
		baseline := &karasuv1.Configuration{MachineType: types[random.IntN(3)], ScaleOut: 2 << random.IntN(3)}
		follow := func(job string, baseline *karasuv1.Configuration) ([]string, *karasuv1.SearchState) {
			s := sqlOnEC2(fmt.Sprint(job, seed))
			s.MachineTypes, s.ScaleOuts = types, []uint32{2, 4, 8, 16}
			terms := &karasuv1.TrialTerms{MaxRuns: []uint32{1, 2, 3, 10}[seed%4], Parallel: 1, MaxCostUsd: 50, Baseline: baseline}
			lines := f.directed(t, s, terms, seconds)
			return lines[:len(lines)-1], succeeded(f.Get(t.Context(), s.GetWorkload().GetJob()))
		}
		without, _ := follow("without", nil)
		trials, state := follow("with", baseline)
		if trials[0] != without[0] {
			t.Errorf("seed %d: the baseline has changed the first trial from %s to %s", seed, without[0], trials[0])
		}
		isTried := slices.ContainsFunc(state.GetSteps(), func(s *karasuv1.SearchStep) bool { return proto.Equal(s.GetRun().GetConfiguration(), baseline) })
		switch ratio := cost(state.GetIncumbent().GetConfiguration()) / cost(baseline); {
		case state.GetUncomparedBaseline() != nil:
			if uncompared++; isTried || state.GetNext().GetStop() {
				t.Errorf("seed %d: the baseline is uncompared after %q, and the search says: %s", seed, trials, state.GetNext().GetAdvice())
			}
		case isTried && ratio > 1.001:
			t.Errorf("seed %d: the result costs %.3f times as much as the measured baseline", seed, ratio)
		case ratio > 1.1:
			dearer++
		}
	}
	if dearer > 1 || uncompared == 0 || uncompared > searches/3 {
		t.Errorf("of %d results, %d are over 10%% dearer than their baselines, and %d are uncompared", searches, dearer, uncompared)
	}
}

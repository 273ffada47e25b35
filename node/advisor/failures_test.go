package advisor_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func isSquare(n float64) bool { return math.Mod(math.Sqrt(n), 1) == 0 }

// demandingPrograms say whether a program works with some ranks and GiB.
var demandingPrograms = map[string]func(ranks, gib float64) bool{
	"squares":        func(ranks, _ float64) bool { return isSquare(ranks) },
	"powers of two":  func(ranks, _ float64) bool { return math.Mod(math.Log2(ranks), 1) == 0 },
	"multiples of 3": func(ranks, _ float64) bool { return math.Mod(ranks, 3) == 0 },
	"at most 24":     func(ranks, _ float64) bool { return ranks <= 24 },
	"at least 96":    func(ranks, _ float64) bool { return ranks >= 96 },
	"300 GiB":        func(_, gib float64) bool { return gib >= 300 },
}

func TestASearchFindsAWorkingSizeAndRetriesRejectedRanksAtMostOnce(t *testing.T) {
	for name, works := range demandingPrograms {
		for seed := range uint64(3) {
			work := 4000 + 7000*rand.New(rand.NewPCG(seed, 0)).Float64()
			f, s := newFixture(t), smoothSearch(900*float64(min(seed, 1)))
			s.MachineTypes = strings.Fields("c5.large c5.xlarge c5.4xlarge r5.large r5.xlarge r5.4xlarge")
			s.ScaleOuts = []uint32{1, 2, 3, 4, 6, 8, 12, 16}
			rejections, mostRejections := map[float64]int{}, 0
			state, tried := f.follow(t, s, 10, func(_ int, c *karasuv1.Configuration) (float64, karasuv1.Outcome) {
				ranks, gib := f.totals(c)
				if works(ranks, gib) {
					return 60 + work/ranks + ranks, ok
				}
				if !works(ranks, math.Inf(1)) {
					rejections[ranks]++
					mostRejections = max(mostRejections, rejections[ranks])
				}
				return 60, failed
			})
			if state.GetIncumbent() == nil || mostRejections > 2 {
				t.Errorf("%s, seed %d: the search tries %v: %s", name, seed, tried, state.GetNext().GetAdvice())
			}
		}
	}
}

func TestASearchOfOneMachineTypeFindsAnyNeedForMemoryThatItsSizesMeet(t *testing.T) {
	sizes := []uint32{1, 2, 3, 4, 6, 8, 12, 16}
	for _, machineType := range []string{"c5.large", "c5.4xlarge", "r5.4xlarge"} {
		for _, needed := range sizes {
			s := smoothSearch(0)
			s.MachineTypes, s.ScaleOuts = []string{machineType}, sizes
			state, tried := newFixture(t).follow(t, s, 10, func(_ int, c *karasuv1.Configuration) (float64, karasuv1.Outcome) {
				if c.GetScaleOut() < needed {
					return 60, failed
				}
				return 60 + 4000/float64(c.GetScaleOut()), ok
			})
			if state.GetIncumbent() == nil {
				t.Errorf("the job needs %d nodes, but its search gives up after %v", needed, tried)
			}
		}
	}
}

func TestANewcomerLearnsFromPeersThatAProgramNeedsASquare(t *testing.T) {
	c := newCommunity()
	for i := range 2 {
		runs := amdahlRuns(labelled("mpi", "gromacs", "theirs", 0), "c5.4xlarge", scalesTo20, 1, 2, 4, 6, 8, 9)
		for k := range runs {
			if !isSquare(float64(runs[k].Configuration.ScaleOut)) {
				runs[k].Outcome = model.Failed
			}
		}
		c.publish(fmt.Sprint("org", i), runs)
	}
	study, search := ladderStudy(), ladderStudy()
	search.MinEfficiency, search.TargetSeconds = 0, 1000
	for _, s := range []*karasuv1.SearchSettings{study, search} {
		s.ScaleOuts = s.ScaleOuts[1:]
		state, tried := c.open(t).follow(t, s, 10, secondsOn(scalesTo20).run)
		notes := strings.Join(state.GetNext().GetFailureNotes(), "; ")
		if !slices.Equal(slices.Compact(slices.Sorted(slices.Values(tried))), []string{"16xc5.4xlarge", "4xc5.4xlarge"}) || !strings.Contains(notes, "square") {
			t.Errorf("the search tries %v, with the notes %q", tried, notes)
		}
	}
}

func TestASearchBelievesAStatedLackOfMemory(t *testing.T) {
	f, s := newSlowFixture(t), smoothSearch(0)
	succeeded(f.Start(t.Context(), s))
	killed := report("new", "m5.8xlarge", 6, 60, failed)
	killed.LackedMemory = true
	next := succeeded(f.Report(t.Context(), killed)).GetNext()
	notes := strings.Join(next.GetFailureNotes(), "; ")
	if next.GetPrediction().GetConfiguration().GetScaleOut() <= 6 || !strings.Contains(notes, "ran out of memory on 6xm5.8xlarge") {
		t.Errorf("%s is next, with the notes %q", nameOf(next.GetPrediction()), notes)
	}
}

func TestGoodNewsFromFewPeersNeverLowersAStudysFirstAnswer(t *testing.T) {
	for _, efficiency := range []float64{0.5, 0.7, 0.85} {
		s := ladderStudy()
		s.MinEfficiency = efficiency
		alone := newFixture(t).recommend(t, s).GetScaling().GetChosenNodes()
		for _, measured := range [][]int{{1, 2}, {1, 2, 4, 8, 16}} {
			c := newCommunity()
			for peer := range 3 {
				c.publish(fmt.Sprint("org", peer), amdahlRuns(labelled("mpi", "gromacs", "theirs", 0), "c5.4xlarge", serialShare(0.009).seconds, measured...))
				if joined := c.open(t).recommend(t, s).GetScaling().GetChosenNodes(); joined < alone {
					t.Errorf("%g: %d nodes alone, and %d with %d peers that were efficient on %v", efficiency, alone, joined, peer+1, measured)
				}
			}
		}
	}
}

func TestAStudyFindsTheLargestEfficientSizeThatWorks(t *testing.T) {
	for name, works := range map[string]func(nodes float64) bool{
		"squares":            isSquare,
		"powers of two":      func(nodes float64) bool { return math.Mod(256, nodes) == 0 },
		"those from 4 nodes": func(nodes float64) bool { return nodes >= 4 && math.Mod(256, nodes) == 0 },
		"10 to 16 nodes":     func(nodes float64) bool { return nodes >= 10 && nodes <= 16 },
	} {
		state, tried := newSlowFixture(t).follow(t, ladderStudy(), 10, secondsOn(func(nodes float64) float64 {
			if !works(nodes) {
				return 0
			}
			return scalesTo20(nodes)
		}).run)
		if got := state.GetScaling().GetChosenNodes(); got != 16 {
			t.Errorf("%s: %v end on %d nodes, want 16: %s", name, tried, got, state.GetNext().GetAdvice())
		}
	}
}

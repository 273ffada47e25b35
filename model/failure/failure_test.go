package failure_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/failure"
)

var mpi = failure.Job{HasRanks: true, MemoryShare: 0.3}

// on returns a size with one rank and some GiB on each node.
func on(ranks int, gib float64) failure.Size {
	return failure.Size{
		Configuration: model.Configuration{MachineType: "rank", ScaleOut: ranks},
		Resources:     model.Resources{VCPUs: 1, MemoryGiB: gib},
	}
}

// runsOn returns a run on each number of ranks. A negative number has failed.
func runsOn(ranks ...int) (runs []failure.Run) {
	for _, n := range ranks {
		runs = append(runs, failure.Run{Size: on(max(n, -n), 4), Failed: n < 0})
	}
	return runs
}

func peersWith(owners, jobs int, ranks ...int) (peers []failure.Peer) {
	s := &model.Summary{Topic: model.Topic{Infrastructure: "hpc", Framework: "mpi", Algorithm: "bt"}, Pseudonym: strings.Repeat("a", 32)}
	for _, r := range runsOn(ranks...) {
		p := model.Point{Configuration: r.Configuration, Resources: r.Resources, OK: 1}
		if r.Failed {
			p.OK, p.Failed = 0, 1
		}
		s.Points = append(s.Points, p)
	}
	if err := s.Validate(); err != nil {
		panic(err)
	}
	for i := range jobs {
		peers = append(peers, failure.Peer{Owner: fmt.Sprint(i % owners), Summary: s})
	}
	return peers
}

func TestTheLikeliestCauseIsNamed(t *testing.T) {
	for want, ranks := range map[string][]int{
		"the job fails on 12 and 24 ranks; it may need a power of two":                 {8, -12, 16, -24, 32},
		"the job fails on 8, 12 and 32 ranks; it may need a square number":             {4, -8, 9, -12, 16, -32},
		"the job fails on 4, 8 and 16 ranks; it may need a multiple of three":          {-4, 6, -8, 12, -16, 24},
		"the job fails on 32 and 64 ranks; it may be unable to use that many":          {4, 8, -32, -64},
		"the job fails on 1xrank and 4xrank; it may need more memory or a larger size": {-1, -4, 16, 32},
		"": {4, 6, -8, 12, 16},
	} {
		if got := strings.Join(failure.Fit(mpi, runsOn(ranks...), nil).Explain(), ". "); got != want {
			t.Errorf("%v: %q, want %q", ranks, got, want)
		}
	}
}

func TestRejectedRanksAreNotTakenForALackOfMemory(t *testing.T) {
	m := failure.Fit(mpi, runsOn(256, -120, 128, -240), nil)
	if half, again := m.Risk(on(64, 4)), m.Risk(on(120, 16)); half.Total > 0.25 || again.Total < 0.8 {
		t.Errorf("64 ranks: %+v; 120 ranks with more memory: %+v", half, again)
	}
}

func TestAStatedCauseOutweighsAGuess(t *testing.T) {
	runs := runsOn(16, 32, -12)
	guessed := failure.Fit(mpi, runs, nil)
	runs[2].LackedMemory = true
	stated := failure.Fit(mpi, runs, nil)
	if guessed.Risk(on(8, 4)).Total > 0.5 || stated.Risk(on(8, 4)).Total < 0.8 || stated.Risk(on(12, 16)).Total > 0.2 {
		t.Errorf("8 ranks: %+v, and %+v once the cause is stated", guessed.Risk(on(8, 4)), stated.Risk(on(8, 4)))
	}
	if want := []string{"the job ran out of memory on 12xrank"}; !slices.Equal(stated.Explain(), want) {
		t.Error(stated.Explain())
	}
}

func TestPeersSetABoundedPrior(t *testing.T) {
	squares := []int{4, -8, 9, -12, 16, -32}
	rejected := func(peers []failure.Peer, own ...int) float64 {
		return failure.Fit(mpi, runsOn(own...), peers).Risk(on(24, 4)).Rejected
	}
	one, crowd := rejected(peersWith(1, 1, squares...)), peersWith(1000, 1000, squares...)
	if one < 0.7 || rejected(crowd) < one || rejected(crowd) > 0.92 {
		t.Errorf("one peer gives %.2f, and a thousand %.2f", one, rejected(crowd))
	}
	if flood := rejected(peersWith(1, 20, squares...)); math.Abs(flood-one) > 1e-9 {
		t.Errorf("twenty jobs of one owner give %.3f, and one job %.3f", flood, one)
	}
	if refuted := rejected(crowd, 6); refuted > 0.2 {
		t.Errorf("the job has completed on 6 ranks, but the risk is %.2f", refuted)
	}
	if broken := rejected(peersWith(5, 5, -8, -12, -24)); broken != rejected(nil) {
		t.Errorf("jobs that never completed change the risk to %.2f", broken)
	}
}

func TestASearchThatWorksFindsItsOwnMinimum(t *testing.T) {
	for name, c := range map[string]struct {
		isSearched, knowsInputs, followsPeers bool
		own                                   []int
	}{
		"a first trial":  {true, false, true, nil},
		"after failures": {true, false, true, []int{-1}},
		"after a run":    {true, false, false, []int{64}},
		"equal inputs":   {true, true, true, []int{64}},
		"advice":         {false, false, true, []int{64}},
	} {
		job, peers := mpi, peersWith(3, 3, -4, -16, 32, 64, -256)
		if job.IsSearched = c.isSearched; c.knowsInputs {
			job.InputBytes, peers[0].Summary.InputSizeLog2 = 1<<30, 30
		}
		joined, alone := failure.Fit(job, runsOn(c.own...), peers), failure.Fit(job, runsOn(c.own...), nil)
		if added := joined.Risk(on(16, 4)).TooSmall - alone.Risk(on(16, 4)).TooSmall; (added > 0.1) != c.followsPeers {
			t.Errorf("%s: peers add %.2f to the risk of a small size", name, added)
		}
		if risk := joined.Risk(on(256, 4)).TooLarge; risk < 0.5 {
			t.Errorf("%s: the peers' maximum has a risk of only %.2f", name, risk)
		}
	}
}

func TestAnyRunsGiveProbabilitiesWhateverTheirOrder(t *testing.T) {
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 0))
		draw := func() failure.Size { return on(1+random.IntN(2000), math.Exp2(float64(random.IntN(12)-3))) }
		job, share := failure.Job{HasRanks: seed%2 == 0, MemoryShare: float64(seed%3) / 2}, random.Float64()
		var runs []failure.Run
		for range 1 << random.IntN(12) {
			runs = append(runs, failure.Run{Size: draw(), Failed: random.Float64() < share, LackedMemory: seed%5 == 0})
		}
		asked := draw()
		risk := failure.Fit(job, runs, nil).Risk(asked)
		slices.Reverse(runs)
		isProbability := risk.Total > 0 && risk.Total < 1 && risk.Total+1e-9 >= max(risk.TooSmall, risk.TooLarge, risk.Rejected, risk.Chance)
		if reversed := failure.Fit(job, runs, nil).Risk(asked); !isProbability || risk != reversed {
			t.Errorf("seed %d, %d runs: %+v, and reversed %+v", seed, len(runs), risk, reversed)
		}
	}
}

func BenchmarkFitAmongPeers(b *testing.B) {
	runs, peers := runsOn(-2, 16, -24, 32, -256), peersWith(100, 100, -1, 4, 8, -12, 16, -128)
	for b.Loop() {
		failure.Fit(mpi, runs, peers)
	}
}

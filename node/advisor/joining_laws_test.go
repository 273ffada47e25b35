package advisor_test

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/wire"
)

func withoutArguments(runs []model.Run) []model.Run {
	for i := range runs {
		runs[i].Workload.Arguments = nil
	}
	return runs
}

func TestRepeatingARunNeverDiscardsEvidence(t *testing.T) {
	weights := sharedModels{shared(t, "globex", grepRuns("theirs", 10, 20, 40))}
	for seed := range uint64(6) {
		random := rand.New(rand.NewPCG(seed, 96))
		c := newCommunity()
		if seed%3 > 0 {
			c.publish("initech", grepRuns("theirs", 20))
		}
		f := c.open(t)
		if seed%3 < 2 {
			f.RuntimeModels = weights
		}
		runs := grepRuns("mine", 12+25*random.Float64())
		run := runs[random.IntN(len(runs))]
		ask := &karasuv1.PredictRequest{Target: &karasuv1.PredictionTarget{Job: "mine"}, MachineType: run.Configuration.MachineType, Nodes: uint32(3 + 4*random.IntN(3))}
		var first *karasuv1.PredictResponse
		for day := range 7 {
			run.Start = worldDay(day)
			f.add(t, []model.Run{run})
			got := succeeded(f.Predict(t.Context(), ask))
			first = cmp.Or(first, got)
			sources := len(got.GetBasis().GetSources())
			moved := math.Log(got.GetPrediction().GetRuntimeSeconds() / first.GetPrediction().GetRuntimeSeconds())
			if sources < 2 || sources != len(first.GetBasis().GetSources()) || math.Abs(moved) > 0.03 {
				t.Fatalf("seed %d: run %d moves the forecast by %.3f, and its basis from %q to %q", seed, day+1, moved, first.GetBasis().GetSummary(), got.GetBasis().GetSummary())
			}
		}
	}
}

func TestALabelAloneNeverMakesADeadlineCertain(t *testing.T) {
	theirs := withoutArguments(grepRuns("theirs", 10, 20, 40))
	weights := sharedModels{shared(t, "globex", theirs)}
	for seed := range uint64(12) {
		random := rand.New(rand.NewPCG(seed, 97))
		c := newCommunity()
		c.absolute = seed%2 == 0
		for i := range random.IntN(5) {
			c.publish(fmt.Sprint("org", i), theirs)
		}
		f := c.open(t)
		f.RuntimeModels = weights
		input, deadline := 10e9+30e9*random.Float64(), 300*math.Exp(6*random.Float64())
		s := newJob("grep", input, deadline)
		s.MachineTypes = []string{"m4.xlarge"}

		started := succeeded(f.Start(t.Context(), s)).GetNext().GetPrediction()
		var chances []float64
		for _, p := range append(f.recommend(t, s).GetPredictions(), started) {
			chances = append(chances, p.GetProbabilityOfMeetingTarget())
		}
		target := grep(func(m *karasuv1.PredictionTarget) { m.Arguments, m.InputBytes = nil, input })
		swept := succeeded(f.Sweep(t.Context(), &karasuv1.SweepRequest{Target: target, MachineTypes: s.GetMachineTypes(), DeadlineSeconds: deadline}))
		for _, p := range swept.GetPredictions() {
			chances = append(chances, p.GetProbabilityOfMeetingDeadline())
			if width := p.GetRuntimeHighSeconds() / p.GetRuntimeLowSeconds(); width < 9 {
				t.Fatalf("seed %d: an interval spans a factor of only %.1f", seed, width)
			}
		}
		if highest := slices.Max(chances); highest > 0.95 || highest == 0 {
			t.Errorf("seed %d: a deadline of %.0f s has a probability of up to %.3f", seed, deadline, highest)
		}
		if notes := strings.Join(swept.GetBasis().GetNotes(), "; "); !strings.Contains(notes, "more or less work") {
			t.Errorf("seed %d: the notes do not say why the answer is vague: %s", seed, notes)
		}
	}
}

func TestAForecastKeepsAPeersCliff(t *testing.T) {
	for organisations := 1; organisations <= 4; organisations++ {
		c := newCommunity()
		for i := range organisations {
			c.publish(fmt.Sprint("org", i), c.measure(i, 350, 1, "r5.xlarge", 4, 6, 8, 12, 16, 24))
		}
		f := c.open(t)
		f.add(t, c.measure("mine", 350, 1, "r5.xlarge", 12, 16, 24))
		for _, starved := range []model.Configuration{{MachineType: "r5.xlarge", ScaleOut: 8}, {MachineType: "m5.xlarge", ScaleOut: 16}} {
			ask := &karasuv1.PredictRequest{Target: &karasuv1.PredictionTarget{Job: "jobmine"}, MachineType: starved.MachineType, Nodes: uint32(starved.ScaleOut)}
			p, want := succeeded(f.Predict(t.Context(), ask)).GetPrediction(), hungrySeconds(starved, 350)
			if p.GetRuntimeHighSeconds() < want || p.GetRuntimeSeconds() < 0.6*want {
				t.Errorf("%d organisations: %s takes %.0f s, but the forecast is %v", organisations, starved, want, p)
			}
		}
	}
}

// studiedBy returns a node whose peers have measured a law on some sizes, with one gigabyte of input.
func studiedBy(t *testing.T, laws []serialShare, nodes ...int) fixture {
	t.Helper()
	c := newCommunity()
	for i, law := range laws {
		c.publish(fmt.Sprint("org", i), amdahlRuns(labelled("mpi", "gromacs", "theirs", 1e9), "c5.4xlarge", law.seconds, nodes...))
	}
	return c.open(t)
}

func TestPeersChangeNoTrialOfAStudy(t *testing.T) {
	for seed := range uint64(10) {
		random := rand.New(rand.NewPCG(seed, 98))
		draw := func() serialShare { return serialShare(0.4 * math.Exp(-6*random.Float64())) }
		own, disturbed := draw(), random.IntN(6)
		run := func(n int, c *karasuv1.Configuration) (float64, karasuv1.Outcome) {
			seconds, outcome := own.run(n, c)
			if n == disturbed {
				seconds *= 1.4
			}
			return seconds, outcome
		}
		_, alone := newFixture(t).follow(t, efficiencyGoal(0.7), 12, run)
		theirs := slices.Repeat([]serialShare{draw()}, 1+random.IntN(4))
		if _, joined := studiedBy(t, theirs, 1, 2, 4, 8, 16, 32).follow(t, efficiencyGoal(0.7), 12, run); !slices.Equal(alone, joined) {
			t.Errorf("seed %d: the trials are %v alone and %v with peers", seed, alone, joined)
		}
	}
}

func TestAStudysFirstAnswerStaysWithinWhatPeersMeasured(t *testing.T) {
	const good, poor = serialShare(0.001), serialShare(0.3)
	for name, c := range map[string]struct {
		peers      []serialShare
		inputBytes float64
		want       uint32
	}{
		"one peer":            {[]serialShare{good}, 1e9, 2},
		"three that agree":    {[]serialShare{good, good, good}, 1e9, 16},
		"a far larger input":  {[]serialShare{good, good, good}, 50e9, 16},
		"a smaller input":     {[]serialShare{good, good, good}, 0.2e9, 4},
		"peers that disagree": {[]serialShare{good, good, good, poor, poor}, 1e9, 2},
	} {
		goal := efficiencyGoal(0.7)
		goal.Workload.InputBytes = c.inputBytes
		if got := studiedBy(t, c.peers, 1, 2, 4, 8, 16).recommend(t, goal).GetScaling().GetChosenNodes(); got != c.want {
			t.Errorf("%s: the answer is %d nodes, want %d", name, got, c.want)
		}
	}
}

func TestASearchChecksPeersThatAgreeWrongly(t *testing.T) {
	c := newCommunity()
	for i := range 12 {
		c.publish(fmt.Sprint("org", i), c.measure(i, 350, 1, "r5.xlarge", 2, 4, 6, 8, 12, 16, 24))
	}
	s := newJob("kmeans", communityInput, 0)
	s.MachineTypes, s.ScaleOuts = []string{"r5.xlarge"}, worldNodes
	state, tried := c.open(t).follow(t, s, 10, func(_ int, c *karasuv1.Configuration) (float64, karasuv1.Outcome) {
		return 120 + 14400/float64(max(c.GetScaleOut(), 12)), ok
	})
	if got := state.GetIncumbent().GetConfiguration().GetScaleOut(); got != 2 {
		t.Errorf("a job that is no slower below its peers' cliff ends on %d nodes after %v, want 2", got, tried)
	}
}

func TestAnMPITrialHasAtMostFourTimesTheVCPUs(t *testing.T) {
	f := newFixture(t)
	s := &karasuv1.SearchSettings{
		Workload: wire.FromWorkload(labelled("mpi", "solver", "job", 0)), Objective: "runtime",
		MachineTypes: []string{"c5.large", "c5.2xlarge", "c5.24xlarge"}, ScaleOuts: []uint32{1, 2, 4},
	}
	largest := 2.0
	f.follow(t, s, 5, func(_ int, c *karasuv1.Configuration) (float64, karasuv1.Outcome) {
		vcpus := float64(c.GetScaleOut()) * succeeded(f.Catalog.Lookup("aws-ec2", c.GetMachineType())).VCPUs
		if vcpus > 4*largest {
			t.Errorf("a trial has %g vCPUs after at most %g", vcpus, largest)
		}
		largest = max(largest, vcpus)
		return scalesWell(vcpus), ok
	})
}

// countedReads counts the records that are read.
type countedReads struct {
	peers
	reads *int
}

func (c countedReads) Get(id commons.ID) (*commons.Record, error) {
	*c.reads++
	return c.peers.Get(id)
}

func TestAnAnswerReadsFewRecordsOfOtherPrograms(t *testing.T) {
	c := newCommunity()
	c.publish("globex", c.measure(0, 350, 1, "r5.xlarge", 8, 12, 16))
	for i := range 4000 {
		other := *c.records[0]
		other.ID, other.Topic.Algorithm = commons.ID{byte(i), byte(i >> 8)}, "sort"
		c.records = append(c.records, &other)
	}
	reads := 0
	f := newFixture(t, func(o *advisor.Options) { o.Commons = countedReads{c.records, &reads} })
	if r := f.recommend(t, newJob("kmeans", communityInput, 0)); r.GetSources().GetJobs() != 1 || reads > 1100 {
		t.Errorf("an answer from %d jobs has read %d records", r.GetSources().GetJobs(), reads)
	}
}

func TestACollapsedJobKeepsItsBestRunInView(t *testing.T) {
	f, goal := newFixture(t), efficiencyGoal(0.7)
	measured := map[float64]float64{1: 600, 2: 3000, 4: 4500, 8: 5400}
	runs := amdahlRuns(labelled("mpi", "gromacs", "md", 0), "c5.4xlarge", func(nodes float64) float64 { return measured[nodes] }, 1, 2, 4, 8)
	f.add(t, runs)
	if next := f.recommend(t, goal).GetNext(); !next.GetRepeat() || nameOf(next.GetPrediction()) != "1xc5.4xlarge" {
		t.Errorf("the answer does not ask for a repeat on one node: %v", next)
	}
	runs[0].RuntimeSeconds = 610
	f.add(t, runs[:1])
	if r := f.recommend(t, goal); r.GetScaling().GetChosenNodes() != 1 || r.GetNext().GetRepeat() {
		t.Errorf("after the repeat, the answer is %d nodes: %v", r.GetScaling().GetChosenNodes(), r.GetNext())
	}
}

func TestNoDeadlineIsCertainBeyondWhatAJobHasShown(t *testing.T) {
	for seed := range uint64(12) {
		random := rand.New(rand.NewPCG(seed, 99))
		c := newCommunity()
		for i := range random.IntN(5) { // their cliff is far below the job's
			c.publish(fmt.Sprint("org", i), c.measure(i, 50, 1, "r5.xlarge", 2, 4, 8, 12, 16, 24))
		}
		f := c.open(t)
		runs := c.measure("mine", 350, 1, "r5.xlarge", []uint32{12, 16, 24}[:1+random.IntN(3)]...)
		isMPI := seed%3 == 0
		for i := range runs {
			if isMPI {
				runs[i].Workload.Framework = "mpi"
			}
		}
		f.add(t, runs)
		swept := succeeded(f.Sweep(t.Context(), &karasuv1.SweepRequest{
			Target: &karasuv1.PredictionTarget{Job: "jobmine"}, MachineTypes: []string{"r5.xlarge"}, Nodes: []uint32{8, 12, 20}, DeadlineSeconds: 4500 + 3000*random.Float64(),
		}))
		for _, p := range swept.GetPredictions() {
			isUnproven, limit := p.GetNodes() == 8, 0.9
			if hasNewRanks := isMPI && p.GetNodes() == 20; hasNewRanks {
				isUnproven, limit = true, 0.93
			}
			if chance := p.GetProbabilityOfMeetingDeadline(); isUnproven != (chance <= limit) {
				t.Errorf("seed %d: %d nodes meet the deadline with a probability of %.3f", seed, p.GetNodes(), chance)
			}
		}
	}
}

func TestAnAnswerSaysWhyItIsNotSureOfLessMemory(t *testing.T) {
	c := newCommunity()
	f := c.open(t)
	f.add(t, c.measure("mine", 350, 1, "r5.xlarge", 12, 16, 24))
	s := newJob("kmeans", communityInput, 5000)
	s.Workload.Job, s.MachineTypes, s.ScaleOuts = "jobmine", []string{"r5.xlarge"}, []uint32{8}
	if caveats := strings.Join(f.recommend(t, s).GetCaveats(), "; "); !strings.Contains(caveats, "memory cliff") {
		t.Errorf("the caveats are %q", caveats)
	}
	s.ScaleOuts, s.Confidence = []uint32{8, 12}, 0.95
	if first := nameOf(f.recommend(t, s).GetPredictions()[0]); first != "12xr5.xlarge" {
		t.Errorf("with a confidence of 95%%, the answer is %s", first)
	}
}

func TestAnotherAcceleratorHasAnUnknownSpeed(t *testing.T) {
	f := newFixture(t)
	f.add(t, amdahlRuns(labelled("pytorch", "vit", "train", 0), "g5.12xlarge", serialShare(0.02).seconds, 2, 4, 8))
	for machineType, isOther := range map[string]bool{"g5.48xlarge": false, "g4dn.12xlarge": true, "p4d.24xlarge": true} {
		p := succeeded(f.Predict(t.Context(), &karasuv1.PredictRequest{Target: &karasuv1.PredictionTarget{Job: "train"}, MachineType: machineType, Nodes: 4})).GetPrediction()
		if width := p.GetRuntimeHighSeconds() / p.GetRuntimeLowSeconds(); isOther != (width > 4) {
			t.Errorf("the interval on %s spans a factor of %.1f", machineType, width)
		}
	}
}

func TestFasterAcceleratorsPromiseNoSuperlinearSpeedUp(t *testing.T) {
	for _, slowdown := range []float64{1.5, 2.4, 4} {
		f, w, fast := newFixture(t), labelled("pytorch", "vit", "train", 0), serialShare(0.05).seconds
		f.add(t, amdahlRuns(w, "g5.xlarge", fast, 1, 4))
		f.add(t, amdahlRuns(w, "p3.2xlarge", fast, 1, 4))
		f.add(t, amdahlRuns(w, "g4dn.xlarge", func(nodes float64) float64 { return slowdown * fast(nodes) }, 1))
		p := succeeded(f.Predict(t.Context(), &karasuv1.PredictRequest{Target: &karasuv1.PredictionTarget{Job: "train"}, MachineType: "g4dn.xlarge", Nodes: 4})).GetPrediction()
		if speedUp := slowdown * fast(1) / p.GetRuntimeSeconds(); speedUp > 4 {
			t.Errorf("four GPUs that are %g times slower than the others get a speed-up of %.1f", slowdown, speedUp)
		}
	}
}

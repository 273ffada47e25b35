package advisor_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func newJob(algorithm string, inputBytes, target float64) *karasuv1.SearchSettings {
	return &karasuv1.SearchSettings{
		TargetSeconds: target,
		Workload:      &karasuv1.Workload{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: algorithm, Job: "new", InputBytes: inputBytes},
	}
}

func (f fixture) firstAnswer(t *testing.T, s *karasuv1.SearchSettings) (r *karasuv1.RecommendResponse, vcpus, memoryGiB float64) {
	t.Helper()
	r = succeeded(f.Recommend(t.Context(), s, nil))
	c := r.GetPredictions()[0].GetConfiguration()
	m, nodes := succeeded(f.Catalog.Lookup("aws-ec2", c.GetMachineType())), float64(c.GetScaleOut())
	return r, nodes * m.VCPUs, nodes * m.MemoryGiB
}

// cachingPeer publishes a K-Means job of 16 GiB that takes four times as long below 128 GiB of memory.
// Like the default policy, it publishes no runtime in seconds.
func cachingPeer(t *testing.T) fixture {
	t.Helper()
	var runs []model.Run
	for _, nodes := range []int{2, 4, 6, 8, 12, 16, 32} {
		seconds := 200 + 4000/float64(nodes)
		if nodes < 8 {
			seconds *= 4
		}
		runs = append(runs, model.Run{
			Workload:      model.Workload{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "kmeans", Job: "theirs", InputBytes: 16 << 30},
			Configuration: model.Configuration{MachineType: "m5.xlarge", ScaleOut: nodes}, RuntimeSeconds: seconds, Outcome: model.OK,
		})
	}
	return newFixture(t, func(o *advisor.Options) { o.Commons = sharedRelativeBy("globex", runs) })
}

func TestFirstAnswerGrowsWithTheInput(t *testing.T) {
	f, previous := newFixture(t), 0.0
	for _, input := range []float64{1e6, 20e9, 200e9, 20e12} {
		r, vcpus, _ := f.firstAnswer(t, newJob("sql", input, 0))
		if !r.GetNoEvidence() || vcpus <= previous {
			t.Errorf("%g bytes get %g vCPUs, and less input got %g; no evidence: %t", input, vcpus, previous, r.GetNoEvidence())
		}
		previous = vcpus
	}
}

func TestATargetOfSecondsSuggestsASmallJob(t *testing.T) {
	f := newFixture(t)
	vcpusFor := func(inputBytes, target float64) float64 {
		_, vcpus, _ := f.firstAnswer(t, newJob("sort", inputBytes, target))
		return vcpus
	}
	if short, long := vcpusFor(0, 10), vcpusFor(0, 3600); short >= long {
		t.Errorf("a job of 10 seconds gets %g vCPUs, and one of an hour %g", short, long)
	}
	if short, long := vcpusFor(200e9, 10), vcpusFor(200e9, 3600); short != long {
		t.Errorf("with a known input, 10 seconds get %g vCPUs, and an hour %g", short, long)
	}
}

func TestAPeersCliffMovesWithTheInput(t *testing.T) {
	f := cachingPeer(t)
	for _, factor := range []float64{0.5, 1, 4, 16} {
		s := newJob("kmeans", factor*(16<<30), 0)
		s.MachineTypes, s.ScaleOuts = []string{"m5.xlarge"}, []uint32{2, 3, 4, 6, 8, 12, 16, 24, 32, 48, 64, 96, 128, 192, 256, 384}
		r, _, memory := f.firstAnswer(t, s)
		if needed := factor * 128; memory < needed || memory > 2*needed {
			t.Errorf("%g times the input gets %g GiB, but needs %g", factor, memory, needed)
		}
		if r.GetNoEvidence() || !strings.Contains(r.GetPeers().GetText(), "1 kmeans job of globex") {
			t.Errorf("%g times the input: no evidence %t, peers %v", factor, r.GetNoEvidence(), r.GetPeers())
		}
	}
}

func TestOneOwnRunDoesNotHideAPeersCliff(t *testing.T) {
	f := cachingPeer(t)
	f.add(t, []model.Run{{
		Workload:      model.Workload{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "kmeans", Job: "other", InputBytes: 40 << 30},
		Configuration: model.Configuration{MachineType: "m7i.2xlarge", ScaleOut: 16}, RuntimeSeconds: 270, Outcome: model.OK,
	}})
	r, _, memory := f.firstAnswer(t, newJob("kmeans", 32<<30, 0))
	if memory < 256 || !r.GetLevelKnown() || !strings.Contains(r.GetPeers().GetText(), "1 kmeans job of globex") {
		t.Errorf("%g GiB for a job that needs 256. %s. %v", memory, r.GetBasis(), r.GetPeers())
	}
}

func TestUnrelatedJobsChangeNoFirstAnswer(t *testing.T) {
	alone, joined := newFixture(t), cachingPeer(t)
	for _, target := range []float64{0, 900} {
		s := newJob("sort", 50e9, target)
		s.MachineTypes, s.ScaleOuts = []string{"c5.xlarge", "m5.xlarge", "r5.xlarge"}, []uint32{2, 4, 8, 16, 32, 64}
		want, _, _ := alone.firstAnswer(t, s)
		got, _, _ := joined.firstAnswer(t, s)
		if !slices.EqualFunc(got.GetPredictions(), want.GetPredictions(), func(a, b *karasuv1.Prediction) bool { return a.String() == b.String() }) {
			t.Errorf("target %g: %v with an unrelated peer, %v alone", target, got.GetPredictions(), want.GetPredictions())
		}
	}
}

func TestAnotherSpellingOfTheProgramIsPointedOut(t *testing.T) {
	f := cachingPeer(t)
	for algorithm, want := range map[string]bool{"kmeans-segments": true, "kmeans": false} {
		r, _, _ := f.firstAnswer(t, newJob(algorithm, 50e9, 0))
		if got := strings.Contains(strings.Join(r.GetCaveats(), "\n"), "labelled spark/kmeans"); got != want {
			t.Errorf("%s: %q", algorithm, r.GetCaveats())
		}
	}
}

func TestSearchStartsWithTheFirstAnswer(t *testing.T) {
	for _, target := range []float64{0, 900} {
		for name, f := range map[string]fixture{"alone": newFixture(t), "joined": cachingPeer(t)} {
			s := newJob("kmeans", 50e9, target)
			r, _, _ := f.firstAnswer(t, s)
			if next := succeeded(f.Start(t.Context(), s)).GetNext().GetPrediction(); next.String() != r.GetPredictions()[0].String() {
				t.Errorf("%s, target %g: the search suggests %v, and recommend %v", name, target, next, r.GetPredictions()[0])
			}
			unchecked := slices.ContainsFunc(r.GetCaveats(), func(c string) bool { return strings.Contains(c, "target cannot be checked") })
			if unchecked != (target > 0) || r.GetPredictions()[0].ProbabilityOfMeetingTarget != nil {
				t.Errorf("%s, target %g: caveats %q, first %v", name, target, r.GetCaveats(), r.GetPredictions()[0])
			}
		}
	}
}

// With a peer's runtime model, all three commands state one runtime and choose one configuration,
// also under another label of the same machines.
func TestANewJobHasOneForecast(t *testing.T) {
	f, peer := newFixture(t), shared(t, "acme", grepRuns("x", 10, 20, 40))
	peer.Topic.Infrastructure = "aws-emr"
	f.RuntimeModels = sharedModels{peer}
	target := grep(nil)
	deadline := 1.2 * grepSeconds(4, 30, 100, 6)
	s := &karasuv1.SearchSettings{TargetSeconds: deadline, Workload: &karasuv1.Workload{
		Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "grep", Job: "mine", InputBytes: target.GetInputBytes(), Arguments: target.GetArguments(),
	}}
	sweep := succeeded(f.Sweep(t.Context(), &karasuv1.SweepRequest{
		Target: target, MachineTypes: []string{"m4.large", "m4.xlarge", "m4.2xlarge"}, DeadlineSeconds: deadline, Confidence: .8,
	}))
	if !strings.Contains(strings.Join(sweep.GetBasis().GetNotes(), "\n"), "measured on aws-emr") {
		t.Errorf("the notes %q do not name the model's origin", sweep.GetBasis().GetNotes())
	}
	s.MachineTypes = []string{"m4.large", "m4.xlarge", "m4.2xlarge"}
	want := sweep.GetAnswer().GetChoice()
	for command, got := range map[string]*karasuv1.Prediction{
		"recommend": succeeded(f.Recommend(t.Context(), s, nil)).GetPredictions()[0],
		"search":    succeeded(f.Start(t.Context(), s)).GetNext().GetPrediction(),
	} {
		sameSize := got.GetConfiguration().GetMachineType() == want.GetMachineType() && got.GetConfiguration().GetScaleOut() == want.GetNodes()
		if !sameSize || got.GetRuntimeHighSeconds() != want.GetRuntimeHighSeconds() || got.GetProbabilityOfMeetingTarget() != want.GetProbabilityOfMeetingDeadline() {
			t.Errorf("%s answers %v, and predict sweep %v", command, got, want)
		}
	}
}

func TestFirstAnswerStatesItsLimits(t *testing.T) {
	withModel := newFixture(t)
	withModel.RuntimeModels = sharedModels{shared(t, "acme", grepRuns("x", 10, 20, 40))}
	for _, c := range []struct {
		f         fixture
		algorithm string
		input     float64
		want      string
	}{
		{cachingPeer(t), "kmeans", 2e12, "pass --nodes"},
		{cachingPeer(t), "kmeans", 500e12, "30,000 times less input"},
		{withModel, "grep", 1e12, "extrapolat"},
	} {
		s := newJob(c.algorithm, c.input, 0)
		s.Workload.Arguments = grep(nil).GetArguments()
		if r, _, _ := c.f.firstAnswer(t, s); !strings.Contains(strings.Join(r.GetCaveats(), "\n"), c.want) {
			t.Errorf("%s of %g bytes: the caveats %q lack %q", c.algorithm, c.input, r.GetCaveats(), c.want)
		}
	}
}

func TestAnImpossibleTargetGetsTheFastestSize(t *testing.T) {
	f := newFixture(t)
	f.RuntimeModels = sharedModels{shared(t, "acme", grepRuns("x", 10, 20, 40))}
	s := newJob("grep", 30e9, 1)
	s.Workload.Arguments = grep(nil).GetArguments()
	r, _, _ := f.firstAnswer(t, s)
	if !slices.IsSortedFunc(r.GetPredictions(), func(a, b *karasuv1.Prediction) int { return cmp.Compare(a.GetRuntimeSeconds(), b.GetRuntimeSeconds()) }) {
		t.Errorf("a faster size follows the first: %v", r.GetPredictions())
	}
}

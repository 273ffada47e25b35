package advisor_test

import (
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// pagerank is a run with 100 GB of input.
func pagerank(job, machineType string, nodes int, outcome model.Outcome, seconds float64) model.Run {
	return model.Run{
		Workload:      model.Workload{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "pagerank", Job: job, InputBytes: 100e9},
		Configuration: model.Configuration{MachineType: machineType, ScaleOut: nodes}, RuntimeSeconds: seconds, Outcome: outcome,
	}
}

func (f fixture) totals(c *karasuv1.Configuration) (vcpus, memoryGiB float64) {
	m, nodes := succeeded(f.Catalog.Lookup("aws-ec2", c.GetMachineType())), float64(c.GetScaleOut())
	return nodes * m.VCPUs, nodes * m.MemoryGiB
}

func TestAFailedFirstRunGetsTwiceTheMemory(t *testing.T) {
	f := newFixture(t)
	f.add(t, []model.Run{pagerank("new", "m7i.2xlarge", 8, model.Failed, 500)})
	r, _, memory := f.firstAnswer(t, newJob("pagerank", 0, 0))
	if memory < 512 || r.GetLevelKnown() {
		t.Errorf("%g GiB after a failure on 256. Level known: %t", memory, r.GetLevelKnown())
	}
	caveats := strings.Join(r.GetCaveats(), "\n")
	if !strings.Contains(caveats, "failed on 8xm7i.2xlarge") || strings.Contains(caveats, "input size is unknown") {
		t.Errorf("the caveats should name the failure, whose input size is known: %s", caveats)
	}
	next := succeeded(f.Start(t.Context(), newJob("pagerank", 100e9, 0))).GetNext()
	if _, memory := f.totals(next.GetPrediction().GetConfiguration()); memory < 512 || next.GetLevelKnown() {
		t.Errorf("the search suggests %g GiB after a failure on 256. Level known: %t", memory, next.GetLevelKnown())
	}
}

func TestAFirstRunThatTimedOutGetsTwiceTheVCPUs(t *testing.T) {
	f := newFixture(t)
	f.add(t, []model.Run{pagerank("new", "m7i.2xlarge", 8, model.Timeout, 3600)})
	if _, vcpus, memory := f.firstAnswer(t, newJob("pagerank", 100e9, 0)); vcpus < 128 || memory < 256 {
		t.Errorf("%g vCPUs and %g GiB after a timeout on 64 and 256", vcpus, memory)
	}
}

func TestAFailureOnTheLargestCandidateDoesNotEndASearch(t *testing.T) {
	f, s := newFixture(t), newJob("pagerank", 100e9, 0)
	s.MachineTypes, s.ScaleOuts = []string{"m5.xlarge"}, []uint32{2, 4, 8, 16}
	f.add(t, []model.Run{pagerank("new", "m5.xlarge", 16, model.Failed, 20)})
	if next := succeeded(f.Start(t.Context(), s)).GetNext(); next.GetPrediction().GetConfiguration().GetScaleOut() != 8 {
		t.Errorf("the search suggests %v, but 8 nodes have the most memory of the rest", next)
	}
}

func TestASearchDoesNotLeapToWherePeersFailed(t *testing.T) {
	theirs := []model.Run{
		pagerank("theirs", "m5.xlarge", 8, model.Failed, 0), pagerank("theirs", "m5.xlarge", 16, model.Failed, 700),
		pagerank("theirs", "m5.xlarge", 32, model.OK, 1500), pagerank("theirs", "r5.xlarge", 16, model.OK, 1900),
		pagerank("theirs", "r5.xlarge", 24, model.OK, 1600), pagerank("theirs", "r5.2xlarge", 16, model.OK, 1350),
	}
	f := newFixture(t, func(o *advisor.Options) { o.Commons = sharedRelativeBy("globex", theirs) })
	f.add(t, []model.Run{pagerank("new", "m7i.2xlarge", 12, model.OK, 900)})
	next := succeeded(f.Start(t.Context(), newJob("pagerank", 100e9, 1800))).GetNext().GetPrediction().GetConfiguration()
	if _, memory := f.totals(next); memory < 384/2/1.1 {
		t.Errorf("%v has %g GiB; the job has run on 384, and a peer's failed on 256", next, memory)
	}
}

func TestTheAnswerWithoutOtherJobsIsKeptWithoutPeers(t *testing.T) {
	f := newFixture(t)
	for _, nodes := range []int{4, 8, 16, 32} {
		seconds := 300 + 20000/float64(nodes)
		f.add(t, []model.Run{pagerank("other", "m5.xlarge", nodes, model.OK, 2*seconds), pagerank("new", "m5.xlarge", nodes, model.OK, seconds)})
	}
	if r, _, _ := f.firstAnswer(t, newJob("pagerank", 100e9, 1800)); r.GetWithoutOthers() == nil {
		t.Errorf("no answer without the other job: %s", r.GetBasis())
	}
}

func TestAdviceStaysAboveAProfilingRunThatDidNotComplete(t *testing.T) {
	for _, outcome := range []model.Outcome{model.Failed, model.Timeout} {
		f := newFixture(t)
		f.add(t, []model.Run{pagerank("new", "m7i.2xlarge", 10, outcome, 3600), pagerank("new", "m7i.2xlarge", 20, model.OK, 2900)})
		r, _, _ := f.firstAnswer(t, newJob("pagerank", 100e9, 0))
		for _, p := range r.GetPredictions() {
			vcpus, memory := f.totals(p.GetConfiguration())
			if memory <= 320 && (outcome == model.Failed || vcpus <= 80) {
				t.Errorf("%s on 80 vCPUs and 320 GiB, but %v is listed", outcome, p.GetConfiguration())
			}
		}
	}
}

func TestAFailureWithAnotherCauseLimitsNoAdvice(t *testing.T) {
	f := newFixture(t)
	f.add(t, []model.Run{pagerank("new", "m7i.2xlarge", 32, model.Failed, 45), pagerank("new", "m7i.2xlarge", 20, model.OK, 900)})
	if _, _, memory := f.firstAnswer(t, newJob("pagerank", 100e9, 0)); memory >= 640 {
		t.Errorf("%g GiB; the job has completed on 640, so its failure on 1024 should not keep it from shrinking", memory)
	}
}

func TestASearchStaysAboveTwoFailures(t *testing.T) {
	f := newFixture(t)
	f.add(t, []model.Run{
		pagerank("new", "c7i.2xlarge", 24, model.Failed, 600), pagerank("new", "r7i.4xlarge", 8, model.Failed, 180),
		pagerank("new", "r7i.4xlarge", 16, model.OK, 707),
	})
	next := succeeded(f.Start(t.Context(), newJob("pagerank", 100e9, 2400))).GetNext()
	vcpus, memory := f.totals(next.GetPrediction().GetConfiguration())
	if hasNoMore := memory <= 384 && memory/vcpus <= 2; hasNoMore || memory > 1024 {
		t.Errorf("%g GiB on %g vCPUs after failures on 384 with 192 and on 1024, of which the second may have been chance", memory, vcpus)
	}
	if notes := strings.Join(next.GetNotes(), "\n"); !strings.Contains(notes, "which has about as much memory or more") {
		t.Errorf("no warning of the failure: %s", notes)
	}
}

func TestRepeatedFailuresCastDoubtOnMemory(t *testing.T) {
	f := newFixture(t)
	f.add(t, []model.Run{
		pagerank("new", "m7i.2xlarge", 10, model.Failed, 45), pagerank("new", "r7i.2xlarge", 32, model.Failed, 45),
		pagerank("new", "m7i.2xlarge", 20, model.Failed, 45),
	})
	r, _, _ := f.firstAnswer(t, newJob("pagerank", 100e9, 0))
	caveats := strings.Join(r.GetCaveats(), "\n")
	if !strings.Contains(caveats, "32xr7i.2xlarge") || !strings.Contains(caveats, "probably not the cause") {
		t.Errorf("the caveats should name the largest failure and doubt the cause: %s", caveats)
	}
	for _, p := range r.GetPredictions() {
		if c := p.GetConfiguration(); c.GetMachineType() == "r7i.2xlarge" && c.GetScaleOut() == 32 {
			t.Errorf("%v has failed, but is listed", c)
		}
	}
}

func TestAnUnreachableBudgetGetsTheCheapestSize(t *testing.T) {
	f, s := cachingPeer(t), newJob("kmeans", 16<<30, 0)
	run := pagerank("new", "m7i.2xlarge", 10, model.OK, 1800)
	run.Workload.Algorithm, run.Workload.InputBytes = "kmeans", 16<<30
	f.add(t, []model.Run{run})
	s.BudgetUsd = 0.5
	r, _, _ := f.firstAnswer(t, s)
	for _, p := range r.GetPredictions() {
		if first := r.GetPredictions()[0]; p.GetCostUsd() < first.GetCostUsd() {
			t.Errorf("%v comes first, but %v is cheaper", first, p)
		}
	}
}

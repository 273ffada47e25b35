package advisor_test

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	reports "github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/wire"
)

// The tests in this file are examples of what real peers' measurements decide, and of what is said about them.

func amdahlRuns(w model.Workload, machineType string, seconds func(nodes float64) float64, nodes ...int) (runs []model.Run) {
	for _, n := range nodes {
		on := model.Configuration{MachineType: machineType, ScaleOut: n}
		runs = append(runs, model.Run{Workload: w, Configuration: on, Outcome: model.OK, RuntimeSeconds: seconds(float64(n))})
	}
	return runs
}

func labelled(framework, algorithm, job string, inputBytes float64) model.Workload {
	return model.Workload{Infrastructure: "aws-ec2", Framework: framework, Algorithm: algorithm, Job: job, InputBytes: inputBytes}
}

func scalesWell(nodes float64) float64 { return 100 + 8000/nodes }

func TestTwelveQueriesThatMeasuredEveryCandidateAreBelieved(t *testing.T) {
	vcpus := map[string]float64{"c5.large": 2, "c5.xlarge": 4, "c5.2xlarge": 8, "c5.4xlarge": 16, "c5.24xlarge": 96}
	c, types := newCommunity(), slices.Sorted(maps.Keys(vcpus))
	for i := range 12 {
		w, knee := labelled("spark", "sql", fmt.Sprint("query", i), 0), 14*math.Exp(0.8*c.random.NormFloat64())
		var runs []model.Run
		for _, machineType := range types {
			runs = append(runs, amdahlRuns(w, machineType, func(float64) float64 { return 300 * (1 + knee/vcpus[machineType]) }, 1)...)
		}
		c.publish(fmt.Sprint("org", i/4), runs)
	}
	s := newJob("sql", 0, 0)
	s.MachineTypes, s.ScaleOuts = types, []uint32{1}
	if got := nameOf(firstOf(c.open(t).recommend(t, s))); got != "1xc5.large" {
		t.Errorf("the answer is %s, although 1xc5.large was the cheapest for every peer", got)
	}
}

func TestAProgramThatDoesNotCacheStartsSmall(t *testing.T) {
	for _, w := range []model.Workload{labelled("mpi", "solver", "new", 0), labelled("slurm", "solver", "new", 0), labelled("intel-mpi", "gromacs", "new", 50e9)} {
		s := &karasuv1.SearchSettings{Workload: wire.FromWorkload(w), MachineTypes: communityTypes, ScaleOuts: []uint32{1, 2, 4, 8, 16, 32}}
		if got := nameOf(firstOf(newFixture(t).recommend(t, s))); got != "1xc5.xlarge" {
			t.Errorf("%s starts on %s", w.Topic(), got)
		}
	}
}

func TestAPeerWithLessInputAndNoCliffAddsNoMemory(t *testing.T) {
	types, c := []string{"c5.large", "m5.large", "r5.large", "c5.xlarge", "m5.xlarge", "r5.xlarge", "r5.2xlarge", "r5.4xlarge"}, newCommunity()
	var runs []model.Run
	for _, machineType := range types {
		runs = append(runs, amdahlRuns(labelled("spark", "kmeans", "small", 30e6), machineType, func(float64) float64 { return 60 }, 1)...)
	}
	c.publish("org", runs)
	s := newJob("kmeans", 500e6, 0)
	s.MachineTypes, s.ScaleOuts = types, []uint32{1}
	_, _, alone := newFixture(t).firstAnswer(t, s)
	if _, _, joined := c.open(t).firstAnswer(t, s); joined > alone {
		t.Errorf("the peer raises the memory from %g to %g GiB", alone, joined)
	}
}

func TestAWrongJobIsNotHiddenByItsOwnersRightOnes(t *testing.T) {
	c := newCommunity()
	for _, organisation := range []string{"a", "b", "c", "mixed"} {
		c.publish(organisation, amdahlRuns(labelled("spark", "kmeans", "good", 0), "m5.xlarge", scalesWell, 2, 4, 8, 16))
	}
	wrong := labelled("spark", "kmeans", "wrong", 0)
	c.publish("mixed", amdahlRuns(wrong, "m5.xlarge", func(nodes float64) float64 { return 500 + 80*nodes }, 2, 4, 8, 16))
	f, pseudonym := c.open(t), share.NewPseudonymizer([]byte("mixed")).Workload(wrong)
	p := succeeded(f.DescribeProgram(t.Context(), "spark", "kmeans"))
	for id, verdict := range p.WorkloadVerdicts {
		if disagrees := verdict == karasuv1.Verdict_VERDICT_DISAGREES; disagrees != (id.Pseudonym == pseudonym) {
			t.Errorf("%v has the verdict %v", id, verdict)
		}
	}
	if said := reports.PoolText(p.Pooled); !strings.Contains(said, "has little influence: "+reports.Short(pseudonym)+" of mixed.") {
		t.Errorf("the wrong workload is not named: %s", said)
	}
	if text := f.recommend(t, newJob("kmeans", 0, 0)).GetPeers().GetText(); !strings.Contains(text, "They agree with each other, except for 1 job") {
		t.Errorf("the answer says: %s", text)
	}
}

func TestEveryUnusedJobIsCountedAndExplained(t *testing.T) {
	c, job := newCommunity(), func(inputBytes float64) model.Workload { return labelled("spark", "kmeans", "job", inputBytes) }
	c.publish("alike", amdahlRuns(job(50e9), "m5.xlarge", scalesWell, 2, 4, 8, 16))
	c.publish("gpus", amdahlRuns(job(50e9), "g5.xlarge", scalesWell, 2, 4, 8, 16))
	c.publish("once", amdahlRuns(job(50e9), "m5.xlarge", scalesWell, 4))
	c.publish("tiny", amdahlRuns(job(1e6), "m5.xlarge", scalesWell, 2, 4, 8, 16))
	c.publish("unlike", amdahlRuns(job(50e9), "m5.xlarge", func(nodes float64) float64 { return 100 * nodes }, 2, 4, 8, 16))
	newer := succeeded(proto.Marshal(&karasuv1.SupportModel{Workload: strings.Repeat("a", 32), Family: "newer/1"}))
	c.records = append(c.records, &commons.Record{
		ID: commons.ID{1}, Author: "newer", Topic: job(0).Topic(), Kind: karasuv1.RecordKind_RECORD_KIND_SUPPORT_MODEL, Key: commons.ModelKey(strings.Repeat("a", 32)), Body: newer,
	})
	f, s := c.open(t), newJob("kmeans", 50e9, 0)
	s.MachineTypes = []string{"m5.xlarge"}
	sources := f.recommend(t, s).GetSources()
	counted := sources.GetJobs()
	for _, o := range sources.GetOmitted() {
		counted += o.GetJobs()
	}
	if int(counted) != len(c.records) {
		t.Errorf("a first answer accounts for %d of %d jobs: %v", counted, len(c.records), sources)
	}

	f.add(t, amdahlRuns(job(50e9), "m5.xlarge", scalesWell, 2, 4, 8))
	answer := succeeded(f.Predict(t.Context(), &karasuv1.PredictRequest{Target: &karasuv1.PredictionTarget{Job: "job"}, MachineType: "m5.xlarge", Nodes: 16}))
	notes := strings.Join(answer.GetBasis().GetNotes(), "\n")
	for _, reason := range []string{"ran on only one", "ran on machines with ", "had over a thousand times", "came in a form"} {
		if !strings.Contains(notes, "1 kmeans job that "+reason) {
			t.Errorf("no note says %q: %s", reason, notes)
		}
	}
	if !strings.Contains(notes, "no weight to 1 kmeans job whose runs do not predict this job's") {
		t.Errorf("no note explains the job that scales differently: %s", notes)
	}
}

// The asker's job scales like the one that the others outvote, so that one has weight although it disagrees.
func TestWeightsCarryTheVerdictsOfTheProgram(t *testing.T) {
	c, job := newCommunity(), labelled("spark", "kmeans", "job", 50e9)
	slowsDown := func(nodes float64) float64 { return 100 * nodes }
	for _, name := range []string{"north", "east", "south", "west", "central"} {
		c.publish(name, amdahlRuns(job, "m5.xlarge", scalesWell, 2, 4, 8, 16))
	}
	c.publish("unlike", amdahlRuns(job, "m5.xlarge", slowsDown, 2, 4, 8, 16, 32))
	f, s := c.open(t), newJob("kmeans", 50e9, 0)
	s.MachineTypes, s.ScaleOuts, s.Workload.Job = []string{"m5.xlarge"}, []uint32{2, 4, 8, 16, 32}, "job"
	seen := map[karasuv1.Verdict]bool{}
	for _, sizes := range [][]int{nil, {2, 4}} {
		if sizes != nil {
			f.add(t, amdahlRuns(job, "m5.xlarge", slowsDown, sizes...))
		}
		answer := f.recommend(t, s)
		if err := f.AddVerdicts(t.Context(), answer.GetWeights()); err != nil {
			t.Fatal(err)
		}
		verdicts := succeeded(f.DescribeProgram(t.Context(), "spark", "kmeans")).WorkloadVerdicts
		for _, w := range answer.GetWeights() {
			want := verdicts[advisor.WorkloadID{Organisation: w.GetOrganisationId(), Pseudonym: w.GetWorkload()}]
			if w.GetShare() >= reports.SmallShare && w.GetVerdict() != want {
				t.Errorf("with runs on %v: %v; want the verdict %v", sizes, w, want)
			}
			seen[w.GetVerdict()] = true
		}
		var text bytes.Buffer
		reports.EnsembleOfAnswer(answer).Print(&text)
		if explains := strings.Contains(text.String(), "A weight compares it only with this job's runs"); explains != (sizes != nil) {
			t.Errorf("with runs on %v:%s", sizes, &text)
		}
	}
	if !seen[karasuv1.Verdict_VERDICT_AGREES] || !seen[karasuv1.Verdict_VERDICT_DISAGREES] {
		t.Errorf("only these verdicts occur: %v", seen)
	}
}

func TestSeveralOrganisationsPermitALargerStepDown(t *testing.T) {
	for _, c := range []struct {
		organisations int
		inputBytes    float64
		want          string
	}{{2, 8e9, "16xc5.9xlarge"}, {3, 0, "8xc5.9xlarge"}, {3, 8e9, "1xc5.9xlarge"}} {
		peers, w := newCommunity(), labelled("spark", "kmeans", "segments", c.inputBytes)
		seconds := func(nodes float64) float64 { return 2000 + 8000/nodes }
		for i := range c.organisations {
			peers.publish(fmt.Sprint("org", i), amdahlRuns(w, "c5.9xlarge", seconds, 1, 2, 4, 8, 16, 32))
		}
		f, runs := peers.open(t), amdahlRuns(w, "c5.9xlarge", seconds, 32, 32, 32, 32, 32)
		for day := range runs {
			runs[day].Start = worldDay(day)
		}
		f.add(t, runs)
		s := &karasuv1.SearchSettings{Workload: wire.FromWorkload(w), TargetSeconds: 20000, MachineTypes: []string{"c5.9xlarge"}, ScaleOuts: []uint32{1, 2, 4, 8, 16, 32}}
		if got := nameOf(firstOf(f.recommend(t, s))); got != c.want {
			t.Errorf("%d organisations with an input of %g give %s, want %s", c.organisations, c.inputBytes, got, c.want)
		}
	}
}

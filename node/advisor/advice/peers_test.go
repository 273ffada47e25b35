package advice

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const peerInput = 1 << 36

var peerMachines = jobs.Machines(catalog.Builtin(), "aws-ec2")

// scenario is a job with five daily runs on 16 workers, and the jobs of its peers.
type scenario struct {
	on, algorithm string
	// busy is the share of the runtime that the job's one stage takes; 0 is a job without logs.
	busy  float64
	peers []search.Support
}

// curve returns a job's points around a size. factor multiplies the runtime at a share of that
// size, and 0 is a failure.
func curve(machineType string, size int, factor func(share float64) float64) (out []model.Point) {
	for _, share := range []float64{0.25, 0.5, 0.625, 0.75, 0.875, 1, 1.5, 2} {
		p := model.Point{Configuration: model.Configuration{MachineType: machineType, ScaleOut: int(share * float64(size))}, Resources: peerMachines(machineType).Resources, Failed: 3}
		if f := factor(share); f > 0 {
			p.OK, p.Failed, p.LogRuntime = 3, 0, math.Log(f*(0.05+0.95/share))
		}
		out = append(out, p)
	}
	return out
}

func times(f float64) func(float64) float64 { return func(float64) float64 { return f } }

// below changes the runtime under a share of the size.
func below(limit, f float64) func(float64) float64 {
	return func(share float64) float64 {
		if share < limit {
			return f
		}
		return 1
	}
}

func organisations(n int, input float64, curves ...[]model.Point) (out []search.Support) {
	for i := range n {
		out = append(out, search.Support{Author: fmt.Sprint("peer", i), Summary: model.Summary{ExactInputBytes: input, Points: slices.Concat(curves...)}})
	}
	return out
}

func (s scenario) job(tuned bool) *sizing.Assessment {
	var h history.History
	c := model.Configuration{MachineType: s.on, ScaleOut: 16}
	for day := range 5 {
		r := &history.Run{Run: model.Run{
			Workload:      model.Workload{Job: "mine", Infrastructure: "aws-ec2", Framework: "spark", Algorithm: s.algorithm, InputBytes: peerInput},
			Configuration: c, RuntimeSeconds: 600 + float64(day%2), Outcome: model.OK, Start: time.Date(2026, 1, 1+day, 0, 0, 0, 0, time.UTC),
		}}
		if cores := int(peerMachines(s.on).VCPUs); s.busy > 0 {
			work := 600 * s.busy * 16 * float64(cores)
			x := &model.Execution{
				Framework: "spark", Start: r.Start, End: r.Start.Add(600 * time.Second), Outcome: model.OK, Jobs: 1,
				Cluster: model.Cluster{Manager: "yarn", MaxExecutors: 16, ExecutorCores: cores, ExecutorMemory: model.MemoryRequest{HeapBytes: 7 << 30, OverheadBytes: 1 << 30}},
				Graph:   &model.StageGraph{Stages: []model.Stage{{Outcome: model.OK, Tasks: 6400, Finished: 6400, TaskSeconds: work, EndSeconds: 600 * s.busy}}},
			}
			x.Tasks.Seconds = work
			r.Log = sparklog.Examine(x)
		}
		h.Runs = append(h.Runs, r)
	}
	var goal facts.Goal
	if tuned {
		h.Baseline, goal.Stance = c, facts.Experimental
	}
	return sizing.Assess(sizing.Request{History: h, Goal: goal, Machines: peerMachines, Related: s.peers})
}

// advice returns what analyze prints.
func (s scenario) advice() string {
	j := s.job(false)
	a := j.Advise(j.Candidates())
	out := Analysis(j, a, history.Plain(j.History.Runs)).GetAdvice()
	return fmt.Sprint(a.Action, " ", a.Configuration, " | ", PeersInAdvice(j, a).GetText(), " | ", out.GetClusterChange().GetText(), report.ConfFlags(out.GetSettings()), " | ", out.GetWarnings())
}

// Whoever asks the engine, the job's own labels decide how a peer's curve moves with the input.
func TestTheEngineTakesTheStyleFromTheJobsLabels(t *testing.T) {
	peers := organisations(3, peerInput/4, curve("m5.xlarge", 8, below(1, 1.5)))
	h := scenario{on: "m5.xlarge", algorithm: "solver"}.job(true).History
	seconds := func(framework string, spellings sizing.Labels) float64 {
		for _, r := range h.Runs {
			r.Workload.Framework = framework
		}
		j := sizing.Assess(sizing.Request{History: h, Machines: peerMachines, Related: peers, Labels: spellings})
		return j.Option(model.Configuration{MachineType: "m5.xlarge", ScaleOut: 24}).Seconds
	}
	if spark, mpi, slurm := seconds("spark", nil), seconds("mpi", nil), seconds("slurm", labels.Rule{}); mpi == spark || slurm != mpi {
		t.Errorf("forecasts: %g s for spark, %g for mpi and %g for slurm; want only the last two to be equal", spark, mpi, slurm)
	}
}

func TestPeersChangeTheAdvice(t *testing.T) {
	m5, shape := curve("m5.xlarge", 16, times(1)), curve("exec-2c-8g", 16, times(1))
	m7g, c5 := curve("m7g.xlarge", 16, times(0.8)), curve("c5.xlarge", 16, times(0.8))
	for name, c := range map[string]struct {
		scenario
		want []string
	}{
		"no peers": {scenario{"m5.xlarge", "kmeans", 0.99, nil}, []string{"keep 16xm5.xlarge |  |"}},
		"m7g": {scenario{"m5.xlarge", "kmeans", 0.99, organisations(2, peerInput, m5, m7g)}, []string{
			"Alone: keep 16xm5.xlarge. With 2 organisations' kmeans jobs: try 16xm7g.xlarge, about 3", "Change the cluster's workers to 16xm7g.xlarge.", "another CPU architecture",
		}},
		"m7g without logs":      {scenario{"m5.xlarge", "kmeans", 0, organisations(1, 0, m5, m7g)}, []string{"With 1 organisation's kmeans jobs: try 16xm7g.xlarge"}},
		"m7g was slower":        {scenario{"m5.xlarge", "kmeans", 0.99, organisations(2, peerInput, m5, curve("m7g.xlarge", 16, times(1.3)))}, []string{"keep 16xm5.xlarge |  |"}},
		"m7g was not compared":  {scenario{"m5.xlarge", "kmeans", 0.99, organisations(3, peerInput, m7g)}, []string{"keep 16xm5.xlarge |  |"}},
		"one peer of the class": {scenario{"m5.xlarge", "sql", 0.99, organisations(1, peerInput, m5, m7g)}, []string{"keep 16xm5.xlarge |  |"}},
		"machines are unknown":  {scenario{"exec-2c-8g", "kmeans", 0.99, organisations(2, peerInput, m5, m7g)}, []string{"keep 16xexec-2c-8g |  |"}},
		"shape": {scenario{"exec-2c-8g", "sql", 0.99, organisations(2, peerInput, shape, curve("exec-4c-16g", 8, times(0.7)))}, []string{
			"switch 8xexec-4c-16g", "try 8xexec-4c-16g, about 2",
			"--conf spark.executor.instances=8 --conf spark.executor.cores=4 --conf spark.executor.memory=14g --conf spark.executor.memoryOverhead=2g |",
		}},
		"cliff": {scenario{"exec-2c-8g", "sql", 0.3, organisations(1, peerInput, curve("exec-2c-8g", 16, below(1, 3)))}, []string{" 16xexec-2c-8g, because they were much slower with less memory."}},
		"fails": {scenario{"exec-2c-8g", "sql", 0.3, organisations(1, peerInput, curve("exec-2c-8g", 16, below(1, 0)))}, []string{" 16xexec-2c-8g, because they failed with less memory."}},
		// A cliff moves with the input.
		"fails with half the input":  {scenario{"exec-2c-8g", "sql", 0.3, organisations(1, peerInput/2, curve("exec-2c-8g", 16, below(0.5, 0)))}, []string{"because they failed"}},
		"fails far below":            {scenario{"exec-2c-8g", "sql", 0.3, organisations(1, peerInput, curve("exec-2c-8g", 16, below(0.5, 0)))}, []string{" 10xexec-2c-8g |  |"}},
		"fails with twice the input": {scenario{"exec-2c-8g", "sql", 0.3, organisations(1, peerInput*2, curve("exec-2c-8g", 16, below(1, 0)))}, []string{" 10xexec-2c-8g |  |"}},
		"less memory, two peers":     {scenario{"m5.xlarge", "kmeans", 0.99, organisations(2, peerInput, m5, c5)}, []string{"keep 16xm5.xlarge"}},
		"less memory, three peers":   {scenario{"m5.xlarge", "kmeans", 0.99, organisations(3, peerInput, m5, c5)}, []string{"switch 16xc5.xlarge"}},
		"less memory for less input": {scenario{"m5.xlarge", "kmeans", 0.99, organisations(3, peerInput/8, m5, c5)}, []string{"keep 16xm5.xlarge"}},
	} {
		got := c.advice()
		for _, want := range c.want {
			if !strings.Contains(got, want) {
				t.Errorf("%s: no %q in\n%s", name, want, got)
			}
		}
	}
}

func TestTuningNeedsConsentForAnotherArchitecture(t *testing.T) {
	for _, busy := range []float64{0, 0.99} {
		s := scenario{"m5.xlarge", "kmeans", busy, organisations(3, peerInput, curve("m5.xlarge", 16, times(1)), curve("m6i.xlarge", 16, times(0.8)), curve("m7g.xlarge", 16, times(0.6)))}
		for want, g := range map[string]policy.Guard{
			"m5.xlarge":  {},
			"m6i.xlarge": {Machines: []string{"m5.xlarge", "m7g.xlarge"}},
			"m7g.xlarge": {Machines: []string{"m5.xlarge"}, Tuning: search.Tuning{MachineTypes: []string{"m6i.xlarge", "m7g.xlarge"}}},
		} {
			j := s.job(true)
			d := j.Tune(g)
			if d.Configuration.MachineType != want {
				t.Fatalf("busy %g: want %s: %+v", busy, want, d)
			}
			if text := PeersInDecision(j, g, d).GetText(); want == "m6i.xlarge" && !strings.Contains(text, "xm6i.xlarge, about") {
				t.Errorf("busy %g: %q", busy, text)
			}
		}
	}
}

func TestArchitectures(t *testing.T) {
	j := scenario{on: "m5.xlarge"}.job(false)
	for arm, names := range map[bool]string{
		true:  "m7g.xlarge c6gn.large r8gd.4xlarge im4gn.large g5g.xlarge a1.large t2a-standard-4 c4a-highmem-8 Standard_D4ps_v5 Standard_E8pds_v6",
		false: "m7i.xlarge g5.xlarge g4dn.xlarge m6a.large t2d-standard-4 n2-standard-4 g2-standard-8 Standard_D4ads_v5 Standard_NP10s exec-4c-16g",
	} {
		for name := range strings.FieldsSeq(names) {
			if cluster.OtherArchitecture(j.Own(), model.Configuration{MachineType: name, ScaleOut: 1}) != arm {
				t.Errorf("%s: want %t", name, arm)
			}
		}
	}
}

func TestPeerOutcomes(t *testing.T) {
	run := func(joined, state, verdict string, usd float64) *karasuv1.TunedRun {
		return &karasuv1.TunedRun{Peers: &karasuv1.PeerEffect{Alone: "a", Joined: joined}, State: state, Verdict: verdict, CostUsd: &usd, BaselineCostUsd: new(1.0)}
	}
	runs := []*karasuv1.TunedRun{{}, run("b", "trial", "good", 0.8), run("c", "trial", "late", 0.7), run("d", "trial", "good", 1.1), run("b", "settled", "good", 0.8), {}, run("b", "settled", "good", 0.8)}
	want := "Peers changed 4 tuning decisions. Of 3 trials among them, 1 cost less than the baseline and 1 failed or ran late."
	if got := report.PeerOutcomesText(PeerOutcomes(runs)); got != want || PeerOutcomes(runs[:1]) != nil {
		t.Error(got)
	}
}

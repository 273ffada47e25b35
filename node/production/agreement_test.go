package production_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// with parses arguments as a scenario file states them.
func with(table, format string, args ...any) arguments {
	a := arguments{values: map[string]string{}, table: table}
	for word := range strings.FieldsSeq(fmt.Sprintf(format, args...)) {
		key, value, _ := strings.Cut(word, "=")
		a.values[key] = value
	}
	return a
}

// randomCurve returns the runs of a related job on some machine types.
func randomCurve(random *rand.Rand, types ...string) (table string) {
	serial := 900 * random.Float64()
	for _, name := range types {
		speed := 0.7 + 0.5*random.Float64()
		for _, nodes := range []int{4, 8, 12, 16, 24, 32, 48} {
			table += fmt.Sprintf("%dx%s %.0fs\n", nodes, name, speed*(serial+9000/float64(nodes)))
		}
	}
	return table
}

// generate returns a tuned job with a target. Odd seeds have logs, and two seeds in three have peers.
func generate(t testing.TB, seed uint64) *organisation {
	o, random := newOrganisation(t), rand.New(rand.NewPCG(seed, 1))
	types, stages := []string{"m5.xlarge", "m6i.xlarge", "c5.2xlarge"}, ""
	if seed%2 == 1 {
		types, stages = []string{"exec-4c-16g", "exec-8c-32g"}, fmt.Sprintf("%d tasks of 15s\n40 tasks of 90s\n", 200+random.IntN(3000))
	}
	o.describeProgram(with(stages, "serial=%ds cpu=%dm input=100GB", 20+random.IntN(600), 100+random.IntN(600)))
	o.describeJob(with("", "size=%dx%s vary-machine-type", 12+random.IntN(30), types[0]))
	usual := o.program.seconds(o.launch(o.size, o.conditions(with("", ""))))
	o.settings.TargetSeconds = math.Round(usual * (0.9 + 3*random.Float64()))
	for peer := range 2 * int(seed%3) {
		o.addRelated(with(randomCurve(random, types...), "organisations=peer%d jobs=2 input=%dGB", peer, 30+random.IntN(200)))
	}
	o.importHistory(with("", "runs=%d", 3+random.IntN(10)))
	o.run(with("", "runs=%d", 1+random.IntN(3)))
	return o
}

// statement is what a command says about a configuration. chance is nil if it states none.
type statement struct {
	command  string
	size     model.Configuration
	seconds  float64
	chance   *float64
	proposed bool
}

func (o *organisation) statements() (out []statement) {
	target := o.settings.GetTargetSeconds()
	settings := func(objective string) *karasuv1.SearchSettings {
		return &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: jobName}, TargetSeconds: target, Objective: objective}
	}
	state := func(command string, p *karasuv1.Prediction, proposed bool) {
		out = append(out, statement{command, jobs.Configuration(p.GetConfiguration()), p.GetRuntimeSeconds(), p.ProbabilityOfMeetingTarget, proposed})
	}
	analysis := must(o.analyzer.Job(o.ctx, &karasuv1.AnalyzeJobRequest{Job: jobName}))
	for _, p := range analysis.GetScaling() {
		size := model.Configuration{MachineType: p.GetMachineType(), ScaleOut: int(p.GetScaleOut())}
		advised := proto.Equal(p, analysis.GetAdvice().GetProposed())
		out = append(out, statement{"analyze", size, p.GetRuntimeSeconds(), nil, advised})
	}
	for _, objective := range []string{"cost", "runtime"} {
		for _, p := range must(o.advisor.Recommend(o.ctx, settings(objective), nil)).GetPredictions() {
			state("recommend "+objective, p, true)
		}
	}
	search := must(o.advisor.StartSearch(o.ctx, &karasuv1.StartSearchRequest{Settings: settings("cost")}))
	if p := search.GetIncumbent(); p != nil {
		state("search", p, false)
	}
	// Without stages, a trial has the search's own, wider forecast.
	if p := search.GetNext().GetPrediction(); p != nil && analysis.GetScalingBasis() == "stages" {
		state("search", p, false)
	}
	if answer := must(o.advisor.Sweep(o.ctx, &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: jobName}, DeadlineSeconds: target})).GetAnswer(); answer.GetMet() {
		p := answer.GetChoice()
		size := model.Configuration{MachineType: p.GetMachineType(), ScaleOut: int(p.GetNodes())}
		out = append(out, statement{"sweep", size, p.GetRuntimeSeconds(), p.ProbabilityOfMeetingDeadline, true})
	}
	request := proto.CloneOf(o.settings)
	request.DryRun = true
	run := must(o.tuner.BeginRun(o.ctx, connect.NewRequest(request))).Msg
	// A trial may have less memory per vCPU than advice, so only its own machine type is held to the same rules.
	size := jobs.Configuration(run.GetConfiguration())
	return append(out, statement{"run", size, run.GetRuntimeSeconds(), statedChance(run.GetReason()), size.MachineType == o.size.MachineType})
}

// statedChance returns the middle of the percent that a trial's reason states, which is rounded down.
func statedChance(reason string) *float64 {
	var percent float64
	if _, err := fmt.Sscanf(reason[strings.LastIndex(reason, ",")+1:], " %f%% likely to meet", &percent); err != nil {
		return nil
	}
	return new((percent + 0.5) / 100)
}

// TestAllCommandsStateOneForecast compares what each command says about a size with a prediction of that size alone.
func TestAllCommandsStateOneForecast(t *testing.T) {
	chances, otherTypes := map[string]int{}, 0
	for seed := range uint64(24) {
		o := generate(t, seed)
		for _, s := range o.statements() {
			p := must(o.advisor.Sweep(o.ctx, &karasuv1.SweepRequest{
				Target: &karasuv1.PredictionTarget{Job: jobName}, DeadlineSeconds: o.settings.GetTargetSeconds(),
				MachineTypes: []string{s.size.MachineType}, Nodes: []uint32{uint32(s.size.ScaleOut)},
			})).GetPredictions()[0]
			if math.Abs(s.seconds/p.GetRuntimeSeconds()-1) > 1e-9 {
				t.Errorf("seed %d, %s: %s states %g s, and predict %g s", seed, s.size, s.command, s.seconds, p.GetRuntimeSeconds())
			}
			if s.chance != nil {
				chances[s.command]++
				if math.Abs(*s.chance-p.GetProbabilityOfMeetingDeadline()) > 0.0051 {
					t.Errorf("seed %d, %s: %s states a chance of %g, and predict %g", seed, s.size, s.command, *s.chance, p.GetProbabilityOfMeetingDeadline())
				}
			}
			if s.proposed && p.GetVeto() != "" {
				t.Errorf("seed %d: %s proposes %s, but %s", seed, s.command, s.size, p.GetVeto())
			}
			if s.size.MachineType != o.size.MachineType {
				otherTypes++
			}
		}
	}
	if len(chances) < 5 || otherTypes < 10 {
		t.Errorf("only %v probabilities and %d other machine types were compared", chances, otherTypes)
	}
}

// BenchmarkBeginRunWithPeers measures a trial of a job without logs that has 64 related jobs.
func BenchmarkBeginRunWithPeers(b *testing.B) {
	for _, settings := range []string{"target=40m", "vary-machine-type"} {
		b.Run(settings, func(b *testing.B) {
			o, random := newOrganisation(b), rand.New(rand.NewPCG(1, 1))
			o.describeProgram(with("", "serial=8m cpu=400m input=100GB"))
			o.describeJob(with("", "size=24xm5.xlarge %s", settings))
			for i := range 64 {
				o.addRelated(with(randomCurve(random, "m5.xlarge", "m6i.xlarge", "c5.2xlarge"), "organisations=peer%d input=%dGB", i%8, 30+random.IntN(200)))
			}
			o.importHistory(with("", "runs=20"))
			o.run(with("", "runs=3"))
			request := proto.CloneOf(o.settings)
			request.DryRun = true
			for b.Loop() {
				must(o.tuner.BeginRun(o.ctx, connect.NewRequest(request)))
			}
		})
	}
}

package tuning

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// generated returns a job with a random history, part of which was tuned.
func generated(t *testing.T, seed uint64) (s *simulated, rejected uint32) {
	random := rand.New(rand.NewPCG(seed, 3))
	s = newSimulated(t, seed, 8+random.Uint32N(56), []float64{900, 4000, 9000}[random.IntN(3)], []func(time.Time) float64{steady, sundays, monthEnds}[seed%3])
	s.edits = append(s.edits, []func(*model.Execution){
		func(*model.Execution) {},
		func(x *model.Execution) {
			x.Caches, x.PeakMemory.StorageBytes = true, 100e9/float64(x.Cluster.MaxExecutors)
		},
		func(x *model.Execution) { x.Graph = nil },
		func(x *model.Execution) { x.Tasks.GCSeconds = 0.4 * x.Tasks.RunSeconds },
		func(x *model.Execution) { x.Tasks.SpillDiskBytes = 1e10 },
	}[seed%5])
	s.past(2 + random.IntN(35))
	for range 1 + random.IntN(4) {
		r := s.complete(s.begin(""), 3)
		if n := r.GetConfiguration().GetScaleOut(); n < s.request.GetBaseline().GetScaleOut() && random.IntN(4) == 0 {
			r.Result, r.Execution, rejected = cancelled, nil, max(rejected, n)
		}
		s.finish(r)
	}
	s.now = s.now.Add(7 * time.Hour) // not the job's usual time, so the next run may be a peak
	return s, rejected
}

// sizeAdvice is the advice among the changes that run can apply.
func sizeAdvice(j *karasuv1.JobAnalysis) *karasuv1.SizingAdvice {
	if a := j.GetAdvice(); a.GetAction() != report.ActionAutoscale || a.GetAlternative() != nil {
		return cmp.Or(a.GetAlternative(), a)
	}
	return &karasuv1.SizingAdvice{Proposed: &karasuv1.ScalingPoint{ScaleOut: j.GetScaleOut(), RuntimeSeconds: j.GetRuntimeSeconds()}}
}

// largeStep matches the objections of the step constraint, which only a search may skip.
var largeStep = regexp.MustCompile(`^it (has less than .* of the memory that has worked|is over \d+ times|more than doubles|is over halfway)`)

func TestCommandsAgree(t *testing.T) {
	trials, vetoes := 0, 0
	for seed := range uint64(30) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s, rejected := generated(t, seed)
			s.request.InputBytes = []float64{0, 0, 7e9, 9e10}[seed%4]
			ctx, target, input := t.Context(), s.request.GetTargetSeconds(), s.request.GetInputBytes()
			job := &karasuv1.PredictionTarget{Job: "orders", InputBytes: input}
			settings := func() *karasuv1.SearchSettings {
				return &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: "orders", InputBytes: input}, TargetSeconds: target}
			}
			check := func(command string, n uint32, seconds float64, proposed bool) {
				t.Helper()
				p := must(s.advisor.Sweep(ctx, &karasuv1.SweepRequest{Target: job, Nodes: []uint32{n}, DeadlineSeconds: target})).GetPredictions()[0]
				if math.Abs(seconds/p.GetRuntimeSeconds()-1) > 1e-9 {
					t.Errorf("%d executors: %s says %g s, predict %g s", n, command, seconds, p.GetRuntimeSeconds())
				}
				if p.GetVeto() != "" {
					vetoes++
				}
				searchTakesLargeStep := command == "search" && largeStep.MatchString(p.GetVeto())
				ruledOut := p.GetVeto() != "" && !searchTakesLargeStep
				if proposed && (ruledOut || n <= rejected) {
					t.Errorf("%s proposes %d executors; %d were rejected; veto %q", command, n, rejected, p.GetVeto())
				}
			}
			a := s.analysis(&karasuv1.AnalyzeJobRequest{InputBytes: input})
			proposed, advised := a.GetAdvice().GetProposed(), sizeAdvice(a).GetProposed()
			check("analyze", advised.GetScaleOut(), advised.GetRuntimeSeconds(), true)
			check("analyze", a.GetScaling()[0].GetScaleOut(), a.GetScaling()[0].GetRuntimeSeconds(), false)

			ranking := must(s.advisor.Recommend(ctx, settings(), nil)).GetPredictions()
			for _, p := range ranking {
				check("recommend", p.GetConfiguration().GetScaleOut(), p.GetRuntimeSeconds(), true)
			}
			if first := ranking[0].GetConfiguration(); first.GetScaleOut() != proposed.GetScaleOut() && a.GetAdvice().GetReason().GetKind() != string(report.FindingDeadlineUnmet) {
				t.Errorf("recommend: %v; analyze: %v", first, a.GetAdvice().GetReason())
			}
			for _, flag := range []*karasuv1.SearchSettings{{BudgetUsd: 1e5}, {Confidence: params.DefaultConfidence}, {MachineTypes: []string{"exec-4c-16g"}}, {Objective: "cost", Solo: true}} {
				proto.Merge(flag, settings())
				if got := must(s.advisor.Recommend(ctx, flag, nil)).GetPredictions()[0]; !proto.Equal(got, ranking[0]) {
					t.Errorf("%v changes %v to %v", flag, ranking[0], got)
				}
			}
			sweep := must(s.advisor.Sweep(ctx, &karasuv1.SweepRequest{Target: job, DeadlineSeconds: target})).GetAnswer().GetChoice()
			check("sweep", sweep.GetNodes(), sweep.GetRuntimeSeconds(), true)
			if p := must(s.advisor.StartSearch(ctx, &karasuv1.StartSearchRequest{Settings: settings()})).GetNext().GetPrediction(); p != nil {
				seconds := p.GetRuntimeSeconds()
				if a.GetScalingBasis() != "stages" { // the trial then has the search's own, wider forecast
					predicted := must(s.advisor.Predict(ctx, &karasuv1.PredictRequest{Target: job, Nodes: p.GetConfiguration().GetScaleOut()})).GetPrediction()
					seconds = min(max(predicted.GetRuntimeSeconds(), p.GetRuntimeLowSeconds()), p.GetRuntimeHighSeconds())
				}
				check("search", p.GetConfiguration().GetScaleOut(), seconds, true)
			}

			run := s.dryRun()
			// Without an input, run forecasts the peak that it sizes for, whereas predict forecasts a typical run.
			size, seconds := run.GetConfiguration().GetScaleOut(), run.GetRuntimeSeconds()
			forPeak := input == 0 && (strings.HasPrefix(run.GetReason(), "sized for the peaks") || s.get().GetPeaks() != "" && seconds > 2*a.GetRuntimeSeconds())
			if forPeak {
				seconds = must(s.advisor.Sweep(ctx, &karasuv1.SweepRequest{Target: job, Nodes: []uint32{size}, DeadlineSeconds: target})).GetPredictions()[0].GetRuntimeSeconds()
			}
			check("run", size, seconds, true)
			if run.GetState() == stateTrial && !forPeak && a.GetScalingBasis() == report.BasisStages && a.GetAdvice().GetAction() != report.ActionAddMemory {
				if trials++; run.GetConfiguration().GetScaleOut() != advised.GetScaleOut() {
					t.Errorf("run: %v; analyze: %v", run, advised)
				}
			}
			s.change(&karasuv1.UpdateTuningRequest{Bounds: &karasuv1.TuningBounds{MinNodes: 1, MaxNodes: 1000}})
			if bounded := s.dryRun(); !proto.Equal(bounded, run) {
				t.Errorf("bounds change %v to %v", run, bounded)
			}
		})
	}
	if !t.Failed() && (trials < 3 || vetoes < 5) {
		t.Errorf("the histories had only %d trials and %d vetoes", trials, vetoes)
	}
}

func TestPeaksGetTheirOwnSize(t *testing.T) {
	for name, c := range map[string]struct {
		gib         func(time.Time) float64
		past        int
		peaks       string
		given, logs bool
	}{
		"sundays":      {sundays, 30, "on Sundays", false, true},
		"month ends":   {monthEnds, 65, "at month ends", false, true},
		"given input":  {sundays, 8, "on Sundays", true, true},
		"without logs": {sundays, 0, "on Sundays", false, false},
	} {
		t.Run(name, func(t *testing.T) {
			s, cost, baseline := newSimulated(t, 1, 40, 3900, c.gib).past(c.past), 0.0, 0.0
			for day := range 70 {
				if c.given {
					s.request.InputBytes = c.gib(s.now.Add(24*time.Hour)) * (1 << 30)
				}
				s.request.NoTrial = !c.logs && day < 4 // until the first Sunday is known
				r := s.complete(s.begin(""), 3)
				if !c.logs {
					r.Execution = nil
				}
				s.finish(r)
				cost, baseline = cost+r.GetRuntimeSeconds()*float64(r.GetConfiguration().GetScaleOut()), baseline+40*s.execution(nil, 40, 3).RuntimeSeconds()
			}
			status, saved := s.get(), 1-cost/baseline
			total := status.GetSavings()
			if total.GetDeadlineMisses() > 0 || saved < 0.25 || status.GetPeaks() != c.peaks || math.Abs(total.GetSavedUsd()/total.GetBaselineCostUsd()-saved) > 0.05 {
				t.Errorf("saved %.2f:\n%s", saved, table(status))
			}
			s.request.InputBytes, s.request.ScheduledUnixMillis = 0, wire.FromTime(time.Date(2026, 5, 31, 0, 0, 0, 0, time.UTC)) // a Sunday
			if backfill, advice := s.dryRun(), s.analysis(&karasuv1.AnalyzeJobRequest{}).GetAdvice(); min(backfill.GetConfiguration().GetScaleOut(),
				backfill.GetLastGood().GetScaleOut(), advice.GetProposed().GetScaleOut()) < 12 || advice.GetBacktest().GetLateRuns() > 0 {
				t.Errorf("want sizes for the peak: %v, %v", backfill, advice.GetProposed())
			}
		})
	}
}

func TestBacktestVetoesAndExplains(t *testing.T) {
	s := newSimulated(t, 1, 40, 0, sundays).past(21)
	a := s.analysis(&karasuv1.AnalyzeJobRequest{DeadlineSeconds: 4500})
	advice := sizeAdvice(a)
	want := `^In the 21 days up to its latest run you spent \$[\d.]+\. On \d\d executors: about \$[\d.]+, and 0 of 21 runs late\. The slowest, on (4|11|18) January, would take \S+ of 1h15m0s\. The history is too short to contain a month end\.$`
	if text := advice.GetBacktest().GetText(); !regexp.MustCompile(want).MatchString(text) || a.GetAdvice().GetRuledOut()[0].GetConstraint() != "backtest" {
		t.Errorf("%s\n%v", text, a.GetAdvice().GetRuledOut())
	}
	p := must(s.advisor.Sweep(t.Context(), &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: "orders"}, Nodes: []uint32{10}, DeadlineSeconds: 4500}))
	if chance := p.GetPredictions()[0].GetProbabilityOfMeetingDeadline(); chance > 0.87 || p.GetAnswer().GetMet() {
		t.Errorf("a size that misses every Sunday: %v", p.GetAnswer())
	}
}

// BenchmarkBeginRun measures the daemon's answer for a job with 100 stored logs.
func BenchmarkBeginRun(b *testing.B) {
	s := newSimulated(b, 1, 40, 3900, sundays).past(50)
	for range 50 {
		s.next("")
	}
	state := must(s.db.GetTuning(b.Context(), "orders"))
	for b.Loop() {
		s.begin("")
		b.StopTimer()
		s.now = s.now.Add(-24 * time.Hour)
		must(0, s.db.PutTuning(b.Context(), state, nil, nil))
		b.StartTimer()
	}
}

func TestKilledRunsPreventShrinking(t *testing.T) {
	s := newSimulated(t, 1, 40, 3600, steady).past(5)
	s.analysis(&karasuv1.AnalyzeJobRequest{})
	s.next("baseline")
	if run := s.dryRun(); run.GetState() != stateTrial {
		t.Fatalf("without a killed run: %v", run)
	}
	s.gib, s.now = func(time.Time) float64 { return 90 }, s.now.Add(-60*time.Hour)
	x := s.execution(nil, 40, 1)
	x.Outcome, s.now = 0, s.now.Add(60*time.Hour)
	s.imports(x)
	if run := s.dryRun(); run.GetConfiguration().GetScaleOut() != 40 || !strings.Contains(run.GetReason(), "was unfinished after") {
		t.Errorf("run: %v", run)
	}
	if a := s.analysis(&karasuv1.AnalyzeJobRequest{}); sizeAdvice(a).GetProposed().GetScaleOut() != 40 {
		t.Errorf("analyze: %v", a.GetAdvice())
	}
}

func TestAMixedJobIsNotTunedOnLightDays(t *testing.T) {
	s := newSimulated(t, 1, 40, 3900, sundays)
	s.edits = append(s.edits, func(x *model.Execution) {
		if x.MainClass = "light.py"; x.InputBytes > 50e9 {
			x.MainClass = "heavy.py"
		}
	})
	s.past(23)
	for range 5 {
		if run := s.next(""); !run.GetOnBaseline() {
			t.Fatal(table(s.get()))
		}
	}
}

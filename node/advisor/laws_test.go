package advisor_test

import (
	"cmp"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// The tests in this file are laws: properties that every answer must have, checked on generated jobs.

var worlds = flag.Int("worlds", 30, "the number of generated jobs on which each law is checked")

var (
	tableHistories     = []history{noRuns, unfinishedRuns, profilingRuns, dailyRuns}
	completedHistories = []history{profilingRuns, dailyRuns, loggedRuns}
)

func (w world) random() *rand.Rand { return rand.New(rand.NewPCG(w.seed, 2)) }

// decisions are what recommend, a search and predict decide about a world's job.
type decisions struct {
	recommended, suggested, incumbent string
	stop                              bool
	// seconds is the forecast on the recommended size, to four digits.
	seconds string
}

func (f fixture) decide(t *testing.T, s *karasuv1.SearchSettings) decisions {
	t.Helper()
	first := firstOf(f.recommend(t, s))
	state := succeeded(f.Start(t.Context(), s))
	if err := f.Delete(t.Context(), s.GetWorkload().GetJob()); err != nil {
		t.Fatal(err)
	}
	return decisions{
		nameOf(first), nameOf(state.GetNext().GetPrediction()), nameOf(state.GetIncumbent()), state.GetNext().GetStop(),
		fmt.Sprintf("%.4g", first.GetRuntimeSeconds()),
	}
}

// untried returns the configurations on which none of some runs was, in random order.
func untried(random *rand.Rand, runs []model.Run) []model.Configuration {
	free := slices.DeleteFunc(worldConfigurations(), func(c model.Configuration) bool {
		return slices.ContainsFunc(runs, func(r model.Run) bool { return r.Configuration == c })
	})
	random.Shuffle(len(free), func(i, k int) { free[i], free[k] = free[k], free[i] })
	return free
}

// withRun returns the world with one more run: of the job, or of the peer with the given index.
func (w world) withRun(peer int, r model.Run) world {
	if peer < 0 {
		r.Workload, r.Start = w.workload, worldDay(40)
		w.runs = append(slices.Clone(w.runs), r)
		return w
	}
	w.peers = slices.Clone(w.peers)
	r.Workload, r.Start = w.peers[peer].runs[0].Workload, worldDay(40)
	w.peers[peer].runs = append(slices.Clone(w.peers[peer].runs), r)
	return w
}

func (w world) runsOf(peer int) []model.Run {
	if peer < 0 {
		return w.runs
	}
	return w.peers[peer].runs
}

func TestAnUnfinishedRunNeverMakesItsSizeMoreAttractive(t *testing.T) {
	eachWorld(t, *worlds, tableHistories, func(t *testing.T, w world) {
		random, before := w.random(), w.open(t)
		was := before.decide(t, w.ask())
		for _, outcome := range []model.Outcome{model.Timeout, model.Failed} {
			whose := random.IntN(len(w.peers)+1) - 1
			c := worldConfigurations()[random.IntN(len(worldNodes)/2)+len(worldNodes)*random.IntN(len(worldTypes))]
			// It ends early, which is when it looks best.
			r := model.Run{Configuration: c, Outcome: outcome, RuntimeSeconds: w.program.run(random, w.workload, c).RuntimeSeconds / 4}
			changed := w.withRun(whose, r)
			if reachesMinimumRuns := len(changed.records()) > len(w.records()); reachesMinimumRuns {
				continue // the peer's other runs are then published too
			}
			after := changed.open(t)
			now := after.decide(t, w.ask())
			recommended, suggested := now.recommended == c.String() && was.recommended != c.String(), now.suggested == c.String() && was.suggested != c.String()
			if recommended || suggested {
				t.Errorf("%s on %s at peer %d: %+v, and %+v without it", outcome, c, whose, now, was)
			}
			if outcome == model.Timeout && slices.ContainsFunc(w.runs, func(r model.Run) bool { return r.Outcome == model.OK }) {
				if with, without := after.predictOn(t, "job", c).GetRuntimeSeconds(), before.predictOn(t, "job", c).GetRuntimeSeconds(); with < 0.99*without {
					t.Errorf("%s on %s at peer %d: the forecast is %.0f s, and %.0f s without it", outcome, c, whose, with, without)
				}
			}
		}
	})
}

// A job with runs changes its size or its machine type only to save enough, so its cost may rise by that much
// when it no longer has to change. An answer that misses its target, cannot check it, or was kept near the
// evidence at the price of its confidence is not compared.
func TestALooserTargetNeverCostsMore(t *testing.T) {
	eachWorld(t, *worlds, allHistories, func(t *testing.T, w world) {
		f, s := w.open(t), w.ask()
		var cheapest *karasuv1.Prediction
		for _, target := range []float64{200, 300, 450, 700, 1000, 1500, 2500, 4000, 20000} {
			s.TargetSeconds = target
			r := f.recommend(t, s)
			first := firstOf(r)
			isCapped := slices.ContainsFunc(r.GetCaveats(), func(c string) bool { return strings.Contains(c, "at most twice the largest size") })
			if first.GetProbabilityOfMeetingTarget() < r.GetConfidence() || isCapped {
				continue
			}
			allowed := cheapest.GetCostUsd()
			if r.GetJobModel() != nil {
				allowed /= 1 - scaling.MinSaving
			}
			if cheapest != nil && first.GetCostUsd() > allowed*(1+1e-9) {
				t.Errorf("%g s get %s for $%.3f, and a tighter target %s for $%.3f", target, nameOf(first), first.GetCostUsd(), nameOf(cheapest), cheapest.GetCostUsd())
			}
			if cheapest == nil || first.GetCostUsd() < cheapest.GetCostUsd() {
				cheapest = first
			}
		}
	})
}

func shuffled[T any](random *rand.Rand, all []T) []T {
	all = slices.Clone(all)
	random.Shuffle(len(all), func(i, k int) { all[i], all[k] = all[k], all[i] })
	return all
}

// withTwins adds two machine types that differ only in their names, so that their candidates tie.
func withTwins(t *testing.T) func(*advisor.Options) {
	return func(o *advisor.Options) {
		o.Catalog = catalogOf(t, "cloud,machine_type,vcpus,memory_gib,usd_per_hour\naws,twin-a,4,32,0.1\naws,twin-b,4,32,0.1\n")
	}
}

func TestTheOrderOfArrivalChangesNothing(t *testing.T) {
	eachWorld(t, *worlds, allHistories, func(t *testing.T, w world) {
		random, s := w.random(), w.ask()
		if len(s.GetMachineTypes()) > 0 {
			s.MachineTypes = append(s.MachineTypes, "twin-a", "twin-b")
		}
		// More jobs than a model takes from one organisation, so that it has to select.
		many := peerJobs{organisation: "many"}
		for i := range 10 {
			many.runs = append(many.runs, w.program.sweep(random, model.Workload{
				Infrastructure: w.workload.Infrastructure, Framework: "spark", Algorithm: w.workload.Algorithm, Job: fmt.Sprint("job", i), InputBytes: w.workload.InputBytes,
			}, 3)...)
		}
		w.peers = append(w.peers, many)
		want := w.open(t, withTwins(t)).decide(t, s)
		w.runs, w.others, w.logs = shuffled(random, w.runs), shuffled(random, w.others), shuffled(random, w.logs)
		s.MachineTypes, s.ScaleOuts = shuffled(random, s.GetMachineTypes()), shuffled(random, s.GetScaleOuts())
		f := w.open(t, withTwins(t), func(o *advisor.Options) { o.Commons = peers(shuffled(random, w.records())) })
		if got := f.decide(t, s); got != want {
			t.Errorf("%+v, and %+v in the first order", got, want)
		}
	})
}

func TestDoublingAllPricesChangesNothing(t *testing.T) {
	priced := func(factor float64) func(*advisor.Options) {
		rows := "cloud,machine_type,vcpus,memory_gib,usd_per_hour\n"
		for _, name := range worldTypes {
			m := succeeded(catalog.Builtin().Lookup("aws-ec2", name))
			rows += fmt.Sprintf("aws,%s,%g,%g,%g\n", name, m.VCPUs, m.MemoryGiB, factor*m.USDPerHour)
		}
		machines := catalogOf(t, rows)
		return func(o *advisor.Options) { o.Catalog = machines }
	}
	single, double := priced(1), priced(2)
	eachWorld(t, *worlds, tableHistories, func(t *testing.T, w world) {
		s := w.ask()
		s.MachineTypes, s.ScaleOuts, s.BudgetUsd = worldTypes, worldNodes, []float64{0, 0.3, 0.6}[w.seed%3]
		want := w.open(t, single).decide(t, s)
		s.BudgetUsd *= 2
		if got := w.open(t, double).decide(t, s); got != want {
			t.Errorf("%+v, and %+v at the original prices", got, want)
		}
	})
}

func TestTheStatedEffectOfPeersIsTheDifferenceFromSolo(t *testing.T) {
	eachWorld(t, *worlds, allHistories, func(t *testing.T, w world) {
		f, solo := w.open(t), w.ask()
		solo.Solo = true
		joined, alone := f.recommend(t, w.ask()), firstOf(f.recommend(t, solo))
		stated := nameOf(cmp.Or(joined.GetWithoutOthers(), firstOf(joined)))
		if stated != nameOf(alone) {
			t.Errorf("recommend states %s without other jobs, and --solo answers %s", stated, nameOf(alone))
		}
		if e := joined.GetPeers(); e != nil && (e.GetAlone() != nameOf(alone) || e.GetJoined() != nameOf(firstOf(joined))) {
			t.Errorf("recommend states %v, but answers %s, and %s with --solo", e, nameOf(firstOf(joined)), nameOf(alone))
		}

		next := succeeded(f.Start(t.Context(), w.ask())).GetNext()
		nextAlone := succeeded(w.open(t).Start(t.Context(), solo)).GetNext().GetPrediction()
		if stated := nameOf(cmp.Or(next.GetWithoutOthers(), next.GetPrediction())); stated != nameOf(nextAlone) {
			t.Errorf("the search states %s without other jobs, and --solo suggests %s", stated, nameOf(nextAlone))
		}
	})
}

func TestOneImplausibleRunChangesNoAnswer(t *testing.T) {
	eachWorld(t, *worlds, tableHistories, func(t *testing.T, w world) {
		random, want := w.random(), w.open(t).decide(t, w.ask())
		for whose := -1; whose < min(len(w.peers), 1); whose++ {
			completed := slices.DeleteFunc(slices.Clone(w.runsOf(whose)), func(r model.Run) bool { return r.Outcome != model.OK })
			if len(completed) < 3 {
				continue
			}
			factor := []float64{1.0 / 2000, 20000}[random.IntN(2)]
			r := model.Run{Configuration: untried(random, w.runsOf(whose))[0], Outcome: model.OK, RuntimeSeconds: factor * completed[0].RuntimeSeconds}
			if got := w.withRun(whose, r).open(t).decide(t, w.ask()); got != want {
				t.Errorf("%.3g s on %s at peer %d: %+v, and %+v without it", r.RuntimeSeconds, r.Configuration, whose, got, want)
			}
			if whose < 0 {
				continue
			}
			older := w.open(t, func(o *advisor.Options) { o.Commons = w.recordsWithPoint(whose, r.Configuration, math.Log(factor)) })
			if got := older.decide(t, w.ask()); got.recommended != want.recommended || got.suggested != want.suggested {
				t.Errorf("%g times the runtime on %s, as an older release publishes it: %+v, and %+v without it", factor, r.Configuration, got, want)
			}
		}
	})
}

func TestAStatedGainFitsTheStatedInterval(t *testing.T) {
	eachWorld(t, *worlds, completedHistories, func(t *testing.T, w world) {
		state := succeeded(w.open(t).Start(t.Context(), w.ask()))
		next, best := state.GetNext(), state.GetIncumbent()
		if best == nil || next.GetPrediction() == nil {
			return
		}
		// One run in ten is below the interval, and even that one cannot save everything.
		trial, gain := next.GetPrediction(), -math.Expm1(-next.GetExpectedImprovement())
		possible := 0.9*max(0, 1-trial.GetCostLowUsd()/best.GetCostUsd()) + 0.1*max(0, 1-trial.GetCostLowUsd()/2/best.GetCostUsd())
		if gain > possible+0.005 {
			t.Errorf("a gain of %.0f%% over $%.3f from a trial that costs $%.3f to $%.3f: %s", 100*gain, best.GetCostUsd(), trial.GetCostLowUsd(), trial.GetCostHighUsd(), next.GetAdvice())
		}
		if stated := fmt.Sprintf("%.0f%%", 100*gain); strings.HasPrefix(next.GetAdvice(), "one more run") && !next.GetStop() && !strings.Contains(next.GetAdvice(), stated) {
			t.Errorf("the gain is %s, and the advice: %s", stated, next.GetAdvice())
		}
	})
}

func TestRecommendNamesTheResultOfAStoppedSearch(t *testing.T) {
	eachWorld(t, *worlds, tableHistories, func(t *testing.T, w world) {
		f, random := w.open(t), w.random()
		state, _ := f.follow(t, w.ask(), 15, func(_ int, c *karasuv1.Configuration) (float64, karasuv1.Outcome) {
			r := wire.FromRun(w.program.run(random, w.workload, succeeded(wire.ToConfiguration(c))))
			return r.GetRuntimeSeconds(), r.GetOutcome()
		})
		best := state.GetIncumbent()
		if !state.GetNext().GetStop() || best == nil {
			return
		}
		got := firstOf(f.recommend(t, &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: "job"}}))
		if got.String() != best.String() {
			t.Errorf("the search ends with %v, and recommend answers %v", best, got)
		}
	})
}

func TestClaimsAreDistinctAndAvoidTheJobsFailures(t *testing.T) {
	eachWorld(t, *worlds, []history{unfinishedRuns}, func(t *testing.T, w world) {
		f, seen := w.open(t), map[string]bool{}
		succeeded(f.Start(t.Context(), w.ask()))
		for range 4 {
			claimed := succeeded(f.Next(t.Context(), "job", true)).GetPrediction()
			if seen[nameOf(claimed)] {
				t.Errorf("%s is claimed twice", nameOf(claimed))
			}
			seen[nameOf(claimed)] = true
			vcpus, memory := f.totals(claimed.GetConfiguration())
			for _, r := range w.runs {
				failedVCPUs, failedMemory := f.totals(wire.FromConfiguration(r.Configuration))
				const amongTheLargest = 512
				hasMore := memory >= min(2*failedMemory, amongTheLargest) || memory/vcpus >= 1.8*failedMemory/failedVCPUs
				hasLargerNodes := memory/float64(claimed.GetConfiguration().GetScaleOut()) >= 2*failedMemory/float64(r.Configuration.ScaleOut)
				if r.Outcome == model.Failed && !hasMore && !hasLargerNodes {
					t.Errorf("%s is claimed after a failure on %s", nameOf(claimed), r.Configuration)
				}
			}
		}
	})
}

package advisor_test

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/node/advisor"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

var lives = flag.Uint64("lives", 40, "number of seeds of the tests that follow a job through changes")

// life is a random recurring job with a target, from its search onwards.
type life struct {
	fixture
	now    time.Time
	period time.Duration
	random *rand.Rand
	// The job takes serial + work*8000/nodes + perNode*nodes seconds, with log-normal noise.
	serial, work, perNode, noise float64
	target                       float64
	// spillsAbove is the work per node from which the job takes twice as long; 0 is none.
	spillsAbove float64
	// stated is the baseline that its runs state; nil is the search's result.
	stated *karasuv1.Configuration
	// hadPeak is true after a heavy period, which tuning covers for 100 days.
	hadPeak     bool
	statesInput bool
	// listed is empty if any size is allowed.
	listed   []uint32
	baseline uint32
	// savedUSD is the true saving of each production run.
	savedUSD []float64
	story    strings.Builder
}

func oneOf[T any](random *rand.Rand, values ...T) T { return values[random.IntN(len(values))] }

func newLife(t *testing.T, seed uint64, statesInput bool) *life {
	t.Helper()
	r := rand.New(rand.NewPCG(seed, 11))
	l := &life{
		now: time.Date(2026, 1, 1+r.IntN(28), 2, 0, 0, 0, time.UTC), random: r, statesInput: statesInput, work: 1,
		serial: oneOf(r, 100.0, 300, 1000), perNode: oneOf(r, 0.0, 3, 10), noise: oneOf(r, 0.02, 0.04, 0.06),
		listed: oneOf(r, nil, []uint32{4, 8, 12, 20, 30}),
	}
	l.period = []time.Duration{24 * time.Hour, 2 * time.Hour}[seed/5%2]
	l.fixture = newFixture(t, func(o *advisor.Options) {
		o.Now = func() time.Time {
			l.now = l.now.Add(time.Second)
			return l.now
		}
	})
	l.target = math.Round(l.seconds(8) * (1.1 + 0.25*r.Float64()))
	s := smoothSearch(l.target)
	s.Workload.Framework, s.Workload.InputBytes, s.ScaleOuts = oneOf(r, "spark", "mpi"), l.input(), l.listed
	state, _ := l.follow(t, s, 15, secondsOn(l.noisy).run)
	l.baseline = state.GetIncumbent().GetConfiguration().GetScaleOut()
	fmt.Fprintf(&l.story, "%g + 8000/n + %gn, noise %g, sizes %v, input %t, every %s; search:", l.serial, l.perNode, l.noise, l.listed, statesInput, l.period)
	for _, step := range state.GetSteps() {
		fmt.Fprintf(&l.story, " %d", step.GetRun().GetConfiguration().GetScaleOut())
	}
	return l
}

func (l *life) seconds(nodes uint32) float64 {
	seconds := l.serial + l.work*8000/float64(nodes) + l.perNode*float64(nodes)
	if l.spillsAbove > 0 && l.work/float64(nodes) > l.spillsAbove {
		return 2 * seconds
	}
	return seconds
}

func (l *life) noisy(nodes float64) float64 {
	return l.seconds(uint32(nodes)) * math.Exp(l.noise*l.random.NormFloat64())
}

func (l *life) usd(nodes uint32) float64 { return 1.536 / 3600 * float64(nodes) * l.seconds(nodes) }

func (l *life) input() float64 {
	if !l.statesInput {
		return 0
	}
	return l.work * goalInputBytes
}

// nights runs the job on its schedule, and returns its sizes.
func (l *life) nights(t *testing.T, count int) (nodes []uint32) {
	t.Helper()
	fmt.Fprintf(&l.story, "\nwork %g, target %g s:", l.work, l.target)
	reason := ""
	for range count {
		l.now = l.now.Add(l.period)
		a := l.produce(t, &karasuv1.BeginRunRequest{Baseline: l.stated, InputBytes: l.input(), TargetSeconds: l.target}, 1, l.noisy)[0]
		n := a.GetConfiguration().GetScaleOut()
		fmt.Fprintf(&l.story, " %d", n)
		if !slices.Contains(nodes, n) {
			fmt.Fprintf(&l.story, "(%.2f)", l.seconds(n)/l.target)
		}
		nodes = append(nodes, n)
		reason, _, _ = strings.Cut(a.GetReason(), "; goal")
		if testing.Verbose() {
			t.Logf("%s on %d (%.2f): %s", l.now.Format(time.DateOnly), n, l.seconds(n)/l.target, reason)
		}
		l.savedUSD = append(l.savedUSD, l.usd(l.baseline)-l.usd(n))
	}
	fmt.Fprintf(&l.story, ": %s", reason)
	return nodes
}

// safeSize returns the smallest size within tuning's reach that is clearly in time.
func (l *life) safeSize() (_ uint32, exists bool) {
	for n := uint32(1); n <= 4*l.baseline; n++ {
		if isAllowed := l.listed == nil || slices.Contains(l.listed, n); isAllowed && l.seconds(n) < (0.95-2*l.noise)*l.target {
			return n, true
		}
	}
	return 0, false
}

// check judges the sizes of the nights since the job last changed.
func (l *life) check(t *testing.T, nodes []uint32) {
	t.Helper()
	const nightsToAdapt = 4
	final := slices.Sorted(slices.Values(nodes[len(nodes)-5:]))[2]
	safe, canBeSafe := l.safeSize()
	if canBeSafe && l.seconds(final) > l.target {
		t.Errorf("stays late, although %d nodes are in time", safe)
	}
	if canBeSafe && !l.hadPeak && l.usd(final) > 1.3*l.usd(safe) {
		t.Errorf("stays oversized, although %d nodes are in time", safe)
	}
	fastest := math.Inf(1)
	for night, n := range nodes {
		if night >= nightsToAdapt && l.seconds(n) > 1.15*max(l.target, fastest) {
			t.Errorf("returns to a late size in night %d", night)
			break
		}
		fastest = min(fastest, l.seconds(n))
	}
	for command, n := range l.nodesNamed(t, 0) {
		if n > 0 && l.seconds(n) > 1.2*max(l.target, fastest) {
			t.Errorf("advises a late size: %d (command %d)", n, command)
		}
	}
	l.checkSavings(t)
	first := firstOf(l.recommend(t, storedJob()))
	isSurelyInTime := l.seconds(final) < (1-3*l.noise)*l.target
	if chance := first.GetProbabilityOfMeetingTarget(); first.GetConfiguration().GetScaleOut() == final && isSurelyInTime && chance < 0.7 {
		t.Errorf("doubts a punctual size: %.2f", chance)
	}
}

// checkSavings compares the stated saving with the true one of the runs that it covers.
func (l *life) checkSavings(t *testing.T) {
	t.Helper()
	status := succeeded(l.runs.GetTuning(t.Context(), "new")).GetStatus()
	stated, saved := status.GetSavings(), 0.0
	for night, r := range status.GetHistory() {
		if r.BaselineCostUsd != nil {
			saved += l.savedUSD[night]
		}
	}
	if stated.GetSavedUsd()-1.5*stated.GetMarginUsd() > max(saved, 0)+0.2*l.usd(l.baseline) {
		t.Errorf("invents a saving: $%.2f ± %.2f instead of $%.2f", stated.GetSavedUsd(), stated.GetMarginUsd(), saved)
	}
	if stated.GetSavedUsd()+1.5*stated.GetMarginUsd() < saved-0.03*stated.GetCostUsd() {
		t.Errorf("understates a saving: $%.2f ± %.2f instead of $%.2f", stated.GetSavedUsd(), stated.GetMarginUsd(), saved)
	}
}

// checkForecasts judges the forecasts for the sizes of the nights since the job last changed.
func (l *life) checkForecasts(t *testing.T, nodes []uint32) {
	t.Helper()
	for _, n := range slices.Compact(slices.Sorted(slices.Values(nodes))) {
		asked := &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: "new", InputBytes: l.input()}, MachineTypes: []string{"m5.8xlarge"}, Nodes: []uint32{n}}
		ratio := succeeded(l.Sweep(t.Context(), asked)).GetPredictions()[0].GetRuntimeSeconds() / l.seconds(n)
		if math.Abs(math.Log(ratio)) > 0.15+3*l.noise {
			t.Errorf("contradicts a measurement: %d nodes are forecast at %.2f times their runtime", n, ratio)
		}
	}
}

// pricedNights counts those of the first nights on a smaller size that have a stated saving.
func (l *life) pricedNights(t *testing.T, first int) (count int) {
	t.Helper()
	for _, r := range succeeded(l.runs.GetTuning(t.Context(), "new")).GetStatus().GetHistory()[:first] {
		if r.BaselineCostUsd != nil && r.GetConfiguration().GetScaleOut() < l.baseline {
			count++
		}
	}
	return count
}

// The work and the target change twice, separately or together, and in either direction.
func TestAJobStatesTrueFiguresThroughChanges(t *testing.T) {
	for seed := range *lives {
		t.Run(fmt.Sprint("mixed-", seed), func(t *testing.T) {
			t.Parallel()
			l := newLife(t, seed, seed%3 == 0)
			l.nights(t, 10)
			for range 2 {
				past := len(l.savedUSD)
				priced, before := l.pricedNights(t, past), l.work
				l.work *= oneOf(l.random, 0.5, 1, 1, 2, 3)
				l.target = math.Round(l.target * oneOf(l.random, 0.7, 1, 1, 2.5))
				l.hadPeak = l.hadPeak || l.work < before
				nodes := l.nights(t, 7)
				l.checkSavings(t)
				nodes = append(nodes, l.nights(t, 11)...)
				l.check(t, nodes)
				l.checkForecasts(t, nodes)
				// A speed-up may have begun with any size that no control run has followed.
				if now := l.pricedNights(t, past); now < priced-2 && l.work >= before {
					t.Errorf("forgets a saving: %d of %d runs still have one", now, priced)
				}
			}
			t.Log(l.story.String())
		})
	}
}

func TestSavingsHoldThroughChangesOfAnyShape(t *testing.T) {
	shapes := []string{"spill", "creep", "fall", "fade"}
	for seed := range *lives {
		shape := shapes[int(seed)%len(shapes)]
		t.Run(fmt.Sprint(shape, "-", seed), func(t *testing.T) {
			t.Parallel()
			l := newLife(t, seed, seed%3 == 0)
			if shape == "spill" || l.random.IntN(2) == 0 {
				l.baseline = oneOf[uint32](l.random, 20, 30)
				l.stated = runOn(l.baseline, 0, 0).GetBaseline()
			}
			l.nights(t, oneOf(l.random, 6, 15))
			for step := 0; step < 12 && !t.Failed(); step++ {
				switch shape {
				case "spill":
					l.work, l.spillsAbove = 2, 0.15
				case "creep":
					l.work += 0.125
				case "fall":
					l.work = 0.4
				case "fade":
					l.work -= 0.05
				}
				if l.nights(t, 2); step > 1 {
					l.checkSavings(t)
				}
			}
			t.Log(l.story.String())
		})
	}
}

func TestAJobFollowsItsTargetThroughChanges(t *testing.T) {
	changes := []string{"more-work", "more-input", "tighter-target", "two-slow-days", "busy-spell"}
	for seed := range *lives {
		change := changes[int(seed)%len(changes)]
		t.Run(fmt.Sprint(change, "-", seed), func(t *testing.T) {
			t.Parallel()
			l := newLife(t, seed, change == "more-input")
			l.nights(t, 3+l.random.IntN(8))
			switch growth := oneOf(l.random, 1.5, 2, 3); change {
			case "tighter-target":
				l.target = math.Round(l.target * oneOf(l.random, 0.5, 0.65, 0.8))
			case "two-slow-days":
				l.work = growth
				l.nights(t, 2)
				l.work = 1
			case "busy-spell":
				l.work = growth
				largest := slices.Max(l.nights(t, oneOf(l.random, 7, 15)))
				l.work, l.hadPeak = 1, true
				if after := l.nights(t, 5); float64(slices.Max(after[1:])) > 1.25*float64(max(largest, after[0])) {
					t.Error("grows although it has less to do")
				}
			default:
				l.work = growth
			}
			l.check(t, l.nights(t, 20))
			t.Log(l.story.String())
		})
	}
}

func TestANewPeakIsNotMeasuredOnABaselineThatIsLateAnyway(t *testing.T) {
	l := newLife(t, 3, false)
	l.nights(t, 4)
	l.target = math.Round(0.7 * l.seconds(l.baseline))
	for range 5 {
		l.work = 1
		l.nights(t, 6)
		l.work = 2.5
		if l.nights(t, 1)[0] == l.baseline {
			t.Fatal(l.story.String())
		}
	}
}

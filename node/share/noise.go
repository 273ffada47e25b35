package share

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/store/commons"
)

// minRedrawSteps is the minimum change of a median, in multiples of [LogStep], that gets new noise. Below
// 10%, the variation between runs would use up the budget.
const minRedrawSteps = 5

// NoiseScale returns the scale of the Laplace noise that is added to every published log runtime. The
// scale is ln 2 divided by Epsilon, or 0 if Epsilon is 0.
//
// Noise is added to the rounded medians that would be published without it, and depends on nothing else
// about the runs. It therefore reveals nothing that they would not, and causes no revision of its own.
//
// Doubling or halving a rounded median changes the probability of one draw's result by a factor of at most
// e^epsilon. This is metric differential privacy (Chatzikokolakis et al. 2013), with the distance between
// runtimes a and b defined as |log2(a/b)|. The relative runtimes, the mean log runtime and the support
// model are all computed from the noisy medians, so they spend nothing more.
//
// The guarantee has these limits:
//
//   - A median that moves by more than the scale gets a new draw, which spends epsilon again. [NoiseLedger]
//     limits the number of draws. The decision to draw again is based on the exact median, so it reveals
//     that the median moved, and no budget covers that.
//   - It does not hold for a workload that was published without noise before; see [Preview.PublishedExactly].
//   - Each family of runtime model has its own medians and its own budget.
//   - No noise is added to configurations, run counts, outcomes, input sizes, arguments or dates.
//
// Utilisation metrics are not published at all while Epsilon is above 0.
func (p Policy) NoiseScale() float64 {
	if p.Epsilon == 0 {
		return 0
	}
	return math.Ln2 / p.Epsilon
}

// laplace returns a pseudorandom value from the Laplace distribution with scale 1. The same labels always
// give the same value.
func (p Pseudonymizer) laplace(labels ...string) float64 {
	bits := binary.BigEndian.Uint64(p.mac(append([]string{"noise"}, labels...)...)[:8]) >> 11
	u := (float64(bits)+0.5)/(1<<53) - 0.5 // uniform in (-1/2, 1/2)
	return -math.Copysign(math.Log1p(-2*math.Abs(u)), u)
}

// noise adds a policy's noise to rounded medians. It only reads the ledger: the draws that it returns take
// effect when their record is published, so a preview spends nothing.
type noise struct {
	policy     Policy
	pseudonyms Pseudonymizer
	// ledger is nil if nothing has been published.
	ledger *NoiseLedger
	// published holds the node's records that are in effect. It is nil unless the policy adds noise.
	published map[slot]*commons.Record
	// inherited holds draws that are published but not in the ledger, by the id of their median.
	inherited map[string]noiseDraw
	// firstSizes has the names under which the sizes of the present workload got their noise, if those differ.
	firstSizes map[model.Configuration]model.Configuration
}

// median is a median log runtime in multiples of [LogStep].
type median struct {
	// id identifies the median across revisions. It contains no private name.
	id    string
	steps int
}

func (n noise) median(logRuntime float64, labels ...string) median {
	id := n.pseudonyms.mac(append([]string{"median"}, labels...)...)[:16]
	return median{id: hex.EncodeToString(id), steps: logSteps(logRuntime)}
}

func logSteps(logRuntime float64) int { return int(math.Round(logRuntime / LogStep)) }

func (n noise) pointMedian(s model.Summary, pt model.Point) median {
	return n.median(s.Level+pt.LogRuntime, s.Pseudonym, cmp.Or(n.firstSizes[pt.Configuration], pt.Configuration).String())
}

// summaryMedians returns one median for each point that has a runtime.
func (n noise) summaryMedians(s model.Summary) (medians []median) {
	for _, pt := range observedPoints(s) {
		medians = append(medians, n.pointMedian(s, pt))
	}
	return medians
}

func (n noise) historyMedian(logRuntime float64, family string, topic model.Topic, context predict.Context, scaleOut int) median {
	return n.median(logRuntime, family, topic.String(), contextIdentity(context), fmt.Sprint(scaleOut))
}

// historyMedians returns one median for each context and scale-out.
func (n noise) historyMedians(history []predict.History, family string, topic model.Topic) (medians []median) {
	for _, h := range history {
		for _, s := range predict.Summarise(h.Runs) {
			medians = append(medians, n.historyMedian(math.Log(s.MedianSeconds), family, topic, h.Context, s.ScaleOut))
		}
	}
	return medians
}

// last returns the latest draw for m, or the zero value if it has had none.
func (n noise) last(m median) ledgerEntry {
	if d, ok := n.inherited[m.id]; ok {
		return ledgerEntry{}.after(d)
	}
	return n.ledger.entry(m.id)
}

// apply returns the log runtime to publish for m. It appends the draws that the ledger lacks to draws.
func (n noise) apply(m median, draws *[]noiseDraw) float64 {
	if d, ok := n.inherited[m.id]; ok {
		*draws = append(*draws, d)
	}
	last := n.last(m)
	moved := math.Abs(float64(m.steps-last.Steps)) > max(n.policy.NoiseScale()/LogStep, minRedrawSteps)
	if last.Epsilon == n.policy.Epsilon && (!moved || last.exhausted()) {
		return float64(last.Noisy) * LogStep
	}
	// Equal noise on two values would reveal their difference, and equal noise at two scales would reveal the
	// value. The seed therefore includes both.
	unit := n.pseudonyms.laplace(m.id, fmt.Sprintf("%g %d", n.policy.Epsilon, m.steps))
	noisy := m.steps + int(math.Round(unit*n.policy.NoiseScale()/LogStep))
	*draws = append(*draws, noiseDraw{Median: m.id, Steps: m.steps, Noisy: noisy, Epsilon: n.policy.Epsilon})
	return float64(noisy) * LogStep
}

// commonShift returns the number of steps by which most of the medians have moved since their last draw.
// Drawing again for the others leaves the result unchanged, so a restart causes no further draws.
func (n noise) commonShift(medians []median) int {
	var shifts []int
	for _, m := range medians {
		if last := n.last(m); last.Draws > 0 {
			shifts = append(shifts, m.steps-last.Steps)
		}
	}
	if len(shifts) == 0 {
		return 0
	}
	slices.Sort(shifts)
	return shifts[len(shifts)/2]
}

// addToSummary adds noise to a rounded summary and drops its utilisation, which would carry none.
func (n noise) addToSummary(s *model.Summary, mode Mode) (draws []noiseDraw) {
	var points []*model.Point
	var medians []median
	for i := range s.Points {
		if pt := &s.Points[i]; pt.Observed() {
			points = append(points, pt)
			medians = append(medians, n.pointMedian(*s, *pt))
		}
	}
	// Relative runtimes hide a slowdown of all configurations, so it must not cause a draw.
	levelPublished := n.policy.Absolute && mode.summaries()
	shift := 0
	if !levelPublished {
		shift = n.commonShift(medians)
	}
	for i, m := range medians {
		m.steps -= shift
		points[i].LogRuntime = n.apply(m, &draws)
	}
	s.Level, s.NoiseScale = 0, n.policy.NoiseScale()
	center(s)
	dropMetrics(s)
	return draws
}

// addToHistory adds noise to the rounded training data of a runtime model, in place. All runs of one
// context and scale-out get the same noisy median.
func (n noise) addToHistory(history []predict.History, family string, topic model.Topic) (draws []noiseDraw) {
	for i, h := range history {
		var runs []predict.Observation
		for _, s := range predict.Summarise(h.Runs) {
			m := n.historyMedian(math.Log(s.MedianSeconds), family, topic, h.Context, s.ScaleOut)
			seconds := quantiseAmount(math.Exp(n.apply(m, &draws)))
			seconds = min(max(seconds, model.MinRuntime.Seconds()), model.MaxRuntime.Seconds())
			for range s.Repeats {
				runs = append(runs, predict.Observation{ScaleOut: s.ScaleOut, RuntimeSeconds: seconds})
			}
		}
		history[i].Runs = runs
	}
	return draws
}

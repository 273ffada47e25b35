package advisor

import (
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/search/margin"
	"github.com/karasu-project/karasu/node/internal/sizing/policy"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// advisedRepeats is the number of further runs that a close call asks for. Two give a single run a median.
const advisedRepeats = 2

var closeCallKinds = map[margin.Kind]karasuv1.CloseCallKind{
	margin.Efficiency: karasuv1.CloseCallKind_CLOSE_CALL_KIND_EFFICIENCY,
	margin.Limit:      karasuv1.CloseCallKind_CLOSE_CALL_KIND_LIMIT,
	margin.Objective:  karasuv1.CloseCallKind_CLOSE_CALL_KIND_OBJECTIVE,
}

// resultMargin compares the best size with the other measured candidates.
func (ev *evaluation) resultMargin() (m margin.Margin) {
	sizes := ev.measuredSizes()
	result := slices.IndexFunc(sizes, func(s margin.Size) bool { return s.Configuration == ev.incumbentSize() })
	switch {
	case ev.goal.IsFront(): // it names no single size, and any measured one may belong to it
		for _, s := range sizes {
			m.Deciding = append(m.Deciding, s.Configuration)
		}
	case !ev.goal.IsStudy():
		m = margin.OfSearch(sizes, result)
	case result >= 0:
		m = margin.OfStudy(sizes, result, ev.goal.MinEfficiency)
	}
	return m
}

// measuredSizes returns the candidates on which the job completes, in their order.
func (ev *evaluation) measuredSizes() (sizes []margin.Size) {
	for i := range ev.problem.Candidates {
		c := &ev.problem.Candidates[i]
		if measured := ev.measuredOn(c.Configuration); measured.Runs > 0 {
			logObjective := c.ExpectedLogObjective(ev.goal.Objective(), &search.Prediction{LogMean: math.Log(measured.Seconds)})
			sizes = append(sizes, margin.Size{
				Configuration: c.Configuration, Seconds: ev.runtimesOn(c.Configuration),
				Objective: math.Exp(logObjective), LimitSeconds: ev.goal.SecondsOn(c),
			})
		}
	}
	return sizes
}

// closeCall returns nil unless noise could change the best size.
func (ev *evaluation) closeCall() *karasuv1.CloseCall {
	m := ev.resultMargin()
	if len(m.CloseCalls) == 0 {
		return nil
	}
	first := m.CloseCalls[0]
	return &karasuv1.CloseCall{
		Kind: closeCallKinds[first.Kind], Configuration: wire.FromConfiguration(first.Size), Low: first.Low, High: first.High,
		Repeats: uint32(ev.runsOn(ev.leastRun(m.Deciding)) + advisedRepeats),
	}
}

// leastRun returns the first of some sizes that has the fewest runs.
func (ev *evaluation) leastRun(sizes []model.Configuration) model.Configuration {
	return slices.MinFunc(sizes, func(a, b model.Configuration) int { return ev.runsOn(a) - ev.runsOn(b) })
}

// requestedRepeat returns the next of the repeats that the user has asked for. They wait until the search would stop,
// since only then are the deciding sizes known. Those take turns, so that a slow hour does not fall on one of them.
func (ev *evaluation) requestedRepeat() (_ policy.Trial, isNeeded bool) {
	wanted := ev.gate.Repeats()
	if wanted == 1 || !ev.hasStopped() {
		return policy.Trial{}, false
	}
	deciding := without(ev.resultMargin().Deciding, ev.withheld)
	if len(deciding) == 0 {
		return policy.Trial{}, false
	}
	c := ev.leastRun(deciding)
	reason := fmt.Sprintf("the result depends on %s, so it gets run %d of %d", c, ev.runsOn(c)+1, wanted)
	return policy.Trial{Next: candidateIndex(ev.problem, c), RunnerUp: -1, Reason: reason}, ev.runsOn(c) < wanted
}

package advisor

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/margin"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// advisedRepeats is the number of further runs that a close call asks for. Two give a single run a median.
const advisedRepeats = 2

var closeCallKinds = map[margin.Kind]karasuv1.CloseCallKind{
	margin.Efficiency: karasuv1.CloseCallKind_CLOSE_CALL_KIND_EFFICIENCY,
	margin.Limit:      karasuv1.CloseCallKind_CLOSE_CALL_KIND_LIMIT,
	margin.Objective:  karasuv1.CloseCallKind_CLOSE_CALL_KIND_OBJECTIVE,
	margin.Front:      karasuv1.CloseCallKind_CLOSE_CALL_KIND_FRONT,
}

// resultMargin compares the best size, or the Pareto front, with the other measured candidates.
func (ev *evaluation) resultMargin() (m margin.Margin) {
	sizes := ev.measuredSizes()
	indexOf := func(c model.Configuration) int {
		return slices.IndexFunc(sizes, func(s margin.Size) bool { return s.Configuration == c })
	}
	result := indexOf(ev.incumbentSize())
	switch {
	case ev.goal.IsFront():
		var front []int
		for _, c := range ev.measuredFront(ev.problem, ev.result) {
			if i := indexOf(c); i >= 0 {
				front = append(front, i)
			}
		}
		m = margin.OfFront(sizes, front, result)
	case !ev.goal.IsStudy():
		m = margin.OfSearch(sizes, result)
	case result >= 0:
		m = margin.OfStudy(sizes, result, ev.goal.MinEfficiency)
	}
	return m
}

// measuredSizes returns the candidates on which the job completes and whose objectives are known, in their order.
func (ev *evaluation) measuredSizes() (sizes []margin.Size) {
	for i := range ev.problem.Candidates {
		c := &ev.problem.Candidates[i]
		measured := ev.measuredOn(c.Configuration)
		if measured.Runs == 0 {
			continue
		}
		if objectives := values(c, measured.Seconds, ev.goal.Minimised()); objectives != nil || ev.goal.IsStudy() {
			sizes = append(sizes, margin.Size{
				Configuration: c.Configuration, Seconds: ev.runtimesOn(c.Configuration), Objectives: objectives, LimitSeconds: ev.goal.SecondsOn(c),
			})
		}
	}
	return sizes
}

// closeCall returns nil unless noise could change the best size or the Pareto front.
func (ev *evaluation) closeCall() *karasuv1.CloseCall {
	m := ev.resultMargin()
	if len(m.CloseCalls) == 0 {
		return nil
	}
	first, repeats := m.CloseCalls[0], ev.runsOn(ev.leastRun(m.Deciding))+advisedRepeats
	toRepeat := slices.DeleteFunc(m.Deciding, func(c model.Configuration) bool { return ev.runsOn(c) >= repeats })
	slices.SortFunc(toRepeat, func(a, b model.Configuration) int {
		return candidateIndex(ev.problem, a) - candidateIndex(ev.problem, b)
	})
	out := &karasuv1.CloseCall{
		Kind: closeCallKinds[first.Kind], Configuration: wire.FromConfiguration(first.Size), Low: first.Low, High: first.High,
		Repeats: uint32(repeats), ToRepeat: jobs.FromConfigurations(toRepeat),
	}
	if isRatio := first.Rival != (model.Configuration{}); isRatio {
		out.Rival, out.Objective = wire.FromConfiguration(first.Rival), ev.nameOf(ev.goal.Minimised()[first.Objective])
	}
	return out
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

package advisor

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
)

// ruledOutCaveats reports candidates that the job's history rules out and that the user would miss:
// whole machine types that were asked for, and configurations that would have been optimal. For
// cost alone, the engine lists the latter in the response's ruled_out. ranked are all candidates, best first.
func (ev *evaluation) ruledOutCaveats(ranked []int, asked goal.Sizes) (out []string) {
	machineType := func(i int) string { return ev.configuration(i).MachineType }
	objection := func(i int) (model.Configuration, string) {
		c := ev.configuration(i)
		return c, ev.job.Option(c).RuledOut().Reason
	}
	eligible := slices.DeleteFunc(slices.Clone(ranked), ev.isRuledOut)
	if len(eligible) == 0 { // the notes explain an empty answer
		return nil
	}
	out = ev.job.Refusals()
	covered := map[string]bool{}
	for _, i := range eligible {
		covered[machineType(i)] = true
	}
	for _, i := range ranked {
		if name := machineType(i); !covered[name] && asked.NamesType(name) {
			covered[name] = true
			c, reason := objection(i)
			out = append(out, fmt.Sprintf("every size of %s is ruled out, such as %s: %s", name, c, reason))
		}
	}
	if ev.goal.ObjectiveNames() == string(search.Cost) {
		return out
	}
	ranked = slices.DeleteFunc(slices.Clone(ranked), func(i int) bool { return ev.isRuledOut(i) && ev.job.IsUnsuited(ev.configuration(i)) })
	optimal := slices.DeleteFunc(ev.predictedFront(ranked), func(i int) bool { return !ev.isRuledOut(i) })
	if len(optimal) > 1 {
		c, reason := objection(optimal[0])
		return append(out, fmt.Sprintf("the job's history rules out %d sizes that would be optimal, such as %s: %s", len(optimal), c, reason))
	}
	// If no size is within the limits, the front is empty, and the closest one is the best.
	if best := append(optimal, ranked[0])[0]; ev.isRuledOut(best) {
		c, reason := objection(best)
		out = append(out, fmt.Sprintf("%s would be optimal, but the job's history rules it out: %s", c, reason))
	}
	return out
}

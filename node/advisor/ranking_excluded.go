package advisor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// ruledOutCaveats reports candidates that the job's history rules out and that the user would miss:
// whole machine types that were asked for, and configurations that would have been optimal. For
// cost alone, the engine lists the latter in the response's ruled_out. ranked are all candidates, best first.
func (ev *evaluation) ruledOutCaveats(ranked []int, asked *karasuv1.SearchSettings) (out []string) {
	machineType := func(i int) string { return ev.configuration(i).MachineType }
	objection := func(i int) (model.Configuration, string) {
		c := ev.configuration(i)
		return c, ev.job.Option(c).RuledOut().Reason
	}
	eligible := slices.DeleteFunc(slices.Clone(ranked), ev.isRuledOut)
	if len(eligible) == 0 { // the notes explain an empty answer
		return nil
	}
	covered := map[string]bool{}
	for _, i := range eligible {
		covered[machineType(i)] = true
	}
	for _, i := range ranked {
		if name := machineType(i); !covered[name] && namesMachineType(asked, name) {
			covered[name] = true
			c, reason := objection(i)
			out = append(out, fmt.Sprintf("every size of %s is ruled out, such as %s: %s", name, c, reason))
		}
	}
	if ev.settings.GetObjective() == string(search.Cost) {
		return out
	}
	optimal := slices.DeleteFunc(ev.predictedFront(ranked), func(i int) bool { return !ev.isRuledOut(i) })
	switch n := len(optimal); {
	case n == 1:
		c, reason := objection(optimal[0])
		out = append(out, fmt.Sprintf("%s would be optimal, but the job's history rules it out: %s", c, reason))
	case n > 1:
		c, reason := objection(optimal[0])
		out = append(out, fmt.Sprintf("the job's history rules out %d configurations that would be optimal, such as %s: %s", n, c, reason))
	}
	return out
}

// namesMachineType reports whether the user listed a machine type, or a configuration of it.
func namesMachineType(asked *karasuv1.SearchSettings, name string) bool {
	same := func(other string) bool { return strings.EqualFold(other, name) }
	return slices.ContainsFunc(asked.GetMachineTypes(), same) ||
		slices.ContainsFunc(asked.GetConfigurations(), func(c *karasuv1.Configuration) bool { return same(c.GetMachineType()) })
}

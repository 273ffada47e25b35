package advisor

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
)

// orRequired returns the trial that the search's gate requires, or else the advised one.
func (ev *evaluation) orRequired() trial {
	next := ev.trial
	var result model.Configuration
	if wouldStop := next.Stop || next.Next < 0; wouldStop && len(ev.claims) == 0 {
		result = ev.incumbentSize()
	}
	size, reason := ev.gate.Required(result)
	if reason == "" || slices.Contains(ev.claims, size) {
		return next
	}
	next.Trial = policy.Trial{Next: candidateIndex(ev.problem, size), RunnerUp: -1, Reason: reason}
	if ev.goal.IsStudy() { // a flat curve would end the study, although only this size shows whether its trials have done the work
		next.isWitness = ev.runtimes().isFlat
	}
	return next
}

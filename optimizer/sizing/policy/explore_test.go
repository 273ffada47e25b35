package policy

import (
	"testing"

	"github.com/karasu-project/karasu/optimizer/search"
)

func TestASearchStopsOnlyIfNoOpenCandidatePays(t *testing.T) {
	const best, expensive, cheap = 0, 1, 2
	problem := &search.Problem{Objective: search.Runtime, Candidates: make([]search.Candidate, 3)}
	forecasts := []search.Prediction{
		best:      {LogMean: 5, MeetsTarget: 1},
		expensive: {LogMean: 8, MeetsTarget: 1, Acquisition: 0.2},
		cheap:     {LogMean: 5, MeetsTarget: 1, Acquisition: 0.1},
	}
	stop := Trial{Next: expensive, Stop: true}
	if got := stop.OrAnyRepaid(problem, forecasts, best, []int{expensive, cheap}); got.Stop || got.Next != cheap {
		t.Errorf("with a cheap trial that pays: %+v", got)
	}
	if got := stop.OrAnyRepaid(problem, forecasts, best, []int{expensive}); got != stop {
		t.Errorf("without one: %+v", got)
	}
}

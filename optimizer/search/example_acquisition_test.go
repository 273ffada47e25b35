package search_test

import (
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
)

// lowerBound ranks trials by the lower confidence bound of their objective. It inherits the default
// method's model, stop rule and capabilities.
type lowerBound struct{ *search.Evidence }

func (lowerBound) Name() string { return "lower-bound" }

func (m lowerBound) Evaluate(p *search.Problem, observed []search.Observation) (*search.Evaluation, error) {
	e, err := m.Evidence.Evaluate(p, observed)
	if err != nil || len(observed) == 0 || e.Next < 0 {
		return e, err
	}
	for i := range p.Candidates {
		c, q := &p.Candidates[i], &e.Predictions[i]
		optimistic, known := c.Value(p.Objective, math.Exp(q.LogMean-2*q.LogSD))
		tried := slices.ContainsFunc(observed, func(o search.Observation) bool { return o.Configuration == c.Configuration })
		if q.Acquisition = 0; known && !tried {
			q.Acquisition = q.MeetsTarget / optimistic
		}
	}
	for i, q := range e.Predictions {
		if q.Acquisition > e.Predictions[e.Next].Acquisition {
			e.Next = i
		}
	}
	return e, nil
}

// A new acquisition function is a method that scores the default method's predictions.
func Example_acquisitionFunction() {
	p := &search.Problem{Objective: search.Cost}
	node := model.Resources{VCPUs: 4, MemoryGiB: 16}
	for _, nodes := range []int{2, 4, 8, 16, 32} {
		p.Candidates = append(p.Candidates, search.Candidate{Configuration: model.Configuration{MachineType: "m5.xlarge", ScaleOut: nodes}, Resources: node, USDPerHour: 0.2})
	}
	method := lowerBound{search.NewEvidence()}
	e, err := method.Evaluate(p, []search.Observation{{Configuration: p.Candidates[3].Configuration, Resources: node, Outcome: model.OK, RuntimeSeconds: 600}})
	if err != nil {
		panic(err)
	}
	fmt.Println(p.Candidates[e.Next].Configuration, search.CapabilitiesOf(method).JobModel)
	// Output: 2xm5.xlarge true
}

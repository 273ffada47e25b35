package report

import (
	"testing"

	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestRecommendationHeadline(t *testing.T) {
	on := func(nodes uint32, usd, chance float64) *karasuv1.Prediction {
		return &karasuv1.Prediction{Configuration: &karasuv1.Configuration{MachineType: "m5.large", ScaleOut: nodes},
			RuntimeSeconds: 600, CostUsd: &usd, ProbabilityOfMeetingTarget: &chance}
	}
	for want, c := range map[string]struct{ first, now *karasuv1.Prediction }{
		"Use 4xm5.large (trial) to save about $1.00 per run (25%). It is 90% likely to meet the target.":                    {on(4, 3, 0.9), on(8, 4, 0.9)},
		"Keep 8xm5.large. It is 90% likely to meet the target.":                                                             {on(8, 4, 0.9), on(8, 4, 0.9)},
		"The best listed size is 4xm5.large (trial). It is no better than 8xm5.large. It is 90% likely to meet the target.": {on(4, 5, 0.9), on(8, 4, 0.9)},
		"Use 9xm5.large (trial): 8xm5.large is only 30% likely to meet the target, and the new size 90%.":                   {on(9, 5, 0.9), on(8, 4, 0.3)},
		"No size is 80% likely to meet the target. The best is 8xm5.large, at 30%.":                                         {on(8, 4, 0.3), on(8, 4, 0.3)},
		"No size is 80% likely to meet the target. The best is 8xm5.large, at just under 80%.":                              {on(8, 4, 0.798), on(8, 4, 0.798)},
	} {
		r := &karasuv1.RecommendResponse{Predictions: []*karasuv1.Prediction{c.first}, Current: c.now, Confidence: 0.8,
			JobModel: &karasuv1.JobModel{Runs: 1}, Tried: []*karasuv1.Configuration{c.now.GetConfiguration()}}
		if proto.Equal(c.first, c.now) {
			r.Answer = &karasuv1.Answer{Action: karasuv1.AnswerAction_ANSWER_ACTION_KEEP}
		}
		if got := recommendationHeadline(&karasuv1.SearchSettings{Objective: "cost", TargetSeconds: 900, ScaleOuts: []uint32{4, 9}}, r); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestARuledOutSizeIsNotKept(t *testing.T) {
	on := func(nodes uint32, chance float64) *karasuv1.Prediction {
		size := &karasuv1.Configuration{MachineType: "m5.large", ScaleOut: nodes}
		return &karasuv1.Prediction{Configuration: size, CostUsd: new(float64(nodes)), ProbabilityOfMeetingTarget: &chance}
	}
	r := &karasuv1.RecommendResponse{
		Predictions: []*karasuv1.Prediction{on(16, 0.99)}, Latest: on(12, 0.9), Confidence: 0.9, JobModel: &karasuv1.JobModel{Runs: 9},
		RuledOut: []*karasuv1.RuledOut{{MachineType: "m5.large", ScaleOut: 12, Constraint: "backtest", Reason: "a run would be late"}},
	}
	s := &karasuv1.SearchSettings{Objective: "cost", TargetSeconds: 900}
	const want = "12xm5.large is ruled out: a run would be late. Use 16xm5.large (trial). It is 99% likely to meet the target."
	if got := recommendationHeadline(s, r); got != want {
		t.Error(got)
	}
}

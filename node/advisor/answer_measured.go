package advisor

import (
	"cmp"

	"github.com/karasu-project/karasu/node/advisor/advice"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// renderMeasured answers for a Slurm job that is only measured. It has the forecast for the latest allocation, and ranks no size.
func (a *Advisor) renderMeasured(q question, ev *evaluation) *karasuv1.RecommendResponse {
	latest, asked := ev.job.Current(), q.tuned.GetStatus().GetBaseline()
	out := &karasuv1.RecommendResponse{
		Objective: ev.goal.ObjectiveNames(), Confidence: ev.requiredConfidence(), Goal: advice.Goal(ev.goalOf(q)),
		CostUnit:      string(ev.unit()),
		TargetSeconds: ev.goal.Deadline, BudgetUsd: ev.goal.BudgetUSD, CostBasis: ev.prices.basis(latest.MachineType),
		JobModel: ev.jobModel(), LevelKnown: ev.levelKnown(), NeverCompleted: ev.neverCompleted(), Basis: "the job's own runs",
		Caveats: []string{ev.job.Obstacle().Reason}, Best: a.bestSoFar(ev),
		Production: &karasuv1.ProductionSize{MachineType: asked.GetMachineType(), ScaleOut: asked.GetScaleOut(), Origin: string(rationale.AsWritten)},
	}
	if ev.job.Runs() > 0 {
		out.Latest = ev.prediction(latest)
	}
	// Clients turn the first prediction into options. For a single process, scripts rely on getting the one node that it asks for.
	if asked != nil {
		first := new(karasuv1.Prediction)
		if out.GetLatest() != nil {
			first = ev.prediction(latest)
		}
		first.Configuration = asked
		out.Predictions, out.Tried = []*karasuv1.Prediction{first}, []*karasuv1.Configuration{asked}
	}
	out.Answer = &karasuv1.Answer{
		Action: karasuv1.AnswerAction_ANSWER_ACTION_KEEP, Prediction: cmp.Or(cmp.Or(out.GetPredictions()...), out.GetLatest()),
		Reason: karasuv1.AnswerReason_ANSWER_REASON_ONLY_MEASURED,
	}
	if out.GetAnswer().GetPrediction() == nil {
		out.Answer.Action = karasuv1.AnswerAction_ANSWER_ACTION_NONE
	}
	return out
}

package advice

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// JudgeByLimits gives the rows of a sweep the probabilities and the vetoes of a job with a budget. It leaves
// a row without a price unchanged.
func JudgeByLimits(j *sizing.Assessment, rows []*karasuv1.RuntimePrediction) {
	for _, row := range rows {
		if row.CostUsd == nil {
			continue
		}
		o := j.Option(model.Configuration{MachineType: row.GetMachineType(), ScaleOut: int(row.GetNodes())})
		row.ProbabilityOfMeetingLimits = new(j.Prediction(o.Configuration).MeetsTarget)
		if j.Deadline > 0 {
			row.ProbabilityOfMeetingDeadline = new(o.InTime())
		}
		row.Veto = ""
		if objection := o.RuledOut(); objection != nil {
			row.Veto = objection.Reason
		}
	}
}

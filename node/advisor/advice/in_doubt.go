package advice

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// InDoubt returns the analysis of a job in doubt, and its advice. The job keeps a size, which may be nil, and no saving is stated.
func InDoubt(j *sizing.Assessment, suggested *karasuv1.ScalingPoint, runs []model.Run, kept *karasuv1.ProductionSize) (*karasuv1.JobAnalysis, policy.Advice) {
	held := policy.Choice(j.Current())
	if size := jobs.Configuration(report.ProductionConfiguration(kept)); j.Tried(size) > 0 {
		held = policy.Choice(size)
	}
	held.Action, held.Reason = policy.None, finding.New(finding.InDoubt)
	a := Analysis(j, held, runs)
	a.Advice.SavingUsd, a.Advice.MonthlySavingUsd, a.Advice.Backtest = 0, nil, nil
	a.Suggested, a.Production = suggested, kept
	return a, held
}

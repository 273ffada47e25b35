package web

import (
	"bytes"
	"context"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/searches"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// isOnSlurm reports whether Slurm has measured a job, or whether its labels or its search name Slurm.
func (s *site) isOnSlurm(ctx context.Context, j *karasuv1.JobAnalysis) bool {
	if j.GetRequest() != nil || j.GetInfrastructure() == "slurm" || j.GetFramework() == "slurm" {
		return true
	}
	// Without a logbook, the job gets the general command. Only a search on Slurm stores a sizing.
	res, _ := call(ctx, s.trials.GetLogbook, &karasuv1.GetLogbookRequest{Job: j.GetJob(), SetupOnly: true})
	return bytes.HasPrefix(res.GetLogbook().GetSetup().GetSizing(), []byte("{"))
}

// IsSpark reports whether the job can have Spark's event logs.
func (v *jobView) IsSpark() bool { return model.FrameworkOf(v.GetFramework()).IsSpark() }

// Command returns the form of the job's command that karasu run can size.
func (v *jobView) Command() string {
	switch {
	case v.isOnSlurm:
		return "sbatch SCRIPT"
	case v.IsSpark():
		return "spark-submit APP"
	case searches.CountsRanks(v.GetInfrastructure(), v.GetMachineType()):
		return "COMMAND {ranks}"
	}
	return "COMMAND {nodes}"
}

package wrapper

import (
	"slices"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// maxRefusalSeconds is the time within which a launcher rejects a job, as for a wrong option or a quota.
const maxRefusalSeconds = 10

// FailedAtOnce reports whether a command failed too soon to have started a job that takes at least shortestSeconds.
func FailedAtOnce(wallSeconds, shortestSeconds float64) bool {
	return wallSeconds < min(shortestSeconds, maxRefusalSeconds)
}

// RanJob reports whether any of a command's event logs shows a Spark job.
func RanJob(logs []*karasuv1.Execution) bool {
	return slices.ContainsFunc(logs, func(log *karasuv1.Execution) bool {
		return log.GetJobs()+log.GetFailedJobs() > 0 || log.GetTasks().GetCount() > 0
	})
}

package slurm

import (
	"context"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// submissionLimit matches what Slurm prints if a user, account or group has too many jobs in the queue.
var submissionLimit = lazyregexp.New(`(Max|Grp)SubmitJob`)

// AtSubmissionLimit reports whether the error output of a rejected submission names a limit on queued jobs.
func AtSubmissionLimit(printed string) bool { return submissionLimit.MatchString(printed) }

// refusedRequest matches the errors of sbatch after which no job exists. After a timeout, one may.
var refusedRequest = lazyregexp.New(`Batch job submission failed: (Requested (node|partition) configuration|Job violates|Node count|More processors)`)

// RefusedRequest reports whether the error output of sbatch says that the job may not have its resources.
func RefusedRequest(printed string) bool { return refusedRequest.MatchString(printed) }

// closedPartition matches those that hold for every size: the partition or its type of GPU is drained, forbidden or gone.
var closedPartition = lazyregexp.New(`Batch job submission failed: (Required partition not available|User's group not permitted|Access/permission denied|` +
	`Invalid (partition name|generic resource|account or account/partition))`)

// ClosedPartition reports whether the error output of sbatch says that the job may not use its partition.
func ClosedPartition(printed string) bool { return closedPartition.MatchString(printed) }

// lostController matches the errors of Slurm's src/common/slurm_errno.c that are about reaching the controller, and not about the job.
var lostController = lazyregexp.New(`Unable to contact slurm controller|Socket timed out on send/recv|Zero Bytes were transmitted|` +
	`Communication connection failure|controller in standby mode|Controller is in standby mode|Rate limit exceeded`)

// LostController reports whether the error output of a command says that the controller did not answer.
func LostController(printed string) bool { return lostController.MatchString(printed) }

// HasJobs reports whether the user has any job in the queue. It is also true if Slurm does not answer.
func (c Client) HasJobs(ctx context.Context) bool {
	lines, err := c.run(ctx, "squeue", "--noheader", "--all", "--me", "--Format=JobID")
	return err != nil || len(lines) > 0
}

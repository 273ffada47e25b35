package report

import (
	"strings"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// HasCheckpointCode opens the reason of a verdict on a job to which advice has been applied.
const HasCheckpointCode = "the job already has checkpoint code"

// CheckpointVerdict states whether checkpointing is worth it, and why.
func CheckpointVerdict(worthwhile bool, reason string) string {
	if worthwhile {
		return "Worth it: " + Clean(reason) + "."
	}
	if strings.HasPrefix(reason, HasCheckpointCode) {
		return "Nothing to add: " + Clean(reason) + "."
	}
	return "Not worth it: " + Clean(reason) + "."
}

// CheckpointSteps lists all changes to a job's code, including setup and cleanup.
func CheckpointSteps(c *karasuv1.CheckpointCode) (steps []*karasuv1.CheckpointStep) {
	if c.GetSetup() != "" {
		steps = append(steps, &karasuv1.CheckpointStep{Snippet: c.GetSetup(),
			How: "Add this after the Spark session is created, and submit with the flags in its first line."})
	}
	steps = append(steps, c.GetSteps()...)
	if c.GetCleanup() != "" {
		steps = append(steps, &karasuv1.CheckpointStep{Snippet: c.GetCleanup(),
			How: "Delete the checkpoints after the job's last action has succeeded."})
	}
	return steps
}

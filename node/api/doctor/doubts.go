package doctor

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// doubts names the doubtful jobs, in groups that need the same command.
func (c *checks) doubts(all []*karasuv1.Doubt, homePublishes bool) {
	var held, unconfirmed []string
	for _, d := range all {
		switch reason := model.DoubtReason(d.GetReason()); {
		case reason == model.DoubtGuessedReading: // a table may stay private for good
		case d.GetUnlabelled() || !homePublishes:
			if rationale.MayDecide([]*karasuv1.Doubt{d}) {
				unconfirmed = append(unconfirmed, d.GetJob())
			}
		default:
			held = append(held, d.GetJob())
		}
	}
	if len(unconfirmed) > 0 {
		c.warn("doubts", "confirm runs that are right with: karasu jobs confirm --job NAME",
			"jobs have doubtful runs: %s", some(slices.Compact(unconfirmed)))
	}
	const review = "karasu jobs confirm --job NAME lets right runs decide the job's size; to publish them, review them with: karasu share approve"
	if len(held) > 0 {
		c.warn("doubts", review, "jobs with doubtful runs are held: %s", some(slices.Compact(held)))
	}
}

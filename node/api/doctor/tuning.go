package doctor

import (
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Tuning warns about jobs that have reached the bound on harm. It is silent without tuned jobs.
func Tuning(jobs []*karasuv1.TuningStatus) []*karasuv1.Check {
	var c checks
	var suspended []string
	for _, t := range jobs {
		if t.GetState() == string(policy.Suspended) {
			suspended = append(suspended, t.GetJob())
		}
	}
	if len(suspended) > 0 {
		c.warn("tuning", "find the cause with karasu tune status --job NAME, then use karasu tune resume --job NAME",
			"suspended after too many lost or late runs on tuned sizes: %s", some(suspended))
	} else if len(jobs) > 0 {
		c.ok("tuning", "no job is suspended")
	}
	return c
}

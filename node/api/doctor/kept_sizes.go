package doctor

import (
	"fmt"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// KeptSize is a Slurm job that keeps the size in its script instead of its study's result. Up to release 0.9.0,
// karasu recommend --format printed the result for most such jobs.
type KeptSize struct {
	Job         string
	Own, Result *karasuv1.Configuration
	Objection   rationale.Objection
}

// KeptSizes names such jobs, with one warning for each reason. err says which studies could not be checked.
func KeptSizes(all []KeptSize, err error) []*karasuv1.Check {
	var c checks
	if err != nil {
		c.warn("studies", "see: karasu search status --job NAME", "some could not be checked: %v", err)
	}
	jobs := map[rationale.Objection][]string{}
	for _, k := range all {
		text := fmt.Sprintf("%s (%s instead of %s)", k.Job, report.Configuration(k.Own), report.Configuration(k.Result))
		jobs[k.Objection] = append(jobs[k.Objection], text)
	}
	for _, objection := range slices.Sorted(maps.Keys(jobs)) {
		advice := "repeat the job's karasu search run"
		if objection == rationale.Doubtful {
			advice = "if the result is right, confirm it without publishing it: karasu jobs confirm --job NAME"
		}
		if objection == rationale.Lost {
			advice = "if the size was not the cause: karasu tune resume --job NAME"
		}
		c.warn("studies", advice, "recommend --format prints the size in the script, because %s: %s", objection.Clause(), some(jobs[objection]))
	}
	return c
}

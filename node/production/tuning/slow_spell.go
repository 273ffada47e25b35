package tuning

import (
	"fmt"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// describeSlowSpell returns a clause for a job's status, with its separator, if its latest change has ended a slow period.
// Tuning expects such a period to return, and only the user can know that it will not.
func describeSlowSpell(name string, changes []job.Change) string {
	if len(changes) < 2 {
		return ""
	}
	recovery := changes[len(changes)-1]
	wasSlowed := slices.ContainsFunc(changes, func(c job.Change) bool { return c.Factor > params.OrdinarySlowdown })
	if hasRecovered := recovery.Factor*params.OrdinarySlowdown < 1; !wasSlowed || !hasRecovered {
		return ""
	}
	end := recovery.Start.UTC()
	return fmt.Sprintf("; a slow period ended on %s, and the size allows for its return; if it will not return: karasu jobs set %s --new-version --since %s",
		end.Format(time.DateOnly), terminal.ShellWord(name), end.Format(time.RFC3339))
}

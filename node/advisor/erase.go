package advisor

import (
	"context"

	"github.com/karasu-project/karasu/node/base/conceal"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// EraseCommands removes from a job's logbook the arguments and the output that release 0.9.0 has sent.
func (a *Advisor) EraseCommands(ctx context.Context, job string) error {
	if logbook, err := a.searches.Logbook(ctx, job); err != nil || !conceal.Logbook(logbook) {
		return err
	}
	return a.searches.EditLogbook(ctx, job, func(logbook *karasuv1.Logbook) { conceal.Logbook(logbook) })
}

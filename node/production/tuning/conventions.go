package tuning

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// Conventions implements the ConventionService.
type Conventions struct {
	DB *private.DB
	// HomeIsOlder is true if the configuration lacks the settings that release 0.6.0 writes or asks for.
	HomeIsOlder bool
}

// GetConventions returns those that are stored for a job, or else those that its earlier runs show.
func (c Conventions) GetConventions(ctx context.Context, req *connect.Request[karasuv1.GetConventionsRequest]) (*connect.Response[karasuv1.GetConventionsResponse], error) {
	state, err := c.DB.GetTuning(ctx, model.NormalizeName(req.Msg.GetJob()))
	if err != nil && !errors.Is(err, private.ErrNotFound) {
		return nil, err
	}
	conventions := cmp.Or(state.GetSettings().GetConventions(), c.shownBy(state.GetStatus().GetHistory(), req.Msg))
	return connect.NewResponse(&karasuv1.GetConventionsResponse{Conventions: conventions}), nil
}

// shownBy tells release 0.6.0 from earlier ones, although none of them stored its version.
func (c Conventions) shownBy(history []*karasuv1.TunedRun, command *karasuv1.GetConventionsRequest) karasuv1.Conventions {
	if len(history) == 0 {
		return karasuv1.Conventions_CONVENTIONS_MANAGED
	}
	asWritten := c.HomeIsOlder
	switch {
	case !command.GetOnSlurm():
	case command.GetWithoutPlaceholder(): // only 0.6.0 could confirm the size of such a command
		asWritten = history[len(history)-1].GetSizeUnconfirmed()
	default:
		asWritten = !slices.ContainsFunc(history, timedBySlurm)
	}
	if asWritten {
		return karasuv1.Conventions_CONVENTIONS_AS_WRITTEN
	}
	return karasuv1.Conventions_CONVENTIONS_AWAIT_DEFERRED
}

// timedBySlurm reports whether a run took whole seconds. A command is timed in nanoseconds.
func timedBySlurm(e *karasuv1.TunedRun) bool {
	seconds := wallSeconds(e)
	return seconds >= 1 && math.Abs(seconds-math.Round(seconds)) < secondsTolerance
}

package catalog

import (
	"context"
	"errors"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/client"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// speedTimeout bounds the wait for the daemon, which catalog show works without.
const speedTimeout = 10 * time.Second

// familySpeed asks the daemon about a machine type's family. Without a figure, the result
// has only a summary that says why.
func familySpeed(a *cmdutil.App, machineType string) *karasuv1.FamilySpeed {
	unknown := func(why string) *karasuv1.FamilySpeed { return &karasuv1.FamilySpeed{Summary: "unknown; " + why} }
	service, err := cmdutil.Service(a, karasuv1connect.NewFamilyServiceClient)
	if err != nil {
		return unknown(err.Error())
	}
	ctx, cancel := context.WithTimeout(a.Ctx, speedTimeout)
	defer cancel()
	res, err := service.ListFamilySpeeds(ctx, connect.NewRequest(&karasuv1.ListFamilySpeedsRequest{MachineType: machineType}))
	var unreachable *client.UnreachableError
	switch {
	case errors.As(err, &unreachable):
		return unknown("the daemon, which learns it from runs, is not running")
	case err != nil:
		return unknown(err.Error())
	}
	speed := unknown("no job of yours or of a peer has run on both this family and another")
	if families := res.Msg.GetFamilies(); len(families) > 0 {
		speed = families[0]
	}
	// The speed is worth printing even if the status fails.
	if status, _ := cmdutil.Call(a, cmdutil.Daemon.Status, &karasuv1.StatusRequest{}); status.GetKeepsUsedPrograms() {
		speed.Summary += " (among the programs that this home stores; see network.keep)"
	}
	return speed
}

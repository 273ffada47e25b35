// Package jobcmd has the commands that show, change and delete one job.
package jobcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// named takes a job's name as an argument, or as the flag that other commands have.
type named struct {
	Argument string `arg:"" optional:"" name:"job" help:"The job's name."`
	Job      string `help:"The job's name, instead of the argument." placeholder:"NAME"`
}

func (n named) name() (string, error) {
	name := model.NormalizeName(cmp.Or(n.Argument, n.Job))
	if name == "" || n.Argument != "" && n.Job != "" {
		return "", cmdutil.Usagef("name one job; karasu jobs lists them")
	}
	return name, nil
}

type daemon = karasuv1connect.JobServiceClient

// call is [cmdutil.Call] for the JobService.
func call[In, Out any](a *cmdutil.App, method func(daemon, context.Context, *connect.Request[In]) (*connect.Response[Out], error), in *In) (*Out, error) {
	client, err := cmdutil.Service(a, karasuv1connect.NewJobServiceClient)
	if err != nil {
		return nil, err
	}
	res, err := method(client, a.Ctx, connect.NewRequest(in))
	if err != nil {
		return nil, err
	}
	return res.Msg, nil
}

// moveInSpool calls change, which renames a job or, with an empty new name, deletes it. This machine's spool follows.
func moveInSpool(a *cmdutil.App, name, newName string, change func() error) error {
	home, err := a.LocateHome()
	if err != nil { // a remote daemon's client may have none
		return change()
	}
	tuner, err := cmdutil.Service(a, karasuv1connect.NewTuneServiceClient)
	if err != nil {
		return err
	}
	spool := a.OpenSpool(home.DataDir, a.API)
	// A report that arrived later would create a job with the old name.
	if _, err := spool.Flush(a.Ctx, tuner); err != nil {
		a.Note("some runs could not be reported first: %v", err)
	}
	err = spool.MoveJob(name, newName, change)
	if errors.Is(err, wrapper.ErrSearchRunning) {
		return &cmdutil.InUseError{Err: fmt.Errorf("job %q has a karasu search run or a trial in progress, so nothing was changed; wait for it, or end it", name)}
	}
	return err
}

package search

import (
	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/newjob"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// locate returns the launcher with what is known of its machines.
func (c searchRunCmd) locate(a *cmdutil.App, launcher *wrapper.Launcher) (*wrapper.Launcher, error) {
	if !wrapper.NeedsSite(c.Command, a.Getenv) {
		return launcher, nil
	}
	infrastructure, err := c.knownInfrastructure(a)
	if err != nil {
		return nil, err
	}
	site, err := newjob.Siting{Command: c.Command, Infrastructure: infrastructure}.Locate(a)
	if err != nil {
		return nil, err
	}
	if launcher, err = launcher.At(site); err != nil {
		return nil, cmdutil.Usagef("%w", err)
	}
	if site.Extensible && len(site.Cluster.Partitions) == 0 {
		a.Note("sinfo shows no nodes, so the machine type is what the job gets; if Slurm does not allocate memory, 2 GiB per CPU is assumed")
	}
	return launcher, nil
}

// knownInfrastructure returns that of the job's search, or else of the flag or the job's runs, or "". A restart
// may move the job to another, and gives one to a study that had none.
func (c searchRunCmd) knownInfrastructure(a *cmdutil.App) (string, error) {
	existing, err := cmdutil.Call(a, cmdutil.Daemon.GetSearch, &karasuv1.GetSearchRequest{Job: c.Job})
	searched := existing.GetState().GetSettings().GetWorkload().GetInfrastructure()
	mayMove := c.Restart && (c.Infrastructure != "" || newjob.IsAssumedInfrastructure(searched))
	if mayMove || connect.CodeOf(err) == connect.CodeNotFound {
		return newjob.InfrastructureOf(a, c.Job, c.Infrastructure)
	}
	return searched, err
}

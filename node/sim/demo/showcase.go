package demo

import (
	"context"
	"errors"

	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/share"
)

// Daemon is the running node of one organisation of the demo.
type Daemon struct {
	Organisation string
	Conn         *client.Conn
}

// Showcase starts the organisations with their APIs and keeps them running until visit returns.
// The first is the newcomer, which has made the search of [Tour]. With simulated runs it also has a month of recurring jobs, and otherwise
// one run of each workload that nobody else holds.
func Showcase(ctx context.Context, o Options, visit func([]Daemon) error) (err error) {
	plan, err := split(o)
	if err != nil {
		return err
	}
	done := 0
	progress := func(what string) {
		if done++; o.Progress != nil {
			o.Progress(done, len(plan.shared)+2, what)
		}
	}
	members, err := startHolders(ctx, o, plan, true, progress)
	defer func() { err = errors.Join(err, stopAll(ctx, members)) }()
	if err != nil {
		return err
	}
	newcomer, err := openNode(ctx, o.Dir, nodeOptions{name: Newcomer, mode: share.Both, api: true}, nil)
	if err != nil {
		return err
	}
	members = append([]*member{newcomer}, members...)
	if err := connect(ctx, newcomer, members[1]); err != nil {
		return err
	}
	if err := settle(ctx, members); err != nil {
		return err
	}
	daemons := make([]Daemon, len(members))
	for i, m := range members {
		daemons[i] = Daemon{m.name, client.Unix(m.socket, client.Options{})}
	}
	truth, err := newcomer.oracleOf(plan.searches[0])
	if err != nil {
		return err
	}
	if _, err := newcomer.searchToItsEnd(ctx, truth, "network", o.steps()); err != nil {
		return err
	}
	if o.Simulated {
		err = errors.Join(newcomer.runFleet(ctx, daemons[0].Conn), newcomer.startTraining(ctx))
	} else {
		for _, g := range plan.searches {
			_, _, failure := newcomer.app.Importer().ImportRuns(ctx, g.Runs[len(g.Runs)/2:][:1])
			err = errors.Join(err, failure)
		}
	}
	if err != nil {
		return err
	}
	progress(Newcomer + " is up")
	return visit(daemons)
}

package bench

import (
	"context"
	"time"

	daemon "github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/elastic"
	"github.com/karasu-project/karasu/optimizer/elastic/simulator"
	"github.com/karasu-project/karasu/store/private"
)

// servicePlanner puts the daemon's training service under a simulation's clock and cluster.
type servicePlanner struct {
	ctx     context.Context // it lives for one simulation, whose calls take none
	service *daemon.Service
	now     time.Time
}

// newServicePlanner returns the service of a new home without peers.
func newServicePlanner(ctx context.Context) (simulator.Planner, error) {
	p := &servicePlanner{ctx: ctx}
	var err error
	p.service, err = daemon.New(ctx, daemon.Options{Store: discardedJobs{}, Now: func() time.Time { return p.now }})
	return p, err
}

func (p *servicePlanner) Start(now time.Time, j elastic.Job, _ elastic.Knowledge, cluster elastic.Cluster) (elastic.Decision, error) {
	p.now, p.service.Cluster = now, cluster
	return p.service.Start(p.ctx, p.service.Sized(j))
}

func (p *servicePlanner) Observe(now time.Time, r elastic.Report) error {
	p.now = now
	_, err := p.service.Report(p.ctx, r)
	return err
}

func (p *servicePlanner) Notice(now time.Time, e elastic.Event) error {
	p.now = now
	_, err := p.service.Notice(p.ctx, e)
	return err
}

func (p *servicePlanner) Decide(now time.Time, id string, cluster elastic.Cluster) (elastic.Decision, error) {
	p.now, p.service.Cluster = now, cluster
	return p.service.Decide(p.ctx, id)
}

func (p *servicePlanner) Allocate(now time.Time, cluster elastic.Cluster) ([]elastic.Decision, error) {
	p.now, p.service.Cluster = now, cluster
	return p.service.Allocate(p.ctx)
}

func (p *servicePlanner) Job(id string) (elastic.JobState, error) { return p.service.Job(id) }

func (p *servicePlanner) Finish(id string) (elastic.Summary, error) {
	return p.service.Finish(p.ctx, id)
}

// discardedJobs is a store that keeps nothing. The service reads its store only at a restart, and a simulation has none.
type discardedJobs struct{}

func (discardedJobs) PutElasticJobs(context.Context, ...private.ElasticJob) error { return nil }

func (discardedJobs) FinishElasticJob(context.Context, time.Time, private.ElasticJob, ...private.ElasticEnd) error {
	return nil
}

func (discardedJobs) DeleteElasticJob(context.Context, string, time.Time) error { return nil }

func (discardedJobs) ElasticJobs(context.Context, bool) ([]private.ElasticJob, error) {
	return nil, nil
}

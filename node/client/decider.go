package client

import (
	"context"
	"fmt"

	"connectrpc.com/connect"

	service "github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/elastic"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// Decider has the daemon decide for the jobs of a cluster.
type Decider struct {
	Daemon karasuv1connect.KarasuServiceClient
}

// Start registers a running job; a job that is already known is not an error.
func (d Decider) Start(ctx context.Context, j elastic.Job) error {
	j.NoGPU = j.Current.Workers.Pod.GPU == 0 // pods name those that they have
	_, err := d.Daemon.PlanElasticJob(ctx, connect.NewRequest(&karasuv1.PlanElasticJobRequest{Job: service.FromJob(j), Start: true}))
	if connect.CodeOf(err) == connect.CodeAlreadyExists {
		return nil
	}
	return err
}

// Plan returns the current decision for a job.
func (d Decider) Plan(ctx context.Context, j elastic.Job) (elastic.Decision, error) {
	j.Current = elastic.Plan{} // as reported, whatever the object asks for
	response, err := d.Daemon.AmendElasticJob(ctx, connect.NewRequest(&karasuv1.AmendElasticJobRequest{Job: service.FromJob(j), Whole: true}))
	if connect.CodeOf(err) == connect.CodeNotFound {
		return elastic.Decision{}, fmt.Errorf("job %q: %w", j.ID, elastic.ErrUnknownJob)
	}
	if err != nil {
		return elastic.Decision{}, err
	}
	last := response.Msg.GetDecision()
	return elastic.Decision{
		Job: j.ID, Number: int(last.GetNumber()), Time: last.GetTime().AsTime(), Kind: elastic.Kind(last.GetKind()),
		Plan: service.ToPlan(last.GetPlan()), Before: service.ToPlan(last.GetBefore()), Reason: last.GetReason(),
	}, nil
}

// Notice reports events of jobs.
func (d Decider) Notice(ctx context.Context, events ...elastic.Event) error {
	request := &karasuv1.ReportElasticRequest{}
	for _, e := range events {
		request.Events = append(request.Events, service.FromEvent(e))
	}
	_, err := d.Daemon.ReportElastic(ctx, connect.NewRequest(request))
	return err
}

// Jobs lists the IDs of the running jobs.
func (d Decider) Jobs(ctx context.Context) (ids []string, err error) {
	response, err := d.Daemon.ListElasticJobs(ctx, connect.NewRequest(&karasuv1.ListElasticJobsRequest{}))
	if err != nil {
		return nil, err
	}
	for _, s := range response.Msg.GetJobs() {
		ids = append(ids, s.GetJob().GetId())
	}
	return ids, nil
}

// Finish marks a job as finished.
func (d Decider) Finish(ctx context.Context, id string) error {
	_, err := d.Daemon.FinishElasticJob(ctx, connect.NewRequest(&karasuv1.FinishElasticJobRequest{Job: id}))
	if connect.CodeOf(err) == connect.CodeNotFound {
		return fmt.Errorf("job %q: %w", id, elastic.ErrUnknownJob)
	}
	return err
}

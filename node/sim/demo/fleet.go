package demo

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	rpc "connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/client"
	optimizer "github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/search/simulator"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// The newcomer's jobs run daily for fleetDays. Tuning and slowdowns begin on changeDay.
const fleetDays, changeDay = 30, 16

// fleetScale stretches the simulator's runtimes of a few minutes to those of nightly jobs.
const fleetScale = 20

// dailyJob is a simulated recurring job.
type dailyJob struct {
	name string
	// profile indexes [simulator.Profiles].
	profile, nodes int
	// A job with a deadline is tuned.
	deadline time.Duration
	// A job that grew had two thirds of its nodes during the first week.
	slowsDown, grew bool
}

func (m *member) runFleet(ctx context.Context, conn *client.Conn) error {
	tuner := client.Service(conn, karasuv1connect.NewTuneServiceClient)
	for i, j := range []dailyJob{
		{name: "nightly-orders", profile: 3, nodes: 48, deadline: 40 * time.Minute},
		{name: "customer-segments", profile: 1, nodes: 48, deadline: 90 * time.Minute},
		{name: "link-ranking", profile: 0, nodes: 48, grew: true},
		{name: "event-compaction", profile: 2, nodes: 24},
		{name: "demand-forecast", profile: 4, nodes: 24, slowsDown: true},
		{name: "search-terms", profile: 5, nodes: 30, grew: true},
		{name: "billing-export", profile: 3, nodes: 16},
		{name: "archive-sort", profile: 6, nodes: 48, grew: true},
	} {
		if err := m.runDaily(ctx, tuner, j, uint64(i)); err != nil {
			return fmt.Errorf("simulate %s: %w", j.name, err)
		}
	}
	return nil
}

func (m *member) runDaily(ctx context.Context, tuner karasuv1connect.TuneServiceClient, j dailyJob, seed uint64) error {
	typical := simulator.Profiles()[j.profile].Workload("aws-ec2", 0, seed)
	typical.Job = j.name
	machine, err := m.app.Catalog().Lookup(typical.Infrastructure, "m5.2xlarge")
	if err != nil {
		return err
	}
	random, today := rand.New(rand.NewPCG(seed, 0)), time.Now().UTC().Truncate(24*time.Hour)
	for day := range fleetDays {
		w, input := typical, 0.85+0.3*random.Float64()
		w.InputBytes, w.CoreSeconds, w.ShuffleSeconds = input*w.InputBytes, input*w.CoreSeconds, input*w.ShuffleSeconds
		if j.slowsDown && day >= changeDay {
			w.CoreSeconds *= 1.8
		}
		run := func(nodes int) model.Run {
			r := w.Run(optimizer.Candidate{Configuration: model.Configuration{MachineType: machine.Name, ScaleOut: nodes}, Resources: machine.Resources}, uint64(day))
			r.RuntimeSeconds *= fleetScale
			r.Start, r.AutoNamed = today.AddDate(0, 0, day-fleetDays).Add(2*time.Hour), seed%2 == 1
			return r
		}
		switch {
		case j.deadline > 0 && day >= changeDay:
			err = runTuned(ctx, tuner, &karasuv1.BeginRunRequest{Job: j.name, RunId: fmt.Sprint(j.name, "-", day), InputBytes: w.InputBytes, TargetSeconds: j.deadline.Seconds()}, run)
		case j.grew && day < 7:
			_, _, err = m.app.Importer().ImportRuns(ctx, []model.Run{run(j.nodes * 2 / 3)})
		default:
			_, _, err = m.app.Importer().ImportRuns(ctx, []model.Run{run(j.nodes)})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// runTuned runs a job on the size that the daemon chooses.
func runTuned(ctx context.Context, tuner karasuv1connect.TuneServiceClient, begin *karasuv1.BeginRunRequest, run func(nodes int) model.Run) error {
	res, err := tuner.BeginRun(ctx, rpc.NewRequest(begin))
	if err != nil {
		return err
	}
	r := run(int(res.Msg.GetConfiguration().GetScaleOut()))
	finish := &karasuv1.FinishRunRequest{Run: begin, Result: karasuv1.RunResult_RUN_RESULT_SUCCEEDED, RuntimeSeconds: r.RuntimeSeconds, StartUnixMillis: float64(r.Start.UnixMilli())}
	if r.Outcome != model.OK {
		finish.Result = karasuv1.RunResult_RUN_RESULT_FAILED
	}
	_, err = tuner.FinishRun(ctx, rpc.NewRequest(finish))
	return err
}

package demo

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/throughput"
	service "github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

// Training is a training job that the newcomer runs twice, in virtual time: knowing what the
// others' jobs taught, and alone.
type Training struct {
	Network string      `json:"network"`
	Played  []Timeline  `json:"played"`
	Peers   []TrainedBy `json:"peers"`
}

// TrainedBy says who trained the same network before.
type TrainedBy struct {
	Organisation string `json:"organisation"`
	Jobs         int    `json:"jobs"`
}

// Timeline of a training job.
type Timeline struct {
	// Mode is "network" or "solo".
	Mode string `json:"mode"`
	// Sizes are the numbers of workers that it ran on, the first from the start.
	Sizes []Size `json:"sizes"`
	// Seconds that it took, pauses included, and the hours of all its workers.
	Seconds     float64 `json:"seconds"`
	WorkerHours float64 `json:"worker_hours"`
}

// Size of a job from a minute on, and why.
type Size struct {
	Minute  int    `json:"minute"`
	Workers int    `json:"workers"`
	Reason  string `json:"reason"`
}

// The simulated training: a worker makes so many steps a second alone, and the parameter
// server slows them down from about the knee on, as measured jobs do (docs/design/training.md).
const (
	trainingNetwork = "resnet"
	trainingMachine = "m5.2xlarge"
	trainingBatch   = 64
	stepsPerWorker  = 5.
	trainingKnee    = 4.
	// trainingHours is how long it takes one worker.
	trainingHours = 10
	// resizeMinutes pass without a step whenever workers come or go.
	resizeMinutes = 2
	// decideMinutes are between two decisions, the daemon's interval.
	decideMinutes = int(service.Interval / time.Minute)
	// jobsTrained by each organisation: what fewer teach does not leave.
	jobsTrained = 3
)

// trainingSpeed in steps a second of so many workers.
func trainingSpeed(workers int) float64 {
	n := float64(workers)
	return stepsPerWorker * n / math.Hypot(1, n/trainingKnee)
}

func trainingJob(id string) elastic.Job {
	pod := elastic.Resources{CPU: elastic.UnitCores, Memory: 16 << 30}
	return elastic.Job{
		ID: id, Topic: model.Topic{Infrastructure: "aws-ec2", Framework: "tensorflow", Algorithm: trainingNetwork},
		MachineType: trainingMachine, Mode: throughput.Async, Batch: trainingBatch,
		TotalSamples: trainingHours * 3600 * trainingSpeed(1) * trainingBatch,
		Bounds:       elastic.Bounds{MaxWorkers: 16, MaxServers: 1},
		Current:      elastic.Plan{Workers: elastic.Group{Pod: pod}, Servers: elastic.Group{Replicas: 1, Pod: pod}},
	}
}

// train stores jobs that the organisation ran yesterday, each on several sizes.
func (m *member) train(ctx context.Context) error {
	begin := time.Now().Add(-24 * time.Hour).Truncate(time.Second)
	var news service.News
	for n := range jobsTrained {
		j := trainingJob(fmt.Sprintf("%s-%s-%d", m.name, trainingNetwork, n+1))
		news.Starts = append(news.Starts, service.Begun{Job: j, Time: begin})
		news.Reports = append(news.Reports, rampReports(j.ID, begin)...)
		news.Ends = append(news.Ends, service.Ended{Job: j.ID, Time: begin.Add(rampMinutes * time.Minute)})
	}
	if _, err := m.app.Elastic().Take(ctx, news); err != nil {
		return fmt.Errorf("training jobs of %s: %w", m.name, err)
	}
	return nil
}

const rampMinutes = 30

// rampReports are those of a job that doubles its workers every ten minutes.
func rampReports(job string, begin time.Time) (reports []elastic.Report) {
	var steps float64
	at := begin
	for minute := range rampMinutes {
		workers := 1 << (minute / 10) // 1, 2 and 4
		at = at.Add(time.Minute)
		steps += 60 * trainingSpeed(workers)
		reports = append(reports, elastic.Report{
			Job: job, Time: at, Step: int64(steps), Samples: steps * trainingBatch, StepsPerSecond: trainingSpeed(workers), Workers: workers, Servers: 1,
		})
	}
	return reports
}

// startTraining adds a job that is still running, and has the daemon decide on it.
func (m *member) startTraining(ctx context.Context) error {
	j, begin := trainingJob("image-classifier"), time.Now().Add(-rampMinutes*time.Minute)
	if _, err := m.app.Elastic().Take(ctx, service.News{Starts: []service.Begun{{Job: j, Time: begin}}, Reports: rampReports(j.ID, begin)}); err != nil {
		return err
	}
	_, err := m.app.Elastic().Decide(ctx, j.ID)
	return err
}

// training plays a newcomer's job with what its node heard from others, and without.
func training(ctx context.Context, dir string, teachers []*member) (_ *Training, err error) {
	m, err := open(ctx, dir, Newcomer+"-training")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, m.stop(ctx)) }()
	if err := m.join(ctx, teachers); err != nil {
		return nil, err
	}
	known, err := m.app.PeerModels().Knowledge(ctx, trainingJob(Newcomer))
	if err != nil {
		return nil, err
	}
	out := &Training{Network: trainingNetwork}
	for _, t := range teachers {
		out.Peers = append(out.Peers, TrainedBy{Organisation: t.name, Jobs: jobsTrained})
	}
	for _, x := range []struct {
		mode      string
		knowledge elastic.Knowledge
	}{{"network", known}, {"solo", elastic.Knowledge{}}} {
		played, err := playTraining(x.knowledge)
		if err != nil {
			return nil, fmt.Errorf("training (%s): %w", x.mode, err)
		}
		played.Mode = x.mode
		out.Played = append(out.Played, *played)
	}
	return out, nil
}

// playTraining runs the job to its end, a minute at a time, and follows every plan.
func playTraining(k elastic.Knowledge) (*Timeline, error) {
	c, err := elastic.New(elastic.DefaultPolicy())
	if err != nil {
		return nil, err
	}
	j := trainingJob(Newcomer)
	begin := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	d, err := c.Start(begin, j, k, elastic.Cluster{})
	if err != nil {
		return nil, err
	}
	workers := d.Plan.Workers.Replicas
	out := &Timeline{Sizes: []Size{{Workers: workers, Reason: d.Reason}}}
	var steps float64
	pause := 0
	for minute := 1; steps*trainingBatch < j.TotalSamples; minute++ {
		now := begin.Add(time.Duration(minute) * time.Minute)
		out.Seconds += 60
		out.WorkerHours += float64(workers) / 60
		if pause > 0 {
			pause--
			continue
		}
		steps += 60 * trainingSpeed(workers)
		r := elastic.Report{Job: j.ID, Time: now, Step: int64(steps), Samples: steps * trainingBatch, StepsPerSecond: trainingSpeed(workers), Workers: workers, Servers: 1}
		if err := c.Observe(now, r); err != nil {
			return nil, err
		}
		if minute%decideMinutes != 0 {
			continue
		}
		if d, err = c.Decide(now, j.ID, elastic.Cluster{}); err != nil {
			return nil, err
		}
		if n := d.Plan.Workers.Replicas; n != workers {
			workers, pause = n, resizeMinutes
			out.Sizes = append(out.Sizes, Size{Minute: minute, Workers: n, Reason: d.Reason})
		}
	}
	return out, nil
}

package replay

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

// BenchmarkBetweenRuns plans ten runs of each global-batch job, after a first run on all nodes.
// Time and GPU hours are geometric means over jobs, relative to staying on all nodes. The deadline
// is a multiple of that runtime. Each job states that one node holds its batch, since it would otherwise stay on all.
func BenchmarkBetweenRuns(b *testing.B) {
	table, err := readSteps(measured)
	if err != nil {
		b.Fatal(err)
	}
	for name, slack := range map[string]float64{"default": 0, "deadline=1.5x": 1.5, "deadline=3x": 3} {
		b.Run(name, func(b *testing.B) {
			var jobs, logTime, logCost, slowest float64
			noise := rand.New(rand.NewPCG(1001, 1))
			for _, s := range table {
				for _, c := range s.curves() {
					if !c.shared {
						continue
					}
					var runtime, cost float64
					for _, run := range planRuns(b, c, slack, noise) {
						ratio := math.Exp(-run.Speeds[0].Log) / c.seconds[len(c.seconds)-1]
						runtime, cost, slowest = runtime+ratio, cost+ratio*float64(run.Workers)/float64(len(c.seconds)), max(slowest, ratio)
					}
					jobs, logTime, logCost = jobs+1, logTime+math.Log(runtime/plannedRuns), logCost+math.Log(cost/plannedRuns)
				}
			}
			b.ReportMetric(jobs, "jobs")
			b.ReportMetric(math.Exp(logTime/jobs), "time")
			b.ReportMetric(math.Exp(logCost/jobs), "GPU-hours")
			b.ReportMetric(slowest, "slowest-run")
		})
	}
}

const plannedRuns = 10

func planRuns(b *testing.B, c curve, slack float64, noise *rand.Rand) []elastic.Summary {
	b.Helper()
	nodes := len(c.seconds)
	job := elastic.Job{
		ID: "a", Topic: model.Topic{Infrastructure: "aws", Framework: "pytorch", Algorithm: c.network}, Mode: elastic.AllReduce,
		GlobalBatch: sharedBatch * c.gpus, TotalSteps: 1e5, FixedSize: true, MaxDeviceBatch: sharedBatch,
		Bounds:  elastic.Bounds{MaxWorkers: nodes, DeadlineSeconds: slack * 1e5 * c.seconds[nodes-1]},
		Current: elastic.Plan{Workers: elastic.Group{Pod: elastic.Resources{GPU: c.gpus}}},
	}
	var runs []elastic.Summary
	for range 1 + plannedRuns {
		runs = append(runs, elastic.Summary{
			Own: true, Topic: job.Topic, Mode: job.Mode, GlobalBatch: job.GlobalBatch, WorkerGPUs: c.gpus, Workers: nodes,
			Speeds: []elastic.Speed{{Workers: nodes, Minutes: 60, Log: minuteSD*noise.NormFloat64() - math.Log(c.seconds[nodes-1])}},
		})
		controller, err := elastic.New(elastic.DefaultPolicy())
		if err != nil {
			b.Fatal(err)
		}
		d, err := controller.Start(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), job, elastic.Knowledge{Jobs: runs}, elastic.Cluster{})
		if err != nil {
			b.Fatal(err)
		}
		nodes = d.Plan.Workers.Replicas
	}
	return runs[1:]
}

package tuning

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/production/analyze"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// simulated is a Spark job on executors of 4 cores and 16 GiB. It scans its input in a stage with
// a task per 128 MiB, and then runs two shorter stages.
type simulated struct {
	*daily
	random *rand.Rand
	// gib returns the input of a run.
	gib   func(time.Time) float64
	edits []func(*model.Execution)
}

func newSimulated(t testing.TB, seed uint64, executors uint32, target float64, gib func(time.Time) float64) *simulated {
	s := &simulated{daily: newDaily(t), random: rand.New(rand.NewPCG(seed, 2)), gib: gib}
	s.request.Baseline, s.request.TargetSeconds, s.request.Framework = &karasuv1.Configuration{MachineType: "exec-4c-16g", ScaleOut: executors}, target, "spark"
	return s
}

func steady(time.Time) float64 { return 6 }

func sundays(at time.Time) float64 {
	if at.Weekday() == time.Sunday {
		return 90
	}
	return 6
}

func monthEnds(at time.Time) float64 {
	if at.AddDate(0, 0, 1).Day() == 1 {
		return 70
	}
	return 6
}

// execution simulates a run of the first stages; r is nil for a run without Karasu.
func (s *simulated) execution(r *karasuv1.FinishRunRequest, executors uint32, stages int) model.Execution {
	x, gib := s.log(r, executors), s.gib(s.now)*math.Exp(0.05*s.random.NormFloat64())
	x.Origin, x.InputBytes, x.Graph = fmt.Sprint("spark/", s.random.Uint64()), gib*(1<<30), &model.StageGraph{}
	x.Cluster.ExecutorMemory = model.MemoryRequest{HeapBytes: 14 << 30, OverheadBytes: 2 << 30}
	at, noise := 30.0, math.Exp(0.03*s.random.NormFloat64())
	for id, stage := range [][2]float64{{8 * gib, 1500}, {100, 700}, {12, 60}}[:stages] {
		free, tasks, work := make([]float64, 4*executors), int(stage[0]), 0.0
		for range tasks {
			seconds := noise * gib * stage[1] / float64(tasks) * math.Exp(0.15*s.random.NormFloat64())
			free[slices.Index(free, slices.Min(free))] += seconds
			work += seconds
		}
		x.Graph.Stages = append(x.Graph.Stages, model.Stage{ID: id, Outcome: model.OK, Tasks: tasks, Finished: tasks, TaskSeconds: work, StartSeconds: at, EndSeconds: at + slices.Max(free)})
		at, x.Tasks.Seconds = at+slices.Max(free)+1, x.Tasks.Seconds+work
	}
	x.End, x.Tasks.RunSeconds, x.Cluster.CoreSeconds = x.Start.Add(duration(at)), x.Tasks.Seconds, 4*float64(executors)*at
	for _, edit := range s.edits {
		edit(&x)
	}
	return x
}

// past imports daily runs on the baseline.
func (s *simulated) past(days int) *simulated {
	for range days {
		s.now = s.now.Add(24 * time.Hour)
		s.imports(s.execution(nil, s.request.GetBaseline().GetScaleOut(), 3))
	}
	return s
}

// complete adds the log of a run's first stages to its report.
func (s *simulated) complete(r *karasuv1.FinishRunRequest, stages int) *karasuv1.FinishRunRequest {
	x := s.execution(r, r.GetConfiguration().GetScaleOut(), stages)
	r.RuntimeSeconds = x.RuntimeSeconds()
	r.Execution, _ = wire.FromExecution(x)
	return r
}

func (s *simulated) next(state string) *karasuv1.TunedRun {
	s.t.Helper()
	return s.finish(s.complete(s.begin(state), 3)).GetRun()
}

func (d *daily) analysis(r *karasuv1.AnalyzeJobRequest) *karasuv1.JobAnalysis {
	r.Job = "orders"
	return must(analyze.New(d.db, d.advisor.Catalog, d.advisor).Job(d.t.Context(), r))
}

func (d *daily) dryRun() *karasuv1.BeginRunResponse {
	r := proto.CloneOf(d.request)
	r.DryRun = true
	return must(d.BeginRun(d.t.Context(), connect.NewRequest(r))).Msg
}

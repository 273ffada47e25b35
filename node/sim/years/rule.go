package years

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model/stats"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// The constants of the simple rule.
const (
	ruleStep = 0.85
	// ruleRuns punctual runs precede a step, which the slowest of the latest ruleMemory must fit.
	ruleRuns, ruleMemory = 3, 20
	// A step is undone if it costs over ruleTolerance times as much. The next one waits for ruleWait runs.
	ruleTolerance, ruleWait = 1.05, 60
	// Without a target, the deadline is based on the latest ruleBaselineRuns on the user's size.
	ruleBaselineRuns = 9
	// Within bounds, the size grows by ruleGrowth after ruleMisses misses in a row, up to ruleMaxGrowth times the user's.
	ruleGrowth, ruleMisses, ruleMaxGrowth = 1.3, 2, 4
)

// SimpleRule is the baseline that tuning is compared with. It steps down by 15% after three punctual
// runs, if the slowest recent run would still fit. After a miss or a more expensive step, it steps
// back and waits. A job with a maximum size also grows by 30% after two misses of its target. The zero value is ready to use.
type SimpleRule struct {
	own   *karasuv1.Configuration
	steps []step
	// seen are the times of the runs since the last change of size, and onOwn those on the user's size.
	seen, onOwn  []float64
	wait, misses int
	bounds       *karasuv1.TuningBounds
}

// step is a size, and the node seconds that a run took before it.
type step struct {
	nodes  uint32
	before float64
}

// SetClock implements [Daemon].
func (*SimpleRule) SetClock(time.Time) {}

// Restart implements [Daemon].
func (*SimpleRule) Restart(context.Context) error { return nil }

// Upgrade implements [Daemon].
func (*SimpleRule) Upgrade(context.Context) error { return nil }

// UpdateTuning sets the bounds.
func (s *SimpleRule) UpdateTuning(_ context.Context, req *connect.Request[karasuv1.UpdateTuningRequest]) (*connect.Response[karasuv1.UpdateTuningResponse], error) {
	s.bounds = req.Msg.GetBounds()
	return connect.NewResponse(&karasuv1.UpdateTuningResponse{}), nil
}

func (s *SimpleRule) current() *karasuv1.Configuration {
	if len(s.steps) == 0 {
		return s.own
	}
	return &karasuv1.Configuration{MachineType: s.own.GetMachineType(), ScaleOut: s.steps[len(s.steps)-1].nodes}
}

// BeginRun implements [Daemon]. The rule starts again if the user changes the job's size.
func (s *SimpleRule) BeginRun(_ context.Context, req *connect.Request[karasuv1.BeginRunRequest]) (*connect.Response[karasuv1.BeginRunResponse], error) {
	if own := req.Msg.GetBaseline(); !proto.Equal(own, s.own) {
		*s = SimpleRule{own: own}
	}
	return connect.NewResponse(&karasuv1.BeginRunResponse{Configuration: s.current(), Baseline: s.own}), nil
}

// FinishRun implements [Daemon].
func (s *SimpleRule) FinishRun(_ context.Context, req *connect.Request[karasuv1.FinishRunRequest]) (*connect.Response[karasuv1.FinishRunResponse], error) {
	r, status := req.Msg, &karasuv1.TuningStatus{}
	if proto.Equal(r.GetConfiguration(), s.current()) {
		status.TargetSeconds = s.learn(r.GetRuntimeSeconds(), r.GetResult() != karasuv1.RunResult_RUN_RESULT_SUCCEEDED, r.GetRun().GetTargetSeconds())
	}
	status.LastGood = s.current()
	return connect.NewResponse(&karasuv1.FinishRunResponse{Tuning: status}), nil
}

// learn takes a run on the current size, and returns its deadline.
func (s *SimpleRule) learn(seconds float64, failed bool, target float64) (deadline float64) {
	if len(s.steps) == 0 && !failed {
		s.onOwn = append(s.onOwn, seconds)
	}
	usual := seconds
	if len(s.onOwn) > 0 {
		usual = stats.Median(latest(s.onOwn, ruleBaselineRuns))
	}
	deadline = cmp.Or(target, DefaultSlowdown*usual)
	s.seen, s.wait = append(s.seen, seconds), s.wait-1
	nodes := s.current().GetScaleOut()
	nodeSeconds := float64(nodes) * stats.Median(s.seen)
	costsMore := len(s.steps) > 0 && len(s.seen) == ruleRuns && nodeSeconds > ruleTolerance*s.steps[len(s.steps)-1].before
	if s.misses++; target == 0 || seconds <= target {
		s.misses = 0
	}
	more := min(uint32(math.Ceil(ruleGrowth*float64(nodes))), s.bounds.GetMaxNodes(), ruleMaxGrowth*s.own.GetScaleOut())
	switch {
	case s.misses >= ruleMisses && more > nodes:
		s.steps, s.seen, s.misses = []step{{more, math.Inf(1)}}, nil, 0
	case s.misses > 0 && len(s.steps) == 1 && nodes > s.own.GetScaleOut(): // the user's size has been late too
	case failed || seconds > deadline || costsMore:
		if s.seen = nil; len(s.steps) > 0 {
			s.steps, s.wait = s.steps[:len(s.steps)-1], ruleWait
		}
	case len(s.seen) >= ruleRuns && s.wait <= 0 && nodes > max(1, s.bounds.GetMinNodes()):
		fewer := max(s.bounds.GetMinNodes(), min(nodes-1, uint32(math.Round(ruleStep*float64(nodes)))))
		if slices.Max(latest(s.seen, ruleMemory))*float64(nodes)/float64(fewer) <= deadline {
			s.steps, s.seen = append(s.steps, step{fewer, nodeSeconds}), nil
		}
	}
	return deadline
}

func latest(values []float64, n int) []float64 { return values[max(0, len(values)-n):] }

package sparklog

import (
	"cmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// limits names what keeps an execution from using its executors well.
func limits(e *model.Execution, v *Log) []finding.Finding {
	var out []finding.Finding
	report := func(f finding.Finding, r remedy) { out = append(out, f.With(r.text, r.settings...)) }
	runtime := e.RuntimeSeconds()
	if p := v.Profile; p != nil && !v.Streaming && p.DriverSeconds >= params.MinDriverShare*runtime {
		out = append(out, finding.New(finding.DriverTime, p.DriverSeconds/runtime, p.DriverSeconds))
	}
	if v.IdleShare != nil {
		slots := v.Profile.Slots
		if *v.IdleShare >= params.MinIdleShare {
			out = append(out, idleSlots(v))
		}
		narrow := func(s *model.Stage) float64 {
			// More tasks do not help a stage that waits for one straggler.
			straggles := skewSeconds(s) > 0 && len(s.TaskGroups) > 0 && !stage{s, e, v}.unevenData()
			if float64(s.Tasks) > slots/2 || s.Attempt > 0 || straggles {
				return 0
			}
			return cmp.Or(s.MaxTaskSeconds, s.RuntimeSeconds())
		}
		if s := worstStage(e, params.MinStageShare*runtime, narrow); s != nil {
			report(finding.OfStage(finding.FewTasks, s, float64(s.Tasks), slots, s.RuntimeSeconds()), stage{s, e, v}.moreTasks(tasksPerSlot*slots))
		}
	}
	if s := worstStage(e, max(params.MinSkewSeconds, params.MinStageShare*runtime), skewSeconds); s != nil {
		report(finding.OfStage(finding.Skew, s, s.MaxTaskSeconds, s.MaxTaskSeconds-skewSeconds(s)), stage{s, e, v}.lessSkew())
	}
	if s := worstStage(e, params.MinSpillBytes, func(s *model.Stage) float64 { return s.SpillDiskBytes }); s != nil {
		report(finding.OfStage(finding.Spill, s, s.SpillDiskBytes, float64(cmp.Or(s.SpillingTasks, s.Tasks))), stage{s, e, v}.lessSpill())
	}
	if s := largestUnadaptedShuffle(e, v); s != nil {
		report(finding.New(finding.NoAQE), stage{s, e, v}.enableAdaptive())
	}
	if v.GCShare >= params.MinGCShare {
		out = append(out, finding.New(finding.GC, v.GCShare))
	}
	return out
}

func idleSlots(v *Log) finding.Finding {
	f := finding.New(finding.IdleSlots, *v.IdleShare, v.Profile.Slots)
	if v.demand == nil && !v.Local() && !v.Streaming {
		return f.With("This summary lacks the task times that advice on autoscaling needs.")
	}
	return f
}

// largestUnadaptedShuffle returns the stage of a query that shuffled most without adaptive execution,
// where Spark could have used it; nil if there is none.
func largestUnadaptedShuffle(e *model.Execution, v *Log) *model.Stage {
	if v.Version < 3 || v.Streaming || e.QuerySignature == "" {
		return nil
	}
	return worstStage(e, 0, func(s *model.Stage) float64 {
		if s.Query < 0 || (stage{s, e, v}).adaptive() {
			return 0
		}
		return s.ShuffleWriteBytes
	})
}

// Removals that are losses have one of these words, and none of those that an application's own request has.
var (
	lossReason    = lazyregexp.New(`(?i)lost|exit|heartbeat|disassociated|preempt|failed`)
	releaseReason = lazyregexp.New(`(?i)explicit termination|killed by driver|deleted by a user or the framework`)
)

// lostExecutors omits executors that ended after the last stage, as they do while the application shuts down.
func lostExecutors(e *model.Execution) int {
	last := worstStage(e, 0, func(s *model.Stage) float64 { return s.EndSeconds })
	if last == nil {
		return 0
	}
	return calc.Count(e.Executors, func(x model.Executor) bool {
		return x.RemovedSeconds < last.EndSeconds && lossReason.MatchString(x.Reason) && !releaseReason.MatchString(x.Reason)
	})
}

// longestStages returns up to three stages that take a notable share of the task time. Their wall
// time would also count the wait behind other stages.
func longestStages(e *model.Execution) (out []finding.Finding) {
	const shown = 3
	taken := map[*model.Stage]bool{}
	for range shown {
		s := worstStage(e, params.MinStageShare/2*e.Tasks.Seconds, func(s *model.Stage) float64 {
			if taken[s] {
				return 0
			}
			return s.TaskSeconds
		})
		if s != nil {
			taken[s] = true
			out = append(out, finding.OfStage(finding.LongStage, s, s.RuntimeSeconds(), min(1, calc.Ratio(s.TaskSeconds, e.Tasks.Seconds)), float64(s.Tasks)))
		}
	}
	return out
}

// skewSeconds returns how much longer than the others a skewed stage's longest task took.
func skewSeconds(s *model.Stage) float64 {
	if s.Finished < 2 {
		return 0
	}
	others := (s.TaskSeconds - s.MaxTaskSeconds) / float64(s.Finished-1)
	if s.MaxTaskSeconds < params.MinSkew*others {
		return 0
	}
	return s.MaxTaskSeconds - others
}

// worstStage returns the stage with the highest measure above a threshold, or nil.
func worstStage(e *model.Execution, threshold float64, measure func(*model.Stage) float64) (worst *model.Stage) {
	if e.Graph == nil {
		return nil
	}
	for i := range e.Graph.Stages {
		if m := measure(&e.Graph.Stages[i]); m > threshold {
			worst, threshold = &e.Graph.Stages[i], m
		}
	}
	return worst
}

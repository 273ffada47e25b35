package sparklog

import (
	"cmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/finding"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/calc"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
)

// limits names what keeps an execution from using its executors well.
func limits(e *model.Execution, v *Log) []finding.Finding {
	var out []finding.Finding
	runtime := e.RuntimeSeconds()
	if p := v.Profile; p != nil && !v.Streaming && p.DriverSeconds >= params.MinDriverShare*runtime {
		out = append(out, finding.New(finding.DriverTime, p.DriverSeconds/runtime, p.DriverSeconds))
	}
	if v.IdleShare != nil {
		slots := v.Profile.Slots
		if *v.IdleShare >= params.MinIdleShare {
			out = append(out, finding.New(finding.IdleSlots, *v.IdleShare, slots))
		}
		narrow := func(s *model.Stage) float64 {
			if float64(s.Tasks) > slots/2 || s.Attempt > 0 {
				return 0
			}
			return cmp.Or(s.MaxTaskSeconds, s.RuntimeSeconds())
		}
		if s := worstStage(e, params.MinStageShare*runtime, narrow); s != nil {
			f := finding.OfStage(finding.FewTasks, s, float64(s.Tasks), slots, s.RuntimeSeconds())
			f.Remedy, f.Settings = moreTasks(e, v, s, tasksPerSlot*slots)
			out = append(out, f)
		}
	}
	if s := worstStage(e, max(params.MinSkewSeconds, params.MinStageShare*runtime), skewSeconds); s != nil {
		f := finding.OfStage(finding.Skew, s, s.MaxTaskSeconds, s.MaxTaskSeconds-skewSeconds(s))
		f.Remedy, f.Settings = lessSkew(e, v, s)
		out = append(out, f)
	}
	if s := worstStage(e, params.MinSpillBytes, func(s *model.Stage) float64 { return s.SpillDiskBytes }); s != nil {
		f := finding.OfStage(finding.Spill, s, s.SpillDiskBytes, float64(s.Tasks))
		f.Remedy, f.Settings = moreTasks(e, v, s, spillTasks(v, s))
		out = append(out, f)
	}
	shufflingQuery := e.QuerySignature != "" && e.Tasks.ShuffleWriteBytes > 0
	couldAdapt := v.Version >= 3 && !v.Streaming
	if shufflingQuery && couldAdapt && !adaptive(e, v) {
		out = append(out, finding.New(finding.NoAQE).With("Enable it with", finding.Set(keyAdaptive, "true")))
	}
	if v.GCShare >= params.MinGCShare {
		out = append(out, finding.New(finding.GC, v.GCShare))
	}
	return out
}

// longestStages returns up to three stages that take a notable share of the runtime.
func longestStages(e *model.Execution) (out []finding.Finding) {
	const shown = 3
	taken := map[*model.Stage]bool{}
	for range shown {
		s := worstStage(e, params.MinStageShare/2*e.RuntimeSeconds(), func(s *model.Stage) float64 {
			if taken[s] {
				return 0
			}
			return s.RuntimeSeconds()
		})
		if s != nil {
			taken[s] = true
			out = append(out, finding.OfStage(finding.LongStage, s, s.RuntimeSeconds(), min(1, calc.Ratio(s.RuntimeSeconds(), e.RuntimeSeconds())), float64(s.Tasks)))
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

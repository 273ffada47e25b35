package tuning

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// With Auto Scaling or the class FLEX, Glue bills fewer workers than a run asks for.

// maxDPUSeconds is far above any run's, and keeps amounts finite.
const maxDPUSeconds = 1e12

func checkDPUSeconds(seconds float64) error {
	if seconds >= 0 && seconds <= maxDPUSeconds {
		return nil
	}
	return invalid("dpu_seconds", "must be a number from 0 to %g", float64(maxDPUSeconds))
}

// billedScaleOut returns the mean number of executors that Glue billed for a run on a size, or nil if its report does not show it.
func billedScaleOut(size *karasuv1.Configuration, r *karasuv1.FinishRunRequest) *float64 {
	const drivers = 1
	executor, isExecutor := model.ParseExecutorShape(size.GetMachineType())
	run := catalog.GlueRunOn(executor)
	run.ExecutionTime, run.DPUSeconds = r.GetBilledSeconds(), r.GetDpuSeconds()
	if !isExecutor || run.MeanWorkers() == 0 {
		return nil
	}
	executors := max(run.MeanWorkers()-drivers, 0)
	return new(min(executors, float64(size.GetScaleOut())))
}

// baselineWorkers limits the workers that an entry would have had on the baseline to those that would have been billed.
// Otherwise the workers that Glue never granted would count as a saving.
func (b biller) baselineWorkers(e *karasuv1.TunedRun, expected float64) float64 {
	var billed []float64
	for _, control := range b.controls {
		if control.BilledScaleOut != nil {
			billed = append(billed, control.GetBilledScaleOut())
		}
	}
	if len(billed) > 0 {
		slices.Sort(billed)
		lowerMedian := billed[(len(billed)-1)/2]
		return min(expected, lowerMedian)
	}
	if e.BilledScaleOut == nil {
		return expected
	}
	// The baseline's runs were reported by an older client, so it is taken to get the same share as the entry.
	share := e.GetBilledScaleOut() / float64(e.GetConfiguration().GetScaleOut())
	return min(expected, share*float64(b.job.History.Baseline.ScaleOut))
}

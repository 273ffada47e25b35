package advisor

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/node/runs/doubt"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// fixedBusyCores is [doubt.FixedBusyCores] for the runs that count.
func (t *evidence) fixedBusyCores() float64 {
	return doubt.FixedBusyCores(t.counted, func(c model.Configuration) model.Resources { return t.job.Machine(c).Resources })
}

// withBusyCores omits the candidates with fewer cores than a job keeps busy on every size. Such a job has ignored its size, and
// would be slower if it really got so few. If no candidate has enough, the largest remain. So does a size whose own runs
// have kept to its cores.
func (t *evidence) withBusyCores(all []search.Candidate) []search.Candidate {
	busy := t.fixedBusyCores()
	if busy == 0 || len(all) == 0 {
		return all
	}
	cores := func(c search.Candidate) float64 {
		return float64(c.Configuration.ScaleOut) * cmp.Or(c.Resources.VCPUs, 1)
	}
	largest := slices.MaxFunc(all, func(a, b search.Candidate) int { return cmp.Compare(cores(a), cores(b)) })
	needed := min(doubt.CoresFor(busy), cores(largest))
	return slices.DeleteFunc(slices.Clone(all), func(c search.Candidate) bool {
		runs := history.Completed(t.job.On(c.Configuration))
		hasSufficed := len(runs) > 0 && !slices.ContainsFunc(runs, func(r *history.Run) bool { return doubt.CoresFor(r.BusyCores()) > cores(c) })
		return cores(c) < needed && !hasSufficed && c.Configuration != t.compared
	})
}

// withoutIdleGain applies the engine's limit for jobs with idle cores to the forecasts of another model.
func (t *evidence) withoutIdleGain(p *search.Problem, forecasts []search.Prediction) []search.Prediction {
	forecasts = slices.Clone(forecasts)
	for i := range forecasts {
		q := &forecasts[i]
		if floor := t.job.IdleFloor(p.Candidates[i].Configuration); floor > q.RuntimeSeconds && q.RuntimeSeconds > 0 {
			factor := floor / q.RuntimeSeconds
			q.RuntimeSeconds, q.LogMean, q.LowSeconds, q.HighSeconds = floor, math.Log(floor), factor*q.LowSeconds, factor*q.HighSeconds
		}
	}
	return forecasts
}

// addUse states what the job has consumed on the measured points of a curve.
func (t *evidence) addUse(curve *karasuv1.Scaling) {
	for _, p := range curve.GetPoints() {
		var busy []float64
		for _, r := range history.Completed(t.job.On(model.Configuration{MachineType: curve.GetMachineType(), ScaleOut: int(p.GetNodes())})) {
			busyCores, peakBytes := r.Shown()
			if busyCores > 0 {
				busy = append(busy, busyCores)
			}
			if peakBytes > p.GetPeakBytes() {
				p.PeakBytes = new(peakBytes)
			}
		}
		if len(busy) > 0 {
			p.BusyCores = new(stats.Median(busy))
		}
	}
}

// heavyFirstTrial returns the job's first trial if it makes another size more than 100% efficient, or needed several times the CPU
// time of each later run. It may have done work that they found done, or its ranks may have spun. Otherwise the result is nil.
func (t *evidence) heavyFirstTrial() *model.Run {
	completed := slices.DeleteFunc(slices.Clone(t.counted), func(r model.Run) bool { return r.Outcome != model.OK })
	if len(completed) < 2 {
		return nil
	}
	slices.SortStableFunc(completed, func(a, b model.Run) int { return a.Start.Compare(b.Start) })
	first, slow := &completed[0], t.job.SlowFirstTrial()
	didAsMuch := func(r model.Run) bool {
		return r.Use.CPUSeconds == 0 || first.Use.CPUSeconds <= doubt.MaxColdStart*r.Use.CPUSeconds
	}
	isSlow := slow != nil && slow.Configuration == first.Configuration
	if !first.Trial || !isSlow && slices.ContainsFunc(completed[1:], didAsMuch) {
		return nil
	}
	return first
}

package advisor

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/peers/prediction"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
)

// minHindcastSizes is the number of measured sizes that a job needs. One is known, and a single other would be mostly noise.
const minHindcastSizes = 3

// A hindcast is a forecast of what has since been measured. It gets a job's runs on one size, and nothing else that is
// derived from the job: not its summaries, its search, its ledger, or a model that was fitted to any of its workloads.
type hindcast struct {
	// sizes is the number of sizes that were forecast.
	sizes int
	// withPeers and withoutPeers are the mean absolute errors of their log runtimes.
	withPeers, withoutPeers float64
}

// hindcastOf forecasts a job's current workload, with a model that lacks some jobs including that one. It returns
// nil if that has too few measured sizes.
func (a *Advisor) hindcastOf(ctx context.Context, name string, heldOut prediction.JobSet) (*hindcast, error) {
	ctx = users.With(ctx, users.Asking(ctx, name))
	j, err := a.jobs.Open(ctx, name)
	if err != nil {
		return nil, err
	}
	current, _ := j.Resolve(model.Workload{Job: name}) // a job that is not found has no runs
	runs, err := a.judge.Counted(ctx, current.Runs)
	if err != nil {
		return nil, err
	}
	w := current.Workload
	w.InputBytes, w.Arguments = 0, nil // as in a request that names only the job
	whole, err := a.requestOfRuns(ctx, w, runs)
	if err != nil {
		return nil, err
	}
	all := sizing.Assess(whole)
	measured := typicalSeconds(all)
	if len(measured) < minHindcastSizes {
		return nil, nil
	}
	first := earliestSize(all, measured)
	known, err := a.requestOfRuns(ctx, w, slices.DeleteFunc(runs, func(r model.Run) bool { return r.Configuration != first }))
	if err != nil {
		return nil, err
	}
	related, err := a.storedRelated(ctx, model.Workload{Infrastructure: w.Infrastructure, Framework: w.Framework, Algorithm: w.Algorithm, Job: w.Job})
	if err != nil {
		return nil, err
	}
	errorOf := func(without ignoredJobs) float64 {
		known.Related = slices.DeleteFunc(slices.Clone(related), func(s search.Support) bool {
			isPeers := a.isOfPeer(&s)
			isOfOtherHost := s.Author != "" && !isPeers // it may have published this very job
			return isOfOtherHost || isPeers && without.peers
		})
		known.Models = hindcastModels{&jobModels{Advisor: a, ctx: ctx, workload: w, without: without}}
		return meanLogError(sizing.Assess(known), first, measured)
	}
	h := &hindcast{sizes: len(measured) - 1, withPeers: errorOf(ignoredJobs{heldOut: heldOut}), withoutPeers: errorOf(ignoredJobs{heldOut: heldOut, peers: true})}
	if math.IsNaN(h.withPeers + h.withoutPeers) { // none of the first size's runs counts by itself
		return nil, nil
	}
	return h, ctx.Err()
}

// requestOfRuns asks the engine about nothing but some runs and their logs.
func (a *Advisor) requestOfRuns(ctx context.Context, w model.Workload, runs []model.Run) (sizing.Request, error) {
	logged, err := a.jobs.WithLogs(ctx, runs)
	return sizing.Request{
		History: jobs.Assemble(logged, nil, false), Goal: facts.Goal{IsPrediction: true}, Machines: jobs.Machines(a.Catalog, w.Infrastructure), Labels: a.Labels,
	}, err
}

// hindcastModels omit the parametric model, which is fitted to all of the job's runs.
type hindcastModels struct{ *jobModels }

func (hindcastModels) Parametric(*facts.Job) forecast.Model { return nil }

// typicalSeconds returns the median runtime of each size on a known machine type, at the job's usual input.
func typicalSeconds(job *sizing.Assessment) map[model.Configuration]float64 {
	bySize := map[model.Configuration][]float64{}
	for _, r := range history.Completed(job.Counted) {
		if job.Machine(r.Configuration).VCPUs > 0 {
			bySize[r.Configuration] = append(bySize[r.Configuration], r.Adjusted)
		}
	}
	typical := make(map[model.Configuration]float64, len(bySize))
	for size, seconds := range bySize {
		typical[size] = stats.Median(seconds)
	}
	return typical
}

// earliestSize returns the measured size that completed first. Of equally early ones, as in an undated table, it is the smallest.
func earliestSize(job *sizing.Assessment, measured map[model.Configuration]float64) model.Configuration {
	began := map[model.Configuration]time.Time{}
	for _, r := range history.Completed(job.Counted) {
		if earlier, found := began[r.Configuration]; !found || r.Start.Before(earlier) {
			began[r.Configuration] = r.Start
		}
	}
	cores := func(c model.Configuration) float64 { return float64(c.ScaleOut) * job.Machine(c).WorkingCores() }
	return slices.MinFunc(sortedSizes(measured), func(x, y model.Configuration) int {
		return cmp.Or(began[x].Compare(began[y]), cmp.Compare(cores(x), cores(y)))
	})
}

func sortedSizes(measured map[model.Configuration]float64) []model.Configuration {
	return slices.SortedFunc(maps.Keys(measured), func(x, y model.Configuration) int {
		return cmp.Or(cmp.Compare(x.MachineType, y.MachineType), cmp.Compare(x.ScaleOut, y.ScaleOut))
	})
}

// meanLogError rates the forecasts of a job that knows only its first size. The measured runtimes are converted to the
// input of those runs, since a later change of input is no error of the forecast.
func meanLogError(known *sizing.Assessment, first model.Configuration, measured map[model.Configuration]float64) float64 {
	seconds, counts := typicalSeconds(known)[first]
	if !counts {
		return math.NaN()
	}
	var errs []float64
	for _, size := range sortedSizes(measured) {
		if size != first {
			actual := measured[size] * seconds / measured[first]
			errs = append(errs, math.Abs(math.Log(known.Prediction(size).RuntimeSeconds/actual)))
		}
	}
	return stats.Mean(errs)
}

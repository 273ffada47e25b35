package ensemble

import (
	"fmt"
	"math"
	"slices"
	"sync"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
)

// Cluster is a configuration with the resources of one node. Unknown resources are zero.
type Cluster struct {
	Configuration model.Configuration
	Resources     model.Resources
}

// Measurement is a job's typical log runtime on a cluster, in ln seconds, with its standard error.
type Measurement struct {
	Cluster
	LogRuntime, SD float64
}

// Job is what a [Forecaster] predicts.
type Job struct {
	// Own is the cluster that the user chose.
	Own Cluster
	// Measurements are at least one, on distinct clusters, the most relevant first.
	Measurements []Measurement
	// InputBytes is the input of the measurements; 0 is unknown.
	InputBytes float64
	// SameProgram is true if related jobs run the job's program, not only one of its class.
	SameProgram bool
	// Processor returns a machine type's family, its processor series and its log CPU score, or zero
	// values where they are unknown.
	Processor func(machineType string) (family, series string, logScore float64)
}

// RelatedJob is another job of the same algorithm.
type RelatedJob struct {
	// Owner identifies its organisation.
	Owner   string
	Summary model.Summary
}

// Credit is the share, in (0, 1], that the related job with an index has in a result.
type Credit struct {
	Related int
	Share   float64
}

// Estimate is a normal distribution of a log runtime or of a change of it.
type Estimate struct {
	Mean, Variance float64
	// Known is the share of the uncertainty that related jobs have measured.
	Known float64
	// Witnesses counts the organisations that measured the same step.
	Witnesses int
	// Credits lists exactly the related jobs that were used. The rest of 1 is the job's own.
	Credits []Credit
}

// Forecaster predicts a job with runs on any cluster. Unlike an [Ensemble], it needs no list of
// candidates, so a cluster has one forecast whatever it is compared with.
//
// The job and each related job have a Gaussian process over total vCPUs, memory and machine type.
// The job's own gives a first estimate. Each related job then reports by how much that way of
// estimating would have missed its own runtime. Those corrections are combined as in a
// random-effects meta-analysis: weighted by how well a related job explains the job's measurements,
// with one vote per organisation, and with less variance where several organisations agree.
//
// It is not safe for concurrent use.
type Forecaster struct {
	job   Job
	own   *siteProcess
	sites map[Cluster]site
	// relatives fits the related jobs when they are first needed.
	relatives func() []*relative
}

// NewForecaster returns a forecaster. Related jobs with fewer than two valid points are ignored.
// The error wraps [ErrInvalid].
func NewForecaster(job Job, related []RelatedJob) (*Forecaster, error) {
	if len(job.Measurements) == 0 || job.Processor == nil {
		return nil, fmt.Errorf("%w: a job needs a measurement and a processor lookup", ErrInvalid)
	}
	f := &Forecaster{job: job, sites: map[Cluster]site{}}
	var sites []site
	var deviations, sds []float64
	for _, m := range job.Measurements {
		s := f.site(m.Cluster)
		sites, deviations, sds = append(sites, s), append(deviations, m.LogRuntime-s.expected()), append(sds, m.SD)
	}
	if len(sites) > 2 { // one hung run must not distort its neighbours
		usual := stats.Median(deviations)
		for i, d := range deviations {
			sds[i] += max(0, math.Abs(d-usual)-math.Log(outlierFactor))
		}
	}
	var err error
	if f.own, err = newProcess(sites, deviations, sds); err != nil {
		return nil, err
	}
	f.relatives = sync.OnceValue(func() []*relative { return f.fitRelatives(related) })
	return f, nil
}

// Runtime predicts the log runtime on a cluster. from is the measured cluster that is most like it.
// Related jobs are asked about the change of size on its machine type, and then about the change of type.
func (f *Forecaster) Runtime(from, to Cluster) Estimate {
	start, target := f.site(from), f.site(to)
	resized := start.withCores(target.cores)
	mean, variance := f.own.at(target)
	out := Estimate{Mean: target.expected() + mean, Variance: variance}
	var steps []consensus
	if resized.cores != start.cores {
		steps = append(steps, f.resize(start, resized))
	}
	if from.Configuration.MachineType != to.Configuration.MachineType {
		steps = append(steps, f.switchType(resized, target))
	}
	return out.corrected(steps...)
}

// TypeEffect predicts the change of log runtime from the machine type of one cluster to that of
// another, at the total vCPUs of the second.
func (f *Forecaster) TypeEffect(from, to Cluster) Estimate {
	target := f.site(to)
	start := f.site(from).withCores(target.cores)
	change := difference(start, target)
	mean, known := f.own.estimate(change)
	out := Estimate{Mean: target.expected() - start.expected() + mean, Variance: change.variance() - known}
	out.Variance = max(0, out.Variance)
	return out.corrected(f.switchType(start, target))
}

// resize asks related jobs about another size of a measured machine type. No record can make fewer
// workers seem faster, or a cliff arbitrarily steep.
func (f *Forecaster) resize(from, to site) consensus {
	if len(f.relatives()) == 0 {
		return consensus{}
	}
	before, _ := f.own.at(from)
	after, _ := f.own.at(to)
	ownChange := to.expected() + after - from.expected() - before
	flat, steep := -ownChange, steepestSlope*(to.cores-from.cores)-ownChange
	return f.consult(f.own.residual(to), min(flat, steep, 0), max(flat, steep, 0))
}

func (f *Forecaster) switchType(from, to site) consensus {
	if len(f.relatives()) == 0 {
		return consensus{}
	}
	return f.consult(f.own.residual(to).minus(f.own.residual(from)), -maxTypeEffect, maxTypeEffect)
}

// corrected applies what related jobs found for the consecutive steps of a change.
func (e Estimate) corrected(steps ...consensus) Estimate {
	total, remaining := 0.0, 0.0
	for i, s := range steps {
		e.Mean += s.correction
		total += s.before
		remaining += s.after
		e.Known += s.known / float64(len(steps))
		e.Credits = MergeCredits(e.Credits, s.credits, 1/float64(len(steps)))
		if i == 0 || s.witnesses < e.Witnesses {
			e.Witnesses = s.witnesses
		}
	}
	// The error of the job's own measurements stays.
	if remaining < total {
		e.Variance -= min(total, e.Variance) * (1 - remaining/total)
	}
	return e
}

// MergeCredits returns the sum of some credits and a multiple of others, ordered by index.
func MergeCredits(some, others []Credit, factor float64) []Credit {
	out := slices.Clone(some)
	for _, c := range others {
		i, found := slices.BinarySearchFunc(out, c.Related, func(x Credit, related int) int { return x.Related - related })
		if !found {
			out = slices.Insert(out, i, Credit{Related: c.Related})
		}
		out[i].Share += factor * c.Share
	}
	return out
}

package ensemble

import (
	"math"

	"gonum.org/v1/gonum/floats"

	"github.com/karasu-project/karasu/model/stats"
)

// scenario is one way in which a job may scale: by Amdahl's law, with or without a memory cliff.
type scenario struct {
	weight float64
	// knee is the total vCPUs at which half of the runtime is serial. It is stored as a log ratio to the
	// reference cluster, which is the candidate with the median memory.
	knee float64
	// cliff is the total memory that the job needs, also as a log ratio to the reference cluster.
	cliff float64
	// slowdown is the increase in log runtime far below the memory cliff.
	slowdown float64
	// risk is the increase in the probability of failure far below the memory cliff.
	risk float64
}

// startupScenario describes a job whose runtime is all start-up time, so that more vCPUs do not help.
var startupScenario = scenario{weight: 1, knee: math.Inf(-1)}

// predict returns the log runtime on cluster x, up to a constant, and the probability of failure there.
func (s scenario) predict(x *site) (logRuntime, risk float64) {
	shortage := 1 / (1 + math.Exp(2*(x.memory-s.cliff)/cliffWidth))
	logRuntime = math.Log1p(math.Exp(s.knee-x.cores)) + x.slowness + s.slowdown*shortage
	return logRuntime, backgroundRisk + s.risk*shortage
}

// moved returns the scenario with its knee (in vCPUs) and its memory cliff both multiplied by e^shift.
func (s scenario) moved(shift float64) scenario {
	s.knee, s.cliff = s.knee+shift, s.cliff+shift
	return s
}

// typicalScenario returns the median knee and memory cliff for a job with the given input size. Both are
// log ratios to the reference cluster's vCPUs and memory.
//
// If the input size is unknown (0), the knee is the sites' median number of vCPUs, and the cliff lies at
// UnknownCliffShare times their median memory.
func (p *FirstRunParams) typicalScenario(inputBytes float64, reference Cluster, sites []site) scenario {
	if inputBytes == 0 {
		var cores, memory []float64
		for _, x := range sites {
			cores, memory = append(cores, x.cores), append(memory, x.memory)
		}
		return scenario{knee: stats.Median(cores), cliff: stats.Median(memory) + math.Log(p.UnknownCliffShare)}
	}
	cores, memory := reference.totals()
	growth := math.Log(inputBytes / referenceInputBytes)
	return scenario{
		knee:  math.Log(p.KneeVCPUs/cores) + p.KneeGrowth*growth,
		cliff: math.Log(p.CliffGiB/memory) + p.CliffGrowth*growth,
	}
}

// scenariosAround returns the prior over scenarios, as a grid centred on the typical scenario. The weights
// sum to 1.
func (p *FirstRunParams) scenariosAround(typical scenario) (out []scenario) {
	knee, cliff := typical.knee, typical.cliff
	slowShare := p.CliffShare * (1 - failingShare) / 2
	kinds := []scenario{
		{weight: slowShare, slowdown: mildCliff},
		{weight: slowShare, slowdown: steepCliff},
		{weight: p.CliffShare * failingShare, slowdown: mildCliff / 2, risk: cliffRisk},
	}
	knees, cliffs := normalGrid(7), normalGrid(17)
	for _, k := range knees {
		out = append(out, scenario{weight: k.weight * (1 - p.CliffShare), knee: knee + kneeSD*k.z})
	}
	for _, kind := range kinds {
		for _, c := range cliffs {
			for _, k := range knees {
				s := kind
				s.weight *= k.weight * c.weight
				s.knee, s.cliff = knee+kneeSD*k.z, cliff+p.CliffSD*c.z
				out = append(out, s)
			}
		}
	}
	return out
}

type gridPoint struct{ z, weight float64 }

// normalGrid represents the standard normal distribution by n evenly spaced points.
func normalGrid(n int) []gridPoint {
	const extent = 2.4
	grid, total := make([]gridPoint, n), 0.0
	for i := range grid {
		z := extent * (2*float64(i)/float64(n-1) - 1)
		grid[i] = gridPoint{z, math.Exp(-z * z / 2)}
		total += grid[i].weight
	}
	for i := range grid {
		grid[i].weight /= total
	}
	return grid
}

// posterior resamples the prior scenarios, favouring those that explain the related job's runs. The
// scenarios that it returns have equal weights.
func (r *relative) posterior(prior []scenario) []scenario {
	logWeights := make([]float64, len(prior))
	for i, s := range prior {
		logWeights[i] = math.Log(s.weight) + r.logLikelihood(s)
	}
	// This is systematic resampling with a fixed offset of 0.5, so the result is deterministic.
	total, cumulative := floats.LogSumExp(logWeights), 0.0
	drawn := make([]scenario, 0, drawsPerJob)
	for i, s := range prior {
		cumulative += math.Exp(logWeights[i] - total)
		for len(drawn) < drawsPerJob && cumulative*drawsPerJob > float64(len(drawn))+0.5 {
			s.weight = 1.0 / drawsPerJob
			drawn = append(drawn, s)
		}
	}
	return drawn
}

// logLikelihood returns the log likelihood of the related job's failures and runtimes under a scenario, up
// to a constant.
func (r *relative) logLikelihood(s scenario) (sum float64) {
	for i := range r.points {
		_, risk := s.predict(&r.points[i].site)
		if r.points[i].failed() {
			sum += math.Log(risk)
		} else {
			sum += math.Log1p(-risk)
		}
	}
	unexplained := r.unexplained(s)
	return sum - floats.Dot(unexplained, unexplained)/2
}

// unexplained returns the related job's residuals under scenario s: its observed log runtimes minus the
// predicted ones. They are centred, and then whitened with the Cholesky factor of r.process. It returns
// nil if r.process is nil.
func (r *relative) unexplained(s scenario) []float64 {
	if r.process == nil {
		return nil
	}
	deviations := make([]float64, 0, len(r.points))
	for i := range r.points {
		if p := &r.points[i]; !p.failed() {
			expected, _ := s.predict(&p.site)
			deviations = append(deviations, p.logRuntime-expected)
		}
	}
	floats.AddConst(-floats.Sum(deviations)/float64(len(deviations)), deviations)
	forward(r.process.factor, len(deviations), deviations)
	return deviations
}

// corrections returns, for each site, an amount to add to the log runtime that scenario s predicts. The
// amounts are estimated from the related job's residuals. They capture effects that scenarios cannot
// model, such as a faster machine family.
func (r *relative) corrections(s scenario, sites []site) []float64 {
	out, unexplained := make([]float64, len(sites)), r.unexplained(s)
	if len(unexplained) == 0 {
		return out
	}
	for i, x := range sites {
		out[i] = likeness * floats.Dot(r.process.project(r.matchHidden(x)), unexplained)
	}
	return out
}

// matchHidden lets x use the related job's runs on unidentified machine types. If such a type has the same
// vCPUs and memory per node as x, the result is x with that type's family and series. Otherwise the result
// is x unchanged.
func (r *relative) matchHidden(x site) site {
	for _, p := range r.points {
		equalMemoryPerVCPU := math.Abs((p.memory-p.cores)-(x.memory-x.cores)) <= memoryTolerance
		if p.hidden && p.node == x.node && equalMemoryPerVCPU {
			x.family, x.series = p.family, p.series
			break
		}
	}
	return x
}

package forecast

import (
	"cmp"
	"math"
	"strconv"

	"gonum.org/v1/gonum/mat"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/optimizer/search"
)

// The prior of log runtime, over the logarithms of total vCPUs and total memory.
const (
	genericSlope, slopeSD = -0.7, 0.25
	// bendSD and memorySD are the sizes of smooth deviations from a power law, and roughSD that of
	// abrupt ones, such as another wave of tasks. All extend over about one unit.
	bendSD, memorySD, roughSD = 0.18, 0.09, 0.08
	// Machines differ by processor series, by family and by vCPUs per node.
	seriesSD, familySD, nodeSD = 0.06, 0.04, 0.06
	// scoreSlope is the change per unit of log CPU score. Jobs also wait for I/O.
	scoreSlope, typicalScore = -0.4, 2.8
	// A node loses reservedVCPUs to its daemons, and contention per vCPU to its shared disk and network.
	reservedVCPUs, contention = 0.25, 0.005
)

// site is a configuration as a process sees it.
type site struct {
	// cores and memory are logarithms of totals, relative to the user's own configuration.
	cores, memory float64
	// node is the log of vCPUs per node, and slowness the expected effect of the machine type.
	node, slowness float64
	family, series string
	accelerated    bool
}

func (f *Forecaster) site(c model.Configuration) site {
	return f.siteOf(c.MachineType, f.job.Machine(c).Resources, f.job.Cores(c), f.job.MemoryGiB(c))
}

// siteOf expects no executor shape to be faster than another. Those with equal cores are a family.
func (f *Forecaster) siteOf(machineType string, r model.Resources, cores, memoryGiB float64) site {
	s := site{cores: math.Log(cores / f.job.Cores(f.job.Own())), memory: math.Log(memoryGiB / f.job.MemoryGiB(f.job.Own())), node: math.Log(max(r.VCPUs, 1)), accelerated: r.Accelerated}
	if shape, ok := model.ParseExecutorShape(machineType); ok {
		s.family = strconv.Itoa(shape.Cores)
		s.series = s.family
	} else {
		family, series, score := search.Processor(machineType)
		s.family, s.series = cmp.Or(family, machineType), cmp.Or(series, machineType)
		s.slowness = scoreSlope*(cmp.Or(score, typicalScore)-typicalScore) + reservedVCPUs/max(r.VCPUs, 2) + contention*min(r.VCPUs, 32)
	}
	return s
}

// sized returns the same machine type with other total vCPUs.
func (s site) sized(cores float64) site {
	s.cores, s.memory = cores, s.memory+cores-s.cores
	return s
}

// expected is the prior mean of log runtime, up to a constant.
func (s site) expected() float64 { return genericSlope*s.cores + s.slowness }

func covariance(a, b site) float64 {
	smooth := func(sd, distance float64) float64 { return sd * sd * math.Exp(-distance*distance/2) }
	k := 10 + slopeSD*slopeSD*a.cores*b.cores + smooth(bendSD, a.cores-b.cores) + smooth(memorySD, a.memory-b.memory) +
		smooth(nodeSD, a.node-b.node) + roughSD*roughSD*math.Exp(-(math.Abs(a.cores-b.cores)+math.Abs(a.memory-b.memory))/2)
	if a.accelerated != b.accelerated { // runtimes with and without GPUs say little about each other
		k -= 2
	}
	if a.series == b.series {
		k += seriesSD * seriesSD
	}
	if a.family == b.family {
		k += familySD * familySD
	}
	return k
}

// process is a Gaussian process through one job's deviations from an expected log runtime. Its
// uncertainty vanishes near the sites, so that a tight deadline still admits a small step.
type process struct {
	// sites is empty if the factorisation failed.
	sites   []site
	factor  mat.Cholesky
	weights mat.VecDense
	level   float64
}

// newProcess takes at least one site, with its deviation and the error of that.
func newProcess(sites []site, deviations, sds []float64) *process {
	n := len(sites)
	p, k := &process{level: deviations[0]}, mat.NewSymDense(n, nil)
	for i, a := range sites {
		for l, b := range sites[:i] {
			k.SetSym(i, l, covariance(a, b))
		}
		k.SetSym(i, i, covariance(a, a)+sds[i]*sds[i])
	}
	if y := mat.NewVecDense(n, seq.Map(deviations, func(d float64) float64 { return d - p.level })); p.factor.Factorize(k) && p.factor.SolveVecTo(&p.weights, y) == nil {
		p.sites = sites
	}
	return p
}

// condition returns the posterior mean of a quantity with the given covariances, and the part of
// its variance that the sites explain.
func (p *process) condition(with func(site) float64) (mean, explained float64) {
	if len(p.sites) > 0 {
		if k, solved := mat.NewVecDense(len(p.sites), seq.Map(p.sites, with)), new(mat.VecDense); p.factor.SolveVecTo(solved, k) == nil {
			return mat.Dot(k, &p.weights), mat.Dot(k, solved)
		}
	}
	return 0, 0
}

// at returns the deviation at a site.
func (p *process) at(s site) (mean, variance float64) {
	mean, explained := p.condition(func(x site) float64 { return covariance(x, s) })
	return p.level + mean, max(0, covariance(s, s)-explained)
}

// between returns how the deviation changes from one site to another, and the share of the prior
// variance of that change which the process has removed.
func (p *process) between(from, to site) (mean, variance, known float64) {
	prior := max(covariance(from, from)+covariance(to, to)-2*covariance(from, to), 1e-9)
	mean, explained := p.condition(func(x site) float64 { return covariance(x, to) - covariance(x, from) })
	return mean, max(0, prior-explained), min(1, explained/prior)
}

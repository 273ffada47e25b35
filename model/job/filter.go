package job

import "math"

const (
	// priorNoise is the standard deviation of ln(runtime) assumed before runs repeat, and
	// priorRuns the number of runs that the assumption counts for.
	priorNoise, priorRuns = 0.06, 1
	minNoise              = 0.005
	// levelVariance makes the level unknown, at the start and after a change.
	levelVariance = 100
	// outlierBound is the standardised residual beyond which a run's influence is limited.
	outlierBound = 2.5
	// maxPasses bounds the fixed-point iteration of the noise.
	maxPasses = 6
	// driftRatio is the standard deviation of a drifting level's step per run, relative to
	// the noise. A drift must improve the log likelihood by driftPenalty.
	driftRatio, driftPenalty = 0.5, 3
	// minDriftRuns is the minimum number of runs for which a drift is considered.
	minDriftRuns = 8
	// maxFreedom keeps the tails heavy: any job has an occasional slow run.
	maxFreedom = 10
	// tailScale gives that distribution the central 80% of a normal one: 1.282 / 1.372.
	tailScale = 0.934
	// discount per run gives the calibration a memory of about ten runs; calibrationRuns
	// is the weight of the assumption that none is needed.
	discount, calibrationRuns = 0.9, 5
	// maxVariableShare leaves every job some fixed cost.
	maxVariableShare = 0.98
)

// parameters are held constant during one pass of the filter.
type parameters struct {
	// noise and drift are standard deviations of ln(runtime), per run.
	noise, drift float64
	// variable is the share of the typical runtime that is proportional to the input.
	variable float64
}

// fit is the state of the Kalman filter.
type fit struct {
	parameters
	// weights (p) and their covariance (p x p, row-major); gain (p) is scratch space.
	weights, covariance, gain []float64
	// jumps are the indices of the samples at which the level was reset.
	jumps []int
	// unconfirmed is the shift of the last two runs, if both are outliers on one side.
	unconfirmed float64
	// squares is the sum of squared standardised residuals, each weighted by how much it
	// says about the noise, and count is the sum of those weights.
	squares, count float64
	// recentSquares and recentCount are the same sums, unweighted and discounted.
	recentSquares, recentCount float64
	logLikelihood              float64
	freedom                    float64
}

// estimate fits a constant and a drifting level and returns the better fit.
func estimate(samples []sample, features int) *fit {
	constant := converge(samples, features, parameters{noise: priorNoise, variable: inputSlope}, 0)
	if len(samples) < minDriftRuns || !samples[len(samples)-1].run.Start.After(samples[0].run.Start) {
		return constant
	}
	if drifting := converge(samples, features, constant.parameters, driftRatio); drifting.logLikelihood > constant.logLikelihood+driftPenalty {
		return drifting
	}
	return constant
}

// converge repeats the filter until its parameters match its residuals.
func converge(samples []sample, features int, p parameters, ratio float64) *fit {
	for pass := 1; ; pass++ {
		p.drift = ratio * p.noise
		f := filter(samples, features, p)
		p.noise = max(math.Sqrt((priorRuns*square(priorNoise)+f.squares*square(f.noise))/(priorRuns+f.count)), minNoise)
		p.variable = min(max(inputSlope+inputSlopeSD*f.weights[inputIndex], 0), maxVariableShare)
		if pass == maxPasses || math.Abs(p.noise/f.noise-1) < 0.03 && math.Abs(p.variable-f.variable) < 0.02 {
			return f
		}
	}
}

func filter(samples []sample, features int, p parameters) *fit {
	f := &fit{
		parameters: p, weights: make([]float64, features), gain: make([]float64, features),
		covariance: make([]float64, features*features),
	}
	for i := range features {
		f.covariance[i*features+i] = 1
	}
	f.weights[levelIndex], f.covariance[levelIndex] = f.residual(&samples[0]), levelVariance
	previous := 0.0 // residual of the previous run, if it was an outlier
	for i := range samples {
		s := &samples[i]
		if s.later {
			f.covariance[levelIndex] += square(f.drift)
		}
		residual, variance := f.residual(s), f.variance(&s.row)+square(f.noise)
		if !s.showsNoNoise {
			f.score(residual, variance)
		}
		// excess is the additional variance that makes the run no outlier.
		excess, outlier := max(square(residual/outlierBound)-variance, 0), 0.0
		switch jumps := !s.changed && f.jumpsAt(samples, i, residual); {
		case jumps && s.own.value > 0 && f.correctsOneRun(samples, i, residual):
			f.covariance[s.own.index*(features+1)] += levelVariance
			excess = 0
		case s.changed || jumps:
			f.jumps = append(f.jumps, i)
			f.covariance[levelIndex] += levelVariance
			excess = 0
		case excess > 0 && s.isNewSize && s.size.value > 0:
			// A surprise on a new configuration, such as a memory cliff, is specific to it, and holds for other arguments too.
			f.covariance[s.size.index*(features+1)] += square(residual / s.size.value)
			excess = 0
		case excess > 0 && s.first == i && s.own.value > 0:
			// One with new arguments on a known configuration is specific to the pair.
			f.covariance[s.own.index*(features+1)] += square(residual / s.own.value)
			excess = 0
		case excess > 0 && s.later:
			outlier = residual
		}
		f.unconfirmed = 0
		if outlier*previous > 0 {
			f.unconfirmed = min(math.Abs(outlier), math.Abs(previous))
		}
		previous = outlier
		f.update(&s.row, residual, square(f.noise)+excess)
	}
	f.freedom = min(priorRuns+2+f.count, maxFreedom)
	return f
}

// score adds a one-step prediction error to the noise statistics and the likelihood.
func (f *fit) score(residual, variance float64) {
	z2, weight := square(residual)/variance, square(f.noise)/variance
	f.squares += weight * min(z2, square(outlierBound))
	f.count += weight
	if variance < levelVariance {
		f.recentSquares = discount*f.recentSquares + min(z2, square(outlierBound))
		f.recentCount = discount*f.recentCount + 1
	}
	f.logLikelihood -= (math.Log(variance) + (maxFreedom+1)*math.Log1p(z2/maxFreedom)) / 2
}

// calibration returns the ratio of recent squared prediction errors to their predicted
// variance: a job has calm and noisy periods.
func (f *fit) calibration() float64 {
	return (calibrationRuns + f.recentSquares) / (calibrationRuns + f.recentCount)
}

// mean returns the expected ln(runtime). Its curvature in the input is that of a fixed
// cost plus a cost per byte, which a power law would underestimate for larger inputs.
func (f *fit) mean(x *row) float64 {
	y := coresSlope * x.cores
	if x.input != 0 {
		y += math.Log1p(f.variable*math.Expm1(x.input)) + (inputSlope-f.variable)*x.input
	}
	for _, t := range x.terms {
		y += t.value * f.weights[t.index]
	}
	return y
}

func (f *fit) residual(s *sample) float64 { return s.y - f.mean(&s.row) }

// variance returns the variance of the mean, without noise.
func (f *fit) variance(x *row) float64 {
	v, p := 0.0, len(f.weights)
	for _, a := range x.terms {
		for _, b := range x.terms {
			v += a.value * b.value * f.covariance[a.index*p+b.index]
		}
	}
	return max(v, 0) + x.unseen
}

func (f *fit) update(x *row, residual, noiseVariance float64) {
	p, total := len(f.weights), f.variance(x)+noiseVariance
	clear(f.gain)
	for _, t := range x.terms {
		for j, c := range f.covariance[t.index*p:][:p] {
			f.gain[j] += t.value * c
		}
	}
	for i, g := range f.gain {
		if g == 0 {
			continue
		}
		g /= total
		f.weights[i] += g * residual
		line := f.covariance[i*p:][:p]
		for j, h := range f.gain {
			line[j] -= g * h
		}
	}
}

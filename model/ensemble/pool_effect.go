package ensemble

import (
	"cmp"
	"math"
	"slices"
	"unique"

	"gonum.org/v1/gonum/floats"
)

// An effect is the part of the log runtime that a scenario does not explain. It is linear in sparse
// features, whose coefficients have a standard normal prior. These are the features' scales.
const (
	// These are for the slopes in the logs of the total vCPUs and of the vCPUs per node.
	effectSlopeSD, effectNodeSD = 0.3, 0.15
	// These are for smooth curves over the log vCPUs and over the log memory, with the spacing of their knots.
	effectBendSD, bendSpacing     = 0.15, 1.7
	effectMemorySD, memorySpacing = 0.09, 1
	// These are for a processor series, a machine family, a machine type and a node shape.
	effectSeriesSD, effectFamilySD, effectTypeSD, effectShapeSD = 0.1, 0.05, 0.06, 0.06
	// This is for one node shape within one range of log vCPUs.
	effectRoughSD, roughSpacing = 0.05, 0.25
)

const (
	// maxColumns bounds the coefficients of a pool. Rarer features are part of each job's own effect.
	maxColumns = 384
	// maxEffect limits the effect of false data on a log runtime.
	maxEffect = 2
)

type featureKind int

const (
	slopeFeature featureKind = iota
	nodeFeature
	bendFeature
	memoryFeature
	seriesFeature
	familyFeature
	typeFeature
	shapeFeature
	roughFeature
	fp64Feature
	// Only a cohort's detail has the following kinds.
	configurationFeature
	cliffFeature
	ranksFeature
	widthFeature
)

// nodeShape identifies machine types by their resources, so that it also covers those with hidden names.
type nodeShape struct{ vcpus, memoryPerVCPU int32 }

func shapeOf(x *site) nodeShape {
	const vcpuStep, memoryStep = 0.1, math.Ln2 / 2
	return nodeShape{int32(math.Round(x.node / vcpuStep)), int32(math.Round((x.memory - x.cores) / memoryStep))}
}

// column identifies a coefficient.
type column struct {
	kind  featureKind
	name  unique.Handle[string]
	shape nodeShape
	knot  int
}

type feature struct {
	column
	value float64
}

// appendFeatures describes a cluster. at is the job's needs, to which its vCPUs and memory are relative.
func appendFeatures(out []feature, x *site, at needs) []feature {
	cores, memory, shape := x.cores-at.knee, x.memory-at.cliff, shapeOf(x)
	named := 1.0
	if x.hidden { // what it shows must go to its shape, which candidates can share
		named = 0
	}
	ofSeries, ofFamily := named*effectSeriesSD, named*effectFamilySD
	if x.hasRatedGPUs { // or the pool's jobs could not overrule a specification
		ofSeries, ofFamily = ratedGPUSD/math.Sqrt2, ratedGPUSD/math.Sqrt2
	}
	out = append(out,
		trendOf(x, cores),
		feature{column{kind: nodeFeature}, effectNodeSD * x.node},
		feature{column{kind: seriesFeature, name: x.series}, ofSeries},
		feature{column{kind: familyFeature, name: x.family}, ofFamily},
		feature{column{kind: typeFeature, name: x.family, shape: shape}, named * effectTypeSD},
		feature{column{kind: shapeFeature, shape: shape}, effectShapeSD},
		feature{column{kind: roughFeature, shape: shape, knot: int(math.Round(cores / roughSpacing))}, effectRoughSD},
	)
	out = appendSpline(out, column{kind: bendFeature}, cores/bendSpacing, effectBendSD)
	return appendSpline(out, column{kind: memoryFeature}, memory/memorySpacing, effectMemorySD)
}

// trendOf returns the feature that carries furthest from the measured clusters. On CPUs, that is the slope in their log
// number. On rated GPUs, a slope that was fitted to 8 to 32 of them would make four cheaper than one, so they have none.
// What carries over between their models is whether the program needs fast double precision.
func trendOf(x *site, cores float64) feature {
	switch {
	case x.hasFastFP64:
		return feature{column{kind: fp64Feature}, fastFP64SD}
	case x.hasRatedGPUs:
		return feature{column{kind: fp64Feature}, 0}
	}
	return feature{column{kind: slopeFeature}, effectSlopeSD * cores}
}

// appendSpline appends the quadratic B-splines that are not zero at a position. Their knots are the
// integers, and they are scaled so that the curve has about the standard deviation sd.
func appendSpline(out []feature, c column, position, sd float64) []feature {
	const meanSquare = 0.55 // of the three weights together
	nearest := math.Round(position)
	t := position - nearest
	for i, weight := range [...]float64{(0.5 - t) * (0.5 - t) / 2, 0.75 - t*t, (0.5 + t) * (0.5 + t) / 2} {
		c.knot = int(nearest) + i - 1
		out = append(out, feature{c, sd * weight / math.Sqrt(meanSquare)})
	}
	return out
}

// priorCovariance returns that of an effect on two clusters.
func priorCovariance(a, b []feature) (sum float64) {
	for i := range a {
		// Features of one kind are at the same places in both, and a kind has at most three.
		for k := max(i-2, 0); k < min(i+3, len(b)); k++ {
			if a[i].column == b[k].column {
				sum += a[i].value * b[k].value
			}
		}
	}
	return sum
}

// effect is the posterior of what a program's jobs have in common besides their scenario.
type effect struct {
	columns map[column]int
	mean    []float64
	// explained is the prior covariance of the coefficients minus their posterior covariance. Only a
	// cohort's detail keeps it after the fit.
	explained [][]float64
}

// newEffect returns the prior, with a coefficient for the features that have the most votes, and sets the jobs' terms.
func newEffect(jobs []*pooledJob) *effect {
	votes := map[column]float64{}
	var order []column
	for _, j := range jobs {
		for _, f := range slices.Concat(j.features...) {
			if votes[f.column] == 0 {
				order = append(order, f.column)
			}
			votes[f.column] += j.weight / float64(len(j.features))
		}
	}
	slices.SortStableFunc(order, func(a, b column) int { return cmp.Compare(votes[b], votes[a]) })
	n := min(len(order), maxColumns)
	e := &effect{columns: make(map[column]int, n), mean: make([]float64, n), explained: newRows(n, n)}
	for i, c := range order[:n] {
		e.columns[c] = i
	}
	for _, j := range jobs {
		for _, features := range j.features {
			j.terms = append(j.terms, e.appendTerms(nil, features))
		}
	}
	return e
}

// appendTerms appends the features that have a coefficient.
func (e *effect) appendTerms(out []term, features []feature) []term {
	for _, f := range features {
		if i, ok := e.columns[f.column]; ok {
			out = append(out, term{i, f.value})
		}
	}
	return out
}

// at returns the posterior mean on a cluster.
func (e *effect) at(terms []term) (sum float64) {
	for _, t := range terms {
		sum += t.value * e.mean[t.column]
	}
	return sum
}

// explainedBetween returns how much the jobs have reduced the effect's covariance between two clusters.
func (e *effect) explainedBetween(a, b []term) (sum float64) {
	for _, x := range a {
		row := e.explained[x.column]
		for _, y := range b {
			sum += x.value * y.value * row[y.column]
		}
	}
	return sum
}

// refit sets the posterior from the jobs' contributions.
func (e *effect) refit(jobs []*pooledJob) error {
	n := len(e.mean)
	precision := make([]float64, n*n)
	clear(e.mean)
	for i := range n {
		precision[i*n+i] = 1
	}
	for _, j := range jobs {
		j.contribution.addTo(precision, e.mean, j.terms)
	}
	if _, err := factorize(precision, n); err != nil {
		return err
	}
	forward(precision, n, e.mean)
	backward(precision, n, e.mean)
	for i, row := range e.explained {
		clear(row)
		row[i] = 1
		forward(precision, n, row)
		backward(precision, n, row)
		floats.Scale(-1, row)
		row[i]++
	}
	return nil
}

// contribution is a job's Gaussian likelihood of the effect on its completed clusters, in information form.
type contribution struct {
	precision [][]float64
	shift     []float64
}

func newContribution(clusters int) contribution {
	return contribution{newRows(clusters, clusters), make([]float64, clusters)}
}

// add includes residuals that have a precision matrix, with a weight.
func (c contribution) add(precision [][]float64, residuals []float64, weight float64) {
	for i, row := range precision {
		floats.AddScaled(c.precision[i], weight, row)
		c.shift[i] += weight * floats.Dot(row, residuals)
	}
}

// addTo adds the contribution to the normal equations of the coefficients.
func (c contribution) addTo(precision, right []float64, terms [][]term) {
	for i, row := range c.precision {
		for _, x := range terms[i] {
			right[x.column] += x.value * c.shift[i]
			target := precision[x.column*len(right):]
			for k, weight := range row {
				for _, y := range terms[k] {
					target[y.column] += x.value * weight * y.value
				}
			}
		}
	}
}

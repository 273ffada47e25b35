package consortium

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/mat"

	"github.com/karasu-project/karasu/model"
)

// The settings of the pooled regression.
const (
	// Each of its two curves is linear between knots that are knotSpacing apart, in log units.
	knots, knotSpacing = 41, 0.25
	// regressionSlope is the slope of log runtime in log vCPUs that it assumes without data.
	regressionSlope = -0.7
	// ridge penalises the coefficients, and smoothing the differences between neighbouring knots.
	ridge, smoothing = 0.01, 0.3
	// Residuals above huberLimit count linearly.
	huberLimit, huberSweeps = 0.05, 8
)

// regression is the simple baseline with peers: one robust regression over all their summaries. It has
// an intercept per job, and features for the machine type, vCPUs per input and memory per input.
type regression struct {
	types        []string
	coefficients []float64
	// inputs has the share of the jobs with each published input size.
	inputs map[float64]float64
	// runs and failures count configurations by their knot of memory per input.
	runs, failures [knots]float64
}

func (t *Table) fitRegression(summaries []model.Summary) *regression {
	r := &regression{types: slices.Sorted(maps.Keys(t.resources)), inputs: map[float64]float64{}}
	var rows [][]float64
	var targets []float64
	for i := range summaries {
		r.inputs[summaries[i].InputBytes()] += 1 / float64(len(summaries))
		jobRows, jobTargets := r.observe(&summaries[i])
		rows, targets = append(rows, jobRows...), append(targets, jobTargets...)
	}
	r.coefficients = make([]float64, 2*knots+len(r.types))
	for range huberSweeps {
		r.refit(rows, targets)
	}
	return r
}

// observe counts a job's failures, and returns its completed runs minus their mean.
func (r *regression) observe(s *model.Summary) (rows [][]float64, targets []float64) {
	for _, p := range s.Points {
		row, offset, memoryKnot := r.features(p.Configuration, p.Resources, s.InputBytes())
		r.runs[memoryKnot]++
		if p.Outcome() != model.OK {
			r.failures[memoryKnot]++
			continue
		}
		rows, targets = append(rows, row), append(targets, p.LogRuntime-offset)
	}
	share := 1 / float64(max(len(rows), 1))
	mean := make([]float64, 2*knots+len(r.types))
	for _, row := range rows {
		floats.AddScaled(mean, share, row)
	}
	for _, row := range rows {
		floats.Sub(row, mean)
	}
	floats.AddConst(-share*floats.Sum(targets), targets)
	return rows, targets
}

// features returns a row of the design matrix, the log runtime that is assumed without data, and the
// nearest knot of memory.
func (r *regression) features(c model.Configuration, node model.Resources, inputBytes float64) (row []float64, offset float64, memoryKnot int) {
	const centreVCPUs, centreGiB, centreBytes = 100, 400, 100e9
	nodesPerInput := float64(c.ScaleOut) * centreBytes / cmp.Or(inputBytes, centreBytes)
	cores, memory := math.Log(nodesPerInput*node.VCPUs/centreVCPUs), math.Log(nodesPerInput*node.MemoryGiB/centreGiB)
	row = make([]float64, 2*knots+len(r.types))
	interpolate(row[:knots], cores)
	memoryKnot = interpolate(row[knots:2*knots], memory)
	row[2*knots+slices.Index(r.types, c.MachineType)] = 1
	return row, regressionSlope * cores, memoryKnot
}

// interpolate sets the weights of the two knots around x, and returns the nearer one.
func interpolate(weights []float64, x float64) int {
	position := min(max(x/knotSpacing+knots/2, 0), knots-1)
	below := min(int(position), knots-2)
	weights[below], weights[below+1] = float64(below+1)-position, position-float64(below)
	return int(math.Round(position))
}

// refit is one step of iteratively reweighted least squares.
func (r *regression) refit(rows [][]float64, targets []float64) {
	n := len(r.coefficients)
	normal, right := mat.NewSymDense(n, nil), make([]float64, n)
	for i := range n {
		normal.SetSym(i, i, ridge)
	}
	for i := range 2*knots - 1 {
		if i != knots-1 {
			difference := mat.NewVecDense(n, nil)
			difference.SetVec(i, 1)
			difference.SetVec(i+1, -1)
			normal.SymRankOne(normal, smoothing, difference)
		}
	}
	for i, row := range rows {
		weight := huberLimit / max(huberLimit, math.Abs(targets[i]-floats.Dot(row, r.coefficients)))
		normal.SymRankOne(normal, weight, mat.NewVecDense(n, row))
		floats.AddScaled(right, weight*targets[i], row)
	}
	var factor mat.Cholesky
	factor.Factorize(normal)                                                             // the ridge makes it positive definite
	_ = factor.SolveVecTo(mat.NewVecDense(n, r.coefficients), mat.NewVecDense(n, right)) // and well conditioned
}

// choose returns the configuration with the minimum predicted cost. One where peers' jobs failed costs more.
func (r *regression) choose(t *Table, w *workload) model.Configuration {
	const failurePenalty = 3
	inputBytes := w.maxInputBytes
	if rounded := math.Exp2(math.Round(math.Log2(inputBytes))); r.inputs[rounded] > 0.5 { // probably the same data
		inputBytes = rounded
	}
	cost := func(c model.Configuration) float64 {
		row, offset, knot := r.features(c, t.resources[c.MachineType], inputBytes)
		risk := r.failures[knot] / (r.runs[knot] + 1)
		return t.usdPerHour[c.MachineType] * float64(c.ScaleOut) * math.Exp(offset+floats.Dot(row, r.coefficients)) * (1 + failurePenalty*risk)
	}
	return slices.MinFunc(w.configurations(), func(a, b model.Configuration) int { return cmp.Compare(cost(a), cost(b)) })
}

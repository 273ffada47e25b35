package ensemble

import (
	"fmt"
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat"

	"github.com/karasu-project/karasu/model/stats"
)

// baseFeatures is the number of features that every configuration has.
const baseFeatures = 3

// Point is a configuration as the ensemble sees it.
type Point struct {
	// Nodes, CoresPerNode and GiBPerNode are all above zero.
	Nodes, CoresPerNode, GiBPerNode float64
	// Extra holds further features in doublings (disk, network, accelerator). All
	// points of a space and of its traces have the same number.
	Extra []float64
	// Family groups the machine types that differ only in size, and Series the
	// families with the same processor. "" means unknown.
	Family, Series string
	// LogScore is the log of a public CPU score per core, relative to a typical candidate.
	LogScore float64
}

// The coordinates of a position that follow its d features.
const (
	scoreColumn = iota
	seriesColumn
	familyColumn
	machineColumns
)

// memoryGiB is the cluster's memory after subtracting reserve GiB per core, and
// at least 0.
func (p Point) memoryGiB(reserve float64) float64 {
	return max(0, p.Nodes*p.GiBPerNode-reserve*p.Nodes*p.CoresPerNode)
}

func (p Point) validate(extra int) error {
	for _, v := range []float64{p.Nodes, p.CoresPerNode, p.GiBPerNode} {
		if !(v > 0) || math.IsInf(v, 0) {
			return fmt.Errorf("%w: a point of %g nodes with %g cores and %g GiB", ErrInvalid, p.Nodes, p.CoresPerNode, p.GiBPerNode)
		}
	}
	if len(p.Extra) != extra {
		return fmt.Errorf("%w: a point with %d extra features, want %d", ErrInvalid, len(p.Extra), extra)
	}
	if math.IsNaN(p.LogScore) || math.IsInf(p.LogScore, 0) {
		return fmt.Errorf("%w: a log CPU score of %g", ErrInvalid, p.LogScore)
	}
	for _, v := range p.Extra {
		if math.IsNaN(v) || math.IsInf(v, 0) {
			return fmt.Errorf("%w: an extra feature of %g", ErrInvalid, v)
		}
	}
	return nil
}

// Features returns the d = 3 + len(Extra) coordinates of a point, all in doublings:
// log2 of the cores of the cluster, of the cores of a node and of the GiB of
// memory per core.
func Features(p Point) []float64 {
	x := make([]float64, 0, baseFeatures+len(p.Extra)+machineColumns)
	x = append(x, math.Log2(p.Nodes*p.CoresPerNode), math.Log2(p.CoresPerNode), math.Log2(p.GiBPerNode/p.CoresPerNode))
	return append(x, p.Extra...)
}

// space holds the coordinates of one problem: the candidates, then any other
// points with runs.
type space struct {
	// n is the number of candidates; they come first in x.
	n int
	// d is the number of features.
	d int
	// center is the mean over the candidates, length d. It is subtracted from x
	// and from the features of traces.
	center []float64
	// x is points x (d + machineColumns), with centred features.
	x [][]float64
	// groups assigns a number to each series and family. It is nil if the model
	// ignores them.
	groups map[group]int
	// cliffs holds one step function per quantile of the memory available for
	// data, as quantiles x points. Each is 1 below the quantile and is centred
	// over the candidates. supportCliffs is the same for hypotheses that are
	// based on a support model.
	cliffs, supportCliffs [][]float64
}

// group is a machine family or a series.
type group struct {
	column int
	name   string
}

// locate returns the coordinates of a point, and numbers its family and series if new.
func (s *space) locate(q Point) []float64 {
	x := Features(q)
	floats.Sub(x, s.center)
	if s.groups == nil {
		return append(x, 0, 0, 0)
	}
	x = append(x, q.LogScore)
	for _, g := range []group{{seriesColumn, q.Series}, {familyColumn, q.Family}} {
		id, ok := s.groups[g]
		if !ok {
			id = len(s.groups)
			s.groups[g] = id
		}
		x = append(x, float64(id))
	}
	return x
}

// newSpace builds a space from n >= 1 candidates and further points, all with
// the same number of features.
func newSpace(p *Params, candidates, outside []Point) (*space, error) {
	if len(candidates) == 0 {
		return nil, fmt.Errorf("%w: no candidates", ErrInvalid)
	}
	all := slices.Concat(candidates, outside)
	extra := len(candidates[0].Extra)
	s := &space{n: len(candidates), d: baseFeatures + extra, x: make([][]float64, len(all))}
	s.center = make([]float64, s.d)
	for i, q := range all {
		if err := q.validate(extra); err != nil {
			return nil, err
		}
		if i < s.n {
			floats.Add(s.center, Features(q))
		}
	}
	floats.Scale(1/float64(s.n), s.center)
	if p.FamilySD > 0 {
		s.groups = map[group]int{}
	}
	for i, q := range all {
		s.x[i] = s.locate(q)
	}

	memory := make([]float64, len(all))
	for i, q := range all {
		memory[i] = q.memoryGiB(p.CliffReserveGiB)
	}
	steps := func(quantiles []float64) [][]float64 {
		return stepFunctions(memory, s.n, quantiles)
	}
	s.cliffs = steps(p.CliffQuantiles)
	s.supportCliffs = s.cliffs
	if p.SupportCliffQuantiles != nil {
		s.supportCliffs = steps(p.SupportCliffQuantiles)
	}
	return s, nil
}

// stepFunctions returns, for each quantile of the memory of the first n points, 1
// where a point has less and 0 elsewhere, minus the mean over the n. Quantiles x points.
func stepFunctions(memory []float64, n int, quantiles []float64) [][]float64 {
	sorted := slices.Sorted(slices.Values(memory[:n]))
	var all [][]float64
	for _, quantile := range quantiles {
		theta := stats.Quantile(sorted, quantile)
		h := make([]float64, len(memory))
		for i, m := range memory {
			// Boundaries fall on candidates, so equality must survive rounding.
			if m < theta*(1-1e-12) {
				h[i] = 1
			}
		}
		floats.AddConst(-stat.Mean(h[:n], nil), h)
		all = append(all, h)
	}
	return all
}

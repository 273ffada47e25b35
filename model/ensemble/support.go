package ensemble

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"gonum.org/v1/gonum/stat"

	"github.com/karasu-project/karasu/model/stats"
)

// support is the support model of one workload, built from its traces after
// they were tested against each other.
type support struct {
	class Class
	owner string
	// weight, in [0, 1], is the relevance to the candidates, after applying the
	// owner's limit.
	weight float64
	// closeness, in [0, 1], falls with the distance of its configurations from the candidates.
	closeness float64
	// traces are the indices into the ensemble's traces that were pooled.
	traces []int
	pooled *series
	// credence is plausibility x agreement within x agreement between workloads.
	credence float64
	// inputBytes is the median over the workload's traces; 0 is unknown.
	inputBytes float64
}

// supports groups traces by class and workload, drops implausible ones, pools
// those that agree, and tests the workloads of a class against each other
// (steps 5 and 7 of the method, see the package comment).
func (e *evaluator) supports(traces []Trace) ([]*support, error) {
	type key struct {
		class    Class
		workload string
	}
	groups := map[key][]int{}
	for i, t := range traces {
		if e.p.Uses(t.Class) {
			k := key{t.Class, t.Workload}
			groups[k] = append(groups[k], i)
		}
	}
	keys := slices.SortedFunc(maps.Keys(groups), func(a, b key) int {
		// Order by first appearance: names may be keyed hashes, and floating-point
		// sums depend on the order.
		return cmp.Or(cmp.Compare(a.class, b.class), cmp.Compare(groups[a][0], groups[b][0]))
	})
	// Add all positions to the table first, then fit each trace on its own.
	series, plausible := make([]*series, len(traces)), make([]float64, len(traces))
	var indices []int
	for _, k := range keys {
		for _, i := range groups[k] {
			series[i] = e.newSeries(&traces[i])
			indices = append(indices, i)
		}
	}
	e.table.fill()
	if err := each(len(indices), func(k int) error {
		i := indices[k]
		if err := e.resolveBounds(series[i]); err != nil {
			return err
		}
		if err := e.fit(series[i]); err != nil {
			return err
		}
		plausible[i] = e.plausibility(series[i])
		return nil
	}); err != nil {
		return nil, err
	}
	var all []*support
	for _, k := range keys {
		s, err := e.workload(traces, series, plausible, groups[k])
		if err != nil {
			return nil, err
		}
		s.class, s.owner = k.class, traces[groups[k][0]].Owner
		all = append(all, s)
	}
	e.weigh(all)
	return all, nil
}

// workload pools the traces at the given indices, all of one workload.
func (e *evaluator) workload(traces []Trace, series []*series, plausible []float64, indices []int) (*support, error) {
	var s support
	var bytes []float64
	best := indices[0]
	for _, i := range indices {
		if traces[i].InputBytes > 0 {
			bytes = append(bytes, traces[i].InputBytes)
		}
		if plausible[i] > plausible[best] {
			best = i
		}
	}
	kept := slices.DeleteFunc(slices.Clone(indices), func(i int) bool { return plausible[i] < e.p.MinPlausible })
	if len(kept) == 0 {
		kept = []int{best}
	}
	if len(bytes) > 0 {
		s.inputBytes = stats.Quantile(bytes, .5)
	}
	agree, err := e.agreements(pick(series, kept), true)
	if err != nil {
		return nil, err
	}
	members, share := largestAgreement(agree)
	s.traces = pick(kept, members)
	s.credence = stat.Mean(pick(plausible, s.traces), nil) * share
	s.pooled, err = e.pool(pick(series, s.traces))
	return &s, err
}

// pick returns the values at the given indices.
func pick[T any](values []T, at []int) []T {
	out := make([]T, len(at))
	for i, k := range at {
		out[i] = values[k]
	}
	return out
}

// weighSiblings multiplies the credence of each same-algorithm support model by
// the weighted fraction of such models that agree with it, each with its own
// mean log runtime. Workloads of other algorithms are not expected to agree.
func (e *evaluator) weighSiblings(all []*support) error {
	var of []*support
	var pooled []*series
	for _, s := range all {
		if s.class == Same && s.weight > 0 {
			of, pooled = append(of, s), append(pooled, s.pooled)
		}
	}
	if len(of) < 2 {
		return nil
	}
	agree, err := e.agreements(pooled, false)
	if err != nil {
		return err
	}
	for i, s := range of {
		agreeing, total := 0., 0.
		for j, other := range of {
			if i == j && !e.p.SelfAgreement {
				continue
			}
			total += other.weight
			if i == j || agree[i][j] {
				agreeing += other.weight
			}
		}
		s.credence *= agreeing / total
	}
	return nil
}

// shift is a displacement of the scale-out, in doublings, with its prior mass.
type shift struct{ k, mass float64 }

// shifts returns the possible displacements of a support model. They express
// that a job with twice the data behaves the same on twice the nodes.
func (e *evaluator) shifts(supportBytes, targetBytes float64) []shift {
	if supportBytes > 0 && targetBytes > 0 {
		// Round to quarters of a doubling, so that displaced points coincide
		// exactly with others.
		k := math.RoundToEven(4*math.Log2(targetBytes/supportBytes)) / 4
		if math.Abs(k) <= e.p.MaxShift {
			return []shift{{k, e.p.KnownShiftMass}, {0, 1 - e.p.KnownShiftMass}}
		}
	}
	all := make([]shift, len(e.p.Shifts))
	for i, k := range e.p.Shifts {
		all[i] = shift{k, e.p.ShiftMass[i]}
	}
	return all
}

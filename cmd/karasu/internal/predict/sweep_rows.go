package predict

import (
	"cmp"
	"math"
	"slices"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// maxSweepRows is the length of a sweep's table without --all.
const maxSweepRows = 12

// bestRows returns at most [maxSweepRows] predictions in the sweep's order: the answer, a sample of
// the Pareto front of runtime and cost with both its ends, and then the cheapest others.
func bestRows(s *karasuv1.SweepResponse) []*karasuv1.RuntimePrediction {
	kept := map[string]bool{}
	keep := func(predictions ...*karasuv1.RuntimePrediction) {
		for _, p := range predictions {
			if p != nil && len(kept) < maxSweepRows {
				kept[predicted(p)] = true
			}
		}
	}
	cheapestFirst := slices.SortedStableFunc(slices.Values(s.GetPredictions()), byCost)
	keep(chosenRow(s), s.GetAnswer().GetSafe())
	keep(evenSample(paretoFront(cheapestFirst), maxSweepRows-len(kept))...)
	keep(cheapestFirst...)
	return slices.DeleteFunc(slices.Clone(s.GetPredictions()), func(p *karasuv1.RuntimePrediction) bool { return !kept[predicted(p)] })
}

// chosenRow returns the prediction of the size that a sweep names for its goal, or nil.
func chosenRow(s *karasuv1.SweepResponse) *karasuv1.RuntimePrediction {
	if choice := cmp.Or(s.GetAnswer().GetChoice(), s.GetChoice()); choice != nil {
		return choice
	}
	for _, p := range s.GetPredictions() {
		if p.GetMachineType() == s.GetScaling().GetMachineType() && p.GetNodes() == s.GetScaling().GetChosenNodes() {
			return p
		}
	}
	return nil
}

// byCost orders predictions by cost, those without a price last and by their hours, and then by runtime.
func byCost(a, b *karasuv1.RuntimePrediction) int {
	cost := func(p *karasuv1.RuntimePrediction) float64 {
		if p.CostUsd == nil {
			return math.Inf(1)
		}
		return p.GetCostUsd()
	}
	hours := func(p *karasuv1.RuntimePrediction) float64 {
		return *cmp.Or(p.BillingHours, p.GpuHours, new(p.GetCoreHours()))
	}
	return cmp.Or(cmp.Compare(cost(a), cost(b)), cmp.Compare(hours(a), hours(b)), cmp.Compare(a.GetRuntimeSeconds(), b.GetRuntimeSeconds()))
}

// paretoFront returns the predictions that are faster than all cheaper ones.
func paretoFront(cheapestFirst []*karasuv1.RuntimePrediction) (front []*karasuv1.RuntimePrediction) {
	fastest := math.Inf(1)
	for _, p := range cheapestFirst {
		if p.GetRuntimeSeconds() < fastest {
			front = append(front, p)
			fastest = p.GetRuntimeSeconds()
		}
	}
	return front
}

// evenSample returns at most n items, including the first and the last. n is at least 2.
func evenSample[T any](items []T, n int) []T {
	if len(items) <= n {
		return items
	}
	sample := make([]T, n)
	for i := range sample {
		sample[i] = items[i*(len(items)-1)/(n-1)]
	}
	return sample
}

package platform

import karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"

// DistributeWorkers returns the size of each group in a cluster of a number of workers. Groups shrink in
// order, each down to its minimum, and only the first grows. The minimums may make the sum larger
// than requested.
func DistributeWorkers(groups []*karasuv1.WorkerGroup, workers int) []int {
	change := workers
	for _, g := range groups {
		change -= int(g.GetWorkers())
	}
	sizes := make([]int, len(groups))
	for i, g := range groups {
		before := int(g.GetWorkers())
		sizes[i] = max(before+change, int(g.GetMinimum()))
		change -= sizes[i] - before
	}
	return sizes
}

// onDemandShare returns the share of a cluster's workers that are not spot. There must be a group.
func onDemandShare(groups []*karasuv1.WorkerGroup, workers int) float64 {
	onDemand, all := 0, 0
	for i, size := range DistributeWorkers(groups, max(workers, 1)) {
		all += size
		if !groups[i].GetSpot() {
			onDemand += size
		}
	}
	return float64(onDemand) / float64(all)
}

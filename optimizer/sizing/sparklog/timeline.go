package sparklog

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
)

// timeByExecutors returns the share of the runtime with each number of executors.
func timeByExecutors(e *model.Execution) []float64 {
	type change struct {
		at float64
		by int
	}
	changes := make([]change, 0, 2*len(e.Executors))
	for _, x := range e.Executors {
		changes = append(changes, change{x.AddedSeconds, 1}, change{x.RemovedSeconds, -1})
	}
	slices.SortStableFunc(changes, func(a, b change) int { return cmp.Compare(a.at, b.at) })
	shares, n, since := []float64{0}, 0, 0.0
	for _, c := range changes {
		if c.at > since {
			shares[n] += (c.at - since) / e.RuntimeSeconds()
		}
		n, since = max(0, n+c.by), c.at
		if n == len(shares) {
			shares = append(shares, 0)
		}
	}
	return shares
}

// HeldBelow returns the share of the executor time that remains if the number of
// executors is capped.
func (v *Log) HeldBelow(maximum float64) float64 {
	var all, below float64
	for n, share := range v.timeAt {
		all += share * float64(n)
		below += share * min(float64(n), maximum)
	}
	if all == 0 {
		return 1
	}
	return below / all
}

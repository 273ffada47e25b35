package years

import (
	"time"

	"github.com/karasu-project/karasu/model"
)

// PeerRuns returns the runs that each of the year's peers has made: two on each of five sizes.
func (y *Year) PeerRuns() (byPeer [][]model.Run) {
	w := model.Workload{Job: JobName, Infrastructure: y.infrastructure(), Framework: "spark", Algorithm: Algorithm, InputBytes: usualInput}
	work := Work{Load: 1, Code: 1, Slowdown: 1}
	for _, p := range y.Peers {
		var runs []model.Run
		for _, nodes := range []int{4, 4, 8, 8, 16, 16, 32, 32, 64, 64} {
			size := Size{nodes, ownHeapGiB}
			r := model.Run{
				Workload: w, Configuration: y.configuration(size), Outcome: model.OK, RuntimeSeconds: p.course(work, nodes).seconds,
				Start: y.Runs[0].Start.Add(-time.Duration(1+len(runs)) * day),
			}
			if p.runsOutOfMemory(work, size) {
				r.Outcome = model.Failed
			}
			runs = append(runs, r)
		}
		byPeer = append(byPeer, runs)
	}
	return byPeer
}

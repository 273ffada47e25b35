package bench

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/sim/demo"
)

// printInfluence shows how the weights move from the prior to peers, and then to the job's own runs.
func printInfluence(w *bytes.Buffer, searches []demo.Search) {
	fmt.Fprint(w, "\nEnsemble: the mean weights behind the newcomer's answers for these jobs (karasu recommend --explain).\n\n")
	t := report.NewTable("ANSWER", ">PRIOR", ">PEERS", ">OWN RUNS")
	for _, mode := range slices.Backward(modes) {
		shares := ownShares(searches, mode.key)
		for _, runs := range slices.Sorted(maps.Keys(shares)) {
			own := stats.Mean(shares[runs])
			if runs == 0 {
				t.Add("first size, "+mode.name, report.Percent(own), report.Percent(1-own), report.Unknown)
			} else {
				t.Add("forecast after "+report.Counted(runs, "run"), report.Unknown, report.Percent(1-own), report.Percent(own))
			}
		}
	}
	t.Print(w, "")
}

// ownShares returns the weights that use no other job in the searches of one mode, by the number of runs.
func ownShares(searches []demo.Search, mode string) map[int][]float64 {
	shares := map[int][]float64{}
	for _, s := range searches {
		if s.Mode != mode {
			continue
		}
		for _, x := range s.Influence {
			shares[x.Runs] = append(shares[x.Runs], x.Own)
		}
	}
	return shares
}

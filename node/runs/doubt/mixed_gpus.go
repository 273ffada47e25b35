package doubt

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
)

// WithMixedGPUs puts a doubt before the others if the runs have several models of GPU on one machine type, since
// every answer would take their difference for noise or for scaling. If the runs already state that doubt, it keeps
// its ID, and so its approval.
func WithMixedGPUs(doubts []Doubt, runs []model.Run) []Doubt {
	finding := history.FindMixedGPUs(runs)
	if finding == "" {
		return doubts
	}
	mixed := Doubt{Kind: MixedGPUs}
	if at := slices.IndexFunc(doubts, func(d Doubt) bool { return d.Reason() == model.DoubtMixedGPUs }); at >= 0 {
		mixed, doubts = doubts[at], slices.Concat(doubts[:at], doubts[at+1:])
	}
	mixed.Finding = finding
	return append([]Doubt{mixed}, doubts...)
}

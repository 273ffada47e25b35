// Package choice ranks sizes by what the user will pay. Recommendations, the result of a search, sweeps
// and the pages all choose with it.
//
// Among the sizes that are sure enough to meet the limits, the best has the lowest expected objective with
// a price on lateness. The others follow by their probability of meeting the limits.
package choice

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/optimizer/search"
)

const (
	// LikelierThanNot is the probability that a size needs if no confidence is required of it.
	LikelierThanNot = 0.5
	// SimilarChance is the difference up to which two probabilities are about equal.
	SimilarChance = 0.1
)

// Offer is what is expected of one size.
type Offer struct {
	// LogObjective is the logarithm of a run's expected objective; +Inf is unknown.
	LogObjective float64
	// Chance is the probability that a run meets the limits, which is 1 without any. Bar is the
	// probability that the size needs.
	Chance, Bar float64
	// Overrun is the median runtime over the longest one that meets the limits; 0 without limits.
	Overrun float64
}

// Priced is the log objective with the price of lateness.
func (o Offer) Priced() float64 { return search.WithLateness(o.LogObjective, o.Chance) }

// Qualifies reports whether the size is sure enough to meet the limits.
func (o Offer) Qualifies() bool { return o.Chance >= o.Bar }

func (o Offer) isKnown() bool { return !math.IsInf(o.LogObjective, 1) }

// Rank returns some indices of offers, best first. Equal ones keep their order.
func Rank(offers []Offer, among []int) []int {
	hopeless := Hopeless(offers, among)
	// key orders first by group, and within it by value.
	key := func(i int) (group int, value float64) {
		switch o := offers[i]; {
		case hopeless: // the probability would favour the most uncertain forecast, however bad its median
			return 0, o.Overrun
		case !o.isKnown():
			return 2, 0
		case !o.Qualifies():
			return 1, -o.Chance
		default:
			return 0, o.Priced()
		}
	}
	return slices.SortedStableFunc(slices.Values(among), func(i, k int) int {
		groupI, valueI := key(i)
		groupK, valueK := key(k)
		return cmp.Or(cmp.Compare(groupI, groupK), cmp.Compare(valueI, valueK))
	})
}

// Hopeless reports whether there are offers, and all are expected to miss the limits.
func Hopeless(offers []Offer, among []int) bool {
	return len(among) > 0 && !slices.ContainsFunc(among, func(i int) bool { return offers[i].Overrun <= 1 })
}

// Safe returns the offer to take if a run must not miss its limits, beside a choice with some chance of
// meeting them. That is the best one that has a confidence. If none has, it is the likeliest, provided that
// it is clearly likelier than the choice and than a miss. Safe returns -1 if the choice is as good.
func Safe(offers []Offer, among []int, chance, confidence float64) int {
	if chance >= confidence || len(among) == 0 {
		return -1
	}
	strict := slices.Clone(offers)
	for i := range strict {
		strict[i].Bar = confidence
	}
	best := Rank(strict, among)[0]
	o := strict[best]
	clearlyLikelier := o.Chance >= max(chance+SimilarChance, LikelierThanNot)
	if o.isKnown() && (o.Qualifies() || clearlyLikelier) {
		return best
	}
	return -1
}

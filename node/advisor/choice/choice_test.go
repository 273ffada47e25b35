package choice_test

import (
	"math"
	"slices"
	"testing"

	"github.com/karasu-project/karasu/node/advisor/choice"
)

func offer(usd, chance, bar float64) choice.Offer {
	return choice.Offer{LogObjective: math.Log(usd), Chance: chance, Bar: bar}
}

func TestRank(t *testing.T) {
	late := func(overrun, chance float64) choice.Offer {
		return choice.Offer{Chance: chance, Bar: 0.5, Overrun: overrun}
	}
	for name, c := range map[string]struct {
		offers []choice.Offer
		want   []int
	}{
		"safe sizes by cost":                      {[]choice.Offer{offer(2, 0.99, 0.5), offer(1.9, 0.85, 0.5)}, []int{1, 0}},
		"a small saving is not worth a coin toss": {[]choice.Offer{offer(0.98, 0.52, 0.5), offer(1, 0.95, 0.5)}, []int{1, 0}},
		"a large saving is worth a risk":          {[]choice.Offer{offer(1, 0.95, 0.5), offer(0.5, 0.7, 0.5)}, []int{1, 0}},
		"a confidence binds at any price":         {[]choice.Offer{offer(0.1, 0.89, 0.9), offer(9, 0.91, 0.9)}, []int{1, 0}},
		"the unsure by probability":               {[]choice.Offer{offer(1, 0.2, 0.5), offer(9, 0.4, 0.5)}, []int{1, 0}},
		"an unknown price comes last":             {[]choice.Offer{offer(math.Inf(1), 1, 0.5), offer(1, 0.1, 0.5)}, []int{1, 0}},
		"hopeless sizes by their miss":            {[]choice.Offer{late(3, 0.2), late(1.5, 0.1)}, []int{1, 0}},
	} {
		if got := choice.Rank(c.offers, []int{0, 1}); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestSafe(t *testing.T) {
	offers := []choice.Offer{offer(1, 0.6, 0.5), offer(3, 0.99, 0.5), offer(2, 0.85, 0.5), offer(1.5, 0.65, 0.5)}
	for name, c := range map[string]struct {
		among              []int
		chance, confidence float64
		want               int
	}{
		"the cheapest with the confidence": {[]int{0, 1, 2}, 0.6, 0.8, 2},
		"else the likeliest":               {[]int{0, 2}, 0.6, 0.9, 2},
		"not one that is about as likely":  {[]int{0, 3}, 0.6, 0.8, -1},
		"none beside a safe choice":        {[]int{1, 2}, 0.85, 0.8, -1},
	} {
		if got := choice.Safe(offers, c.among, c.chance, c.confidence); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

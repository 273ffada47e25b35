package checkpoint

import (
	"cmp"
	"math"
	"slices"
)

// chain finds the best sequence of candidate cuts by dynamic programming over the last cut
// and the number of cuts, keeping the trade-offs between the saving and the bytes written.
type chain struct {
	v     *values
	links []link
	// gain is the saving added when candidate j directly follows i, if it can.
	gain  func(i, j int) (saved float64, ok bool)
	exact bool
	// table holds the labels by number of cuts less one, and candidate; exactUpTo has the same first index.
	table     [][][]label
	exactUpTo []bool
}

// link is a candidate cut, with the saving that it adds as the first and as the last cut.
type link struct {
	in                []bool
	cost, first, last float64
}

// label is a sequence that ends in some candidate: saved excludes that candidate's
// link.last, and cost counts all bytes.
type label struct {
	saved, cost float64
	previous    int32 // candidate, or -1
	at          int32 // label of the previous one
}

// sequence is the best choice of up to some number of cuts.
type sequence struct {
	cuts        []Cut
	saved, cost float64
	marginal    []float64
	exact       bool
}

// solve returns the best sequences of at most one to k cuts.
func (c *chain) solve(k int) []sequence {
	c.fill(k)
	return c.sequences(0)
}

// fill computes the labels of sequences of up to k cuts.
func (c *chain) fill(k int) {
	c.table, c.exactUpTo = make([][][]label, k), make([]bool, k)
	for r := range k {
		c.table[r] = make([][]label, len(c.links))
		for j, b := range c.links {
			c.table[r][j] = []label{{saved: b.first, cost: b.cost, previous: -1}}
			if r > 0 {
				c.table[r][j] = c.extend(c.table[r-1], j)
			}
		}
		c.exactUpTo[r] = c.exact // after labels may have been left out
	}
}

// sequences returns, for each limit on the cuts, the sequence with the highest saving less a price for each byte.
func (c *chain) sequences(price float64) []sequence {
	out := make([]sequence, len(c.table))
	var best sequence
	score := 0.0
	length, last, at := -1, 0, 0 // the best label's place in the table
	for r, row := range c.table {
		for j, b := range c.links {
			for i, l := range row[j] {
				if saved := l.saved + b.last; saved-price*l.cost > score*(1+1e-12) {
					score, best.saved, best.cost, length, last, at = saved-price*l.cost, saved, l.cost, r, j, i
				}
			}
		}
		best.marginal = append(slices.Clone(best.marginal), best.saved)
		best.exact = c.exactUpTo[r]
		out[r] = best
		for back, j, i := length, last, at; back >= 0; back-- {
			out[r].cuts = slices.Insert(out[r].cuts, 0, c.v.cut(c.links[j].in))
			l := c.table[back][j][i]
			j, i = int(l.previous), int(l.at)
		}
	}
	return out
}

// extend appends candidate j to shorter sequences.
func (c *chain) extend(shorter [][]label, j int) []label {
	var list []label
	for i := range j {
		gain, ok := c.gain(i, j)
		if !ok {
			continue
		}
		for at, l := range shorter[i] {
			if cost := l.cost + c.links[j].cost; cost <= c.v.budget {
				list = append(list, label{saved: l.saved + gain, cost: cost, previous: int32(i), at: int32(at)})
			}
		}
	}
	return c.best(list)
}

// best keeps the labels that no other beats in both saved and cost.
func (c *chain) best(list []label) []label {
	slices.SortStableFunc(list, func(a, b label) int {
		return cmp.Or(cmp.Compare(a.cost, b.cost), cmp.Compare(b.saved, a.saved))
	})
	out := list[:0]
	most := math.Inf(-1)
	for _, l := range list {
		if l.saved > most {
			most = l.saved
			out = append(out, l)
		}
	}
	if len(out) > labels { // keep the ends and an even choice between
		c.exact = false
		thin := make([]label, labels)
		for i := range thin {
			thin[i] = out[i*(len(out)-1)/(labels-1)]
		}
		return thin
	}
	return slices.Clip(out)
}

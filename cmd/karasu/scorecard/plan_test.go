package scorecard

import (
	"hash/fnv"
	"math/rand/v2"
	"slices"
)

// plan says how many cases are drawn.
type plan struct {
	seed uint64
	// searches is the number of searches in a row.
	searches int
	// joinedSearches is that of the row with peers, in which each search needs a home.
	joinedSearches int
	// asksAll is true if every curve gets all five goals in all outlets. Otherwise only the odd tables get every goal,
	// the other curves get a random one, and many are asked in one outlet.
	asksAll bool
	// clusterAims are the goals of each of Scout's workloads, alone and with peers.
	clusterAims, joinedClusterAims []aim
}

// committedPlan is that of the committed file. It must take under five minutes on two cores.
var committedPlan = plan{seed: 1, searches: 30, joinedSearches: 20, clusterAims: []aim{cheapest}}

// longPlan is that of a comparison.
func longPlan(seed uint64) plan {
	clusterAims := []aim{cheapest, deadline, fastest}
	return plan{seed: seed, searches: 100, joinedSearches: 100, asksAll: true, clusterAims: clusterAims, joinedClusterAims: clusterAims}
}

// random returns a generator for one purpose, so that a new kind of case changes the draws of no other.
func (p plan) random(purpose string) *rand.Rand {
	hash := fnv.New64a()
	_, _ = hash.Write([]byte(purpose))
	return rand.New(rand.NewPCG(p.seed, hash.Sum64()))
}

func pick[T any](all []T, random *rand.Rand) T { return all[random.IntN(len(all))] }

func shuffled[T any](all []T, random *rand.Rand) []T {
	out := slices.Clone(all)
	random.Shuffle(len(out), func(i, j int) { out[i], out[j] = out[j], out[i] })
	return out
}

// sample draws without replacement, and so may return fewer than n.
func sample[T any](all []T, n int, random *rand.Rand) []T {
	return shuffled(all, random)[:min(n, len(all))]
}

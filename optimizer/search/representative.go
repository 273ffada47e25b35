package search

import (
	"cmp"
	"hash/fnv"
	"slices"
)

// Representative returns the supports in an order in which every prefix represents the whole.
// Organisations take turns, and are otherwise in a pseudorandom order that depends only on what the
// supports say. Supports with a single configuration come last.
func Representative(all []Support) []Support {
	type entry struct {
		*Support
		isSingle, turn int
		hash           uint64
	}
	entries := make([]entry, len(all))
	for i := range all {
		entries[i] = entry{Support: &all[i], hash: all[i].ContentHash()}
		if len(all[i].Summary.Points) < 2 {
			entries[i].isSingle = 1
		}
	}
	inOrder := func(a, b entry) int {
		if c := cmp.Or(a.isSingle-b.isSingle, a.turn-b.turn, cmp.Compare(a.hash, b.hash)); c != 0 {
			return c
		}
		return compareSupports(a.Support, b.Support)
	}
	slices.SortFunc(entries, inOrder)
	turns := map[string]int{}
	for i := range entries {
		entries[i].turn = turns[entries[i].OwnerID()]
		turns[entries[i].OwnerID()]++
	}
	slices.SortFunc(entries, inOrder)
	out := make([]Support, len(entries))
	for i, e := range entries {
		out[i] = *e.Support
	}
	return out
}

// ContentHash hashes a support's input size and points. It omits names, which may depend on a key.
func (s *Support) ContentHash() uint64 {
	b := appendNumbers(make([]byte, 0, 512), s.Summary.InputBytes())
	for i := range s.Summary.Points {
		q := &s.Summary.Points[i]
		b = appendNumbers(b, float64(q.Configuration.ScaleOut), q.Resources.VCPUs, q.Resources.MemoryGiB, q.LogRuntime, float64(q.Outcome()))
	}
	h := fnv.New64a()
	_, _ = h.Write(b) // never fails
	return h.Sum64()
}

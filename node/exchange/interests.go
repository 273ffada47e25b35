package exchange

import "slices"

// interests returns the patterns of all topics that this node wants. These are the configured patterns,
// plus an exact pattern for each topic added with [Exchange.Join] that they do not cover.
func (e *Exchange) interests() []Pattern {
	e.mu.Lock()
	defer e.mu.Unlock()
	out := slices.Clone(e.patterns)
	for t, j := range e.topics {
		if j.why == byName && !matchAny(e.patterns, t) {
			out = append(out, Pattern(t))
		}
	}
	return out
}

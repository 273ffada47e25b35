package exchange

import (
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
)

// ProgramOf returns the pattern of a topic's framework and algorithm on every infrastructure.
func ProgramOf(t model.Topic) Pattern { return Pattern{Wildcard, t.Framework, t.Algorithm} }

// covers reports whether some patterns select every topic that another one does. As a topic, a pattern's wildcard
// is matched only by another wildcard.
func covers(patterns []Pattern, p Pattern) bool { return matchAny(patterns, model.Topic(p)) }

func wantsEverything(patterns []Pattern) bool {
	return covers(patterns, Pattern{Wildcard, Wildcard, Wildcard})
}

// interests returns the patterns of all topics that this node wants. If there are too many for a session, the last
// ones need further sessions, which only this node can start, so the order is:
//
//   - The configured patterns.
//   - The topics of the organisation's records. A node that has lost its latest revision or retraction must get it back.
//   - Those of [Options.Wanted].
//   - The topics that were added with [Exchange.Join].
func (e *Exchange) interests() []Pattern {
	out := slices.Clone(e.patterns)
	if wantsEverything(out) {
		return out
	}
	var further []Pattern
	if e.opts.Wanted != nil {
		further = e.opts.Wanted()
	}
	for _, t := range e.ownTopics() {
		if !matchAny(e.patterns, t) && !matchAny(further, t) {
			out = append(out, Pattern(t))
		}
	}
	for _, p := range slices.Concat(further, e.joinedByName()) {
		if !covers(out, p) {
			out = append(out, p)
		}
	}
	return out
}

// ownTopics returns the topics in which the node's organisation has a stored record or retraction, sorted by name.
func (e *Exchange) ownTopics() (topics []model.Topic) {
	topics = e.opts.Store.UsageOf(e.opts.Self().Organisation).Topics
	slices.SortFunc(topics, compareTopics)
	return topics
}

func (e *Exchange) joinedByName() (exact []Pattern) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for t, j := range e.topics {
		if j.why == byName {
			exact = append(exact, Pattern(t))
		}
	}
	return exact
}

// Subscribes reports whether [Options.Patterns] alone select every topic that a pattern does.
func (e *Exchange) Subscribes(p Pattern) bool { return covers(e.patterns, p) }

// StoresAll reports whether a peer stores every topic that this node wants or publishes in. Before the first
// session has shown the peer's patterns, it assumes the default, which is all topics.
func (e *Exchange) StoresAll(id peer.ID) bool {
	wanted := e.interests()
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.peers[id].mayStore(wanted)
}

// mayStore reports whether a peer stores everything that some patterns select, or has not shown its own patterns yet.
// The state may be nil. The caller holds e.mu.
func (st *peerState) mayStore(patterns []Pattern) bool {
	return st == nil || st.wants == nil || !slices.ContainsFunc(patterns, func(p Pattern) bool { return !covers(st.wants, p) })
}

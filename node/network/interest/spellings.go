package interest

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/network/exchange"
)

// spellingsToJoin returns the announced topics that differ from a topic only in the spelling of its program.
// It prefers those that the most nodes announce. Those that are joined already count
// towards the limit, so that a peer cannot use up the node's topics by announcing ever new spellings.
func spellingsToJoin(rule labels.Rule, t model.Topic, known []exchange.KnownTopic, joined []model.Topic) (topics []model.Topic) {
	program := rule.Program(labels.Of(t))
	isSpelling := func(other model.Topic) bool {
		return other != t && other.Infrastructure == t.Infrastructure && rule.Program(labels.Of(other)) == program
	}
	capacity := labels.MaxFollowed
	for _, other := range joined {
		if isSpelling(other) {
			capacity--
		}
	}
	slices.SortStableFunc(known, func(x, y exchange.KnownTopic) int { return cmp.Compare(y.Nodes, x.Nodes) })
	for _, k := range known {
		if len(topics) < capacity && !k.Joined && isSpelling(k.Topic) {
			topics = append(topics, k.Topic)
		}
	}
	return topics
}

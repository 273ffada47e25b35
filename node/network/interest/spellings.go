package interest

import (
	"cmp"
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/base/watchdog"
	"github.com/karasu-project/karasu/node/network/exchange"
)

// joinSpellings joins the announced topics that differ from a topic only in the spelling of its program,
// so that their new records arrive by gossip too.
func (f *Follower) joinSpellings(ctx context.Context, t model.Topic) {
	for _, other := range spellingsToJoin(f.Labels, t, f.Exchange.Known(), f.Exchange.Topics()) {
		allowed, err := f.MayJoin(ctx, other)
		if allowed {
			err = f.joinForGossip(other)
		}
		watchdog.Complain(ctx, f.Logger, "join topic", err)
	}
}

// spellingsToJoin prefers the topics that the most nodes announce. Those that are joined already count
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

package doctor

import (
	"maps"

	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/store/commons"
)

// dropUnpublished removes the topics in which nobody is known to publish. A question joins its topic in case
// somebody will, and until then it is normal that the topic has no peers.
func dropUnpublished(topicPeers map[string]int, stored []commons.TopicCount, announced []exchange.KnownTopic) {
	published := make(map[string]bool)
	for _, t := range stored {
		published[t.Topic.String()] = true
	}
	for _, t := range announced {
		published[t.Topic.String()] = true
	}
	maps.DeleteFunc(topicPeers, func(topic string, peers int) bool { return peers == 0 && !published[topic] })
}

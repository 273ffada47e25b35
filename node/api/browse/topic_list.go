package browse

import (
	"cmp"
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/network/exchange"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// List lists topics with what is known under each: those of which records are held,
// and with all those that others announce, too.
func (s Topics) List(ctx context.Context, all bool) ([]*karasuv1.Topic, error) {
	s.Follower.AwaitRecords(ctx)
	known := make(map[model.Topic]exchange.KnownTopic)
	for _, k := range s.Exchange.Known() {
		known[k.Topic] = k
	}
	if all {
		for t, records := range s.Follower.ListCommunity(ctx) {
			// Without a number of records, the topic may have only retractions.
			if _, isAnnounced := known[t]; !isAnnounced && records > 0 {
				known[t] = exchange.KnownTopic{Topic: t, Nodes: 1, Records: records}
			}
		}
	}
	joined, stored := s.Exchange.Topics(), s.Commons.Topics()
	programOf := ProgramNames(s.Labels, stored)
	describe := func(t commons.TopicCount) *karasuv1.Topic {
		k := known[t.Topic]
		return &karasuv1.Topic{
			Name: t.Topic.String(), Peers: uint32(len(s.Exchange.TopicPeers(t.Topic))),
			OwnRecords: uint32(t.Own), ReceivedRecords: uint32(t.Received), Organisations: uint32(t.Authors),
			Policy:     string(s.ModeFor(t.Topic)),
			Announcers: uint32(k.Nodes), AnnouncedRecords: uint32(k.Records), AnnouncedBy: k.Organisations,
			Joined: slices.Contains(joined, t.Topic), Program: programOf(labels.Of(t.Topic)),
		}
	}
	var out []*karasuv1.Topic
	for _, t := range stored {
		out = append(out, describe(t))
		delete(known, t.Topic)
	}
	if all {
		for t := range known {
			out = append(out, describe(commons.TopicCount{Topic: t}))
		}
		slices.SortFunc(out, func(x, y *karasuv1.Topic) int { return cmp.Compare(x.GetName(), y.GetName()) })
	}
	return out, nil
}

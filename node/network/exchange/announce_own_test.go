package exchange

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

// star is a hub that announces all stored topics, with members that announce only their own.
type star struct {
	hub     *node
	members []*node
}

// newStar returns a settled community in which each member has published one topic.
func newStar(t *testing.T, members int) star {
	t.Helper()
	s := star{hub: startAnnouncer(t, "hub")}
	for i := range members {
		n := newAnnouncer(t, fmt.Sprint("member", i))
		n.opts.AnnounceOwnOnly = true
		n.start()
		n.publish(model.Topic{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: fmt.Sprint("program", i)}, i)
		n.connect(s.hub)
		s.members = append(s.members, n)
	}
	s.settle(t, members)
	return s
}

// settle waits until every node stores all topics and holds everyone's current announcement.
func (s star) settle(t *testing.T, topics int) {
	t.Helper()
	nodes := append([]*node{s.hub}, s.members...)
	eventually(t, "the community settles", func() bool {
		var current []*commons.Record
		for _, n := range nodes {
			own := ownAnnouncement(n)
			if len(n.db.Served()) < topics || own == nil || !alike(own.served, n.ex.announceable(n.db.Served())) {
				return false
			}
			current = append(current, own.record)
		}
		for _, n := range nodes {
			if !n.holds(current...) {
				_ = n.ex.SyncNow(t.Context()) // fails if another session is running
				return false
			}
		}
		return true
	})
}

func ownAnnouncement(n *node) *announcement {
	all := n.ex.announcements()
	if at := slices.IndexFunc(all, func(a *announcement) bool { return a.record.Host == n.net.ID() }); at >= 0 {
		return all[at]
	}
	return nil
}

func TestNewTopicIsAnnouncedByItsAuthorAndTheHub(t *testing.T) {
	s := newStar(t, 5)
	var before []*announcement
	for _, n := range append([]*node{s.hub}, s.members...) {
		before = append(before, ownAnnouncement(n))
	}
	s.members[0].publish(wordsort, 0)
	s.settle(t, 6)

	var announcers []string
	for i, n := range append([]*node{s.hub}, s.members...) {
		if now := ownAnnouncement(n).record; now.ID != before[i].record.ID {
			announcers = append(announcers, now.Organisation)
		}
	}
	if diff := cmp.Diff([]string{"hub", "member0"}, announcers); diff != "" {
		t.Errorf("nodes that announced again (-want +got):\n%s", diff)
	}
}

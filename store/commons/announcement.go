package commons

import (
	"errors"
	"fmt"
	"math"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// AnnouncementKey is the key, on the control topic, under which a host
	// announces the topics that it serves.
	AnnouncementKey = "topics"
	// MaxServed limits the topics of one announcement so that they fit in a
	// record, even at the maximum of 164 bytes each.
	MaxServed = 512
)

// Served is a topic of which a node holds records.
type Served struct {
	Topic model.Topic
	// Records counts the usable records and Organisations their authors; both are
	// at least 1.
	Records, Organisations int
}

// EncodeAnnouncement returns the body of an announcement. The topics must be
// sorted by name, and those beyond [MaxServed] are omitted.
func EncodeAnnouncement(served []Served) *karasuv1.Announcement {
	m := &karasuv1.Announcement{}
	for _, s := range served[:min(len(served), MaxServed)] {
		m.Topics = append(m.Topics, &karasuv1.ServedTopic{
			Name:    s.Topic.String(),
			Records: uint32(min(s.Records, math.MaxInt32)), Organisations: uint32(min(s.Organisations, math.MaxInt32)),
		})
	}
	return m
}

// DecodeAnnouncement returns the topics of an announcement. The error wraps [ErrKind] or
// [ErrMalformed].
func DecodeAnnouncement(r *Record) ([]Served, error) {
	var m karasuv1.Announcement
	if err := decode(r, karasuv1.RecordKind_RECORD_KIND_ANNOUNCEMENT, &m); err != nil {
		return nil, err
	}
	if n := len(m.GetTopics()); n > MaxServed {
		return nil, fmt.Errorf("%w: %d topics, at most %d", ErrMalformed, n, MaxServed)
	}
	out := make([]Served, 0, len(m.GetTopics()))
	for i, w := range m.GetTopics() {
		t, err := model.ParseTopic(w.GetName())
		switch {
		case err != nil:
		case t == ControlTopic():
			err = errors.New("the control topic is served by every node")
		case i > 0 && m.GetTopics()[i-1].GetName() >= w.GetName():
			err = errors.New("unsorted or duplicate")
		case w.GetOrganisations() < 1 || w.GetOrganisations() > w.GetRecords() || w.GetRecords() > math.MaxInt32:
			err = fmt.Errorf("%d records of %d organisations", w.GetRecords(), w.GetOrganisations())
		}
		if err != nil {
			return nil, fmt.Errorf("%w: topic %d: %w", ErrMalformed, i+1, err)
		}
		out = append(out, Served{t, int(w.GetRecords()), int(w.GetOrganisations())})
	}
	return out, nil
}

func validateAnnouncement(r *Record) error {
	if r.Topic != ControlTopic() {
		return fmt.Errorf("%w: an announcement belongs to topic %s", ErrMalformed, ControlTopic())
	}
	if _, err := DecodeAnnouncement(r); err != nil {
		return err
	}
	return matchKey(r, AnnouncementKey)
}

// Announcements returns the announcements in effect, sorted by author and
// writer.
//
// Deprecated: use [DB.ByTopic] with [ControlTopic], and [DecodeAnnouncement].
func (d *DB) Announcements() ([]*Record, error) {
	return d.all(func(t model.Topic) bool { return t == ControlTopic() }, func(m *meta) bool {
		return m.kind == karasuv1.RecordKind_RECORD_KIND_ANNOUNCEMENT
	})
}

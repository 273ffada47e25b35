package commons

import karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"

// DiscardOwn deletes this node's records about runs, their retractions and its
// announcement, and returns their number. Peers are not notified, so use it
// only for records that were never sent. Later revisions under the same keys
// still continue from the deleted ones.
func (d *DB) DiscardOwn() (int, error) {
	return d.drop(func(m *meta) bool {
		return m.own && (shared(m.topic) || m.kind == karasuv1.RecordKind_RECORD_KIND_ANNOUNCEMENT)
	})
}

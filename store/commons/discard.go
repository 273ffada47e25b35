package commons

import karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"

// DiscardOwn deletes this node's records about runs, their retractions and its announcement, and
// says how many those were. Peers are not told, so it is only for records that were never sent.
// Later revisions under the same keys still continue from the deleted ones.
func (d *DB) DiscardOwn() (int, error) {
	return d.drop(func(m *meta) bool {
		return m.own && (shared(m.topic) || m.kind == karasuv1.RecordKind_RECORD_KIND_ANNOUNCEMENT)
	})
}

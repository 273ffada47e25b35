package exchange

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

func (r *replica) offers(topic model.Topic, id commons.ID) bool {
	return !r.ownOnly || r.isOurs(topic, id)
}

func (r *replica) isPartial() bool { return r.scope.isPartial }

// statedRecords reveals only the kind of figure that the node announces anyway. An announcement has a limit on topics.
func (r *replica) statedRecords() map[model.Topic]int {
	if announcesAll := r.e.opts.Seal != nil && !r.e.opts.AnnounceOwnOnly; !announcesAll {
		return nil
	}
	records := make(map[model.Topic]int)
	for _, s := range r.e.opts.Store.Served() {
		records[s.Topic] = s.Records
	}
	return records
}

// isOurs reports whether a stored record is this node's own, or a control record of its organisation.
func (r *replica) isOurs(topic model.Topic, id commons.ID) bool {
	if topic != commons.ControlTopic() {
		return r.e.opts.Store.IsOwn(id)
	}
	record, err := r.e.opts.Store.Get(id)
	return err == nil && record.Author == r.e.opts.Self().Organisation
}

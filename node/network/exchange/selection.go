package exchange

import (
	"github.com/karasu-project/karasu/model"
)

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

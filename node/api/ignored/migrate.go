package ignored

import (
	"maps"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/base/statefile"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// MigrateNeighbours adds a home's former neighbours, which come with their names, to the list in a file. It may be repeated.
func MigrateNeighbours(file string, neighbours map[peer.ID]string) error {
	var entries []entry
	if err := statefile.ReadJSON(file, &entries); err != nil || len(neighbours) == 0 {
		return err
	}
	for _, id := range slices.Sorted(maps.Keys(neighbours)) {
		e := entry{Organisation: id, Name: neighbours[id], FormerNeighbour: true}
		switch at := slices.IndexFunc(entries, e.hasSubjectOf); {
		case at < 0:
			entries = append(entries, e)
		case !entries[at].FormerNeighbour:
			entries[at].FormerNeighbour, entries[at].AlsoByUser = true, true
		}
	}
	return statefile.WriteJSON(file, entries)
}

// MigrateDecisions lets a hub's list outrank the decisions of its own that it has stored. It has those only if it was
// rolled back to a release without them, under which its operator may have decided otherwise. file is [HubOptions.File].
func MigrateDecisions(file string, records *commons.DB) error {
	var latest uint64
	for _, h := range records.HeldOwn(nil) {
		if h.Kind == karasuv1.RecordKind_RECORD_KIND_EXCLUSION {
			latest = max(latest, h.Revision)
		}
	}
	if latest == 0 {
		return nil
	}
	return statefile.EditJSON(file, func(lists *hubLists) { lists.OutdatedBelow = latest + 1 })
}

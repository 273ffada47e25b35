package ignored

import (
	"maps"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/base/statefile"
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

package conflict

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

// rereads pairs rows with the runs that an earlier release made of them.
type rereads struct {
	// rows has each row under the content of its former reading.
	rows  map[uint64]model.Run
	found []Conflict
}

func (f *finder) indexRereads(all []runtable.Reread) {
	f.rereads.rows = make(map[uint64]model.Run, len(all))
	for _, r := range all {
		f.rereads.rows[f.contentOf(r.Former)] = r.Run
	}
}

// addFormer reports whether a stored run is the former reading of a row, and no row as it is read now.
func (f *finder) addFormer(run model.Run) bool {
	if len(f.rereads.rows) == 0 {
		return false
	}
	content := f.contentOf(run)
	row, isFormer := f.rereads.rows[content]
	if _, inTable := f.isStored[content]; !isFormer || inTable {
		return false
	}
	f.importedBefore = true
	f.twins.known++
	f.rereads.found = append(f.rereads.found, Conflict{Evidence: Remapped, Stored: []model.Run{run}, Rows: []model.Run{row}})
	return true
}

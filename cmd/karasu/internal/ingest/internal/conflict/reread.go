package conflict

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

// rereads pairs rows with the runs that an earlier release made of them.
type rereads struct {
	// rows has each row under the content of its former reading.
	rows  map[uint64]model.Run
	found []Conflict
	// byKey has the rows under the key of their former reading, with the stored runs that have it but another result.
	byKey   map[key]*candidates
	ordered []key
}

func (f *finder) indexRereads(all []runtable.Reread) {
	f.rereads.rows = make(map[uint64]model.Run, len(all))
	f.rereads.byKey = map[key]*candidates{}
	for _, r := range all {
		f.rereads.rows[f.contentOf(r.Former)] = r.Run
		k := f.keyOf(r.Former)
		if f.rereads.byKey[k] == nil {
			f.rereads.byKey[k], f.rereads.ordered = new(candidates), append(f.rereads.ordered, k)
		}
		f.rereads.byKey[k].rows = append(f.rereads.byKey[k].rows, r.Run)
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

// addEditedFormer takes a stored run whose key no row has, since a row may have both another reading and another result.
func (f *finder) addEditedFormer(run model.Run, k key) {
	if same := f.rereads.byKey[k]; same != nil {
		same.stored = append(same.stored, run)
	}
}

// editedFormers returns the conflicts of such runs. All rows must have been paired before.
func (f *finder) editedFormers() (out []Conflict) {
	for _, k := range f.rereads.ordered {
		same := f.rereads.byKey[k]
		rows := slices.DeleteFunc(f.unpaired(same.rows), func(row model.Run) bool { return f.isStored[f.contentOf(row)] })
		if stored := f.unpaired(same.stored); len(stored) > 0 && len(rows) > 0 {
			out = append(out, f.conflictOf(k, stored, slices.CompactFunc(rows, IsSameRun)))
		}
	}
	return out
}

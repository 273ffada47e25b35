package exchange

import (
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/store/commons"
)

// unconfirmedFile holds the IDs of the records that no hub had confirmed when the daemon stopped, one after another.
// Without it, the daemon that a personal home starts for `karasu status` would not know of them yet.
const unconfirmedFile = "unconfirmed-records"

// LoadUnconfirmed returns what [Exchange.SaveUnconfirmed] has left in a folder.
func LoadUnconfirmed(dir string) (ids []commons.ID) {
	saved, _ := os.ReadFile(filepath.Join(dir, unconfirmedFile)) // without the file, the next sessions find the same records
	for id := range slices.Chunk(saved, len(commons.ID{})) {
		if len(id) == len(commons.ID{}) {
			ids = append(ids, commons.ID(id))
		}
	}
	return ids
}

// SaveUnconfirmed keeps the result of [Exchange.Unconfirmed] in a folder, for the next start.
func (e *Exchange) SaveUnconfirmed(dir string) error {
	var content []byte
	for _, id := range e.Unconfirmed() {
		content = append(content, id[:]...)
	}
	path := filepath.Join(dir, unconfirmedFile)
	if len(content) > 0 {
		return statefile.Write(path, content)
	}
	if err := os.Remove(path); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

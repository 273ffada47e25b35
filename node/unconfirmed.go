package node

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
func (a *App) unconfirmedFile() string { return filepath.Join(a.home.DataDir, "unconfirmed-records") }

func (a *App) loadUnconfirmed() (ids []commons.ID) {
	if !a.config.HasJoined() {
		return nil
	}
	saved, _ := os.ReadFile(a.unconfirmedFile()) // without the file, the next sessions find the same records
	for id := range slices.Chunk(saved, len(commons.ID{})) {
		if len(id) == len(commons.ID{}) {
			ids = append(ids, commons.ID(id))
		}
	}
	return ids
}

func (a *App) saveUnconfirmed() error {
	var content []byte
	for _, id := range a.exchange.Unconfirmed() {
		content = append(content, id[:]...)
	}
	if len(content) > 0 {
		return statefile.Write(a.unconfirmedFile(), content)
	}
	if err := os.Remove(a.unconfirmedFile()); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

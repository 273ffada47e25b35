package config

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/karasu-project/karasu/node/internal/atomicfile"
)

// A key has one history: the private database with its runs, retractions and approvals. A second one under
// the same key would publish what the first has retracted, and retract what it has published. A file beside
// the key therefore remembers that database. It is not backed up, because a restored home is elsewhere.

// ErrHistoryMissing means that a home has been used, and that its private database is not in its data folder.
var ErrHistoryMissing = errors.New("the home's history is missing")

// history is what a home remembers of its private database. Its fields are empty if they are unknown.
type history struct {
	ID      string `json:"id"`
	DataDir string `json:"data_dir"`
}

func (h Home) historyFile() string { return filepath.Join(h.ConfigDir, "history") }

func (h Home) readHistory() (remembered history, wasUsed bool) {
	text, err := os.ReadFile(h.historyFile())
	if err == nil {
		_ = json.Unmarshal(text, &remembered) // a damaged file still shows that the home was used
		return remembered, true
	}
	// Earlier releases wrote no such file. A personal home gets its name from a command that uses its databases.
	settings, err := Load(h)
	return remembered, err == nil && settings.Daemon.OnDemand && !settings.Unnamed()
}

// CheckHistory returns an [ErrHistoryMissing] that says where the history was, and what to do.
func (h Home) CheckHistory() error {
	if _, err := os.Stat(h.PrivateDir()); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	remembered, wasUsed := h.readHistory()
	const startAgain = "to start an empty one, run: karasu daemon"
	switch remembered.DataDir {
	case "":
		if !wasUsed {
			return nil
		}
		return fmt.Errorf("%w from %s; set XDG_DATA_HOME as when the home was last used; %s", ErrHistoryMissing, h.DataDir, startAgain)
	case h.DataDir:
		return fmt.Errorf("%w: %s is gone; mount it, or restore a backup; %s", ErrHistoryMissing, h.PrivateDir(), startAgain)
	}
	return fmt.Errorf("%w from %s: it was in %s; set XDG_DATA_HOME or KARASU_HOME as when the home was last used; %s",
		ErrHistoryMissing, h.DataDir, remembered.DataDir, startAgain)
}

// OtherHistory reports whether the home remembers another private database than the one with an ID, and where that was.
func (h Home) OtherHistory(id []byte) (dataDir string, isOther bool) {
	remembered, _ := h.readHistory()
	return remembered.DataDir, remembered.ID != "" && remembered.ID != hex.EncodeToString(id)
}

// RememberHistory makes the private database with an ID, in the home's data folder, the history of its key.
func (h Home) RememberHistory(id []byte) error {
	present := history{ID: hex.EncodeToString(id), DataDir: h.DataDir}
	if remembered, _ := h.readHistory(); remembered == present {
		return nil
	}
	text, err := json.Marshal(present)
	if err != nil {
		return err
	}
	return atomicfile.Write(h.historyFile(), append(text, '\n'))
}

package config

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/karasu-project/karasu/node/base/statefile"
)

// A key has one history: the private database with its runs, retractions and approvals. A second one under
// the same key would publish what the first has retracted, and retract what it has published. A file beside
// the key therefore remembers that database, and one in the data folder remembers the key's folder. They are not
// backed up, because a restored home is elsewhere.

// ErrHistoryMissing means that a home has been used, and that its private database is not in its data folder.
var ErrHistoryMissing = errors.New("the home's history is missing")

// history is what a home remembers of its private database. Its fields are empty if they are unknown.
type history struct {
	ID      string `json:"id"`
	DataDir string `json:"data_dir"`
	// Starts counts the daemon's starts on the history.
	Starts int `json:"starts"`
}

// dataOwner is what a data folder remembers of its home. Its fields are empty if they are unknown.
type dataOwner struct {
	ConfigDir string `json:"config_dir"`
	// Starts is that of the [history] when this folder was last used, so a copy that was left behind has fewer.
	Starts int `json:"starts"`
}

func (h Home) ownerFile() string { return filepath.Join(h.DataDir, "owner") }

func (h Home) readOwner() (owner dataOwner) {
	text, _ := os.ReadFile(h.ownerFile()) // earlier releases wrote none
	_ = json.Unmarshal(text, &owner)
	return owner
}

func (h Home) isOneFolder() bool { return h.ConfigDir == h.DataDir }

func (h Home) hasPrivateDB() bool {
	_, err := os.Stat(h.PrivateDir())
	return !errors.Is(err, fs.ErrNotExist)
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
	remembered, wasUsed := h.readHistory()
	// The database is looked for last, because another command's daemon may be creating it.
	if h.isPurgedAndUnpublished() || h.hasPrivateDB() {
		return nil
	}
	const startAgain = "to start an empty one, run: karasu daemon"
	switch remembered.DataDir {
	case "":
		if !wasUsed {
			return nil
		}
		return fmt.Errorf("%w from %s; set XDG_DATA_HOME as when the home was last used; %s", ErrHistoryMissing, h.DataDir, startAgain)
	case h.DataDir:
		return fmt.Errorf("%w: %s is gone; mount it, restore a backup, or set XDG_DATA_HOME if you have moved it; %s", ErrHistoryMissing, h.PrivateDir(), startAgain)
	}
	return fmt.Errorf("%w from %s: it was in %s; set XDG_DATA_HOME=%s; %s",
		ErrHistoryMissing, h.DataDir, remembered.DataDir, filepath.Dir(remembered.DataDir), startAgain)
}

// isPurgedAndUnpublished reports whether a personal home has lost its history before it had a name. Publishing needs
// a name, so a new history cannot contradict anything that peers have.
func (h Home) isPurgedAndUnpublished() bool {
	remembered, _ := h.readHistory()
	earlier := Home{DataDir: remembered.DataDir}
	if h.hasPrivateDB() || earlier.DataDir == "" || earlier.hasPrivateDB() {
		return false
	}
	settings, err := Load(h)
	return err == nil && settings.Unnamed()
}

// ForgetPurgedHistory lets a personal home that has never published begin again, if its private database is gone.
func (h Home) ForgetPurgedHistory() error {
	if !h.isPurgedAndUnpublished() {
		return nil
	}
	return os.Remove(h.historyFile())
}

// CheckOwner returns an error if the home has no key, and its data folder has the history of a key elsewhere.
func (h Home) CheckOwner() error {
	owner := Home{ConfigDir: h.readOwner().ConfigDir}
	if h.HasIdentity() || !h.hasPrivateDB() || owner.ConfigDir == "" || !owner.HasIdentity() {
		return nil
	}
	return fmt.Errorf("the data in %s belongs to the home in %s; set XDG_CONFIG_HOME=%s, or choose another home with KARASU_HOME",
		h.DataDir, owner.ConfigDir, filepath.Dir(owner.ConfigDir))
}

// HistoryDir returns the data folder, unless the home's history is missing from it and is still where it was.
func (h Home) HistoryDir() string {
	remembered, _ := h.readHistory()
	earlier := Home{DataDir: remembered.DataDir}
	if h.hasPrivateDB() || earlier.DataDir == "" || !earlier.hasPrivateDB() {
		return h.DataDir
	}
	return earlier.DataDir
}

// HasExportedEarlier reports whether the home has exported records under a release that did not note where its
// history is. Nothing else gives a name to a personal home without peers.
func (h Home) HasExportedEarlier() bool {
	remembered, wasUsed := h.readHistory()
	settings, err := Load(h)
	wasUsedEarlier := wasUsed && remembered.ID == ""
	isPersonalWithoutPeers := err == nil && settings.Daemon.OnDemand && settings.Isolated()
	return wasUsedEarlier && isPersonalWithoutPeers
}

// OtherHistory reports whether the home remembers another private database than the one with an ID, and where
// that was. A copy is another database once the home has been used without it.
func (h Home) OtherHistory(id []byte) (dataDir string, isOther bool) {
	remembered, _ := h.readHistory()
	hasOtherID := remembered.ID != "" && remembered.ID != hex.EncodeToString(id)
	starts := h.readOwner().Starts
	mayBeACopy := remembered.DataDir != h.DataDir || starts > 0 // a folder that has only lost its count is none
	isLeftBehind := !h.isOneFolder() && mayBeACopy && starts < remembered.Starts
	return remembered.DataDir, hasOtherID || isLeftBehind
}

// RememberHistory makes the private database with an ID, in the home's data folder, the history of its key.
func (h Home) RememberHistory(id []byte) error {
	remembered, _ := h.readHistory()
	present := history{ID: hex.EncodeToString(id), DataDir: h.DataDir}
	if !h.isOneFolder() {
		present.Starts = remembered.Starts + 1
		// This comes first, so that a crash never leaves the folder behind its home.
		if err := statefile.WriteJSON(h.ownerFile(), dataOwner{h.ConfigDir, present.Starts}); err != nil {
			return err
		}
	}
	if present == remembered {
		return nil
	}
	return statefile.WriteJSON(h.historyFile(), present)
}

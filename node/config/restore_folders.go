package config

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/node/base/draft"
)

// moveIn makes a home that was restored into one folder, beside the data folder, this home.
func (h Home) moveIn(made Home) error {
	if h.isOneFolder() {
		return replaceEmpty(h.DataDir, made.DataDir)
	}
	parent := filepath.Dir(h.ConfigDir)
	if err := os.MkdirAll(parent, 0o700); err != nil {
		return err
	}
	settings, release, err := draft.MkdirTemp(parent, restorePattern)
	if err != nil {
		return err
	}
	defer release()
	defer func() { _ = os.RemoveAll(settings) }() // it is gone after a success
	if err := made.moveSettings(settings); err != nil {
		return err
	}
	// The key comes last, so that a crash never leaves it without its history.
	if err := replaceEmpty(h.DataDir, made.DataDir); err != nil {
		return err
	}
	if err := replaceEmpty(h.ConfigDir, settings); err != nil {
		return errors.Join(err, os.Rename(h.DataDir, made.DataDir))
	}
	return nil
}

// moveSettings moves the configuration and the keys out of a home with one folder. It copies them, because the
// target may be on another file system.
func (h Home) moveSettings(target string) error {
	files := os.DirFS(h.ConfigDir)
	return fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		from, to := filepath.Join(h.ConfigDir, name), filepath.Join(target, name)
		switch {
		case err != nil:
			return err
		case from == h.PrivateDir(), from == h.CommonsDir():
			return fs.SkipDir
		case entry.IsDir():
			return os.MkdirAll(to, 0o700)
		case h.isDataFile(from):
			return nil
		}
		content, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		return errors.Join(writeNew(to, content), syncDir(filepath.Dir(to)), os.Remove(from))
	})
}

// isDataFile reports whether a restored file belongs in the data folder. The backup of a home with one folder does not say so.
func (h Home) isDataFile(path string) bool {
	exactNoise := strings.TrimSuffix(h.NoiseFile(), ".json") + "-exact.json"
	known := []string{h.HoldFile(), h.PeersFile(), h.QuotaFile(), h.NoiseFile(), exactNoise, string(h.Hubs()), string(h.AppointmentsFile())}
	known = append(known, h.RecoveredFile(), h.RetractionsFile(), h.LeavingFile(), h.HubExclusionsFile())
	isAuditLog, _ := filepath.Match("audit*.jsonl", filepath.Base(path)) // the pattern is valid
	return isAuditLog || slices.Contains(known, path) || slices.Contains(h.NetworkFiles(), path)
}

// replaceEmpty renames a folder to one that is empty or does not exist.
func replaceEmpty(target, source string) error {
	if err := os.Remove(target); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := os.Rename(source, target); err != nil {
		return err
	}
	return syncDir(filepath.Dir(target))
}

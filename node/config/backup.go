package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/node/config/backup"
)

// backedUp says which files of a home's folders are part of a backup: configuration,
// keys, lists and logs, by their ending. Databases go their own way, and a folder that
// also holds something else, such as tables of runs, keeps that.
func backedUp(name string) bool {
	return backup.ValidFileName(name) &&
		slices.Contains([]string{".toml", ".key", ".token", ".json", ".jsonl", ".psk"}, filepath.Ext(name))
}

// isFile reports whether path is a regular file or a link to one.
func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// BackupFiles lists the files that every backup has beside the databases. See also [Home.ConfiguredFiles].
func (h Home) BackupFiles() ([]backup.File, error) {
	var out []backup.File
	for _, f := range []struct {
		part backup.Part
		dir  string
	}{{backup.Config, h.ConfigDir}, {backup.Data, h.DataDir}} {
		if f.part == backup.Data && f.dir == h.ConfigDir {
			break // one folder for both
		}
		entries, err := os.ReadDir(f.dir)
		if err != nil {
			return nil, fmt.Errorf("backup: %w", err)
		}
		for _, e := range entries {
			if path := filepath.Join(f.dir, e.Name()); backedUp(e.Name()) && isFile(path) {
				out = append(out, backup.File{Part: f.part, Name: e.Name(), Path: path})
			}
		}
	}
	return out, nil
}

// requirement is a group of files that the daemon reads when it starts.
type requirement struct {
	// files are as the configuration spells them, and empty if they are not set.
	files []string
	load  func(Home) error
}

// requirements lists every setting that names a file.
func (c Config) requirements() []requirement {
	keyPair := func(table, cert, key string) requirement {
		return requirement{[]string{cert, key}, func(h Home) error { _, err := h.serverTLS(table, cert, key); return err }}
	}
	return []requirement{
		{[]string{c.Catalog.File}, func(h Home) error { _, err := h.Catalog(c); return err }},
		{[]string{c.Circle.PSKFile}, func(h Home) error { _, err := h.PSK(c.Circle.PSKFile); return err }},
		keyPair("api", c.API.TLSCert, c.API.TLSKey),
		keyPair("network", c.Network.TLSCert, c.Network.TLSKey),
	}
}

// files lists the files that the configuration names, each once.
func (c Config) files() (out []string) {
	for _, r := range c.requirements() {
		for _, file := range r.files {
			if file != "" && !slices.Contains(out, file) {
				out = append(out, file)
			}
		}
	}
	return out
}

// archiveName returns the name that a configured file has in a backup. ok is false if the file is missing,
// hidden or outside the configuration's folder.
func (h Home) archiveName(file string) (name string, ok bool) {
	path := h.resolve(file)
	relative, err := filepath.Rel(h.ConfigDir, path)
	name = filepath.ToSlash(relative)
	return name, err == nil && backup.ValidPath(name) && isFile(path)
}

// ConfiguredFiles lists the files of the home that the configuration names and [Home.BackupFiles] lacks.
// They must follow those in a backup, because a restore checks them against config.toml.
func (h Home) ConfiguredFiles(c Config) []backup.File {
	var out []backup.File
	for _, file := range c.files() {
		name, ok := h.archiveName(file)
		f := backup.File{Part: backup.Config, Name: name, Path: filepath.Join(h.ConfigDir, name)}
		if ok && !backedUp(name) && !slices.Contains(out, f) {
			out = append(out, f)
		}
	}
	return out
}

// LeftOut lists the files that the configuration names and a backup lacks: those that are missing, hidden
// or outside the configuration's folder.
func (h Home) LeftOut(c Config) []string {
	return slices.DeleteFunc(c.files(), func(file string) bool {
		_, ok := h.archiveName(file)
		return ok
	})
}

// expectsFile reports whether the home's configuration names a file of a backup. An absolute path need
// only end in the name, because the home may have been elsewhere.
func (h Home) expectsFile(name string) bool {
	c, err := Load(h)
	return err == nil && slices.ContainsFunc(c.files(), func(file string) bool {
		file = filepath.ToSlash(filepath.Clean(file))
		return file == name || strings.HasSuffix(file, "/"+name)
	})
}

// isExternal reports whether a configured file stays where it is when the home moves.
func isExternal(file string) bool { return file != "" && !filepath.IsLocal(file) }

// loadOwnFiles reads the configured files that move with the home, as the daemon does when it starts.
func (h Home) loadOwnFiles(c Config) error {
	var errs []error
	for _, r := range c.requirements() {
		if !slices.ContainsFunc(r.files, isExternal) {
			errs = append(errs, r.load(h))
			continue
		}
		for _, file := range r.files {
			if !isExternal(file) {
				_, err := os.Stat(h.resolve(file))
				errs = append(errs, err)
			}
		}
	}
	return errors.Join(errs...)
}

// startWarnings describes the configured files that keep the daemon from starting.
func (h Home) startWarnings() (out []string) {
	c, err := Load(h)
	if err != nil {
		return nil // a restore rejects such a configuration
	}
	for _, r := range c.requirements() {
		if err := r.load(h); err != nil {
			out = append(out, fmt.Sprintf("the daemon will not start until you provide the file or correct %s: %v", h.ConfigFile(), err))
		}
	}
	return out
}

package wrapper

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/karasu-project/karasu/node/base/statefile"
)

// AdoptSearch copies what another spool knows of a job's finished search: the unit of its sizes, its short plan, and the
// command that it measured. It replaces nothing, and reports whether this spool then knows the unit.
func (s Spool) AdoptSearch(from Spool, job string) (hasUnit bool, err error) {
	if s.dir == "" || from.dir == "" {
		return false, errNoSpool
	}
	for _, name := range []string{sizingFile, planFile, notesFile, commandFile, scriptFile} {
		if err := copyIfMissing(filepath.Join(from.journalDir(job), name), filepath.Join(s.journalDir(job), name)); err != nil {
			return false, err
		}
	}
	return s.copyOf(job).IsKnown(), nil
}

// copyIfMissing does nothing if the source is missing too.
func copyIfMissing(source, target string) error {
	if _, err := os.Stat(target); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	data, err := os.ReadFile(filepath.Clean(source))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(target), 0o700); err != nil {
		return err
	}
	return statefile.Write(target, data)
}

package short

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// needsQuotes matches the characters that would break an unquoted path in a script.
var needsQuotes = lazyregexp.New(`[^\pL\pN_./+@%-]`)

// resolveCopyOptions makes the plan's paths independent of how the user wrote them.
func (s *Study) resolveCopyOptions() (err error) {
	var patterns []string
	for _, given := range s.NotCopied {
		pattern, err := s.withinFolder(given)
		if err != nil || pattern == "." || !filepath.IsLocal(pattern) {
			return fmt.Errorf("--no-copy takes files and folders within %s, but got %q", s.folder, given)
		}
		patterns = append(patterns, pattern)
	}
	s.NotCopied = patterns
	if s.CopyDir == "" {
		return nil
	}
	if s.CopyDir, err = plannedPath(s.CopyDir); err != nil {
		return fmt.Errorf("--copy-dir: %w", err)
	}
	if s.CopyDir == s.folder {
		return errors.New("--copy-dir is the job's own folder; name a new folder within it, or one elsewhere")
	}
	if special := needsQuotes.FindString(s.CopyDir); special != "" {
		return fmt.Errorf("--copy-dir: the path of a copy is written into the job's scripts, so it cannot contain %q: %s", special, s.CopyDir)
	}
	s.Omitted = append(s.Omitted, s.CopyDir)
	return nil
}

// withinFolder returns a path relative to the job's folder.
func (s *Study) withinFolder(path string) (string, error) {
	path = filepath.Clean(path)
	if !filepath.IsAbs(path) {
		return path, nil
	}
	parent, err := plannedPath(filepath.Dir(path))
	if err != nil {
		return "", err
	}
	return filepath.Rel(s.folder, filepath.Join(parent, filepath.Base(path)))
}

// plannedPath is [realPath] for a folder that may not exist yet.
func plannedPath(path string) (string, error) {
	path = filepath.Clean(path)
	resolved, err := realPath(path)
	if !errors.Is(err, fs.ErrNotExist) || filepath.Dir(path) == path {
		return resolved, err
	}
	parent, err := plannedPath(filepath.Dir(path))
	return filepath.Join(parent, filepath.Base(path)), err
}

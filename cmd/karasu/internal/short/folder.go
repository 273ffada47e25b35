package short

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/batch"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
)

// MaxFolderBytes and maxFolderEntries bound a folder that is copied for each trial.
const MaxFolderBytes, maxFolderEntries = 10 << 30, 100_000

// tree is the content of a folder, with each folder before its entries.
type tree struct {
	root    string
	entries []entry
	bytes   int64
	// exits are the links that lead out of the folder, and special the entries that cannot be copied.
	exits, special []string
	// linked are the entries whose copies are links to them.
	linked []string
}

type entry struct {
	// path is relative to the root.
	path string
	info fs.FileInfo
	// target is that of a link's copy.
	target string
}

// readTree lists a folder without some others. All paths must be absolute and free of links.
// notCopied is as in [Plan].
func readTree(root string, omitted, notCopied []string) (*tree, error) {
	t := &tree{root: root}
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist): // a running job has just deleted it
			return nil
		case err != nil:
			return err
		case d.IsDir() && slices.Contains(omitted, path):
			return fs.SkipDir
		}
		if name, _ := filepath.Rel(root, path); matchesAny(notCopied, name) {
			return t.link(name, d)
		}
		if err := t.add(path, d); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if t.bytes > MaxFolderBytes || len(t.entries) > maxFolderEntries {
			return t.tooLarge()
		}
		return nil
	})
	return t, err
}

func (t *tree) add(path string, d fs.DirEntry) (err error) {
	e := entry{}
	if e.info, err = d.Info(); err != nil {
		return err
	}
	if e.path, err = filepath.Rel(t.root, path); err != nil {
		return err
	}
	switch mode := e.info.Mode(); {
	case mode.IsRegular():
		t.bytes += e.info.Size()
	case mode&fs.ModeSymlink != 0:
		if e.target, err = t.linkTarget(e.path); err != nil {
			return err
		}
	case !mode.IsDir():
		t.special = append(t.special, e.path)
		return nil
	}
	t.entries = append(t.entries, e)
	return nil
}

// linkTarget returns the target of a link's copy. A link into the folder must lead into the copy, however it is written.
func (t *tree) linkTarget(link string) (string, error) {
	path := filepath.Join(t.root, link)
	target, err := os.Readlink(path)
	if err != nil {
		return "", err
	}
	end, err := filepath.EvalSymlinks(path)
	if isDangling := err != nil; isDangling {
		end = target
		if !filepath.IsAbs(target) {
			end = filepath.Join(filepath.Dir(path), target)
		}
	}
	if inside, err := filepath.Rel(t.root, end); err == nil && filepath.IsLocal(inside) {
		return filepath.Rel(filepath.Dir(path), end)
	}
	if batch.CanBeHarmed(end) {
		t.exits = append(t.exits, fmt.Sprintf("link %s -> %s", link, target))
	}
	if filepath.IsAbs(target) {
		return target, nil
	}
	return end, nil // a copy need not be beside the folder
}

// link adds an entry that is not copied.
func (t *tree) link(name string, d fs.DirEntry) error {
	info, err := d.Info()
	if err != nil {
		return err
	}
	t.entries = append(t.entries, entry{path: name, info: info, target: filepath.Join(t.root, name)})
	t.linked = append(t.linked, name)
	if d.IsDir() {
		return fs.SkipDir
	}
	return nil
}

// isFile reports whether an entry's copy is a regular file.
func (e entry) isFile() bool { return e.target == "" && e.info.Mode().IsRegular() }

func (t *tree) hasFile(name string) bool {
	return slices.ContainsFunc(t.entries, func(e entry) bool { return e.path == name && e.isFile() })
}

// tooLarge names the entry of the root that has the largest share of a limit.
func (t *tree) tooLarge() error {
	shares, largest := map[string]float64{}, ""
	for _, e := range t.entries {
		top, _, _ := strings.Cut(e.path, string(filepath.Separator))
		shares[top] += 1.0 / maxFolderEntries
		if e.isFile() {
			shares[top] += float64(e.info.Size()) / MaxFolderBytes
		}
		if shares[top] > shares[largest] {
			largest = top
		}
	}
	return fmt.Errorf("it has over %s or %s files; leave out what the job only reads, as with --no-copy %s, or put the script and its inputs in a folder of their own",
		report.BinarySize(MaxFolderBytes), report.Number(maxFolderEntries), terminal.ShellWord(largest))
}

func matchesAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matches, _ := filepath.Match(pattern, name) // the survey rejects a malformed pattern
		return matches && name != "."
	})
}

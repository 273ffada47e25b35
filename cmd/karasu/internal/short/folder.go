package short

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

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
}

type entry struct {
	// path is relative to the root.
	path string
	info fs.FileInfo
	// target is that of a link's copy.
	target string
}

// readTree lists a folder without some others. All paths must be absolute and free of links.
func readTree(root string, omitted []string) (*tree, error) {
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
		if err := t.add(path, d); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if t.bytes > MaxFolderBytes || len(t.entries) > maxFolderEntries {
			return fmt.Errorf("it has over %s or %s files; put the script and its inputs in a folder of their own",
				report.BinarySize(MaxFolderBytes), report.Number(maxFolderEntries))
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
	t.exits = append(t.exits, fmt.Sprintf("link %s -> %s", link, target))
	return target, nil
}

// copyTo creates a copy with the same permissions and times. progress may be nil.
func (t *tree) copyTo(root string, progress func(done, total int)) error {
	for i, e := range t.entries {
		if err := e.create(filepath.Join(t.root, e.path), filepath.Join(root, e.path)); err != nil {
			return err
		}
		if progress != nil {
			progress(i+1, len(t.entries))
		}
	}
	// A folder may be read-only, so it comes after its entries.
	for _, e := range slices.Backward(t.entries) {
		if e.target != "" {
			continue
		}
		path, mode := filepath.Join(root, e.path), e.info.Mode()&(fs.ModePerm|fs.ModeSetgid)
		if e.path == "." {
			mode |= 0o700 // a trial adds its own files
		}
		if err := errors.Join(os.Chtimes(path, time.Time{}, e.info.ModTime()), os.Chmod(path, mode)); err != nil {
			return err
		}
	}
	return nil
}

func (e entry) create(from, to string) error {
	switch {
	case e.info.IsDir():
		return os.Mkdir(to, 0o700)
	case e.target != "":
		return os.Symlink(e.target, to)
	}
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }() // it is only read
	copied, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(copied, source)
	return errors.Join(err, copied.Close())
}

// removeCopy deletes a folder, even if some of its folders are read-only. It follows no link.
func removeCopy(root string) error {
	_ = filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error { // RemoveAll reports what remains
		if err == nil && d.IsDir() {
			_ = os.Chmod(path, 0o700) //nolint:gosec // it is a folder of the user's own
		}
		return nil
	})
	return os.RemoveAll(root)
}

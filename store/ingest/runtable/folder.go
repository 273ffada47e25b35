package runtable

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
)

// maxParts bounds the files of a folder.
const maxParts = 100_000

// Open returns a source for a file, or for a folder of part files as Spark, Arrow and DuckDB
// write them. Subfolders named key=value add a column. It reads nothing yet.
func Open(path string, opts Options) *Table {
	opts.Name = path
	return &Table{path: path, opts: opts}
}

func (t *Table) readPath(ctx context.Context, yield func(model.Run, error) bool) error {
	f, err := os.Open(t.path)
	if err != nil {
		return errors.Unwrap(err) // the caller adds the path
	}
	defer func() { _ = f.Close() }() // only read
	if info, err := f.Stat(); err == nil && info.IsDir() {
		return t.readFolder(ctx, yield)
	}
	t.r = f
	return t.read(ctx, yield)
}

func (t *Table) readFolder(ctx context.Context, yield func(model.Run, error) bool) error {
	names, err := partFiles(t.path)
	if err != nil {
		return err
	}
	more := true
	for _, name := range names {
		part := Open(filepath.Join(t.path, name), t.opts)
		part.presets, part.partition, part.skipped, part.rows = t.presets, partitionOf(name), t.skipped, t.rows
		part.spelling, part.unknownMachines, part.unused = t.spelling, t.unknownMachines, t.unused
		part.unitOfWork, part.onlyAttempts = t.unitOfWork, t.onlyAttempts
		err := part.readPath(ctx, func(r model.Run, err error) bool {
			more, t.rows = yield(r, err), part.rows
			return more
		})
		if err != nil && !errors.Is(err, ErrEmpty) {
			return fmt.Errorf("%s: %w", name, err)
		}
		t.preset, t.skipped, t.rows, t.allOK = part.preset, part.skipped, part.rows, t.allOK || part.allOK
		t.hasDates = t.hasDates || part.hasDates
		t.noInput, t.unitOfWork = t.noInput || part.noInput, part.unitOfWork
		t.ignored, t.notes = appendNew(t.ignored, part.ignored), appendNew(t.notes, part.notes)
		if !more {
			break
		}
	}
	return nil
}

func appendNew(list, more []string) []string {
	for _, s := range more {
		if !slices.Contains(list, s) {
			list = append(list, s)
		}
	}
	return list
}

// partFiles lists a folder's data files. As in Hadoop, names that start with _ or . are metadata.
func partFiles(folder string) ([]string, error) {
	var names []string
	err := fs.WalkDir(os.DirFS(folder), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		switch metadata := strings.IndexAny(d.Name(), "_.") == 0 && !strings.Contains(d.Name(), "="); {
		case d.Name() == "_delta_log", d.Name() == ".hoodie", strings.HasSuffix(name, ".metadata.json"):
			return fmt.Errorf("%w: it is a Delta, Hudi or Iceberg table, whose files include deleted rows; export it as plain Parquet", ErrDamaged)
		case metadata && d.IsDir():
			return fs.SkipDir
		case metadata, d.IsDir():
			return nil
		case len(names) == maxParts:
			return fmt.Errorf("%w: more than %d files", ErrTooLarge, maxParts)
		}
		if info, err := os.Stat(filepath.Join(folder, name)); err != nil || !info.Mode().IsRegular() {
			return fmt.Errorf("%w: %s is not a regular file", ErrDamaged, name)
		}
		names = append(names, name)
		return nil
	})
	if err == nil && len(names) == 0 {
		err = fmt.Errorf("%w: the folder has no data files", ErrDamaged)
	}
	return names, err
}

func partitionOf(name string) map[string]string {
	values := map[string]string{}
	for folder := range strings.SplitSeq(filepath.ToSlash(filepath.Dir(name)), "/") {
		if decoded, err := url.PathUnescape(folder); err == nil {
			folder = decoded
		}
		if key, v, ok := strings.Cut(folder, "="); ok {
			values[lower(key)] = strings.TrimPrefix(v, "__HIVE_DEFAULT_PARTITION__")
		}
	}
	return values
}

// partitioned puts constant columns before those of a file.
type partitioned struct {
	file          rows
	names, values []string
}

// withPartition adds the partition columns that the file itself lacks.
func withPartition(file rows, partition map[string]string) *partitioned {
	p := &partitioned{file: file}
	for _, key := range slices.Sorted(maps.Keys(partition)) {
		if !slices.ContainsFunc(file.header(), func(name string) bool { return lower(name) == key }) {
			p.names, p.values = append(p.names, key), append(p.values, partition[key])
		}
	}
	return p
}

func (p *partitioned) header() []string { return slices.Concat(p.names, p.file.header()) }

func (p *partitioned) next() ([]string, int, error) {
	record, place, err := p.file.next()
	if len(p.values) > 0 && err == nil {
		record = slices.Concat(p.values, record)
	}
	return record, place, err
}

// want tells a format that reads columns selectively that one is used.
func (p *partitioned) want(column int) {
	if file, ok := p.file.(interface{ want(column int) }); ok && column >= len(p.names) {
		file.want(column - len(p.names))
	}
}

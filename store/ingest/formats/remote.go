package formats

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest"
	"github.com/karasu-project/karasu/store/ingest/internal/bucket"
)

// IsBucket reports whether a path is a URL in S3, Google Cloud Storage or Azure Blob Storage.
func IsBucket(path string) bool { return bucket.IsURL(path) }

// finder builds [Format.Find] from a reader's functions for local paths and for file systems.
func finder[T any](
	findPath func(context.Context, string) iter.Seq2[T, error],
	findFS func(ctx context.Context, fsys fs.FS, root, name string) iter.Seq2[T, error],
	convert func(T) Log,
) func(context.Context, string) iter.Seq2[Log, error] {
	return func(ctx context.Context, path string) iter.Seq2[Log, error] {
		return func(yield func(Log, error) bool) {
			if !IsBucket(path) {
				findPath(ctx, path)(func(found T, err error) bool { return yield(convert(found), err) })
				return
			}
			fsys, err := bucket.Open(ctx, path)
			if err != nil {
				yield(Log{}, err)
				return
			}
			c := openCache()
			for found, err := range findFS(ctx, fsys, fsys.Root, path) {
				l := convert(found)
				version := fmt.Sprintf("%T %d %d %s", found, l.Bytes, l.Modified.Unix(), fsys.Version(strings.TrimPrefix(l.Name, path)))
				if !yield(cached(l, version, fsys, c), err) {
					return
				}
			}
		}
	}
}

// cached returns a log that is downloaded only if the cache lacks this version.
func cached(l Log, version string, fsys *bucket.FS, c cache) Log {
	download := l.Read
	l.Read = func(ctx context.Context, progress func(int)) (*model.Execution, error) {
		if e, problem := c.load(l.Name, version); e != nil || problem != nil {
			return e, problem
		}
		failures := fsys.Failures()
		e, err := download(ctx, progress)
		if errors.Is(err, bucket.ErrArchived) { // it lasts, but is not cached, since restoring an object keeps its version
			return nil, &ingest.Problem{File: l.Name, Text: "is archived: restore it, and then read it with karasu import"}
		}
		if fsys.Failures() == failures && ctx.Err() == nil { // a reader may take a failed download for a corrupt file
			_ = c.store(l.Name, version, e, err) // without a cache, the log is downloaded again
		}
		return e, err
	}
	return l
}

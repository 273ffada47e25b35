package importer

import (
	"context"
	"fmt"
	"iter"
	"strings"
	"sync"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/watchdog"
	"github.com/karasu-project/karasu/node/config"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/formats"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/ingest/watch"
	"github.com/karasu-project/karasu/store/private"
)

// watched is a folder of the configuration and its watcher, once that runs.
type watched struct {
	config config.WatchConfig
	folder string

	mu      sync.Mutex
	watcher *watch.Watcher
}

func newWatched(h config.Home, configs []config.WatchConfig) []*watched {
	var out []*watched
	for _, c := range configs {
		out = append(out, &watched{config: c, folder: c.Folder(h)})
	}
	return out
}

// watch watches all folders until the context ends.
func (im *Importer) watch(ctx context.Context) {
	var loops sync.WaitGroup
	for _, w := range im.watched {
		loops.Go(func() { im.watchFolder(ctx, w) })
	}
	loops.Wait()
}

func (im *Importer) watchFolder(ctx context.Context, w *watched) {
	hints := naming.Hints{Infrastructure: w.config.Infrastructure, MachineType: w.config.MachineType}
	watcher := watch.New(watch.Options{
		Path: w.folder,
		Find: func(ctx context.Context) iter.Seq2[watch.Item, error] {
			return WatchItems(ctx, w.config.Kind, w.folder)
		},
		Store: func(ctx context.Context, item watch.Item, e model.Execution) (watch.Result, error) {
			defer watchdog.Begin(ctx, "storing a watched log", "")()
			done, err := im.ImportExecutions(ctx, []model.Execution{e}, hints)
			if err != nil {
				return 0, err
			}
			im.logger.InfoContext(ctx, "execution", "file", item.Path, "origin", e.Origin, "result", ImportResultText(done[0].GetResult()),
				"job", done[0].GetJob(), "reason", done[0].GetReason())
			if c := done[0].GetCorrection(); c != nil {
				im.logger.InfoContext(ctx, "a log disagrees with its stored run", "file", item.Path, "run", done[0].GetRunId(),
					"replaced", c.GetReplaced(), "stored", c.GetStored().String(), "imported", c.GetImported().String())
			}
			return WatchResult(done[0].GetResult()), nil
		},
		Seen: func(ctx context.Context, item watch.Item) (bool, error) {
			return im.private.Watched(ctx, watchedFile(item))
		},
		Done: func(ctx context.Context, item watch.Item) error { return im.private.SetWatched(ctx, watchedFile(item)) },
		Forget: func(ctx context.Context, path string) error {
			return im.private.ForgetWatched(ctx, watchedFile(watch.Item{Path: path}).Path)
		},
		Unreadable: func(item watch.Item, err error) {
			im.logger.WarnContext(ctx, "a watched file cannot be imported", "file", item.Path, "error", err)
		},
		ListFailed: func(problem string) {
			im.logger.WarnContext(ctx, "cannot list a watched folder", "folder", w.folder, "error", problem)
		},
		Rescan: time.Duration(w.config.Rescan), Quiet: time.Duration(w.config.Quiet),
	})
	w.mu.Lock()
	w.watcher = watcher
	w.mu.Unlock()
	watcher.Run(ctx)
}

// watchedFile stores names that are no UTF-8 as such that are.
func watchedFile(item watch.Item) private.WatchedFile {
	return private.WatchedFile{Path: strings.ToValidUTF8(item.Path, "\uFFFD"), Size: item.Size, Modified: item.Modified}
}

// WatchStatus says how the watched folders stand.
func (im *Importer) WatchStatus() []*karasuv1.WatchedFolder {
	var out []*karasuv1.WatchedFolder
	for _, w := range im.watched {
		m := &karasuv1.WatchedFolder{Kind: w.config.Kind, Path: w.folder}
		w.mu.Lock()
		watcher := w.watcher
		w.mu.Unlock()
		if watcher != nil {
			s := watcher.Status()
			m.Problem, m.Unreadable = s.Problem, uint32(s.Unreadable)
			m.Imported, m.Updated, m.Unchanged = uint32(s.Imported), uint32(s.Updated), uint32(s.Unchanged)
		}
		out = append(out, m)
	}
	return out
}

// WatchItems lists the records of a kind, one of [config.WatchKinds], in a folder for a watcher.
func WatchItems(ctx context.Context, kind, folder string) iter.Seq2[watch.Item, error] {
	return func(yield func(watch.Item, error) bool) {
		format, ok := formats.Lookup(kind)
		if !ok {
			yield(watch.Item{}, fmt.Errorf("unknown log format %q", kind))
			return
		}
		for l, err := range format.Find(ctx, folder) {
			item := watch.Item{Path: l.Name, Size: l.Bytes, Modified: l.Modified, InProgress: l.InProgress}
			item.Read = func(ctx context.Context) (*model.Execution, error) { return l.Read(ctx, nil) }
			if !yield(item, err) {
				return
			}
		}
	}
}

// WatchResult is the result for a watcher.
func WatchResult(r karasuv1.ImportResult) watch.Result {
	switch r {
	case karasuv1.ImportResult_IMPORT_RESULT_IMPORTED:
		return watch.Imported
	case karasuv1.ImportResult_IMPORT_RESULT_UPDATED:
		return watch.Updated
	default:
		return watch.Unchanged
	}
}

// ImportResultText is imported, updated or unchanged.
func ImportResultText(r karasuv1.ImportResult) string {
	switch r {
	case karasuv1.ImportResult_IMPORT_RESULT_IMPORTED:
		return "imported"
	case karasuv1.ImportResult_IMPORT_RESULT_UPDATED:
		return "updated"
	case karasuv1.ImportResult_IMPORT_RESULT_UNCHANGED:
		return "unchanged"
	}
	return "unknown"
}

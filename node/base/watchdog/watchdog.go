// Package watchdog tracks the requests and background tasks in progress, so that the health checks
// and the doctor can name those that do not end. It never cancels one.
package watchdog

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"
)

// Task is a request, or one pass of a background loop.
type Task struct {
	// Kind names the procedure or the loop. The health checks show it without authentication.
	Kind string
	// Job is the private name of the job that the task is about, if that is known.
	Job   string
	Start time.Time
}

// Watchdog is safe for concurrent use. The zero value is ready.
type Watchdog struct {
	mu      sync.Mutex
	running map[*Task]struct{}
}

// Begin tracks a task until end is called.
func (w *Watchdog) Begin(kind, job string) (end func()) {
	task := &Task{Kind: kind, Job: job, Start: time.Now()}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.running == nil {
		w.running = map[*Task]struct{}{}
	}
	w.running[task] = struct{}{}
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.running, task)
	}
}

// StartedBefore returns the running tasks that began before a time, the oldest first.
func (w *Watchdog) StartedBefore(limit time.Time) []Task {
	w.mu.Lock()
	defer w.mu.Unlock()
	var tasks []Task
	for task := range w.running {
		if task.Start.Before(limit) {
			tasks = append(tasks, *task)
		}
	}
	slices.SortFunc(tasks, func(a, b Task) int { return a.Start.Compare(b.Start) })
	return tasks
}

type contextKey struct{}

// Watch returns a context under which [Do] and [Begin] report to the watchdog.
func (w *Watchdog) Watch(ctx context.Context) context.Context {
	return context.WithValue(ctx, contextKey{}, w)
}

// Begin is [Watchdog.Begin] for the context's watchdog. Without one it does nothing.
func Begin(ctx context.Context, kind, job string) (end func()) {
	w, watched := ctx.Value(contextKey{}).(*Watchdog)
	if !watched {
		return func() {}
	}
	return w.Begin(kind, job)
}

// Do runs one pass of a background loop as a task.
func Do(ctx context.Context, kind string, pass func(context.Context) error) error {
	defer Begin(ctx, kind, "")()
	return pass(ctx)
}

// Complain logs the error of some background work, unless that was told to end.
func Complain(ctx context.Context, logger *slog.Logger, work string, err error) {
	if err != nil && ctx.Err() == nil {
		logger.ErrorContext(ctx, "background work failed", "work", work, "error", err)
	}
}

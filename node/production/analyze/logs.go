package analyze

import (
	"cmp"
	"context"
	"errors"
	"runtime"
	"slices"
	"strconv"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest"
	"github.com/karasu-project/karasu/store/ingest/formats"
	"github.com/karasu-project/karasu/store/ingest/naming"
)

// LogOptions configure [ReadLogs]. The zero value is valid.
type LogOptions struct {
	// Rules assign applications to jobs; nil names them automatically.
	Rules *naming.Rules
	Hints naming.Hints
	// Catalog has the prices; nil is the built-in one.
	Catalog *catalog.Catalog
	// Doubts, unless nil, judges the runs that count of one job.
	Doubts func(context.Context, []*history.Run) []*karasuv1.Doubt
	// Progress is called after each log, never concurrently; it may be nil.
	Progress func(done, total int)
	// Note is called at the end with each assumption made about the logs, and the number of
	// applications that it applies to; it may be nil.
	Note func(text string, applications int)
}

// ReadLogs reads the Spark event logs in files, folders and buckets on all cores and returns a
// service over them. Logs that are unreadable or belong to no job are returned with the
// reason, by file name. Nothing is sent, and only logs from buckets are cached.
func ReadLogs(ctx context.Context, paths []string, o LogOptions) (*Service, []*karasuv1.SkippedApplication, error) {
	if err := o.Hints.Validate(); err != nil {
		return nil, nil, err
	}
	o.Rules, o.Catalog = cmp.Or(o.Rules, naming.Automatic()), cmp.Or(o.Catalog, catalog.Builtin())
	o.Rules = o.Rules.WithResources(func(infrastructure, machineType string) (model.Resources, bool) {
		m, err := o.Catalog.Lookup(infrastructure, machineType)
		return m.Resources, err == nil
	})
	set := newLogSet()
	var logs []formats.Log
	for _, path := range paths {
		for l, err := range formats.Spark().Find(ctx, path) {
			if err != nil && formats.IsBucket(path) && !errors.Is(err, ingest.ErrProblem) {
				return nil, nil, err
			}
			if err != nil {
				set.skipped = append(set.skipped, unreadable(path, err))
			} else {
				logs = append(logs, l)
			}
		}
	}
	// A large log that starts last would leave the other cores idle.
	slices.SortFunc(logs, func(a, b formats.Log) int { return cmp.Compare(b.Bytes, a.Bytes) })

	var group errgroup.Group
	workers := runtime.GOMAXPROCS(0)
	if slices.ContainsFunc(paths, formats.IsBucket) {
		workers = max(workers, 8) // downloads mostly wait
	}
	group.SetLimit(workers)
	var mu sync.Mutex
	done := 0
	for _, l := range logs {
		if ctx.Err() != nil {
			break
		}
		group.Go(func() error {
			app, err := o.read(ctx, l)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				set.skipped = append(set.skipped, unreadable(l.Name, err))
			} else {
				set.add(app)
			}
			if done++; o.Progress != nil {
				o.Progress(done, len(logs))
			}
			return nil
		})
	}
	if err := errors.Join(group.Wait(), ctx.Err()); err != nil {
		return nil, nil, err
	}
	byJob, skipped := set.finish()
	if o.Note != nil {
		set.eachNote(o.Note)
	}
	s := newService(byJob, o.Catalog, nil).withUsages(set)
	s.doubtsOfLogs = o.Doubts
	return s, skipped, nil
}

func unreadable(file string, err error) *karasuv1.SkippedApplication {
	if p, ok := errors.AsType[*ingest.Problem](err); ok {
		return skip(cmp.Or(p.File, file), "", p.Text)
	}
	return skip(file, "", err.Error())
}

func (o LogOptions) read(ctx context.Context, l formats.Log) (*application, error) {
	e, err := l.Read(ctx, nil)
	if err != nil {
		return nil, err
	}
	app := &application{file: l.Name, name: e.Name, origin: e.Origin, completeness: completeness(e), usage: usageOf(e)}
	if n, err := strconv.Atoi(e.Attempt); err == nil {
		app.id, app.attempt = e.ApplicationID, n
	}
	r, err := o.name(e)
	if err != nil {
		_, app.reason = naming.ReasonOf(err)
		app.usage = unfinishedUsage(*e, o.name)
		if app.id != "" && !e.Finished() {
			e.Outcome = model.Failed // what it is if a later attempt turns up
			r, err = o.name(e)
		}
	}
	if err == nil {
		app.run, app.notes = &history.Run{Run: r, Log: jobs.Examine(e)}, o.Rules.Warnings(*e, r)
		if app.series = r.Workload.Job; r.AutoNamed {
			app.sighting, app.series = naming.Sight(e, r.Workload.Job), app.series+job.TraceOf(e).Key()
		}
	}
	return app, nil
}

func (o LogOptions) name(e *model.Execution) (model.Run, error) {
	return o.Rules.Run(*e, o.Hints, func(infrastructure, machineType string) (string, error) {
		m, err := o.Catalog.Lookup(infrastructure, machineType)
		return m.Name, err
	})
}

// Package jobs loads what the sizing engine needs of a job: its stored runs, their logs, and what
// the tuning ledger knows about them. Every command gets its history here.
package jobs

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
)

const (
	// maxRuns covers [params.Window] for a job that runs every five minutes.
	maxRuns = 30_000
	// cacheBytes bounds the examined logs in memory, by an estimate per log and per stage.
	cacheBytes, logBytes, stageBytes = 96 << 20, 4000, 120
)

// Source provides runs. Logs and tuning are used if it has the methods of [private.DB] for them.
type Source interface {
	Runs(ctx context.Context, f private.Filter) ([]model.Run, error)
}

type details interface {
	GetExecution(ctx context.Context, id string) (private.StoredExecution, error)
	ExecutionVersion(id string) uint32
	GetTuning(ctx context.Context, job string) (*karasuv1.StoredTuning, error)
}

// Store is a database whose users share one [Loader].
type Store struct {
	*private.DB
	loader *Loader
}

// Share returns a database for which [LoaderOf] always returns the same loader.
func Share(db *private.DB) *Store { return &Store{db, LoaderOf(db)} }

// sharedLoader also serves the types that embed a Store.
func (s *Store) sharedLoader() *Loader { return s.loader }

// Loader is safe for concurrent use.
type Loader struct {
	from Source

	mu    sync.Mutex
	logs  map[string]cachedLog
	bytes int
	// summaries are the tuning states without their histories. The values are immutable.
	summaries map[string]*karasuv1.StoredTuning

	unfinished unfinished
	// judgements has the latest of each workload, by its identity.
	judgements sync.Map
}

type cachedLog struct {
	log     *sparklog.Log
	version uint32
	bytes   int
}

// LoaderOf returns the loader of a [Store], or a new one for any other source.
func LoaderOf(from Source) *Loader {
	if s, ok := from.(interface{ sharedLoader() *Loader }); ok {
		return s.sharedLoader()
	}
	return &Loader{from: from, logs: map[string]cachedLog{}, summaries: map[string]*karasuv1.StoredTuning{}}
}

// Runs returns a job's latest stored runs, oldest first: enough for the job model and the backtest.
func (l *Loader) Runs(ctx context.Context, name string) ([]model.Run, error) {
	for n := job.MaxRuns; model.NormalizeName(name) != ""; {
		runs, err := l.inOneUnit(ctx, private.Filter{Job: name, Latest: n})
		if err != nil || len(runs) != n || n == maxRuns || runs[0].Start.IsZero() {
			return runs, err
		}
		missing := params.Window.Hours() / max(runs[n-1].Start.Sub(runs[0].Start).Hours(), 1)
		if missing <= 1 {
			return runs, nil
		}
		n = int(min(1.2*missing*float64(n), maxRuns))
	}
	return nil, nil
}

// inOneUnit reads the runs of one job, but never in the middle of a change of unit.
func (l *Loader) inOneUnit(ctx context.Context, f private.Filter) (runs []model.Run, err error) {
	db, derivesSizes := l.from.(interface {
		ReadInOneUnit(ctx context.Context, job string, read func() error) error
	})
	if !derivesSizes {
		return l.from.Runs(ctx, f)
	}
	err = db.ReadInOneUnit(ctx, f.Job, func() (err error) {
		runs, err = l.from.Runs(ctx, f)
		return err
	})
	return runs, err
}

// History returns the history of some of a job's runs. They come first, in the same order,
// followed by tuned runs that were never stored.
func (l *Loader) History(ctx context.Context, runs []model.Run) (history.History, error) {
	var state *karasuv1.StoredTuning
	if len(runs) > 0 {
		var err error
		if state, err = l.Tuning(ctx, runs[0].Workload.Job); err != nil {
			return history.History{}, err
		}
	}
	logged, err := l.WithLogs(ctx, runs)
	// The ledger counts executors even if a naming rule stores the runs in machines.
	sameUnit := cluster.InExecutors(Configuration(state.GetStatus().GetBaseline())) == cluster.InExecutors(history.History{Runs: logged}.Latest().Configuration)
	h := Assemble(logged, state, sameUnit)
	if err == nil {
		h, err = l.WithSearch(ctx, h, state)
	}
	if err == nil && len(runs) > 0 {
		h.Killed, err = l.Killed(ctx, runs[0].Workload.Job)
	}
	return h, err
}

// WithLogs returns runs with the logs of their [history.Sample].
func (l *Loader) WithLogs(ctx context.Context, runs []model.Run) (out []*history.Run, err error) {
	out = history.Wrap(runs)
	db, ok := l.from.(details)
	logged := slices.DeleteFunc(slices.Clone(out), func(r *history.Run) bool { return !ok || r.Origin == "" || job.IsProduction(r.Origin) })
	for _, r := range history.Sample(history.Chronological(logged)) {
		if r.Log, err = l.log(ctx, db, r.ID()); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (l *Loader) log(ctx context.Context, db details, id string) (*sparklog.Log, error) {
	version := db.ExecutionVersion(id)
	l.mu.Lock()
	c, ok := l.logs[id]
	l.mu.Unlock()
	if ok && c.version == version {
		return c.log, nil
	}
	stored, err := db.GetExecution(ctx, id)
	if err != nil && !errors.Is(err, private.ErrNoExecution) && !errors.Is(err, private.ErrNoRun) {
		return nil, err
	}
	if c = (cachedLog{Examine(&stored.Execution), version, logBytes}); c.log != nil {
		c.bytes += stageBytes * c.log.Stages
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	// Jobs run in cycles, so evicting the least recently used would always evict the next one needed.
	for other, evicted := range l.logs {
		if l.bytes < cacheBytes {
			break
		}
		l.bytes -= evicted.bytes
		delete(l.logs, other)
	}
	l.bytes, l.logs[id] = l.bytes+c.bytes-l.logs[id].bytes, c
	return c.log, nil
}

// Examine is [sparklog.Examine] with the naming rule that the log suggests.
func Examine(e *model.Execution) *sparklog.Log {
	v := sparklog.Examine(e)
	if v != nil {
		v.SeriesRule = naming.SeriesRule(*e)
	}
	return v
}

// Machines returns the catalog's view of an infrastructure.
func Machines(c *catalog.Catalog, infrastructure string) func(string) cluster.Machine {
	return func(name string) cluster.Machine {
		m, err := c.Lookup(infrastructure, name)
		if err != nil {
			return cluster.Machine{} // reported as an unknown price
		}
		logged := func(b model.Billing) catalog.Rate { return c.LoggedRate(infrastructure, m, b) }
		return cluster.Machine{Resources: m.Resources, Rate: logged(model.Billing{}), Logged: logged, MinNodes: m.MinNodes, MaxNodes: m.MaxNodes}
	}
}

// SearchesPartition reports whether a search has one machine type, which is the Slurm partition of its command.
// It is false for the searches of earlier releases, which restrict no advice.
func SearchesPartition(c *catalog.Catalog, s *karasuv1.SearchSettings) bool {
	types := s.GetMachineTypes()
	if !s.GetMachineTypesAssumed() || len(types) != 1 {
		return false
	}
	m, err := c.Lookup(s.GetWorkload().GetInfrastructure(), types[0])
	return err == nil && m.MaxNodes > 0
}

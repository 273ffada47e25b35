package private

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/internal/kv"
)

const (
	// saveStatsAfter is how many runs are read for statistics before these are saved. It
	// bounds the work that is repeated after a crash.
	saveStatsAfter = 20000
	// indexBatch is how many entries or migrated runs fit in one transaction when all
	// names have their maximum length.
	indexBatch = 800
)

// WorkloadCount counts the runs of one workload.
type WorkloadCount struct {
	// Workload's input size is the median over its runs where it is known; arguments
	// are left out, since they may differ between runs.
	Workload            model.Workload
	OK, Failed, Timeout int
	// Revision changes whenever a run is added, changed or deleted, or its execution is
	// replaced. It survives restarts. Revisions have no order: compare them for equality
	// after [DB.Subscribe] signals a change.
	Revision uint64
	// Configurations counts distinct configurations, Executions the runs with an origin.
	Configurations, Executions int
	// AutoNamed reports whether any run was named automatically.
	AutoNamed bool
	// Last is the start of the newest run; zero is unknown.
	Last time.Time
}

// Runs is the count of all outcomes.
func (w WorkloadCount) Runs() int { return w.OK + w.Failed + w.Timeout }

// Job sums up the workloads that have one job name.
type Job struct {
	Name string
	// Revision changes with the [WorkloadCount.Revision] of any of them.
	Revision uint64
	Runs     int
	// Last is the start of the newest run; zero is unknown.
	Last time.Time
}

// Counts are the sizes of the database.
type Counts struct {
	Runs, Workloads, Searches, Executions int
	// Unmatched counts executions without a run.
	Unmatched int
}

// Counts returns the stored counts without reading any run.
func (d *DB) Counts(ctx context.Context) (Counts, error) {
	runs, workloads, state := d.table.counts()
	c := Counts{Runs: runs, Workloads: workloads, Executions: int(state.executions), Unmatched: int(state.unmatched)}
	err := d.kv.View(func(t *kv.Txn) (err error) {
		c.Searches, err = countKeys(ctx, t, searchPrefix)
		return err
	})
	return c, cmp.Or(err, ctx.Err())
}

func countKeys(ctx context.Context, t *kv.Txn, prefix byte) (n int, err error) {
	err = t.EachKey([]byte{prefix}, func([]byte) error {
		n++
		return ctx.Err()
	})
	return n, err
}

// Workloads counts runs by workload, in order of topic, job and data set.
func (d *DB) Workloads(ctx context.Context) ([]WorkloadCount, error) {
	return d.SelectWorkloads(ctx, Filter{})
}

// SelectWorkloads is [DB.Workloads] for the workloads that a filter selects; it ignores
// Latest. It reads the runs only of workloads that changed since they were last listed.
func (d *DB) SelectWorkloads(ctx context.Context, f Filter) ([]WorkloadCount, error) {
	return d.describe(ctx, d.table.matching(f))
}

// HasUnlabelledRuns reports whether any run of a job lacks a label.
func (d *DB) HasUnlabelledRuns(job string) bool {
	return slices.ContainsFunc(d.table.matching(Filter{Job: job}), func(e *workloadEntry) bool { return !e.names.Topic().IsLabelled() })
}

// Revision returns a workload's [WorkloadCount.Revision], or 0 if it has no runs.
func (d *DB) Revision(w model.Workload) uint64 {
	if e := d.table.get(idOf(w)); e != nil {
		return e.revision
	}
	return 0
}

// describe counts the runs of entries, in a snapshot that is at least as new as they are.
func (d *DB) describe(ctx context.Context, entries []*workloadEntry) ([]WorkloadCount, error) {
	out := make([]WorkloadCount, 0, len(entries))
	err := d.kv.View(func(t *kv.Txn) error {
		for _, e := range entries {
			if e.stats.Load() == nil {
				if err := d.computeStats(ctx, t, e); err != nil {
					return err
				}
			}
			if c := e.count(); c.Runs() > 0 {
				out = append(out, c)
			}
		}
		return ctx.Err()
	})
	if err == nil && d.unsavedRuns.Load() >= saveStatsAfter {
		err = d.saveStats()
	}
	return out, err
}

// Jobs lists the jobs that have runs, by name.
func (d *DB) Jobs(ctx context.Context) ([]Job, error) {
	workloads, err := d.Workloads(ctx)
	if err != nil {
		return nil, err
	}
	jobs := make(map[string]Job, len(workloads))
	for _, w := range workloads {
		j := jobs[w.Workload.Job]
		j.Name, j.Revision, j.Runs = w.Workload.Job, j.Revision+w.Revision, j.Runs+w.Runs()
		if w.Last.After(j.Last) {
			j.Last = w.Last
		}
		jobs[j.Name] = j
	}
	return slices.SortedFunc(maps.Values(jobs), func(a, b Job) int { return strings.Compare(a.Name, b.Name) }), nil
}

// CountWorkloads computes the result of [DB.Workloads], without revisions, for runs in memory.
func CountWorkloads(runs []model.Run) []WorkloadCount {
	tallies := tallies{}
	for _, r := range runs {
		tallies.add(r)
	}
	entries := make([]*workloadEntry, 0, len(tallies))
	for _, t := range tallies {
		e := &workloadEntry{names: t.names}
		e.stats.Store(t.result())
		entries = append(entries, e)
	}
	slices.SortFunc(entries, byNames)
	out := make([]WorkloadCount, len(entries))
	for i, e := range entries {
		out[i] = e.count()
	}
	return out
}

// count describes an entry that has statistics.
func (e *workloadEntry) count() WorkloadCount {
	s := e.stats.Load()
	c := WorkloadCount{
		Workload: e.names, OK: int(s.OK), Failed: int(s.Failed), Timeout: int(s.Timeout), Revision: e.revision,
		Configurations: int(s.Configurations), Executions: int(s.Executions), AutoNamed: s.AutoNamed,
	}
	c.Workload.InputBytes = s.InputBytes
	if s.LastUnixMillis > 0 {
		c.Last = time.UnixMilli(s.LastUnixMillis).UTC()
	}
	return c
}

func (d *DB) computeStats(ctx context.Context, t *kv.Txn, e *workloadEntry) error {
	sum := newTally(e.names)
	err := scanIndex(ctx, t, e, kv.Range{}, func(ref runRef) error {
		r, err := ref.read(t)
		sum.add(r)
		return err
	})
	if err != nil {
		return err
	}
	e.stats.Store(sum.result())
	e.unsaved.Store(true)
	d.unsavedRuns.Add(e.runs)
	return nil
}

// saveStats stores computed statistics. They can be computed again, so a full disk is no error.
func (d *DB) saveStats() error {
	d.writing.Lock()
	defer d.writing.Unlock()
	d.unsavedRuns.Store(0)
	unsaved := slices.DeleteFunc(d.table.matching(Filter{}), func(e *workloadEntry) bool { return !e.unsaved.Swap(false) })
	for batch := range slices.Chunk(unsaved, indexBatch) {
		err := d.kv.Update(func(t *kv.Txn) error {
			for _, e := range batch {
				if err := e.store(t); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil && !errors.Is(err, ErrDiskFull) {
			return err
		}
	}
	return nil
}

// workloadStats is stored field by field: changing it changes the database format.
type workloadStats struct {
	OK, Failed, Timeout, Configurations, Executions, LastUnixMillis int64
	InputBytes                                                      float64
	AutoNamed                                                       bool
}

// tally accumulates the statistics of one workload.
type tally struct {
	workloadStats
	names          model.Workload
	inputs         []float64
	configurations map[model.Configuration]bool
}

func newTally(w model.Workload) *tally {
	w.Arguments = nil
	return &tally{names: w, configurations: map[model.Configuration]bool{}}
}

func (t *tally) add(r model.Run) {
	switch r.Outcome {
	case model.OK:
		t.OK++
	case model.Failed:
		t.Failed++
	case model.Timeout:
		t.Timeout++
	}
	if r.Origin != "" {
		t.Executions++
	}
	if r.Workload.InputBytes > 0 {
		t.inputs = append(t.inputs, r.Workload.InputBytes)
	}
	t.configurations[r.Configuration] = true
	t.AutoNamed = t.AutoNamed || r.AutoNamed
	t.LastUnixMillis = max(t.LastUnixMillis, r.Start.UnixMilli())
}

func (t *tally) result() *workloadStats {
	s := t.workloadStats
	s.Configurations = int64(len(t.configurations))
	if n := len(t.inputs); n > 0 {
		slices.Sort(t.inputs)
		s.InputBytes = t.inputs[(n-1)/2] // the lower median is a size that was measured
	}
	return &s
}

type tallies map[workloadID]*tally

func (t tallies) add(r model.Run) workloadID {
	id := idOf(r.Workload)
	if t[id] == nil {
		t[id] = newTally(r.Workload)
	}
	t[id].add(r)
	return id
}

package jobs

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
)

// Unfinished is an application that used a cluster but does not count as a run: it has not ended, or was killed.
type Unfinished struct {
	// Run ends with the log's last event.
	Run    model.Run
	Kind   string
	Labels Labels
	ended  bool
}

// Namer makes the run of an execution.
type Namer func(model.Execution, naming.Hints) (model.Run, error)

// UnfinishedOf returns nil if the application has no size or no job.
func UnfinishedOf(e model.Execution, h naming.Hints, name Namer) *Unfinished {
	ended := e.Finished()
	e.Outcome, e.Jobs, e.Quality.Compacted, e.Graph = cmp.Or(e.Outcome, model.OK), max(e.Jobs, 1), false, nil
	r, err := name(e, h)
	if err != nil {
		return nil
	}
	return &Unfinished{r, sparklog.Examine(&e).Kind(), LabelsOf(&e), ended}
}

// Killed returns the batch applications without an end, by job.
func Killed(all []*Unfinished) map[string][]model.Run {
	return batchesByJob(all, func(u *Unfinished) bool { return !u.ended })
}

// Jobless returns the batch applications that ended without running a Spark job, by job.
func Jobless(all []*Unfinished) map[string][]model.Run {
	return batchesByJob(all, func(u *Unfinished) bool { return u.ended })
}

func batchesByJob(all []*Unfinished, isWanted func(*Unfinished) bool) map[string][]model.Run {
	out := map[string][]model.Run{}
	for _, u := range all {
		if name := u.Run.Workload.Job; isWanted(u) && u.Kind == sparklog.KindBatch {
			out[name] = append(out[name], u.Run)
		}
	}
	return out
}

// unfinished caches a database's unfinished applications. They are read again when their number or
// one of them changes. Their lifetime covers what that misses, such as new naming rules.
type unfinished struct {
	mu       sync.Mutex
	db       *private.DB
	name     Namer
	list     []*Unfinished
	killed   map[string][]model.Run
	versions map[string]uint32
	read     time.Time
}

const (
	unfinishedLifetime = time.Minute
	// Beyond manyUnmatched applications without a job, a waiting run accepts a list of staleLifetime.
	manyUnmatched, staleLifetime = 1000, 10 * time.Minute
)

// NameWith says where unfinished applications are stored and how to name them. Until then there are none.
func (l *Loader) NameWith(db *private.DB, name Namer) {
	u := &l.unfinished
	u.mu.Lock()
	defer u.mu.Unlock()
	u.db, u.name, u.read = db, name, time.Time{}
}

// Unfinished returns the stored unfinished applications by origin. The caller must not modify them.
func (l *Loader) Unfinished(ctx context.Context) ([]*Unfinished, error) {
	u := &l.unfinished
	u.mu.Lock()
	defer u.mu.Unlock()
	err := u.refresh(ctx)
	return u.list, err
}

// Killed returns a job's part of the result of [Killed].
func (l *Loader) Killed(ctx context.Context, job string) (_ []model.Run, err error) {
	u := &l.unfinished
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.versions) <= manyUnmatched || time.Since(u.read) > staleLifetime {
		err = u.refresh(ctx)
	}
	return u.killed[job], err
}

func (u *unfinished) refresh(ctx context.Context) error {
	if u.db == nil {
		return nil
	}
	_, n, err := u.db.CountExecutions(ctx)
	current := n == len(u.versions) && time.Since(u.read) < unfinishedLifetime
	for id, version := range u.versions {
		current = current && u.db.ExecutionVersion(id) == version
	}
	if current || err != nil {
		return err
	}
	u.list, u.versions, u.read = nil, map[string]uint32{}, time.Time{}
	err = u.db.EachUnmatched(ctx, func(e private.StoredExecution) error {
		u.versions[e.ID] = u.db.ExecutionVersion(e.ID)
		// karasu run stores a run of its own for a batch job whose log is unusable.
		if x := UnfinishedOf(e.Execution, naming.Hints(e.Hints), u.name); x != nil && (x.Kind != sparklog.KindBatch || e.Execution.Properties[naming.PropertyRun] == "") {
			u.list = append(u.list, x)
		}
		return nil
	})
	slices.SortFunc(u.list, ByOrigin)
	if u.killed = Killed(u.list); err == nil {
		u.read = time.Now()
	}
	return err
}

// ByOrigin orders unfinished applications.
func ByOrigin(a, b *Unfinished) int { return cmp.Compare(a.Run.Origin, b.Run.Origin) }

package advisor

import (
	"context"
	"crypto/sha256"
	"slices"
	"sync"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/labels"
	"github.com/karasu-project/karasu/node/internal/users"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/store/private"
)

const (
	// keptPools is the number of pools that are kept for each program. They differ in the kind of machine,
	// and in the organisation's own jobs.
	keptPools = 4
	// backgroundJobs is the number of peers' jobs from which a program's pool is fitted in the background.
	// A smaller one takes only milliseconds.
	backgroundJobs = 32
	// backgroundShare is the fraction of one core that background fitting may use.
	backgroundShare = 0.1
	// minBackgroundPause lets records that arrive together be fitted together.
	minBackgroundPause = time.Second
)

// poolKey tells the pools in one [poolCache] apart.
type poolKey struct {
	program     labels.Program
	ownJobs     [sha256.Size]byte
	accelerated bool
}

type cachedPool struct {
	key poolKey
	// fit fits the pool on its first call, and makes concurrent callers wait.
	fit func() (*search.Pool, error)
}

// poolCache holds the most recently used pools. The zero value is empty.
type poolCache struct {
	mu      sync.Mutex
	entries []cachedPool
}

func (c *poolCache) get(key poolKey, fit func() (*search.Pool, error)) (*search.Pool, error) {
	c.mu.Lock()
	entry := cachedPool{key, sync.OnceValues(fit)}
	if i := slices.IndexFunc(c.entries, func(e cachedPool) bool { return e.key == key }); i >= 0 {
		entry = c.entries[i]
		c.entries = slices.Delete(c.entries, i, i+1)
	}
	c.entries = slices.Insert(c.entries[:min(len(c.entries), keptPools-1)], 0, entry)
	c.mu.Unlock()
	return entry.fit()
}

// pool returns the pooled model of all jobs of a target's program, the peers' and the organisation's,
// except the target itself. It waits if the model is not fitted yet.
func (a *Advisor) pool(ctx context.Context, target model.Workload, accelerated bool) (*search.Pool, error) {
	programs, err := a.peers()
	if err != nil {
		return nil, err
	}
	own, err := a.ownPooled(ctx, target, accelerated)
	if err != nil {
		return nil, err
	}
	program := programs.of(a.programOf(target))
	cache := &program.pools
	if len(program.jobs) == 0 { // the index keeps no program for a label that no peer uses
		cache = &a.ownPools
	}
	return cache.get(poolKey{program.program, search.Digest(own), accelerated}, func() (*search.Pool, error) {
		return search.NewPool(program.program.Topic(), slices.Concat(own, program.jobs), accelerated)
	})
}

// ownPooled returns the own workloads of a target's program that ran on the most configurations, except
// the target. The choice is otherwise the same for all targets, so that they share a pool.
func (a *Advisor) ownPooled(ctx context.Context, target model.Workload, accelerated bool) (out []search.Support, err error) {
	workloads, err := a.workloadsOfProgram(ctx, target)
	if err != nil {
		return nil, err
	}
	workloads = slices.DeleteFunc(workloads, func(w private.WorkloadCount) bool {
		return w.Configurations < 2 || isSameWorkload(w.Workload, target)
	})
	a.known.mu.Lock()
	defer a.known.mu.Unlock()
	own, err := a.selectOwn(ctx, workloads, selection{
		asker: users.Asking(ctx, target.Job), limit: search.MaxPooledJobsPerOwner, score: configurationCount, among: kinds{with: accelerated, without: !accelerated},
	})
	for _, o := range own {
		out = append(out, o.support)
	}
	return out, err
}

func configurationCount(w *private.WorkloadCount) float64 { return float64(w.Configurations) }

func isSameWorkload(a, b model.Workload) bool { return a.Job == b.Job && a.Identity() == b.Identity() }

// fitOnChange keeps the large programs' pools current until the advisor is closed.
func (a *Advisor) fitOnChange(ctx context.Context, c watchedCommons) {
	changed, unsubscribe := c.Subscribe()
	defer unsubscribe()
	for rest(ctx, minBackgroundPause) {
		a.fitLargePools(ctx)
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// fitLargePools pauses after each step, to stay within backgroundShare. It ignores errors, because the
// next request for the same program meets and reports them.
func (a *Advisor) fitLargePools(ctx context.Context) {
	var programs peerPrograms
	step := func(work func()) bool {
		start := time.Now()
		work()
		return rest(ctx, time.Duration(float64(time.Since(start))*(1/backgroundShare-1)))
	}
	if !step(func() { programs, _ = a.peers() }) {
		return
	}
	for _, p := range programs {
		if len(p.jobs) < backgroundJobs {
			continue
		}
		anyJob := model.Workload{Framework: p.spellings[0].Framework, Algorithm: p.spellings[0].Algorithm}
		accelerated, _ := acceleratedByVote(p.sample(sampledJobs))
		if !step(func() { _, _ = a.pool(ctx, anyJob, accelerated) }) {
			return
		}
	}
}

// rest waits, and reports whether ctx is still live.
func rest(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

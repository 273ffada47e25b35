package peerindex

import (
	"context"
	"crypto/sha256"
	"slices"
	"sync"
	"time"

	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/optimizer/search"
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
	// infrastructure and catalog are empty unless public names make the pool depend on them.
	infrastructure, catalog string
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

// Pool returns the pooled model of a program's published jobs and of some of the organisation's own.
// The infrastructure is as for [Index.Named]. It waits if the model is not fitted yet.
func (x *Index) Pool(name labels.Program, infrastructure string, own []search.Support, accelerated bool) (*search.Pool, error) {
	program, err := x.Of(name)
	if err != nil {
		return nil, err
	}
	if len(program.Jobs) > 0 {
		x.asked.Store(name, true)
	}
	cache := &program.pools
	if len(program.Jobs) == 0 { // the index keeps no program for a label that no peer uses
		cache = &x.ownPools
	}
	key := poolKey{program: program.Name, ownJobs: search.Digest(own), accelerated: accelerated}
	if program.hasNamesOn[infrastructure] {
		key.infrastructure, key.catalog = infrastructure, x.sources.Catalog.Version()
	}
	return cache.get(key, func() (*search.Pool, error) {
		return search.NewPool(program.Name.Topic(), slices.Concat(own, x.Named(program.Jobs, infrastructure)), accelerated)
	})
}

// FitFunc calls [Index.Pool] as the next question about a label would, so that the pool is cached.
type FitFunc func(ctx context.Context, label labels.Label, accelerated bool)

// FitOnChange keeps the pools of the large programs that have been asked about current, until ctx ends.
func (x *Index) FitOnChange(ctx context.Context, fit FitFunc) {
	changed, unsubscribe := x.sources.Commons.Subscribe()
	defer unsubscribe()
	for rest(ctx, minBackgroundPause) {
		x.fitLargePools(ctx, fit)
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// fitLargePools pauses after each step, to stay within backgroundShare. It ignores errors, because the
// next request for the same program meets and reports them.
func (x *Index) fitLargePools(ctx context.Context, fit FitFunc) {
	var programs []*Program
	step := func(work func()) bool {
		start := time.Now()
		work()
		return rest(ctx, time.Duration(float64(time.Since(start))*(1/backgroundShare-1)))
	}
	if !step(func() { programs, _ = x.Matching(x.wasAsked) }) {
		return
	}
	for _, p := range programs {
		if len(p.Jobs) < backgroundJobs {
			continue
		}
		accelerated, _ := AcceleratedByVote(p.Sample(SampledJobs))
		if !step(func() { fit(ctx, p.Spellings[0], accelerated) }) {
			return
		}
	}
}

func (x *Index) wasAsked(name labels.Program) bool {
	_, found := x.asked.Load(name)
	return found
}

// rest waits, and reports whether ctx is still live.
func rest(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

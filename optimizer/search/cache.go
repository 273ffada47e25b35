package search

import (
	"crypto/sha256"
	"encoding/binary"
	"hash"
	"math"
	"slices"
	"sync"

	"github.com/karasu-project/karasu/model/ensemble"
)

// cachedProblems is how many ensembles a method keeps: a few searches that
// alternate. One of 69 candidates and 50 supports takes about 3 MB.
const cachedProblems = 4

// ensembleCache keeps ensembles by the content of what they were built from, so
// that nothing depends on whether an entry is found. Safe for concurrent use.
type ensembleCache struct {
	*memo[[sha256.Size]byte, *cachedEnsemble]
}

type cachedEnsemble struct {
	// mu is held while the ensemble is in use.
	mu       sync.Mutex
	ensemble *ensemble.Ensemble
	err      error
	observed []conditionedRun
}

// conditionedRun is what an ensemble was told, to find out what is new.
type conditionedRun struct {
	point                int
	logRuntime, noiseVar float64
	bound                bool
}

func newEnsembleCache() *ensembleCache {
	return &ensembleCache{newMemo[[sha256.Size]byte, *cachedEnsemble](cachedProblems)}
}

// conditioned returns an ensemble conditioned on the points. The caller has it
// for itself until it calls release.
func (c *ensembleCache) conditioned(p ensemble.Params, config *ensembleConfig, points []point) (e *ensemble.Ensemble, release func(), err error) {
	entry := c.get(fingerprint(&config.Config), func() *cachedEnsemble { return new(cachedEnsemble) })
	entry.mu.Lock()
	defer func() {
		if err != nil {
			entry.mu.Unlock()
		}
	}()
	if entry.ensemble == nil && entry.err == nil {
		entry.ensemble, entry.err = ensemble.New(p, config.Config)
	}
	if entry.err != nil {
		return nil, nil, entry.err
	}
	runs := conditionedRuns(points, len(config.Candidates))
	told := len(entry.observed)
	if told > len(runs) || !slices.Equal(entry.observed, runs[:told]) {
		entry.ensemble.Reset()
		told = 0
	}
	entry.observed = runs[:told]
	for _, r := range runs[told:] {
		observe := entry.ensemble.Observe
		if r.bound {
			observe = entry.ensemble.ObserveBound
		}
		if err := observe(r.point, r.logRuntime, r.noiseVar); err != nil {
			entry.ensemble.Reset()
			entry.observed = nil
			return nil, nil, err
		}
	}
	entry.observed = runs
	return entry.ensemble, entry.mu.Unlock, nil
}

func conditionedRuns(points []point, candidates int) []conditionedRun {
	runs := make([]conditionedRun, len(points))
	outside := candidates
	for i, q := range points {
		runs[i] = conditionedRun{q.candidate, q.logRuntime, q.noiseVar, q.timedOut}
		if q.candidate < 0 {
			runs[i].point = outside
			outside++
		}
	}
	return runs
}

// fingerprint hashes everything that an ensemble is built from.
func fingerprint(c *ensemble.Config) [sha256.Size]byte {
	h := sha256.New()
	b := appendNumbers(make([]byte, 0, 1<<13), c.LevelMean, c.LevelSD, c.InputBytes, flag(c.Borrowed != nil), flag(c.Curve != nil))
	if l := c.Borrowed; l != nil {
		b = appendNumbers(b, l.Mean, l.SD, l.Share)
	}
	b = appendPoints(appendPoints(b, c.Candidates), c.Outside)
	if c.Curve != nil {
		b = appendNumbers(appendNumbers(b, c.Curve.SlopeSD), c.Curve.LogRuntime...)
	}
	if b = appendNumbers(b, flag(c.Pooled != nil)); c.Pooled != nil {
		b = appendNumbers(appendNumbers(b, c.Pooled.Credence, float64(len(c.Pooled.Origin))), c.Pooled.LogRuntime...)
		for _, i := range c.Pooled.Origin {
			b = appendNumbers(b, float64(i))
		}
	}
	h.Write(b)
	for i := range c.Supports {
		t := &c.Supports[i]
		b = appendNumbers(b[:0], float64(t.Class), t.InputBytes, flag(t.Centred))
		b = appendPoints(appendNames(b, t.Workload, t.Owner), t.Points)
		for k := range t.Points {
			b = appendNumbers(b, t.LogRuntime[k], t.NoiseVar[k], flag(t.Bound[k]))
		}
		h.Write(b)
	}
	return [sha256.Size]byte(h.Sum(nil))
}

func flag(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

func appendPoints(b []byte, all []ensemble.Point) []byte {
	b = appendNumbers(b, float64(len(all)))
	for _, q := range all {
		b = appendNumbers(b, q.Nodes, q.CoresPerNode, q.GiBPerNode, q.LogScore)
		b = appendNames(appendNumbers(b, q.Extra...), q.Family, q.Series)
	}
	return b
}

func appendNames(b []byte, names ...string) []byte {
	for _, name := range names {
		b = append(binary.AppendUvarint(b, uint64(len(name))), name...)
	}
	return b
}

func appendNumbers(b []byte, values ...float64) []byte {
	for _, v := range values {
		b = binary.LittleEndian.AppendUint64(b, math.Float64bits(v))
	}
	return b
}

func numbers(h hash.Hash, values ...float64) {
	h.Write(appendNumbers(make([]byte, 0, 8*len(values)), values...))
}

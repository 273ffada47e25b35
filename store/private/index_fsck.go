package private

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// indexCheck compares indexes, counts and statistics with the runs and executions, before,
// during or after a migration. Keys arrive in order, so the state comes first and the
// workload entries last.
type indexCheck struct {
	state                 indexState
	executions, unmatched int64
	// open holds index entries that are expected or found, but not yet both.
	open      map[string]openEntry
	workloads tallies
}

type openEntry struct {
	checksum uint32
	found    bool
}

func newIndexCheck() *indexCheck {
	return &indexCheck{state: unindexed(), open: map[string]openEntry{}, workloads: tallies{}}
}

func (c *indexCheck) pair(r *Report, key, value []byte, found bool) {
	sum := crc32.ChecksumIEEE(value)
	other, ok := c.open[string(key)]
	if !ok {
		c.open[string(key)] = openEntry{sum, found}
		return
	}
	delete(c.open, string(key))
	// Whether a run is too large to be copied into the index depends on the encoding in which it was stored.
	if lacksCopy := key[0] == byWorkloadPrefix && (sum == 0 || other.checksum == 0); other.checksum != sum && !lacksCopy {
		r.Problemf("run %x differs from its entry in index %q", key[max(0, len(key)-runIDSize):], key[:1])
	}
}

func (c *indexCheck) execution(r *Report, key []byte) {
	if c.state.covers(key) {
		c.executions++
		c.pair(r, append([]byte{unmatchedPrefix}, key[1:]...), nil, false) // unless its run follows
	}
}

func (c *indexCheck) run(r *Report, key []byte, run model.Run) {
	delete(c.open, string(unmatchedPrefix)+string(key[1:]))
	if !c.state.covers(key) {
		byTopic, byJob := legacyKeys(run, key[1:])
		c.pair(r, byTopic, nil, false)
		c.pair(r, byJob, nil, false)
		return
	}
	inline, err := inlineRun(run)
	if err != nil {
		r.Problemf("run %x: %v", key[1:], err)
	}
	byWorkload, byTime := indexKeys(c.workloads.add(run), run, key[1:])
	c.pair(r, byWorkload, inline, false)
	c.pair(r, byTime, nil, false)
}

// entry checks a key that is derived from runs and executions.
func (c *indexCheck) entry(r *Report, key, value []byte) {
	var err error
	switch key[0] {
	case statePrefix:
		c.state, err = decodeState(value)
	case workloadPrefix:
		err = c.workload(key, value)
	case byWorkloadPrefix:
		c.pair(r, key, reencoded(value), true)
	case unmatchedPrefix:
		c.unmatched++
		fallthrough
	default:
		c.pair(r, key, value, true)
	}
	if err != nil {
		r.Problemf("%v", err)
	}
}

// reencoded returns the index's copy of a run as it would be written now, since stored runs may have fields that are
// only read. A copy that is invalid is returned unchanged.
func reencoded(inline []byte) []byte {
	m := &karasuv1.Run{Workload: wire.FromWorkload(model.Workload{Infrastructure: model.Unlabelled, Framework: model.Unlabelled, Algorithm: model.Unlabelled})}
	if err := (proto.UnmarshalOptions{Merge: true}).Unmarshal(inline, m); err != nil {
		return inline
	}
	run, err := wire.ToRun(m)
	if err != nil {
		return inline
	}
	again, _ := inlineRun(run) // without it, the run is compared with nothing
	return again
}

func (c *indexCheck) workload(key, value []byte) error {
	e, err := decodeEntry(key, value)
	if err != nil {
		return err
	}
	t, stats := c.workloads[e.id], e.stats.Load()
	delete(c.workloads, e.id)
	if t == nil || e.runs != t.OK+t.Failed+t.Timeout || stats != nil && *stats != *t.result() {
		return fmt.Errorf("the statistics of job %q do not match its runs", e.names.Job)
	}
	return nil
}

func (c *indexCheck) done(r *Report) {
	for _, k := range slices.Sorted(maps.Keys(c.open)) {
		if id := k[max(0, len(k)-runIDSize):]; c.open[k].found {
			r.Problemf("index %q names run %x, which is not stored", k[:1], id)
		} else {
			r.Problemf("run %x is missing from index %q", id, k[:1])
		}
	}
	if len(c.workloads) > 0 {
		r.Problemf("workloads with runs but no entry: %d", len(c.workloads))
	}
	if s := c.state; s.executions != c.executions || s.unmatched != c.unmatched {
		r.Problemf("the stored counts are %d executions and %d unmatched, but there are %d and %d", s.executions, s.unmatched, c.executions, c.unmatched)
	}
}

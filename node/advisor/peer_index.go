package advisor

import (
	"cmp"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/store/commons"
)

// sampledJobs bounds the peers' jobs of one program that a request looks at one by one, and those of
// all other programs. Only a program's pool uses more.
const sampledJobs = 512

// label identifies a program, or a class of programs, on any infrastructure.
type label struct{ framework, algorithm string }

func labelOf(t model.Topic) label { return label{t.Framework, t.Algorithm} }

// peerProgram is what peers have published under one label. Only its pools change after it is built.
type peerProgram struct {
	label   label
	records map[commons.ID]decoded
	// expires is when the first of the records expires.
	expires time.Time
	// jobs are in [search.Representative] order.
	jobs  []search.Support
	pools poolCache
}

// sample returns up to limit jobs that represent all. The result must not be modified.
func (p *peerProgram) sample(limit int) []search.Support {
	n := min(len(p.jobs), limit)
	return p.jobs[:n:n]
}

// peerPrograms is an immutable view of peers' records, sorted by label.
type peerPrograms []*peerProgram

func compareLabels(a, b label) int {
	return cmp.Or(cmp.Compare(a.framework, b.framework), cmp.Compare(a.algorithm, b.algorithm))
}

// of returns an empty program for a label that no peer uses.
func (all peerPrograms) of(l label) *peerProgram {
	if i, found := slices.BinarySearchFunc(all, l, func(p *peerProgram, l label) int { return compareLabels(p.label, l) }); found {
		return all[i]
	}
	return &peerProgram{label: l}
}

// sample returns jobs that represent one program, followed by an equal number of each other program.
func (all peerPrograms) sample(l label) []search.Support {
	out := all.of(l).sample(sampledJobs)
	for _, p := range all {
		if p.label != l {
			out = append(out, p.sample(max(sampledJobs/len(all), 1))...)
		}
	}
	return out
}

// watchedCommons is the optional part of [Commons] that signals changes. Without it, every request lists
// all records.
type watchedCommons interface {
	Subscribe() (<-chan struct{}, func())
	// Now is the time by which records expire. That is the one change without a signal.
	Now() time.Time
}

// peerIndex keeps peers' records decoded and grouped, so that a request does no work for those that
// have not changed.
type peerIndex struct {
	mu       sync.Mutex
	programs peerPrograms
	// changed signals that programs is outdated. It is nil if the commons cannot tell.
	changed <-chan struct{}
	// isCurrent is true if programs was complete for the writer self at the time built.
	isCurrent bool
	self      commons.Writer
	built     time.Time
}

// isOutdated takes a pending signal. The caller holds x.mu.
func (x *peerIndex) isOutdated(self commons.Writer, now time.Time) bool {
	select {
	case <-x.changed:
		x.isCurrent = false
	default:
	}
	hasExpired := func(p *peerProgram) bool { return !now.Before(p.expires) }
	mayHaveNewRecords := !x.isCurrent || x.changed == nil
	// A clock that was set back can make an expired record usable again.
	expiryHasChanged := now.Before(x.built) || slices.ContainsFunc(x.programs, hasExpired)
	return mayHaveNewRecords || self != x.self || expiryHasChanged
}

// peers returns what peers have published, including every record that was stored before the call.
func (a *Advisor) peers() (peerPrograms, error) {
	x := &a.index
	x.mu.Lock()
	defer x.mu.Unlock()
	self, now := a.Self(), time.Time{}
	if c, ok := a.Commons.(watchedCommons); ok {
		now = c.Now()
	}
	if !x.isOutdated(self, now) {
		return x.programs, nil
	}
	if self != x.self {
		x.programs = nil
	}
	x.isCurrent = false
	ids := map[label][]commons.ID{}
	for _, e := range a.peerEntries() {
		if e.Topic != commons.ControlTopic() {
			ids[labelOf(e.Topic)] = append(ids[labelOf(e.Topic)], e.ID)
		}
	}
	var programs peerPrograms
	for _, l := range slices.SortedFunc(maps.Keys(ids), compareLabels) {
		p, err := a.updated(x.programs.of(l), ids[l])
		if err != nil {
			return nil, err
		}
		programs = append(programs, p)
	}
	x.programs, x.isCurrent, x.self, x.built = programs, true, self, now
	return programs, nil
}

// updated returns a program with the given records. It is the old one if they have not changed.
func (a *Advisor) updated(old *peerProgram, ids []commons.ID) (*peerProgram, error) {
	isNew := func(id commons.ID) bool {
		_, known := old.records[id]
		return !known
	}
	if len(ids) == len(old.records) && !slices.ContainsFunc(ids, isNew) {
		return old, nil
	}
	p := &peerProgram{label: old.label, records: make(map[commons.ID]decoded, len(ids))}
	for _, id := range ids {
		d := old.records[id]
		if isNew(id) {
			r, err := a.Commons.Get(id)
			if errors.Is(err, commons.ErrNotFound) {
				continue // deleted since it was listed
			}
			if err != nil {
				return nil, err
			}
			d = a.decode(r)
			d.expires = r.NotAfter
		}
		p.records[id] = d
		if p.expires.IsZero() || d.expires.Before(p.expires) {
			p.expires = d.expires
		}
	}
	p.jobs = search.Representative(supportsOf(p.records))
	return p, nil
}

// peerEntries lists the usable records, without the node's own if the commons can skip them.
func (a *Advisor) peerEntries() []commons.Entry {
	if c, ok := a.Commons.(interface {
		UsableFromOthers(commons.Writer) []commons.Entry
	}); ok {
		return c.UsableFromOthers(a.Self())
	}
	return a.Commons.Usable(nil)
}

// PeerRevisions returns a non-zero number for each topic in which peers have published runs
// on several configurations. The number changes when those records do.
func (a *Advisor) PeerRevisions() (map[model.Topic]uint64, error) {
	programs, err := a.peers()
	if err != nil {
		return nil, err
	}
	out := map[model.Topic]uint64{}
	for _, p := range programs {
		for id, d := range p.records {
			if s := d.summary; s != nil && len(s.Summary.Points) > 1 {
				out[s.Summary.Topic] += binary.BigEndian.Uint64(id[:]) | 1
			}
		}
	}
	return out, nil
}

// Package peerindex keeps what peers have published in a form that models can use. It decodes their records,
// groups them by program, gives each organisation one vote, and caches each program's pooled model.
// It knows nothing of requests, searches or the private store.
package peerindex

import (
	"cmp"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// Commons is what an index needs of the shared records.
type Commons interface {
	TopicsOfOthers(self commons.Writer) []commons.PeerTopic
	IDsOfOthers(self commons.Writer, topic model.Topic, limit int) []commons.ID
	// Subscribe signals changes; the function ends the subscription.
	Subscribe() (<-chan struct{}, func())
	// Now is the time by which records expire. That is the one change without a signal.
	Now() time.Time
	Get(id commons.ID) (*commons.Record, error)
}

// Sources are what an [Index] reads.
type Sources struct {
	Commons Commons
	// Self returns the writer in whose name the node signs, which may change. Its records are left out.
	Self func() commons.Writer
	// Labels says which labels name one program.
	Labels labels.Rule
	// Catalog supplies the accelerators of the machine types for which a record does not state them.
	Catalog *catalog.Catalog
}

// Index keeps peers' records decoded and grouped, so that a call does no work for those that
// have not changed. It decodes a program only when that is asked for. It is safe for concurrent use.
type Index struct {
	sources     Sources
	unsubscribe func()
	// ownPools has the pools without any peer's job.
	ownPools poolCache
	// asked has the name of each published program whose pool has been needed.
	asked sync.Map

	mu sync.Mutex
	// shelves has the records of every program, whether or not they are decoded.
	shelves map[labels.Program]*shelf
	// programs has the program of each of their topics.
	programs map[model.Topic]labels.Program
	// changed signals that shelves is outdated.
	changed <-chan struct{}
	// isCurrent is true if shelves was complete for the writer self at the time built.
	isCurrent bool
	self      commons.Writer
	built     time.Time
}

// New returns an index that decodes records when they are first needed. The caller must close it.
func New(sources Sources) *Index {
	x := &Index{sources: sources}
	x.changed, x.unsubscribe = sources.Commons.Subscribe()
	return x
}

// Close ends the subscription to the commons.
func (x *Index) Close() { x.unsubscribe() }

// Labels returns every label under which peers have published. It decodes nothing.
func (x *Index) Labels() (all []labels.Label) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.isCurrent = false // an expiry has no signal
	x.list()
	for _, s := range x.shelves {
		for _, t := range s.topics {
			all = append(all, labels.Of(t.Topic))
		}
	}
	slices.SortFunc(all, labels.Label.Compare)
	return slices.Compact(all)
}

// Of returns what peers have published of a program, which may be nothing.
func (x *Index) Of(name labels.Program) (*Program, error) {
	found, err := x.Matching(func(p labels.Program) bool { return p == name })
	if len(found) == 0 {
		return &Program{Name: name}, err
	}
	return found[0], err
}

// Matching returns the programs whose names match, sorted by name.
func (x *Index) Matching(match func(labels.Program) bool) ([]*Program, error) {
	return x.read(match, x.wholeOf)
}

// All is [Index.Matching] for every program. It decodes all records.
func (x *Index) All() ([]*Program, error) {
	return x.Matching(func(labels.Program) bool { return true })
}

// Others returns about [SampledJobs] jobs of all programs but one, an equal number of each.
func (x *Index) Others(name labels.Program) (jobs []search.Support, _ error) {
	programs, err := x.read(func(p labels.Program) bool { return p != name }, x.excerptOf)
	for _, p := range programs {
		jobs = append(jobs, p.Sample(max(SampledJobs/(len(programs)+1), 1))...)
	}
	return jobs, err
}

// decoder returns a program from its shelf. The caller holds x.mu.
type decoder func(labels.Program, *shelf) (*Program, error)

// read decodes the matching programs. Only a decoded record shows when it expires, so they are listed again if one has.
func (x *Index) read(match func(labels.Program) bool, decode decoder) ([]*Program, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	programs, err := x.readListed(match, decode)
	now := x.sources.Commons.Now()
	if slices.ContainsFunc(programs, func(p *Program) bool { return !p.expires.IsZero() && !now.Before(p.expires) }) {
		x.isCurrent = false
		return x.readListed(match, decode)
	}
	return programs, err
}

func (x *Index) readListed(match func(labels.Program) bool, decode decoder) (programs []*Program, _ error) {
	x.list()
	for name, s := range x.shelves {
		if !match(name) {
			continue
		}
		p, err := decode(name, s)
		if err != nil {
			return nil, err
		}
		programs = append(programs, p)
	}
	slices.SortFunc(programs, func(a, b *Program) int { return a.Name.Compare(b.Name) })
	return programs, nil
}

func (x *Index) wholeOf(name labels.Program, s *shelf) (_ *Program, err error) {
	s.whole, err = x.updated(cmp.Or(s.whole, &Program{Name: name}), x.lowestIDs(s, math.MaxInt))
	return s.whole, err
}

// excerptOf decodes only a program's share of excerptRecords.
func (x *Index) excerptOf(name labels.Program, s *shelf) (_ *Program, err error) {
	share := max(excerptRecords/len(x.shelves), minExcerpt)
	if s.records <= share {
		return x.wholeOf(name, s)
	}
	s.excerpt, err = x.updated(cmp.Or(s.excerpt, &Program{Name: name, isExcerpt: true}), x.lowestIDs(s, share))
	return s.excerpt, err
}

// updated returns a program with the given records. It is the old one if they have not changed.
func (x *Index) updated(old *Program, ids []commons.ID) (*Program, error) {
	if slices.Equal(ids, old.ids) {
		return old, nil
	}
	p := &Program{Name: old.Name, isExcerpt: old.isExcerpt, ids: ids, records: make(map[commons.ID]decoded, len(ids))}
	for _, id := range ids {
		d, isDecoded := old.records[id]
		if !isDecoded {
			r, err := x.sources.Commons.Get(id)
			if errors.Is(err, commons.ErrNotFound) {
				continue // deleted since it was listed
			}
			if err != nil {
				return nil, err
			}
			if !p.isExcerpt || r.Kind == karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY {
				d = x.decode(r)
			}
			d.workload, _, _ = strings.Cut(r.Key, "/")
			d.label, d.owner, d.expires = labels.Of(r.Topic), r.By().Organisation, r.NotAfter
		}
		p.records[id] = d
		if p.expires.IsZero() || d.expires.Before(p.expires) {
			p.expires = d.expires
		}
	}
	jobs, unusable := supportsOf(p.records)
	p.Jobs, p.Gaps = search.Representative(jobs), gapsOf(jobs, unusable)
	p.hasNamesOn = infrastructuresWithNames(jobs)
	p.Spellings = spellingsOf(p.records, func(d decoded) bool { return d.summary != nil || d.isRuntimeModel })
	p.ModelSpellings = spellingsOf(p.records, func(d decoded) bool { return d.isRuntimeModel })
	return p, nil
}

// Revisions returns a non-zero number for each topic in which peers have published runs
// on several configurations. The number changes when those records do.
func (x *Index) Revisions() (map[model.Topic]uint64, error) {
	programs, err := x.All()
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

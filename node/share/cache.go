package share

import (
	"context"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// Cache keeps what was computed from a version of a workload across restarts, as
// [private.DB] does.
type Cache interface {
	Cached(kind private.CacheKind, w model.Workload, version uint64, into any) bool
	Cache(kind private.CacheKind, w model.Workload, version uint64, result any) error
}

func (p *Publisher) cached(kind private.CacheKind, w SourceWorkload, into any) bool {
	return p.Cache != nil && w.Version != 0 && p.Cache.Cached(kind, w.Workload, w.Version, into)
}

func (p *Publisher) cache(kind private.CacheKind, w SourceWorkload, result any) error {
	if p.Cache == nil || w.Version == 0 {
		return nil
	}
	return p.Cache.Cache(kind, w.Workload, w.Version, result)
}

// machineSet records the catalog entries that a result depends on, by name.
type machineSet map[string]machineFacts

func (s machineSet) unchanged(infrastructure string, lookup MachineLookup) bool {
	for name, before := range s {
		if r, public, known := lookup(infrastructure, name); before != (machineFacts{r, public, known}) {
			return false
		}
	}
	return true
}

// StoredSummary is a result of [Summarize] with what it depends on. It is not rounded and
// never published; the publisher caches it for the advisor as [private.CachedSummary].
type StoredSummary struct {
	Summary model.Summary
	// Runs is the number of runs that were summarised.
	Runs     int
	Machines machineSet
}

// NewStoredSummary summarises a group, looking each machine type up once.
func NewStoredSummary(g Group, p Pseudonymizer, lookup MachineLookup) StoredSummary {
	s := StoredSummary{Runs: len(g.Runs), Machines: machineSet{}}
	s.Summary, _ = Summarize(g, p, func(infrastructure, name string) (model.Resources, bool, bool) {
		m, ok := s.Machines[name]
		if !ok {
			m.Resources, m.Public, m.Known = lookup(infrastructure, name)
			s.Machines[name] = m
		}
		return m.Resources, m.Public, m.Known
	})
	return s
}

// Matches reports whether the summary is based on that many runs and on the same machine types.
func (s *StoredSummary) Matches(runs int, lookup MachineLookup) bool {
	return s.Runs == runs && s.Machines.unchanged(s.Summary.Topic.Infrastructure, lookup)
}

// storedDrafts are the cached drafts of a workload, with the inputs that they
// depend on other than its runs.
type storedDrafts struct {
	Settings string
	Machines machineSet
	Workload model.Workload
	Drafts   []storedDraft
}

type storedDraft struct {
	Kind                  karasuv1.RecordKind
	Key                   string
	Body                  []byte
	Basis, Configurations int
}

// prepare is [Prepare] for one workload, from the cache if possible. Its drafts have only
// the encoded body, which takes a fraction of the memory.
func (p *Publisher) prepare(ctx context.Context, in *input, w SourceWorkload, settings string, lookup MachineLookup) (drafts []Draft, withheld []Withheld, err error) {
	var s storedDrafts
	if !p.cached(private.CachedDrafts, w, &s) || s.Settings != settings || !s.Machines.unchanged(w.Workload.Infrastructure, lookup) {
		var runs []model.Run
		if runs, err = in.source.Runs(ctx, w.Workload); err != nil {
			return nil, nil, err
		}
		s = storedDrafts{Settings: settings}
		drafts, withheld = prepareWith(runs, in.policy, p.Pseudonyms, func(g Group) (model.Summary, bool) {
			made := NewStoredSummary(g, p.Pseudonyms, lookup)
			s.Machines, err = made.Machines, p.cache(private.CachedSummary, w, made)
			return made.Summary, len(made.Summary.Points) > 0
		})
		for _, d := range drafts {
			s.Workload, s.Drafts = *d.of, append(s.Drafts, storedDraft{d.Kind, d.Key, d.Body, d.basis, d.configurations})
		}
		if preview := in.summaries != &p.summaries; !preview && len(withheld) == 0 && err == nil {
			err = p.cache(private.CachedDrafts, w, s)
		}
	}
	drafts, of := make([]Draft, len(s.Drafts)), s.Workload
	for i, d := range s.Drafts {
		drafts[i] = Draft{Topic: of.Topic(), Kind: d.Kind, Key: d.Key, Body: d.Body, of: &of, basis: d.Basis, configurations: d.Configurations}
	}
	return drafts, withheld, err
}

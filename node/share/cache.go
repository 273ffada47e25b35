package share

import (
	"context"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// Cache stores results that were computed from a workload's runs, so that they survive a restart. Each
// result is stored with the version of the workload that it was computed from. [private.DB] implements
// Cache.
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

// machineSet holds the machine catalog entries from which a cached result was computed. Its keys are
// machine type names.
type machineSet map[string]machineFacts

func (s machineSet) unchanged(infrastructure string, lookup MachineLookup) bool {
	for name, before := range s {
		if r, public, known := lookup(infrastructure, name); before != (machineFacts{r, public, known}) {
			return false
		}
	}
	return true
}

// StoredSummary is a result of [Summarize], together with the data needed to tell whether it is still
// current. The summary is not rounded and is never published. The publisher caches it under
// [private.CachedSummary], where the advisor, which recommends configurations, reads it.
type StoredSummary struct {
	Summary model.Summary
	// Runs is the number of runs that were summarised.
	Runs     int
	Machines machineSet
	// Omitted are the sizes that have runs, but are not in the summary.
	Omitted []OmittedSize
}

// NewStoredSummary summarises the runs in g. It calls lookup only once per machine type.
func NewStoredSummary(g Group, p Pseudonymizer, lookup MachineLookup) StoredSummary {
	return newStoredSummary(g, nil, p, lookup)
}

func newStoredSummary(g Group, known *Curve, p Pseudonymizer, lookup MachineLookup) StoredSummary {
	s := StoredSummary{Runs: len(g.Runs), Machines: machineSet{}}
	s.Summary, s.Omitted = summarizeWithOmissions(g, known, p, func(infrastructure, name string) (model.Resources, bool, bool) {
		m, ok := s.Machines[name]
		if !ok {
			m.Resources, m.Public, m.Known = lookup(infrastructure, name)
			s.Machines[name] = m
		}
		return m.Resources, m.Public, m.Known
	})
	return s
}

// Matches reports whether the summary is still current. It is current if it was computed from numRuns
// runs, and the catalog entries of its machine types have not changed.
func (s *StoredSummary) Matches(numRuns int, lookup MachineLookup) bool {
	return s.Runs == numRuns && s.Machines.unchanged(s.Summary.Topic.Infrastructure, lookup)
}

// storedDrafts is the cached form of a workload's drafts. It also holds the policy settings and machine
// catalog entries from which the drafts were computed. If either has changed since, the drafts are out of
// date.
type storedDrafts struct {
	Settings string
	Machines machineSet
	Workload model.Workload
	Drafts   []storedDraft
	Omitted  []OmittedSize
}

type storedDraft struct {
	Kind                  karasuv1.RecordKind
	Key                   string
	Body                  []byte
	Basis, Configurations int
	Draws                 []noiseDraw
}

// prepare is like [Prepare] for a single workload, but uses the cache if possible. To save memory, the
// returned drafts contain only the encoded body and not the protobuf message.
func (p *Publisher) prepare(ctx context.Context, in *input, w SourceWorkload, settings string, lookup MachineLookup) (drafts []Draft, withheld []Withheld, err error) {
	var s storedDrafts
	if !p.cached(private.CachedDrafts, w, &s) || s.Settings != settings || !s.Machines.unchanged(w.Workload.Infrastructure, lookup) {
		var runs []model.Run
		if runs, err = in.source.Runs(ctx, w.Workload); err != nil {
			return nil, nil, err
		}
		var n noise
		if n, err = in.noise(); err != nil {
			return nil, nil, err
		}
		s = storedDrafts{Settings: settings}
		drafts, withheld = prepareWith(runs, in.policy, n, lookup, func(g Group) (model.Summary, bool) {
			made := newStoredSummary(g, knownCurve(in.source, w), p.Pseudonyms, lookup)
			s.Machines, s.Omitted, err = made.Machines, made.Omitted, p.cache(private.CachedSummary, w, made)
			return made.Summary, len(made.Summary.Points) > 0
		})
		for _, d := range drafts {
			s.Workload, s.Drafts = *d.subject, append(s.Drafts, storedDraft{d.Kind, d.Key, d.Body, d.basis, d.configurations, d.draws})
		}
		if preview := in.summaries != &p.summaries; !preview && len(withheld) == 0 && err == nil {
			err = p.cache(private.CachedDrafts, w, s)
		}
	}
	drafts, subject := make([]Draft, len(s.Drafts)), s.Workload
	for i, d := range s.Drafts {
		drafts[i] = Draft{Topic: subject.Topic(), Kind: d.Kind, Key: d.Key, Body: d.Body, subject: &subject, basis: d.Basis, configurations: d.Configurations, draws: d.Draws, omitted: s.Omitted}
	}
	return drafts, withheld, err
}

package sharing

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// approvalsFor returns the approvals, after making the topics with a private name need consent. It takes all stored
// workloads. The need is stored, so that neither deleting the search nor a peer that guesses the name ends it.
func (s *Service) approvalsFor(ctx context.Context, all []private.WorkloadCount) (private.Approvals, error) {
	approvals, err := s.private.Approvals(ctx)
	if err != nil {
		return approvals, err
	}
	topics, err := s.topicsWithPrivateNames(ctx, all, approvals)
	if err != nil || len(topics) == 0 {
		return approvals, err
	}
	// A query must work on a full disk. The need then applies all the same, and a later call stores it.
	if err := s.private.RequireConsent(ctx, topics); err != nil && !errors.Is(err, private.ErrDiskFull) {
		return approvals, err
	}
	return approvals.RequiringConsent(topics), nil
}

// topicsWithPrivateNames returns the topics in which a search would be the first to publish its framework or its
// algorithm, such as project-falcon, and that do not need consent yet. The user has named it to find a size, and may not know that peers
// would see it. A topic in which the home has published is never one, so this withdraws nothing.
func (s *Service) topicsWithPrivateNames(ctx context.Context, all []private.WorkloadCount, approvals private.Approvals) (topics []model.Topic, _ error) {
	byTopic := map[model.Topic][]private.WorkloadCount{}
	for _, w := range all {
		byTopic[w.Workload.Topic()] = append(byTopic[w.Workload.Topic()], w)
	}
	published := sync.OnceValue(s.publishedNames)
	searched := sync.OnceValues(func() (map[model.Topic]bool, error) { return s.searchedTopics(ctx) })
	for t, workloads := range byTopic {
		label := labels.Of(t)
		if !t.IsLabelled() || approvals.NeedsConsent(t) || isBuiltIn(label) || published().cover(label) {
			continue
		}
		hasSearch, err := searched()
		if err != nil {
			return nil, err
		}
		isSearched, isImported := hasSearch[t], false
		for _, w := range workloads {
			r, err := s.reviewed(ctx, w, s.catalog.Version())
			if err != nil {
				return nil, err
			}
			isSearched = isSearched || r.Namers.Trials > 0 // they outlast their search
			// An import that states its labels publishes them by itself, even if a search begins in the meantime.
			isImported = isImported || r.Namers.Imported >= s.publisher.Policy.MinimumRuns
		}
		if isSearched && !isImported {
			topics = append(topics, t)
		}
	}
	return topics, nil
}

// namers counts the runs of a workload by the source of their labels.
type namers struct {
	Trials int
	// Imported counts the other runs that a record can be based on without an approval.
	Imported int
}

func namersOf(runs []model.Run) (n namers) {
	for i := range runs {
		r := &runs[i]
		switch {
		case r.Trial && !r.Workload.IsPerUnit(): // the rows of a table of rates are stored as trials too
			n.Trials++
		case !r.AutoNamed && len(r.Doubts) == 0 && r.Outcome != model.Failed:
			n.Imported++
		}
	}
	return n
}

func (s *Service) searchedTopics(ctx context.Context) (map[model.Topic]bool, error) {
	searches, err := s.private.ListSearches(ctx)
	topics := map[model.Topic]bool{}
	for _, search := range searches {
		topics[wire.ToLabels("", search.GetSettings().GetWorkload()).Topic()] = true
	}
	return topics, err
}

// isBuiltIn reports whether both parts of a label are spellings of names that Karasu itself knows. An alias does not
// make them so, because runs are published under their own label.
func isBuiltIn(l labels.Label) bool { return hasBuiltInFramework(l) && hasBuiltInAlgorithm(l) }

func hasBuiltInFramework(l labels.Label) bool {
	return l.Framework == jobs.UnknownFramework || labels.Label{Algorithm: l.Framework}.NamesKnownProgram()
}

// privateName returns the parts of a topic's label that may not be public.
func privateName(t model.Topic) string {
	switch l := labels.Of(t); {
	case hasBuiltInFramework(l):
		return l.Algorithm
	case hasBuiltInAlgorithm(l):
		return l.Framework
	default:
		return l.String()
	}
}

func hasBuiltInAlgorithm(l labels.Label) bool {
	return model.IsFallbackAlgorithm(l.Algorithm) || l.NamesKnownProgram() || slices.Contains(builtInAlgorithms(), l.NormalAlgorithm())
}

var builtInAlgorithms = sync.OnceValue(func() (names []string) {
	for _, name := range naming.PublicAlgorithms() {
		names = append(names, labels.Label{Algorithm: name}.NormalAlgorithm())
	}
	return names
})

// publicNames are frameworks and algorithms that peers know already, in their normal spellings.
type publicNames struct{ frameworks, algorithms map[string]bool }

// cover reports whether a label would reveal no new name.
func (p publicNames) cover(l labels.Label) bool {
	return (hasBuiltInFramework(l) || p.frameworks[l.NormalFramework()]) && (hasBuiltInAlgorithm(l) || p.algorithms[l.NormalAlgorithm()])
}

// publishedNames returns those of the records in use, and of all of the home's own. A retraction names its topic too.
func (s *Service) publishedNames() publicNames {
	published := map[labels.Label]bool{}
	for _, t := range s.commons.Topics() {
		published[labels.Of(t.Topic)] = true
	}
	for _, h := range s.commons.HeldOwn(nil) {
		published[labels.Of(h.Topic)] = true
	}
	names := publicNames{map[string]bool{}, map[string]bool{}}
	for l := range published {
		names.frameworks[l.NormalFramework()], names.algorithms[l.NormalAlgorithm()] = true, true
	}
	return names
}

package advisor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/store/commons"
)

// RuntimeModels is what the advisor needs of the general models that peers share:
// those that can be used for a question and, with the reason, those that cannot.
type RuntimeModels interface {
	For(topic model.Topic, self commons.Writer, fits func(*predict.Weights) error) (usable, skipped []commons.RuntimeModel, err error)
}

// peerModel is a general model that a peer trained.
type peerModel struct {
	organisation, author, id string
	// infrastructure is where its runs were measured.
	infrastructure string
	// weights may be nil, and general is, where err says why it cannot be used.
	weights *predict.Weights
	general predict.General
	err     error
}

// runtimeModels returns peers' models of a workload's algorithm on the same machines, usable ones
// first, and the infrastructures of those on other machines. These are not used, because a runtime
// does not carry over.
func (a *Advisor) runtimeModels(w model.Workload) (models []*peerModel, elsewhere []string, err error) {
	topic := w.Topic()
	usable, skipped, err := a.peersRuntimeModels(topic, func(m *predict.Weights) error {
		return cmp.Or(suitsDefaultMethod(m), lackingFor(w, m))
	})
	if err != nil {
		return nil, nil, err
	}
	for _, m := range slices.Concat(usable, skipped) {
		if !a.Catalog.SameMachines(m.Topic.Infrastructure, topic.Infrastructure) {
			if m.Err == nil {
				elsewhere = append(elsewhere, m.Topic.Infrastructure)
			}
			continue
		}
		models = append(models, &peerModel{
			organisation: m.Organisation, author: m.Author.String(), id: m.ID.String(), infrastructure: m.Topic.Infrastructure,
			weights: m.Weights, general: m.General, err: m.Err,
		})
	}
	slices.Sort(elsewhere)
	return models, slices.Compact(elsewhere), nil
}

// withRuntimeModels adds to the related jobs of a topic the runtime model of each organisation
// that has none among them.
func (a *Advisor) withRuntimeModels(related []search.Support, topic model.Topic) ([]search.Support, error) {
	usable, _, err := a.peersRuntimeModels(topic, suitsDefaultMethod)
	represented := map[string]bool{}
	for i := range related {
		represented[related[i].Owner] = true
	}
	for _, m := range usable {
		if owner := m.Author.String(); !represented[owner] && len(related) < sampledJobs {
			represented[owner] = true
			related = append(related, search.Support{
				Organisation: m.Organisation, Author: owner, Owner: owner, Runtime: m.General,
				Summary: model.Summary{Topic: m.Topic, Pseudonym: m.ID.String()},
			})
		}
	}
	return related, err
}

// onElsewhere hints at infrastructures of which models are shared; "" for none.
func onElsewhere(infrastructures []string) string {
	if len(infrastructures) == 0 {
		return ""
	}
	return fmt.Sprintf(" (only of %s)", strings.Join(infrastructures, ", "))
}

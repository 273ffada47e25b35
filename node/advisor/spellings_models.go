package advisor

import (
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/node/peers/peerindex"
	"github.com/karasu-project/karasu/node/peers/prediction"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/store/commons"
)

// modelSpellings returns the labels under which peers' runtime models of a topic's program are sought,
// beginning with the topic's own.
func (a *Advisor) modelSpellings(topic model.Topic) ([]labels.Label, error) {
	ours := labels.Of(topic)
	published, err := a.peers.Of(a.Labels.Program(ours))
	if err != nil {
		return nil, err
	}
	others := slices.DeleteFunc(slices.Clone(published.ModelSpellings), func(l labels.Label) bool { return l == ours })
	return append([]labels.Label{ours}, others[:min(len(others), labels.MaxFollowed)]...), nil
}

// peersRuntimeModels is [RuntimeModels.For] for all labels of a topic's program. An organisation still has
// only one usable model, and one of the topic's infrastructure is preferred.
func (a *Advisor) peersRuntimeModels(topic model.Topic, fits func(*predict.Weights) error) (usable, skipped []commons.RuntimeModel, err error) {
	spellings, err := a.modelSpellings(topic)
	if err != nil {
		return nil, nil, err
	}
	var here, elsewhere []commons.RuntimeModel
	for _, l := range spellings {
		found, unfit, err := a.RuntimeModels.For(l.On(topic.Infrastructure), a.Self(), fits)
		if err != nil {
			return nil, nil, err
		}
		skipped = append(skipped, unfit...)
		if len(spellings) == 1 { // For has already chosen and ordered them
			return found, skipped, nil
		}
		for _, m := range found {
			if m.Topic.Infrastructure == topic.Infrastructure {
				here = append(here, m)
			} else {
				elsewhere = append(elsewhere, m)
			}
		}
	}
	represented := map[peer.ID]bool{}
	for _, m := range slices.Concat(here, elsewhere) {
		if !represented[m.Author] && len(usable) < commons.MaxRuntimeModels {
			usable, represented[m.Author] = append(usable, m), true
		}
	}
	return usable, skipped, nil
}

// RuntimeModels is what the advisor needs of the general models that peers share:
// those that can be used for a question and, with the reason, those that cannot.
type RuntimeModels interface {
	For(topic model.Topic, self commons.Writer, fits func(*predict.Weights) error) (usable, skipped []commons.RuntimeModel, err error)
}

// withRuntimeModels adds to the related jobs of a topic the runtime model of each organisation
// that has none among them.
func (a *Advisor) withRuntimeModels(related []search.Support, topic model.Topic) ([]search.Support, error) {
	usable, _, err := a.peersRuntimeModels(topic, prediction.SuitsDefaultMethod)
	represented := map[string]bool{}
	for i := range related {
		represented[related[i].Owner] = true
	}
	for _, m := range usable {
		if owner := m.Author.String(); !represented[owner] && len(related) < peerindex.SampledJobs {
			represented[owner] = true
			related = append(related, search.Support{
				Organisation: m.Organisation, Author: owner, Owner: owner, Runtime: m.General,
				Summary: model.Summary{Topic: m.Topic, Pseudonym: m.ID.String()},
			})
		}
	}
	return related, err
}

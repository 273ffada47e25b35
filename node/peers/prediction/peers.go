package prediction

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	predict "github.com/karasu-project/karasu/model/runtime"
)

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
func (a *Models) runtimeModels(w model.Workload) (models []*peerModel, elsewhere []string, err error) {
	topic := w.Topic()
	usable, skipped, err := a.PeerModels(topic, func(m *predict.Weights) error {
		return cmp.Or(SuitsDefaultMethod(m), lackingFor(w, m))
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

// onElsewhere hints at infrastructures of which models are shared; "" for none.
func onElsewhere(infrastructures []string) string {
	if len(infrastructures) == 0 {
		return ""
	}
	return fmt.Sprintf(" (only of %s)", strings.Join(infrastructures, ", "))
}

package share

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/model/runtime/bellamy"
	"github.com/karasu-project/karasu/model/runtime/structured"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// runtimeFamily is a kind of runtime model that can be published. Each has its own opt-in.
type runtimeFamily struct {
	// name is the family on the wire, and label what messages call a model of it.
	name, label string
	enabled     bool
	// coarsen removes from the runs' contexts what the model must not reveal.
	coarsen func([]model.Run)
	fit     func(*Publisher, context.Context, []predict.History) (predict.General, error)
}

func pointsFamily(p Policy) runtimeFamily {
	return runtimeFamily{structured.Family, "runtime model", p.Runtimes, quantiseInputs, (*Publisher).fitPoints}
}

func bellamyFamily(p Policy) runtimeFamily {
	return runtimeFamily{bellamy.RoundedFamily, "Bellamy network", p.Bellamy, coarsenForBellamy, (*Publisher).fitBellamy}
}

// producer returns the producer of the family's records under a policy.
func (f runtimeFamily) producer(p Policy) producer {
	return producer{
		name: f.label + "s", enabled: f.enabled, key: commons.RuntimeKey(f.name),
		kinds: kindRules{karasuv1.RecordKind_RECORD_KIND_RUNTIME_MODEL: p.sharesModels},
		produce: func(publisher *Publisher, ctx context.Context, in *input) ([]Draft, []Withheld, error) {
			return publisher.runtimeModels(ctx, in, f)
		},
	}
}

func (*Publisher) fitPoints(ctx context.Context, history []predict.History) (predict.General, error) {
	return structured.New("default", structured.Options{}).Fit(ctx, history)
}

// coarsenForBellamy rounds sizes and numbers as peers round their questions, and drops string
// arguments: the network's auto-encoder learns to reconstruct every property that it is given.
func coarsenForBellamy(runs []model.Run) {
	for i := range runs {
		w := &runs[i].Workload
		w.InputBytes = min(bellamy.RoundNumber(w.InputBytes), model.MaxInputBytes)
		w.Arguments = slices.DeleteFunc(slices.Clone(w.Arguments), func(a model.Argument) bool { return a.Text != "" })
		for k := range w.Arguments {
			w.Arguments[k].Number = bellamy.RoundNumber(w.Arguments[k].Number)
		}
	}
}

// fitBellamy pre-trains a network. It reads the names of machine types, so private ones are hashed.
func (p *Publisher) fitBellamy(ctx context.Context, history []predict.History) (predict.General, error) {
	history = slices.Clone(history)
	for i := range history {
		c := &history[i].Context
		if _, public, _ := p.Lookup(c.Environment, c.MachineType); !public {
			c.MachineType = p.Pseudonyms.machine(c.MachineType)
		}
	}
	return bellamy.Pretrain(ctx, history)
}

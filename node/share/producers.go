package share

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// producer makes the drafts of some kinds of record.
type producer struct {
	name    string
	enabled bool
	kinds   kindRules
	// key, if set, limits the producer to that key, so that several can share a kind.
	key string
	// produce returns the drafts and what is withheld. After an error, the published
	// records of its kinds stay as they are.
	produce func(*Publisher, context.Context, *input) ([]Draft, []Withheld, error)
}

// kindRules reports, by kind, whether the policy allows a record under a topic.
type kindRules map[karasuv1.RecordKind]func(model.Topic) bool

// producers lists what a policy enables, slowest last. Preview and publication both walk
// this list, and a published record that no entry allows is retracted.
func producers(p Policy) []producer {
	return slices.DeleteFunc([]producer{
		{name: "workloads", enabled: true, produce: (*Publisher).workloadRecords, kinds: kindRules{
			karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY:   func(t model.Topic) bool { return p.ModeFor(t).summaries() },
			karasuv1.RecordKind_RECORD_KIND_SUPPORT_MODEL: p.sharesModels,
		}},
		{name: "throughput", enabled: p.Throughput, produce: (*Publisher).throughputs, kinds: kindRules{
			karasuv1.RecordKind_RECORD_KIND_THROUGHPUT: p.sharesThroughput,
		}},
		{name: "training speeds", enabled: p.TrainingSpeeds, produce: (*Publisher).trainingSpeeds, kinds: kindRules{
			karasuv1.RecordKind_RECORD_KIND_TRAINING_SPEEDS: p.sharesModels,
		}},
		pointsFamily(p).producer(p),
		bellamyFamily(p).producer(p),
		{name: "stage models", enabled: p.Stages, produce: (*Publisher).stageModels, kinds: kindRules{
			karasuv1.RecordKind_RECORD_KIND_STAGE_MODEL: p.sharesStages,
		}},
	}, func(p producer) bool { return !p.enabled })
}

// run produces drafts and drops those that the policy forbids, so that no producer can
// publish by omitting a check.
func (p producer) run(ctx context.Context, publisher *Publisher, in *input) ([]Draft, []Withheld, error) {
	drafts, withheld, err := p.produce(publisher, ctx, in)
	return slices.DeleteFunc(drafts, func(d Draft) bool { return !p.allows(d.Kind, d.slot()) }), withheld, err
}

func (p producer) allows(kind karasuv1.RecordKind, s slot) bool {
	ownKey := p.key == "" || p.key == s.key
	return ownKey && p.kinds[kind] != nil && p.kinds[kind](s.topic)
}

// take moves the records that the producer is responsible for out of current.
func (p producer) take(current map[slot]*commons.Record) map[slot]*commons.Record {
	out := make(map[slot]*commons.Record)
	for s, r := range current {
		if p.allows(r.Kind, s) {
			out[s] = r
			delete(current, s)
		}
	}
	return out
}

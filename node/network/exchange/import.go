package exchange

import (
	"context"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

// Imported is the result of passing one envelope to [Exchange.Import].
type Imported struct {
	// Record is nil if the envelope could not be decoded or verified.
	Record *commons.Record
	// Refusal is nil if the record was stored.
	Refusal *RefusalError
}

// Import validates and stores signed envelopes that did not arrive over the network. It applies the same
// checks as reconciliation, and offers peers what [Disclosure] allows. It returns one result per envelope.
//
// Import retains the envelopes, so the caller must not modify them. After an error, some records may
// already be stored; importing them again is harmless.
func (e *Exchange) Import(ctx context.Context, envelopes [][]byte) ([]Imported, error) {
	if err := e.checkRunning(); err != nil {
		return nil, err
	}
	// Recount quota usage first. The running totals still include replaced revisions, so they could
	// wrongly put a record over quota. A sync would retry such a record later, but an import does not.
	e.validator.usage.countNow(e.opts.Now())
	wanted := e.interests()
	results := make([]Imported, len(envelopes))
	pending := make(map[*commons.Record]*Imported)
	var accepted []*commons.Record
	for i, envelope := range envelopes {
		r, refusal := e.validator.open(envelope)
		if refusal == nil && !e.opts.ImportsAnyTopic && !matchAny(wanted, r.Topic) {
			refusal = ignore(Unwanted, nil)
		}
		if refusal == nil {
			refusal = e.validator.judge(r, r.Topic, Sync)
		}
		results[i] = Imported{r, refusal}
		if refusal != nil && refusal.Reason == Duplicate {
			e.opts.Vouched(r.Author)
		}
		if refusal == nil {
			e.validator.Stored(r) // count r against the quotas before checking the next record
			accepted, pending[r] = append(accepted, r), &results[i]
		}
	}
	topics := make(map[model.Topic]struct{})
	_, err := e.put(ctx, accepted, e.opts.Store.PutImported, func(r *commons.Record, outcome commons.Outcome) {
		switch outcome {
		case commons.Duplicate:
			pending[r].Refusal = ignore(Duplicate, nil)
		case commons.Stale:
			pending[r].Refusal = ignore(Stale, nil)
		case commons.Stored, commons.Equivocation:
			topics[r.Topic] = struct{}{}
		}
	})
	e.joinLearned(slices.SortedFunc(maps.Keys(topics), compareTopics))
	e.spread(e.self, topics, 0) // a peer names the topic of a retraction only if the session covers the retracted record
	return results, err
}

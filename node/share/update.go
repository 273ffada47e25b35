package share

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

// Trigger is the reason for a [Publisher.Update].
type Trigger int

const (
	// RunsChanged means that only the source has changed since the last update.
	RunsChanged Trigger = iota
	// Review means that the signer or the commons may have changed as well.
	Review
	// Flush also publishes the revisions that are waiting for the next batch.
	Flush
)

// batches decides which revisions are published now.
type batches struct {
	// next is the time of each producer's next batch. A producer without an entry
	// is due now.
	next map[string]time.Time
	// basis is the number of runs that each record was last based on.
	basis map[slot]int
	// due marks the records to update. A mark stays until the update succeeds.
	due map[slot]bool
	// settled reports that the last update succeeded.
	settled bool
}

// noteDeletions marks drafts as due if they are based on fewer runs than
// before, because deleting a run must retract it without delay.
func (b *batches) noteDeletions(drafts []Draft) {
	for _, d := range drafts {
		if d.basis < b.basis[d.slot()] {
			b.due[d.slot()] = true
		}
		b.basis[d.slot()] = d.basis
	}
}

// Refresh makes the commons hold exactly what the policy allows for these runs, without
// waiting for a batch. See [Publisher.Update].
func (p *Publisher) Refresh(ctx context.Context, runs []model.Run) (Refreshed, error) {
	return p.Update(ctx, newRunSource(runs), Flush)
}

// Update retracts what may no longer be shared and publishes new workloads. Revisions and
// renewals wait for the first update after [Policy.NextBatch], so that their timing does
// not reveal a run; the caller should call it at that time. A publisher's first update is a
// batch, which replaces the records of an earlier version or policy.
//
// A workload that cannot be shared is logged and does not block the others.
func (p *Publisher) Update(ctx context.Context, source Source, trigger Trigger) (Refreshed, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	b, now := &p.batches, p.Now()
	if b.next == nil || trigger == Flush {
		*b = batches{next: make(map[string]time.Time), basis: make(map[slot]int), due: make(map[slot]bool)}
	}
	in, err := p.load(ctx, source, p.Policy, &p.summaries)
	if err != nil {
		return Refreshed{}, err
	}
	b.noteDeletions(in.changed)
	list := producers(p.Policy)
	if trigger == RunsChanged && b.settled && !in.resized && len(b.due) == 0 && len(list) == 1 && now.Before(b.next[list[0].name]) {
		return Refreshed{}, nil // only revisions, and no batch: skip reading the commons
	}
	done, err := p.publishAll(ctx, in, list, now)
	b.settled = err == nil
	return done, err
}

// publishAll runs every producer, after retracting the records that none of them allows.
func (p *Publisher) publishAll(ctx context.Context, in *input, list []producer, now time.Time) (Refreshed, error) {
	current, err := p.current()
	if err != nil {
		return Refreshed{}, err
	}
	former, formerErr := p.withdrawFormer(ctx)
	lost, err := p.lost(ctx, current)
	if err != nil {
		return Refreshed{}, err
	}
	published := make([]map[slot]*commons.Record, len(list))
	for i, producer := range list {
		published[i] = producer.take(current)
	}
	maps.Copy(current, p.retractionsDatedAhead())
	forbidden, err := p.retract(ctx, current, nil)
	done, errs := Refreshed{Withdrawn: former + forbidden}, []error{formerErr, err}
	var withheld []Withheld
	budget, overQuota := p.Quota.budget(p.Signer.Writer()), 0
	for i, producer := range list {
		drafts, none, err := producer.run(ctx, p, in)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", producer.name, err))
			continue
		}
		p.batches.noteDeletions(drafts)
		drafts, excess := budget.admit(drafts, published[i])
		overQuota += len(excess)
		batch := !now.Before(p.batches.next[producer.name])
		p.batches.next[producer.name] = p.Policy.NextBatch(now)
		more, unsigned, err := p.replace(ctx, published[i], drafts, lost, batch)
		withheld, errs = slices.Concat(withheld, none, unsigned), append(errs, err)
		done.Shared, done.Withdrawn = done.Shared+more.Shared, done.Withdrawn+more.Withdrawn
	}
	p.report(ctx, withheld)
	if before := p.overQuota.Swap(int64(overQuota)); before == 0 && overQuota > 0 && p.Logger != nil {
		p.Logger.WarnContext(ctx, "record quota reached; the least informative records are withheld", "withheld", overQuota)
	}
	if err = errors.Join(errs...); err == nil {
		clear(p.batches.due)
	}
	return done, err
}

// replace publishes the drafts that are due, and retracts current records without a draft
// unless the private database was lost. It returns the drafts that could not be signed.
func (p *Publisher) replace(ctx context.Context, current map[slot]*commons.Record, drafts []Draft, lost, batch bool) (done Refreshed, unsigned []Withheld, err error) {
	wanted := make(map[slot]bool, len(drafts))
	// A model that joins a published summary is a revision of that workload.
	known := make(map[*model.Workload]bool)
	for _, d := range drafts {
		wanted[d.slot()] = true
		if d.of != nil && current[d.slot()] != nil {
			known[d.of] = true
		}
	}
	var retractErr error
	if !lost {
		done.Withdrawn, retractErr = p.retract(ctx, current, wanted)
	}
	var records []*commons.Record
	for _, d := range drafts {
		switch r := current[d.slot()]; {
		case r == nil && !known[d.of], r != nil && p.outdated(r): // these never wait
		case !batch && !p.batches.due[d.slot()]:
			continue
		case r != nil && bytes.Equal(r.Body, d.Body) && (!p.old(r) || !d.expires.IsZero()):
			delete(p.batches.due, d.slot())
			continue
		}
		signed, err := p.sign(d)
		if err != nil {
			unsigned = append(unsigned, unfit(d.workload(), err))
			continue
		}
		p.batches.due[d.slot()] = true
		records = append(records, signed)
	}
	done.Shared, err = p.publish(ctx, records)
	return done, unsigned, errors.Join(retractErr, err)
}

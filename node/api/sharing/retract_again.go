package sharing

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
)

// Only the user undoes a retraction. A home forgets one if it returns to a backup or a snapshot, or if it is a clone.
// When a peer returns that retraction, the home retracts the job again instead of overwriting it.

// errForgottenRetraction ends an update that has met such a retraction. The next one retracts its job.
var errForgottenRetraction = errors.New("a peer has returned a retraction that this home did not know; try again")

type publishFunc = func(context.Context, []*commons.Record) error

// keepingRetractions wraps the function that publishes records. It catches a retraction that arrives during an
// update, and one whose job had nothing to publish when it arrived.
func (s *Service) keepingRetractions(publish publishFunc) publishFunc {
	return func(ctx context.Context, records []*commons.Record) error {
		forgotten := s.retractions.read().Forgotten
		for _, r := range records {
			if _, overwrites := forgotten[slotOf(r.Topic, r.Key)]; overwrites && !isRetraction(r) {
				s.retractions.isChecked.Store(false)
				return errForgottenRetraction
			}
		}
		logErr := s.retractions.noteSigned(records) // a failure must not delay retractions
		return errors.Join(publish(ctx, records), logErr)
	}
}

// retractAgain applies the forgotten retractions, and notes them for the user. The caller holds s.refreshing.
func (s *Service) retractAgain(ctx context.Context) error {
	if s.hold.Active() || s.retractions.isChecked.Swap(true) { // ending a hold recovers them too
		return nil
	}
	forgotten := s.retractions.read().Forgotten
	if len(forgotten) == 0 {
		return nil
	}
	again, err := s.recoverRetractions(ctx, forgotten)
	if len(again.Jobs)+len(again.Topics) == 0 {
		return err
	}
	s.logger.WarnContext(ctx, "a peer returned retractions that this home did not know, so they apply again; see karasu doctor", "jobs", len(again.Jobs), "topics", len(again.Topics))
	s.private.Notify() // a retracted job informs no colleague
	return errors.Join(err, s.retractions.edit(func(state retractionState) {
		for _, job := range again.Jobs {
			state.Jobs[job] = true
		}
		for _, topic := range again.Topics {
			state.Topics[topic] = true
		}
	}))
}

// withdrawnSlots returns the slots in which the commons has a retraction of this node.
func (s *Service) withdrawnSlots() map[slot]bool {
	withdrawn := writableCopy(s.retractions.read().Forgotten)
	for _, h := range s.commons.HeldOwn(nil) {
		if h.State == commons.Withdraws && h.Author == s.signer.Writer().Organisation {
			withdrawn[slotOf(h.Topic, h.Key)] = true
		}
	}
	return withdrawn
}

// recoverRetractions retracts whatever would publish a record in a slot that is a key of withdrawn, and returns that.
// Jobs come first, since that may remove their topic's records too.
func (s *Service) recoverRetractions(ctx context.Context, withdrawn map[slot]bool) (again private.Retracted, _ error) {
	isApplied := map[slot]bool{}
	for _, wholeTopics := range []bool{false, true} {
		source, err := s.reloadSource(ctx)
		if err != nil {
			return again, err
		}
		preview, err := s.publisher.Preview(ctx, source, share.Trial{})
		if err != nil {
			return again, err
		}
		for _, r := range preview.Records {
			job, topic, at := r.Draft.Job(), exchange.Pattern(r.Draft.Topic).String(), slotOf(r.Draft.Topic, r.Draft.Key)
			if _, overwrites := withdrawn[at]; !overwrites || wholeTopics != (job == "") {
				continue
			}
			isApplied[at] = true
			switch isNew, err := s.private.Retract(ctx, job, topic, false); {
			case err != nil:
				return again, err
			case isNew && wholeTopics:
				again.Topics = append(again.Topics, topic)
			case isNew:
				again.Jobs = append(again.Jobs, job)
			}
		}
	}
	// A workload's retraction waits for its runs, which may be imported again. A later model of a topic is of other jobs.
	return again, s.retractions.edit(func(state retractionState) {
		for at := range withdrawn {
			if isOfWorkload := state.Forgotten[at]; isApplied[at] || !isOfWorkload {
				delete(state.Forgotten, at)
			}
		}
	})
}

// settleRetraction notes that the user has decided on a job, or else on a topic. That decision replaces the forgotten
// retractions that it covers.
func (s *Service) settleRetraction(ctx context.Context, job, topic string) error {
	stored, err := s.private.Workloads(ctx)
	if err != nil {
		return err
	}
	isCovered := func(w model.Workload) bool { return w.Job == job || naming.SharedName(w.Job) == job }
	if job == "" {
		pattern, err := exchange.ParsePattern(topic)
		if err != nil {
			return err
		}
		isCovered = func(w model.Workload) bool { return pattern.Match(w.Topic()) }
	}
	return s.retractions.edit(func(state retractionState) {
		delete(state.Jobs, job)
		delete(state.Topics, topic)
		for _, c := range stored {
			if !isCovered(c.Workload) {
				continue
			}
			for _, key := range keysOf(s.publisher.Pseudonyms.Workload(c.Workload)) {
				delete(state.Forgotten, slotOf(c.Workload.Topic(), key))
			}
		}
	})
}

// RetractedAgain returns the jobs and topics that a forgotten retraction has withdrawn, until the user repeats or undoes it.
func (s *Service) RetractedAgain() private.Retracted {
	state := s.retractions.read()
	jobs := slices.DeleteFunc(slices.Sorted(maps.Keys(state.Jobs)), func(job string) bool { return !s.retracted.job(job) })
	return private.Retracted{Jobs: jobs, Topics: slices.Sorted(maps.Keys(state.Topics))}
}

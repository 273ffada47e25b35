package sharing

import (
	"context"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/private"
)

const (
	reasonRetracted  = "you retracted the job"
	reasonUnapproved = "not approved yet; see karasu share approve"
	reasonUpgraded   = "an upgrade added to what it would publish; see karasu share approve"
)

// runSource is the part of the private store that may be published. It implements
// [share.Source], so a job that it omits contributes to no record that is made from runs.
type runSource struct {
	db        *private.DB
	workloads []share.SourceWorkload
	// withheld names each omitted job once per topic.
	withheld []share.Withheld
}

// source omits retracted and unapproved jobs. A preview may treat further jobs as approved.
func (s *Service) source(ctx context.Context, approved ...string) (*runSource, error) {
	all, err := s.private.Workloads(ctx)
	if err != nil {
		return nil, err
	}
	unapproved, err := s.private.Unapproved(ctx) // second, so that it covers every listed job
	if err != nil {
		return nil, err
	}
	approvals, err := s.private.Approvals(ctx)
	if err != nil {
		return nil, err
	}
	for _, job := range approved {
		delete(unapproved, job)
	}
	out := &runSource{db: s.private, workloads: make([]share.SourceWorkload, 0, len(all))}
	seen := make(map[string]bool)
	for _, c := range all {
		w, reason := c.Workload, ""
		switch {
		case s.retracted.job(w.Job):
			reason = reasonRetracted
		case unapproved[w.Job] && approvals.HeldByUpgrade(w.Job):
			reason = reasonUpgraded
		case unapproved[w.Job]:
			reason = reasonUnapproved
		}
		if reason == "" {
			out.workloads = append(out.workloads, share.SourceWorkload{Workload: w, Version: c.Revision})
		} else if id := w.Job + "\x00" + w.Topic().String(); !seen[id] {
			seen[id] = true
			out.withheld = append(out.withheld, share.Withheld{Workload: w, Reason: reason})
		}
	}
	return out, nil
}

func (r *runSource) Workloads(context.Context) ([]share.SourceWorkload, error) {
	return r.workloads, nil
}

func (r *runSource) Runs(ctx context.Context, w model.Workload) ([]model.Run, error) {
	return r.db.Runs(ctx, private.Filter{Workload: &w})
}

// ownRecords saves the publisher from reading the records of peers.
type ownRecords struct{ *commons.DB }

func (o ownRecords) All(match func(model.Topic) bool) ([]*commons.Record, error) { return o.Own(match) }

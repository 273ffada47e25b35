package tuning

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Every answer that names a job's size in production takes it from the decision that its next run would get. None of this is stored.

// expectedRequest returns that of the job's next run, if its command is that of its latest run or of a later search.
func (l *ledger) expectedRequest() *karasuv1.BeginRunRequest {
	r := proto.CloneOf(l.state.GetSettings())
	if l.hasSearchedDeparture() {
		r.PossibleSizes = nil
	}
	if size := l.terms.GetProductionScaleOut(); size > 0 && l.searchIsLater() {
		r.PossibleSizes = &karasuv1.PossibleSizes{MachineType: l.terms.GetScript().GetMachineType(), ScaleOuts: []uint32{size}}
	}
	return r
}

// searchIsLater reports whether the job's search has seen its command more recently than production has.
func (l *ledger) searchIsLater() bool { return len(l.status.GetHistory()) == 0 || l.hasNewTrial() }

// hasSearchedDeparture reports whether a script that had left its search has been searched since its latest run.
func (l *ledger) hasSearchedDeparture() bool {
	return l.state.GetAwaitsScript() && len(l.status.GetHistory()) > 0 && l.hasNewTrial()
}

// expect returns the decision for the job's next run, and its facts. Unless withReasons is true, it lacks an objection that changes no size.
func (l *ledger) expect(ctx context.Context, withReasons bool) (_ handover.Decision, f handover.Facts, err error) {
	r := l.expectedRequest()
	f = l.facts(r, change{})
	f.Present.AwaitsSearch = f.Present.AwaitsSearch || l.hasSearchedDeparture()
	if withReasons || f.NeedsSearch() {
		err = l.addSearch(ctx, r, &f)
	}
	d := handover.Decide(f)
	if !d.Origin.FollowsSearch() { // the search has stated only what becomes of its result
		f.Possible = f.PossibleBefore
		d = handover.Decide(f)
	}
	if err == nil && d.Objection == rationale.Doubtful {
		d, err = l.decideBaseline(ctx, r, &f)
	}
	return d, f, err
}

// anticipate gives the ledger the baseline of the job's next run.
func (l *ledger) anticipate(ctx context.Context) error {
	d, _, err := l.expect(ctx, false)
	if err == nil {
		l.setBaseline(d)
	}
	return err
}

// anticipated returns a stored status, or a fresh one if the job's search has changed its next baseline. One job
// that cannot be evaluated must not hide the others, so it keeps its stored status.
func (s *Service) anticipated(ctx context.Context, stored *karasuv1.TuningStatus) *karasuv1.TuningStatus {
	if mayFollow := stored.GetFollowsStudy() || s.jobs.Summary(stored.GetJob()).GetWorkSinceUnixMillis() > 0; !mayFollow {
		return stored
	}
	l, err := s.open(ctx, stored.GetJob())
	if err != nil || l.anticipate(ctx) != nil || proto.Equal(l.status.GetBaseline(), stored.GetBaseline()) {
		return stored
	}
	if _, err := l.review(ctx, false); err != nil {
		return stored
	}
	l.status.History = nil
	return l.status
}

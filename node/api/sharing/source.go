package sharing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/private"
)

const (
	reasonRetracted      = "you retracted the job"
	reasonRetractedTopic = "you retracted its topic"
	reasonUnapproved     = "not approved yet; see karasu share approve"
	reasonUpgraded       = "an upgrade changed what it would publish; see karasu share approve"
	reasonOpenStudy      = "its study has not ended; resume it, or run karasu search stop"
	reasonRecovered      = "its recovered study has sizes that this home has no runs of, and stays published instead; see karasu share retract"
	reasonUnnamed        = "this personal home publishes nothing until you run karasu join or karasu invite"
)

func reasonUnlabelled(job string) string {
	return "it lacks labels or a machine type; add them with " + report.LabelCommand(job)
}

// reasonDoubtful names the command that ends a doubt only to the operator, who alone can run it.
func reasonDoubtful(ctx context.Context, f finding) string {
	reason := fmt.Sprintf("its runs are in doubt (%s)", f.Finding)
	if f.Reason() == model.DoubtAdoptedLabels {
		reason = "its runs have got their labels later, and await approval"
	}
	if users.From(ctx) != users.Operator {
		return reason
	}
	return reason + "; see karasu share approve --job " + terminal.ShellWord(f.workload.Job)
}

// errRunsChanged ends an update whose runs are no longer those that were checked.
var errRunsChanged = errors.New("a job's runs changed while they were checked for publication; try again")

// runSource is the part of the private store that may be published. It implements
// [share.Source], so a job that it omits contributes to no record that is made from runs.
type runSource struct {
	service *Service
	// stored has all workloads, including those that are omitted.
	stored    []private.WorkloadCount
	workloads []share.SourceWorkload
	// withheld names each omitted job once per topic.
	withheld   []share.Withheld
	isWithheld map[string]bool
	findings   findings
	// kept has the runs that remain published of each doubtful workload, by its identity.
	kept map[string][]model.Run
}

// supposition is a decision that a preview treats as made. The zero value is none.
type supposition struct {
	// approved are some jobs, which also have the consent to their topics.
	approved []string
	// retractions, if set, replace the stored ones.
	retractions *retractedState
}

// source omits retracted, ignored and unapproved jobs, doubtful runs, and then what exceeds a user's allowance.
func (s *Service) source(ctx context.Context, supposed supposition) (*runSource, error) {
	all, err := s.private.Workloads(ctx)
	if err != nil {
		return nil, err
	}
	if err := s.retracted.load(ctx, s.private); err != nil { // a retraction may have followed runs to a listed job
		return nil, err
	}
	retractions := cmp.Or(supposed.retractions, s.retracted.now.Load())
	gate, err := s.approvalGate(ctx, all, supposed.approved)
	if err != nil {
		return nil, err
	}
	out := &runSource{service: s, stored: all, workloads: make([]share.SourceWorkload, 0, len(all)), isWithheld: map[string]bool{}, kept: map[string][]model.Run{}}
	if out.findings, err = s.findingsIn(ctx, all); err != nil {
		return nil, err
	}
	open, published := map[string]findings{}, s.newPublishedCurves()
	for _, f := range out.findings.open() {
		if id := f.workload.Identity(); !slices.Contains(supposed.approved, f.workload.Job) {
			open[id] = append(open[id], f)
		}
	}
	studied, err := s.openStudies(ctx, published)
	if err != nil {
		return nil, err
	}
	var admitted []private.WorkloadCount
	for _, c := range all {
		w := c.Workload
		wouldEraseStudy, err := s.lacksRecoveredSizes(ctx, w, published)
		if err != nil {
			return nil, err
		}
		switch {
		case retractions.job(w.Job):
			out.withhold(w, reasonRetracted)
		case !w.Topic().IsLabelled():
			out.withhold(w, reasonUnlabelled(w.Job))
		case retractions.topic(w.Topic()):
			out.withhold(w, reasonRetractedTopic)
		case s.ignores(users.Of(w.Job)):
			out.withhold(w, reasonIgnored)
		case gate.holds(w) && gate.HeldByUpgrade(w.Job):
			out.withhold(w, reasonUpgraded)
		case gate.holds(w):
			out.withhold(w, reasonUnapproved)
		case wouldEraseStudy:
			out.withhold(w, reasonRecovered)
		case open[w.Identity()] != nil:
			out.withhold(w, reasonDoubtful(ctx, open[w.Identity()][0]))
			kept, err := s.keptRuns(ctx, open[w.Identity()], published)
			if err != nil {
				return nil, err
			}
			if len(kept) > 0 {
				out.kept[w.Identity()], admitted = kept, append(admitted, c)
			}
		case studied[w.Identity()]:
			out.withhold(w, reasonOpenStudy)
		default:
			admitted = append(admitted, c)
		}
	}
	excess := s.outnumbering(admitted)
	for i, c := range admitted {
		if excess[i] {
			out.withhold(c.Workload, reasonOutnumbers)
		} else {
			out.add(c)
		}
	}
	return out, nil
}

// withhold notes why a workload is omitted, unless another of its job and topic is.
func (r *runSource) withhold(w model.Workload, reason string) {
	if id := w.Job + "\x00" + w.Topic().String(); !r.isWithheld[id] {
		r.isWithheld[id] = true
		r.withheld = append(r.withheld, share.Withheld{Workload: w, Reason: reason})
	}
}

func (r *runSource) add(w private.WorkloadCount) {
	version := w.Revision
	if kept := r.kept[w.Workload.Identity()]; kept != nil {
		// The version must differ from that of the whole workload, which an approval publishes.
		version = ^w.Revision + uint64(len(kept))
	}
	r.workloads = append(r.workloads, share.SourceWorkload{Workload: w.Workload, Version: version})
}

func (r *runSource) Workloads(context.Context) ([]share.SourceWorkload, error) {
	return r.workloads, nil
}

func (r *runSource) Runs(ctx context.Context, w model.Workload) ([]model.Run, error) {
	if runs, isDoubtful := r.kept[w.Identity()]; isDoubtful {
		return runs, nil
	}
	var runs []model.Run
	err := r.service.private.ReadInOneUnit(ctx, w.Job, func() (err error) {
		_, runs, err = r.service.runsOf(ctx, w)
		return err
	})
	if err != nil {
		return nil, err
	}
	// Runs may have arrived since the source was made.
	current, err := r.service.private.SelectWorkloads(ctx, private.Filter{Workload: &w})
	if err != nil {
		return nil, err
	}
	now, err := r.service.findingsIn(ctx, current)
	for _, id := range now.open().ids() {
		if !slices.Contains(r.findings.ofJob(w.Job).open().ids(), id) {
			return nil, errRunsChanged
		}
	}
	return runs, err
}

// ownRecords saves the publisher from reading the records of peers.
type ownRecords struct{ *commons.DB }

func (o ownRecords) All(match func(model.Topic) bool) ([]*commons.Record, error) { return o.Own(match) }

package sharing

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/runs/doubt"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/store/private"
)

// This file has the migrations of holds and approvals, which package migration calls. Each may be repeated.
//
// Releases up to 0.13.0 stored no doubts, so an upgrade from one of them finds its holds by applying its rules, once.
// Later releases store theirs, and add nothing to this file.

// formerRule is a way in which some releases judged a workload otherwise than 0.14.0.
type formerRule struct {
	// change is the name under which the next release noted that it had inherited the rule's holds.
	change string
	// runs selects those whose curve was judged. It returns nil if the rule makes no difference for the workload.
	runs func(w formerRuns) []model.Run
	fit  job.Options
	// readsSources is true if the rule also raised the doubts that its runs carry.
	readsSources bool
	// readsInputs is true if it also raised the doubts about their inputs.
	readsInputs bool
}

// formerRuns are the runs of one workload, as releases up to 0.13.0 counted them.
type formerRuns struct {
	stored, counted []model.Run
	// main are the counted runs on its main curve.
	main  []model.Run
	style model.Style
	// hasNewStyle is true if the workload's framework has had another style since then.
	hasNewStyle bool
}

// programsSince014 became well known in 0.14.0. A framework with such a name was unknown before, and so one of data jobs.
var programsSince014 = []string{"acemd", "hoomd", "llamacpp", "ollama", "openmm", "relion", "sglang", "vllm"}

// formerLabels reads labels as releases up to 0.13.0 did.
type formerLabels struct{ present labels.Rule }

func (l formerLabels) FrameworkOf(t model.Topic) model.Framework {
	name, framework := l.present.Program(labels.Of(t)).Framework, l.present.FrameworkOf(t)
	namesNewProgram := slices.ContainsFunc(programsSince014, func(program string) bool { return strings.HasPrefix(name, program) })
	if namesNewProgram && !framework.Executors { // vllm-spark has always been Spark
		return model.Framework{}
	}
	return framework
}

func (s *Service) formerRunsOf(ctx context.Context, w model.Workload) (runs formerRuns, err error) {
	if runs.stored, runs.counted, err = s.runsOf(ctx, w); err != nil {
		return runs, err
	}
	former := formerLabels{s.labels}
	runs.style = former.FrameworkOf(w.Topic()).Style
	if runs.hasNewStyle = runs.style != s.labels.StyleOf(w.Topic()); runs.hasNewStyle {
		runs.counted, err = s.judge.CountedUnder(ctx, former, runs.stored)
	}
	runs.main = history.OneCurve(runs.counted)
	return runs, err
}

// cliffsPerArguments is the model of releases up to 0.11.0.
var cliffsPerArguments = job.Options{CliffsPerArguments: true}

// formerRules are in order of age, newest first.
var formerRules = []formerRule{
	// Release 0.13.0 took the jobs of some programs for data jobs.
	{change: " former styles", readsSources: true, readsInputs: true, runs: func(w formerRuns) []model.Run { return runsIf(w.hasNewStyle, w.main) }},
	// Release 0.12.0 found other periods among the repeated runs of a size.
	{change: " former periods", runs: func(w formerRuns) []model.Run { return runsIf(repeatsASize(w.main), w.main) }},
	// Releases up to 0.11.0 had another model for runs with arguments.
	{change: " former fit", fit: cliffsPerArguments, runs: func(w formerRuns) []model.Run {
		return runsIf(slices.ContainsFunc(w.main, func(r model.Run) bool { return len(r.Workload.Arguments) > 0 }), w.main)
	}},
	// Releases up to 0.10.0 made one curve of studies with different inputs.
	{change: " mixed curves", fit: cliffsPerArguments, runs: func(w formerRuns) []model.Run { return runsIf(len(w.main) < len(w.counted), w.counted) }},
	// Releases up to 0.7.0 also checked most runs that do not count.
	{change: "", fit: cliffsPerArguments, readsSources: true, runs: func(w formerRuns) []model.Run {
		if len(w.counted) == len(w.stored) {
			return nil
		}
		return slices.DeleteFunc(slices.Clone(w.stored), history.OtherWorkOf(w.stored, false, w.style))
	}},
}

func runsIf(applies bool, runs []model.Run) []model.Run {
	if applies {
		return runs
	}
	return nil
}

func repeatsASize(runs []model.Run) bool {
	sizes := map[model.Configuration]bool{}
	for i := range runs {
		sizes[runs[i].Configuration] = true
	}
	return len(sizes) < len(runs)
}

// doubtsBy applies a former rule.
func (s *Service) doubtsBy(ctx context.Context, rule formerRule, w formerRuns) (doubts []doubt.Doubt) {
	runs := rule.runs(w)
	if rule.readsSources {
		doubts = doubt.OfSources(runs)
	}
	if rule.readsInputs {
		doubts = append(doubts, doubt.OfInputs(runs)...)
	}
	if !doubt.HasSeveralScaleOuts(runs) {
		return doubts
	}
	withOwnNames := func(infrastructure, name string) (model.Resources, bool, bool) {
		resources, _, known := s.publisher.Lookup(infrastructure, name)
		return resources, true, known
	}
	group := share.GroupRuns(runs)[0]
	summary, _ := share.SummarizeAsFormerly(group, s.publisher.Pseudonyms, withOwnNames)
	e := doubt.Evidence{
		Summarised: summary.Points, Fitted: group.FittedPoints(withOwnNames, rule.fit), Style: w.style,
		IsOversized: func() bool { return s.isOversized(ctx, runs) },
	}
	return append(doubts, e.OfCurves()...)
}

// MigrateHolds stores the doubts that held a workload, or that the user had approved, under the release that ran last.
// That release applied the rules whose holds the database has not inherited yet, and kept a decision on each doubt of
// an older rule that still mattered. If it ran after a downgrade, it may have been any release, so all rules apply.
// It must precede every other use of the service that checks runs.
func (s *Service) MigrateHolds(ctx context.Context, notes private.HoldNotes, progress func(done, total int)) error {
	if notes.Coverage == private.HoldsComplete {
		return nil
	}
	approvals, err := s.private.Approvals(ctx)
	if err != nil {
		return err
	}
	decisions, wasApplied := approvals.Decisions(), map[string]bool{}
	for _, rule := range formerRules {
		if notes.Coverage == private.HoldsInterrupted || !notes.Inherited[rule.change] {
			wasApplied[rule.change] = true
		}
	}
	if len(wasApplied) == 0 && len(decisions) == 0 {
		return nil
	}
	workloads, err := s.private.Workloads(ctx)
	if err := errors.Join(err, s.loadHolds(ctx)); err != nil {
		return err
	}
	for i, w := range workloads {
		held, err := s.formerHoldsOf(ctx, w, wasApplied, decisions)
		if err != nil {
			return err
		}
		s.holds.mu.Lock()
		s.holds.inherit(holdID(w.Workload), held)
		s.holds.mu.Unlock()
		progress(i+1, len(workloads))
	}
	return s.holds.save(ctx)
}

// formerHoldsOf returns the doubts that [Service.MigrateHolds] stores for one workload. wasApplied is keyed by the changes of rules.
func (s *Service) formerHoldsOf(ctx context.Context, c private.WorkloadCount, wasApplied map[string]bool, decisions map[string]private.Decision) (held []heldDoubt, err error) {
	w := c.Workload
	runs, err := s.formerRunsOf(ctx, w)
	if err != nil {
		return nil, err
	}
	isDecided := hasDecision(w, runs.stored, decisions)
	for _, rule := range formerRules {
		if !wasApplied[rule.change] && !isDecided {
			continue
		}
		for _, d := range s.doubtsBy(ctx, rule, runs) {
			present, err := s.reviewed(ctx, c, s.catalog.Version())
			if err != nil {
				return nil, err
			}
			isStillRaised := slices.ContainsFunc(present.Doubts, func(p doubt.Doubt) bool { return p.ID(w) == d.ID(w) })
			decision := decisions[d.ID(w)]
			// Such a decision made a doubt last even after the present rules had ceased to raise it.
			isLasting := decision == private.Inherited || decision == private.Upheld
			wasInEffect := wasApplied[rule.change] || decision != private.Undecided
			if !isLasting && (isStillRaised || !wasInEffect) {
				continue
			}
			h := newHeldDoubt(d, "", periodOf(runs.stored))
			if h.WasReplaced, err = s.isReplaced(ctx, c); err != nil {
				return nil, err
			}
			held = withInherited(held, h)
		}
	}
	return held, nil
}

// hasDecision reports whether there is a decision on any doubt that a former rule can raise about a workload.
func hasDecision(w model.Workload, runs []model.Run, decisions map[string]private.Decision) bool {
	isDecided := func(d doubt.Doubt) bool { return decisions[d.ID(w)] != private.Undecided }
	isSourceDecided := func(source model.Doubt) bool { return isDecided(doubt.OfSource(source)) }
	curveKinds := []doubt.Kind{doubt.Flat, doubt.Superlinear, doubt.Jump, doubt.OneSize, doubt.Unfinished}
	return slices.ContainsFunc(curveKinds, func(k doubt.Kind) bool { return isDecided(doubt.Doubt{Kind: k}) }) ||
		slices.ContainsFunc(runs, func(r model.Run) bool { return slices.ContainsFunc(r.Doubts, isSourceDecided) })
}

// MigrateApprovals gives each approval of release 0.7.0, which noted no runs, the present ones. It must follow [Service.MigrateHolds].
func (s *Service) MigrateApprovals(ctx context.Context, progress func(done, total int)) error {
	approvals, approvalsErr := s.private.Approvals(ctx)
	workloads, err := s.private.Workloads(ctx)
	if err := errors.Join(approvalsErr, err); err != nil {
		return err
	}
	if !slices.Contains(slices.Collect(maps.Values(approvals.Decisions())), private.Dismissed) {
		return nil
	}
	noted := approvals.WithRuns()
	for i, w := range workloads {
		if noted[approvedRunsID(w.Workload)] {
			continue
		}
		all, err := s.findingsIn(ctx, []private.WorkloadCount{w})
		if err != nil {
			return err
		}
		if err := s.approveRuns(ctx, all.where(finding.isDismissed)); err != nil {
			return err
		}
		progress(i+1, len(workloads))
	}
	return nil
}

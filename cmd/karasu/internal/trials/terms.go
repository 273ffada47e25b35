package trials

import (
	"context"
	"math"
	"slices"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Limits bound all trials of a search, including those of earlier commands.
type Limits struct {
	// Runs is the maximum number of trials that add a run, and Parallel the maximum that run at once.
	Runs, Parallel int
	// HasDefaultRuns is true if the user has stated no such maximum.
	HasDefaultRuns bool
	// MinRuns is the number of trials that are made even if the search advises to stop.
	MinRuns int
	// USD is the maximum cost of all trials. It has no effect without prices.
	USD float64
	// CoreHours takes its place without prices. 0 is no limit.
	CoreHours float64
	// HasDefaultCost is true if the user has stated neither. The limit then stops only a trial that seems to hang.
	HasDefaultCost bool
	// StopsAtCost is true if a trial is ended at that limit, although its launcher is not stoppable. Only one may run at a time.
	StopsAtCost bool
	// Repeats is the number of runs that each deciding size gets.
	Repeats int
}

// terms returns what the daemon needs to know for its decisions.
func (r *Runner) terms(ctx context.Context) *karasuv1.TrialTerms {
	launcher := r.Launcher
	r.fingerprint = launcher.Fingerprint() // a script may be edited during its search
	d := r.decide()
	count := func(n int) uint32 { return uint32(min(n, math.MaxInt32)) }
	terms := &karasuv1.TrialTerms{
		MaxRuns: count(r.Limits.Runs), MinRuns: count(d.minRuns), Parallel: count(r.Limits.Parallel), MaxCostUsd: r.Limits.USD,
		ExcludedMachineTypes: d.excluded, Unavailable: d.unavailable, Baseline: r.Baseline,
		ControlSize: d.control, Stoppable: launcher.Stoppable,
	}
	terms.ChangedCommand, terms.Outline = r.changedCommand(), launcher.Outline()
	terms.MaxRunsIsDefault, terms.MaxCostPerVersion = r.Limits.HasDefaultRuns, r.Limits.HasDefaultCost
	terms.MaxCoreHours, terms.Repeats = r.Limits.CoreHours, count(r.Limits.Repeats)
	terms.RepeatsForPublication = r.state.GetSettings().GetWorkload().GetInfrastructure() == catalog.Hosts && r.Limits.Runs >= share.DefaultMinimumRuns
	if r.Short != nil {
		terms.ShortSeconds = r.Short.Seconds
	}
	if launcher.Slurm {
		terms.MeasuresOwnSize = r.isStudy()
		terms.Script = &karasuv1.ScriptRequest{MachineType: launcher.Own.MachineType, ScaleOut: count(launcher.Own.ScaleOut), TimeLimitSeconds: launcher.TimeLimitSeconds()}
		launcher.RequestTerms(ctx, terms, r.state, r.billedSizes(), r.endings())
		r.addBill(ctx, terms)
	}
	return terms
}

// minRuns includes one trial after a size has not started. Only that trial can tell a quota from a wrong
// command, but earlier runs of the job may let the search conclude without it.
func (s *situation) minRuns() int {
	if s.neverStarted != nil {
		return max(s.Limits.MinRuns, 1)
	}
	return s.Limits.MinRuns
}

// unavailable returns the search's sizes on which no trial can be started.
func (s *situation) unavailable() []*karasuv1.Configuration {
	return slices.DeleteFunc(slices.Clone(s.review.GetListed()), func(c *karasuv1.Configuration) bool { return s.available(configuration(c)) })
}

// refresh sends the terms to the daemon, and applies its time limits to the running trials. The answer lists the
// search's sizes. If that shows further ones to be unavailable, the request is repeated.
func (r *Runner) refresh(ctx context.Context) error {
	for range search.MaxCandidates {
		request := &karasuv1.ReviewTrialsRequest{Job: r.job(), Terms: r.terms(ctx), Running: r.noteClaims()}
		res, err := r.Logbook.Director.ReviewTrials(ctx, connect.NewRequest(request))
		if err != nil {
			return err
		}
		r.review, r.state = res.Msg, res.Msg.GetState()
		r.noteReleased(r.review.GetReleased())
		if err := r.followCheck(ctx); err != nil {
			return err
		}
		if proto.Equal(request.GetTerms(), r.terms(ctx)) {
			break
		}
	}
	for _, t := range r.running {
		if seconds, isClaimed := r.review.GetStopAfterSeconds()[t.id()]; isClaimed {
			t.StopAfter(r.stopAfter(t, seconds))
		}
	}
	return nil
}

// noteRefusals explains the sizes that the user has listed, and that Slurm would never start.
func (r *Runner) noteRefusals() {
	settings := r.state.GetSettings()
	if settings.GetScaleOutsAssumed() || len(settings.GetScaleOuts())+len(settings.GetConfigurations()) == 0 {
		return
	}
	for _, c := range r.candidates() {
		if refusal := r.Launcher.Refusal(c); refusal != "" {
			r.Note("skipping %s, because %s", c, refusal)
		}
	}
}

// noteWholeMachines says how a study of ranks stays within one machine, if its sizes count whole ones.
func (r *Runner) noteWholeMachines() {
	launcher, machineTypes := r.Launcher, r.state.GetSettings().GetMachineTypes()
	if !r.isStudy() || launcher.Slurm || !launcher.CountsRanks() || len(machineTypes) != 1 {
		return
	}
	name := machineTypes[0]
	if cores := r.coresOf(model.Configuration{MachineType: name, ScaleOut: 1}); cores > 1 && !catalog.IsPart(name) {
		r.Note("a size counts whole machines with %.0f ranks each; if the command runs on only one, press Ctrl-C and use --machine-types %s --restart",
			cores, catalog.Part{Node: name, CPUs: 1}.MachineType())
	}
}

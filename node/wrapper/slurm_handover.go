package wrapper

import (
	"cmp"
	"context"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/node/advisor/versions"
	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/wire"
)

// Formats other than sbatch state a raised time limit only on standard error. If Slurm refuses that limit, karasu run
// submits the job on its own size. Without a search, --format sbatch goes by the limit of the job's runs, and only if
// it has had its present size in three runs over at least a day: a benchmark's limit says nothing about the production
// script.

const untimedWarning = "warning: a smaller size than the script's may exceed its --time; to have that adjusted, repeat karasu search run, which reuses its trials"

// limitForTuning returns the time limit of the size on which tuning begins, in seconds.
func (c *slurmCommand) limitForTuning(machineType string) float64 {
	r := c.resourcesOn(machineType)
	if r.Limit.Seconds == 0 {
		return c.own.TimeLimitSeconds()
	}
	return r.Limit.SecondsOn(r.Size(c.site.sizing.Timing.Result))
}

// timed returns the command with the time limit of a size. A trial has a known input, so it gets more only if it needs that.
func (c *slurmCommand) timed(command *slurm.Command, size *karasuv1.Configuration, isTrial bool) *slurm.Command {
	if c.extendedSeconds > 0 {
		return command.WithTimeLimit(c.extendedSeconds)
	}
	l := c.resourcesOn(size.GetMachineType()).Limit
	if isTrial && l.HasWholeTrials {
		return command
	}
	l.RaisesOnlyIfNeeded = l.RaisesOnlyIfNeeded || isTrial
	if seconds := l.SecondsOn(int(size.GetScaleOut())); seconds > l.Seconds {
		return command.WithTimeLimit(seconds)
	}
	return command
}

// TimeLimitOn returns the time limit with which a Slurm job is submitted on a size, or 0 if it states none.
func (l *Launcher) TimeLimitOn(size model.Configuration) float64 {
	c, onSlurm := l.command.(*slurmCommand)
	if !onSlurm {
		return 0
	}
	return c.timed(c.own, wire.FromConfiguration(size), true).TimeLimitSeconds()
}

// noteLimit explains what the time limit and the memory of a Slurm job have changed about a run, and warns of an edit.
func (j *Job) noteLimit(kind command, size *karasuv1.Configuration) {
	c, onSlurm := kind.(*slurmCommand)
	if onSlurm && (c.departsFromSearch() || c.hasOtherRanksThan(c.site.sizing)) {
		j.Note("warning: %s%s", rationale.Departed.Clause(), DepartedHint)
	}
	if !onSlurm || c.site.sizing.timingOn(size.GetMachineType()) == nil {
		return
	}
	t, r := c.site.sizing.Timing, c.resourcesOn(size.GetMachineType())
	if t.hasNotSeen(c.scriptDigest()) && int(size.GetScaleOut()) != r.OwnSize {
		j.Note("%s", EditedWarning)
	}
	for _, note := range r.describe(t.Result, int(size.GetScaleOut())) {
		j.Note("%s", note)
	}
}

// WithRuntimes returns the launcher with what a search's runtimes imply for the job's request. The caller saves its sizing.
func (l *Launcher) WithRuntimes(ctx context.Context, search *karasuv1.SearchState) (*Launcher, error) {
	c, onSlurm := l.command.(*slurmCommand)
	if !onSlurm || c.site.sizing == nil {
		return l, nil
	}
	site := l.job.Site
	site.sizing = c.timedSizing(ctx, search)
	site.sizing.Ranks = c.ranksIn(site.sizing)
	return l.At(site)
}

// AdoptRuntimes reads the limits that now apply to a Slurm job. It also derives a timing from short trials that have
// stored none, as those of 0.9.0 and earlier have not. It must follow [Job.AdoptSizing].
func (j *Job) AdoptRuntimes(ctx context.Context, daemon karasuv1connect.KarasuServiceClient) {
	c, onSlurm := j.parse().(*slurmCommand)
	if !onSlurm || c.site.sizing == nil {
		return
	}
	if !c.site.sizing.lacksTiming() {
		j.Site.sizing = c.withPresentAllowance(ctx)
		return
	}
	ctx, stop := j.limitWait(ctx, busyTimeout)
	defer stop()
	res, err := daemon.GetSearch(ctx, connect.NewRequest(&karasuv1.GetSearchRequest{Job: j.Request.GetJob(), Standing: true}))
	if err != nil {
		j.Note("%s", untimedWarning)
		return
	}
	j.Site.sizing = c.timedSizing(ctx, res.Msg.GetState())
}

// timedSizing returns the command's sizing, with a timing if the search has measured a curve.
func (c *slurmCommand) timedSizing(ctx context.Context, search *karasuv1.SearchState) *sizing {
	allowance, hidden := c.allowance(ctx)
	sized := *c.site.sizing
	curve := curveThrough(report.MeasuredPoints(search.GetScaling()))
	if !curve.IsValid() || sized.comparesGPUs() { // the curve is that of only one model
		return &sized
	}
	t := &timing{
		Curve: curve, IsWholeRun: !model.Workload{Dataset: search.GetSettings().GetWorkload().GetDataset()}.IsPerStep(),
		Result:   cmp.Or(int(search.GetScaling().GetChosenNodes()), int(search.GetIncumbent().GetConfiguration().GetScaleOut()), curve[len(curve)-1].Size),
		Searched: c.request(sized.MachineType), FitsTime: true, PeakMiB: search.GetRequest().GetPeakMib(),
		EarlierRequest: sized.largestRequest(), LatestScript: c.scriptDigest(),
	}
	isStudy := search.GetSettings().GetMinEfficiency() > 0
	for _, step := range search.GetSteps() {
		run := step.GetRun()
		isImported := isStudy && !run.GetTrial() && !job.IsProduction(run.GetOrigin())
		isExtrapolated := run.GetTiming() == karasuv1.Timing_TIMING_EXTRAPOLATED
		if isImported || isExtrapolated {
			t.FitsTime = false
		}
	}
	if earlier := sized.Timing; earlier != nil && earlier.Result == t.Result {
		t.FitsMemory = earlier.FitsMemory
	}
	t.FitsTime = t.FitsTime && !sized.hasShortTrials
	// Short trials of an edited script do not show how long its whole run is.
	check := search.GetCheck()
	hasMeasuredEdit := check.GetCommand() != "" && check.GetOutcome() == string(versions.Changed) && !sized.hasShortTrials
	if earlier := sized.Timing; earlier != nil && earlier.isEdited(t.Searched) && !hasMeasuredEdit { // the trials are still those of the earlier script
		t.Searched.Script = earlier.Searched.Script
	}
	switch earlier := sized.knownAllowance(); {
	case hidden == nil:
		t.Allowance = allowance
	case earlier.Billing.IsKnown:
		t.Allowance = earlier
	default:
		t.MaxSeconds = t.Searched.Seconds // no longer one is known to be allowed
	}
	sized.Timing = t
	return &sized
}

// allowance returns that of the sizing's own machine type. A process asks Slurm only once for it.
func (c *slurmCommand) allowance(ctx context.Context) (slurm.Allowance, error) {
	s := c.site.sizing
	if !s.asked.isCurrent() {
		if s.asked = c.askAllowance(ctx, c.own, cmp.Or(s.Partition, slurm.PartitionOf(s.Node))); s.asked.err == nil {
			s.present = new(s.asked.allowance.Or(s.knownAllowance()))
		}
	}
	return *cmp.Or(s.present, new(slurm.Allowance)), s.asked.err
}

// withPresentAllowance returns a copy of the command's sizing. It keeps the stored limits if Slurm does not answer.
func (c *slurmCommand) withPresentAllowance(ctx context.Context) *sizing {
	if c.site.sizing.Timing == nil {
		return new(*c.site.sizing)
	}
	allowance, err := c.allowance(ctx)
	sized := *c.site.sizing
	if err == nil {
		sized.Timing = new(*sized.Timing)
		sized.Timing.Allowance = allowance
	}
	return &sized
}

func curveThrough(points []*karasuv1.ScalingSize) (curve handover.Curve) {
	for _, p := range points {
		curve = append(curve, handover.Point{Size: int(p.GetNodes()), Seconds: p.GetRuntimeSeconds()})
	}
	return curve
}

// Searched returns what the launcher's sizes mean.
func (l *Launcher) Searched() Searched {
	s := Searched{sizing: l.job.Site.sizing}
	if c, onSlurm := l.command.(*slurmCommand); onSlurm && s.IsKnown() {
		s.present = new(c.request(s.sizing.MachineType))
	}
	return s
}

package wrapper

import (
	"cmp"
	"context"
	"fmt"
	"slices"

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

// Handover is what production gets of an answer for a Slurm job.
type Handover struct {
	Size *karasuv1.Configuration
	// Objection is why the job keeps its own size, or "".
	Objection string
	// IsBaseline is true if that size is the baseline of karasu run, and not the one in the job's script.
	IsBaseline bool
	// Notes say how the job's time limit and memory affect the answer.
	Notes []string

	kind rationale.Objection
}

func (h Handover) is(o rationale.Objection) bool {
	return h.kind == o
}

// WasLost reports whether the objection is a production run that was lost on the answer.
func (h Handover) WasLost() bool { return h.is(rationale.Lost) }

// IsUncompared reports whether the objection is a baseline that the search has not measured.
func (h Handover) IsUncompared() bool { return h.is(rationale.Uncompared) }

// IsInDoubt reports whether the objection is a doubt about the job's runs. The size is then nil if the job has none of its own.
func (h Handover) IsInDoubt() bool { return h.is(rationale.Doubtful) }

// IsResized reports whether the objection is an edit of the size in the job's script.
func (h Handover) IsResized() bool { return h.is(rationale.Resized) }

// HasDeparted reports whether the objection is an edit of the partition or the threads in the job's script.
func (h Handover) HasDeparted() bool { return h.is(rationale.Departed) }

// DepartedHint ends a warning of such an edit.
const DepartedHint = "; to measure the script as it is now, repeat karasu search run, with --restart after a change of partition"

// HandOver returns what production gets of an answer, which may be nil. It applies the daemon's decision in the search to the
// job's present script. search is nil if the job's has been deleted.
func (s Searched) HandOver(answer *karasuv1.Configuration, search *karasuv1.SearchState, doubts []*karasuv1.Doubt) Handover {
	if own := s.departure(answer); own != nil {
		return Handover{Size: own, Objection: rationale.Departed.Clause(), kind: rationale.Departed}
	}
	own := s.sizeOfScript(answer)
	decided := search.GetProduction()
	// Until the job runs, the daemon knows at most the size that its search last saw in the script.
	hasNotRun := len(s.tuning.GetHistory()) == 0
	followsSearch := rationale.Origin(decided.GetOrigin()).FollowsSearch()
	mayLackOwnSize := hasNotRun || decided.GetObjection() != ""
	needsScript := own != nil && followsSearch && mayLackOwnSize
	// Nor does it know of an edit before the job's next run.
	objection := rationale.ObjectionIn(decided)
	isResized, isKnown := s.isResized(answer)
	missesNewSize, missesReversal := isResized && objection == rationale.None, !isResized && objection == rationale.Resized
	missesEdit := isKnown && own != nil && (missesNewSize || missesReversal)
	if decided == nil || needsScript || missesEdit {
		decided = s.decide(answer, own, search, doubts)
	}
	if decided.GetOverrides() {
		return s.overridden(decided, own)
	}
	if decided == nil && isInDoubt(search, doubts, own) {
		return Handover{Objection: rationale.Doubtful.Clause(), kind: rationale.Doubtful}
	}
	if answer == nil {
		return Handover{}
	}
	r, result := s.resourcesOn(answer.GetMachineType()), int(answer.GetScaleOut())
	size := &karasuv1.Configuration{MachineType: answer.GetMachineType(), ScaleOut: uint32(r.Size(result))}
	notes := slices.Concat(r.describe(result, r.Size(result)), s.notesOfLoss(size))
	if size.GetScaleOut() < own.GetScaleOut() {
		notes = append(notes, s.caveatsOfShrinking(search, int(own.GetScaleOut()))...)
	}
	return Handover{Size: size, Notes: notes}
}

// sizeOfScript returns nil if the job has no script, or a placeholder, or another machine type than an answer.
func (s Searched) sizeOfScript(answer *karasuv1.Configuration) *karasuv1.Configuration {
	own, _ := s.OwnSize()
	isOtherType := answer != nil && answer.GetMachineType() != own.MachineType && !s.sizing.comparesGPUs()
	if own.MachineType == "" || isOtherType || s.sizing.HasPlaceholder {
		return nil
	}
	own.ScaleOut = max(own.ScaleOut, 1) // what Slurm gives a script that states none
	return wire.FromConfiguration(own)
}

// isInDoubt asks [rationale.InDoubt] about the size in the job's script, which may be nil. Without that, the daemon knows best.
func isInDoubt(search *karasuv1.SearchState, doubts []*karasuv1.Doubt, own *karasuv1.Configuration) bool {
	if own == nil && search != nil {
		return search.GetInDoubt()
	}
	move := rationale.Move{Own: own, Named: search.GetIncumbent().GetConfiguration(), Goal: rationale.GoalOfSearch(search.GetSettings())}
	if search == nil {
		move.Goal = rationale.Study
	}
	return rationale.InDoubt(doubts, move)
}

// decide stands in for a daemon that has made no decision, because it is older or knows neither a result nor the script's size.
func (s Searched) decide(answer, own *karasuv1.Configuration, search *karasuv1.SearchState, doubts []*karasuv1.Doubt) *karasuv1.ProductionSize {
	objection := handover.ObjectionTo(search, s.tuning.GetHistory(), isInDoubt(search, doubts, own), int(own.GetScaleOut()))
	if isResized, _ := s.isResized(answer); isResized && own != nil {
		objection = cmp.Or(objection, rationale.Resized)
	}
	f := handover.Facts{Own: own, Search: &handover.Search{Result: answer, Objection: objection}}
	fallback := s.tuning.GetBaseline()
	if own == nil && objection == rationale.Lost && answer.GetMachineType() == fallback.GetMachineType() {
		f.Present.Size = fallback
	}
	return handover.Decide(f).Message()
}

// overridden prefers the size in the present script, which may be nil, to the one that the daemon last saw there.
func (s Searched) overridden(decided *karasuv1.ProductionSize, own *karasuv1.Configuration) Handover {
	h := Handover{Size: report.ProductionConfiguration(decided), Objection: decided.GetObjection(), IsBaseline: true, kind: rationale.ObjectionIn(decided)}
	if own != nil && rationale.Origin(decided.GetOrigin()) == rationale.Own {
		h.Size, h.IsBaseline = own, false
	}
	if decided.GetAfterLostRun() {
		h.Notes = []string{s.describeLoss() + "; if its size was not the cause, use karasu tune resume"}
	}
	return h
}

// describeLoss returns a clause on the run with which the search's result has failed its probation.
func (s Searched) describeLoss() string {
	runs := s.tuning.GetHistory()
	for i, run := range slices.Backward(runs) {
		switch {
		case !run.GetFailedProbation():
		case i == len(runs)-1:
			return describeLatestLoss(run.GetConfiguration())
		default:
			return fmt.Sprintf("a production run on %s was lost", report.Configuration(run.GetConfiguration()))
		}
	}
	return "karasu tune status shows the lost run"
}

func describeLatestLoss(size *karasuv1.Configuration) string {
	return fmt.Sprintf("the job's latest production run, on %s, was lost", report.Configuration(size))
}

// notesOfLoss warns of a size that the job keeps although it has just failed there, which a study's curve does not show.
func (s Searched) notesOfLoss(size *karasuv1.Configuration) []string {
	if !handover.Production(s.tuning.GetHistory()).EndsWithLossOn(size) {
		return nil
	}
	return []string{describeLatestLoss(size) + "; if the job has changed since its search, repeat that with --restart"}
}

// caveatsOfShrinking says what is unknown about the job's own size and its script.
func (s Searched) caveatsOfShrinking(search *karasuv1.SearchState, ownSize int) (notes []string) {
	if s.sizing.lacksTiming() { // only the script could show its limit, and whether it is a chain
		notes = append(notes, untimedWarning)
	}
	if s.lacksScript {
		notes = append(notes, "warning: the job's script was not found, so the options are for the script as its search last saw it; after an edit, repeat karasu search run")
	}
	isStudy := search.GetSettings().GetMinEfficiency() > 0
	if isStudy && report.ScalingPointAt(search.GetScaling(), uint32(ownSize)).GetRuns() == 0 {
		note := fmt.Sprintf("the study has not measured the script's own size, %d, which may be faster than forecast", ownSize)
		if next := search.GetNext(); !next.GetStop() && !next.GetExhausted() {
			note += "; its limits did not allow that trial"
		}
		notes = append(notes, note)
	}
	return notes
}

// Searched returns what the launcher's sizes mean.
func (l *Launcher) Searched() Searched {
	s := Searched{sizing: l.job.Site.sizing}
	if c, onSlurm := l.command.(*slurmCommand); onSlurm && s.IsKnown() {
		s.present = new(c.request(s.sizing.MachineType))
	}
	return s
}

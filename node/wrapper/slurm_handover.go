package wrapper

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/handover"
	"github.com/karasu-project/karasu/node/internal/slurm"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/wire"
)

const untimedWarning = "warning: a smaller size than the script's may exceed its --time; to have that adjusted, repeat karasu search run, which reuses its trials"

// timing is what a job's short trials or imported runs imply for its time limit. It is a part of the [sizing], so that it
// also applies while the daemon is unreachable.
type timing struct {
	Curve      handover.Curve
	IsWholeRun bool
	// Result is the search's best size.
	Result int
	// DefaultSeconds and MaxSeconds are the partition's; 0 is none.
	DefaultSeconds, MaxSeconds float64
	// Searched is what the search's command asked for.
	Searched timeRequest
}

// timeRequest is what a command says about its time limit.
type timeRequest struct {
	Size    int
	Seconds float64
	// IsTyped is true for a limit on the command line, which is never raised.
	IsTyped, IsChain bool
}

func (c *slurmCommand) timeRequest(machineType string) timeRequest {
	return timeRequest{Size: c.layoutFor(machineType).Own, Seconds: c.own.TimeLimitSeconds(), IsTyped: c.own.StatesTimeLimit(), IsChain: c.own.IsChain()}
}

// timingOn returns nil unless there is one for a machine type. The sizing may be nil.
func (s *sizing) timingOn(machineType string) *timing {
	if s == nil || !strings.EqualFold(s.MachineType, machineType) {
		return nil
	}
	return s.Timing
}

// lacksTiming reports whether short trials on one machine type have stored no timing. The sizing may be nil.
func (s *sizing) lacksTiming() bool {
	if s == nil || s.MachineType == "" {
		return false
	}
	return s.hasShortTrials && s.Timing == nil
}

func (t *timing) limitOf(r timeRequest) handover.Limit {
	if t == nil || r.IsChain {
		return handover.Limit{}
	}
	l := handover.Limit{Seconds: cmp.Or(r.Seconds, t.DefaultSeconds), MaxSeconds: t.MaxSeconds, OwnSize: r.Size, Curve: t.Curve, IsWholeRun: t.IsWholeRun}
	if r.IsTyped {
		l.MaxSeconds = l.Seconds
	}
	return l
}

// limitOn goes by the command as it is now.
func (c *slurmCommand) limitOn(machineType string) handover.Limit {
	l := c.site.sizing.timingOn(machineType).limitOf(c.timeRequest(machineType))
	if c.keepsPartition { // its maximum is unknown
		l.MaxSeconds = l.Seconds
	}
	return l
}

// limitOn goes by the command of the search.
func (s Searched) limitOn(machineType string) handover.Limit {
	if t := s.sizing.timingOn(machineType); t != nil {
		return t.limitOf(t.Searched)
	}
	return handover.Limit{}
}

// limitForTuning returns the time limit of the size on which tuning begins, in seconds.
func (c *slurmCommand) limitForTuning(machineType string) float64 {
	l := c.limitOn(machineType)
	if l.Seconds == 0 {
		return c.own.TimeLimitSeconds()
	}
	return l.SecondsOn(l.Size(c.site.sizing.Timing.Result))
}

// timed returns the command with the time limit of a size.
func (c *slurmCommand) timed(command *slurm.Command, size *karasuv1.Configuration) *slurm.Command {
	l := c.limitOn(size.GetMachineType())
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
	return c.timed(c.own, wire.FromConfiguration(size)).TimeLimitSeconds()
}

// noteLimit explains what the time limit of a Slurm job has changed about a run.
func (j *Job) noteLimit(kind command, size *karasuv1.Configuration) {
	c, onSlurm := kind.(*slurmCommand)
	if !onSlurm || c.site.sizing.timingOn(size.GetMachineType()) == nil {
		return
	}
	for _, note := range describeLimit(c.limitOn(size.GetMachineType()), c.site.sizing.Timing.Result, int(size.GetScaleOut())) {
		j.Note("%s", note)
	}
}

func describeLimit(l handover.Limit, result, size int) (notes []string) {
	if l.Size(result) != result {
		note := fmt.Sprintf("the size %d is not used, because it may need more than the job's longest time limit, %s", result, report.Seconds(max(l.Seconds, l.MaxSeconds)))
		if !l.IsWholeRun {
			note += "; to judge that by the length of a real run, repeat karasu search run with --work, which needs no new trial"
		}
		notes = append(notes, note)
	}
	if seconds := l.SecondsOn(size); seconds > l.Seconds {
		notes = append(notes, fmt.Sprintf("the size %d is slower than the script's own, %d, so it needs --time=%s instead of %s",
			size, l.OwnSize, slurm.Minutes(seconds), report.Counted(int(l.Seconds/60), "minute")))
	}
	return notes
}

// WithRuntimes returns the launcher with what a search's runtimes imply for the job's time limit. The caller saves its sizing.
func (l *Launcher) WithRuntimes(ctx context.Context, search *karasuv1.SearchState) (*Launcher, error) {
	c, onSlurm := l.command.(*slurmCommand)
	if !onSlurm || c.site.sizing == nil {
		return l, nil
	}
	site := l.job.Site
	site.sizing = c.timedSizing(ctx, search)
	return l.At(site)
}

// AdoptRuntimes derives the time limit of a Slurm job from short trials that have stored no timing, as those of
// 0.9.0 and earlier have not. It must follow [Job.AdoptSizing].
func (j *Job) AdoptRuntimes(ctx context.Context, daemon karasuv1connect.KarasuServiceClient) {
	c, onSlurm := j.parse().(*slurmCommand)
	if !onSlurm || !c.site.sizing.lacksTiming() {
		return
	}
	ctx, stop := j.limitWait(ctx, busyTimeout)
	defer stop()
	res, err := daemon.GetSearch(ctx, connect.NewRequest(&karasuv1.GetSearchRequest{Job: j.Request.GetJob()}))
	if err != nil {
		j.Note("%s", untimedWarning)
		return
	}
	j.Site.sizing = c.timedSizing(ctx, res.Msg.GetState())
}

// timedSizing returns the command's sizing, with a timing if the search has measured a curve.
func (c *slurmCommand) timedSizing(ctx context.Context, search *karasuv1.SearchState) *sizing {
	sized := *c.site.sizing
	curve := curveThrough(report.MeasuredPoints(search.GetScaling()))
	if !curve.IsValid() {
		return &sized
	}
	t := &timing{
		Curve: curve, IsWholeRun: !model.Workload{Dataset: search.GetSettings().GetWorkload().GetDataset()}.IsPerStep(),
		Result: cmp.Or(int(search.GetScaling().GetChosenNodes()), curve[len(curve)-1].Size), Searched: c.timeRequest(sized.MachineType),
	}
	var hidden error
	partition := cmp.Or(sized.Partition, slurm.PartitionOfKind(sized.Node.Name))
	if t.DefaultSeconds, t.MaxSeconds, hidden = c.client().TimeLimits(ctx, partition); hidden != nil {
		t.MaxSeconds = t.Searched.Seconds // no longer one is known to be allowed
	}
	sized.Timing = t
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
	// Objection is why the job keeps the size in its script, or "".
	Objection string
	// Notes say how the job's time limit affects the answer.
	Notes []string
}

// HandOver returns what karasu run would make of an answer, which may be nil. search is nil if the job's has been deleted.
func (s Searched) HandOver(answer *karasuv1.Configuration, search *karasuv1.SearchState, doubts []*karasuv1.Doubt) Handover {
	own, _ := s.OwnSize()
	if isOtherType := answer != nil && answer.GetMachineType() != own.MachineType; isOtherType || own.MachineType == "" {
		return Handover{Size: answer}
	}
	sized := func(n int) *karasuv1.Configuration {
		return &karasuv1.Configuration{MachineType: own.MachineType, ScaleOut: uint32(n)}
	}
	inDoubt := slices.ContainsFunc(doubts, func(d *karasuv1.Doubt) bool { return !d.GetConcernsOnlyPeers() })
	own.ScaleOut = max(own.ScaleOut, 1) // what Slurm gives a script that states none
	if objection := handover.ObjectionTo(search, inDoubt, own.ScaleOut); objection != handover.None && !s.sizing.HasPlaceholder {
		return Handover{Size: sized(own.ScaleOut), Objection: string(objection)}
	}
	if answer == nil {
		return Handover{}
	}
	l, result := s.limitOn(own.MachineType), int(answer.GetScaleOut())
	size := l.Size(result)
	notes := describeLimit(l, result, size)
	if s.sizing.lacksTiming() && size < own.ScaleOut { // only the script could show its limit, and whether it is a chain
		notes = append(notes, untimedWarning)
	}
	return Handover{Size: sized(size), Notes: notes}
}

// Searched returns what the launcher's sizes mean.
func (l *Launcher) Searched() Searched { return Searched{l.job.Site.sizing} }

// Comparison sets a study's result against the size in its script.
type Comparison struct {
	Configuration string `json:"configuration"`
	// Measured is false if the runtime on the script's size is a forecast.
	Measured bool `json:"measured"`
	// TimeRatio is the result's runtime over that of the script's size.
	TimeRatio float64 `json:"time_ratio"`
	// Unit is "core-hours" or "gpu-hours".
	Unit     string  `json:"unit"`
	Cost     float64 `json:"cost"`
	BestCost float64 `json:"best_cost"`
}

// CompareWithOwnSize returns nil unless a Slurm job states another size than its study has chosen.
func (l *Launcher) CompareWithOwnSize(study *karasuv1.Scaling) *Comparison {
	c, onSlurm := l.command.(*slurmCommand)
	own, isKnown := l.Searched().OwnSize()
	if !onSlurm || !isKnown {
		return nil
	}
	curve, best := curveThrough(study.GetPoints()), report.ChosenPoint(study)
	hasCurve := curve.IsValid() && len(report.MeasuredPoints(study)) > 1
	differs := best != nil && int(best.GetNodes()) != own.ScaleOut
	if !hasCurve || !differs {
		return nil
	}
	out := &Comparison{
		Configuration: own.String(), Measured: report.ScalingPointAt(study, uint32(own.ScaleOut)).GetRuns() > 0,
		TimeRatio: best.GetRuntimeSeconds() / curve.SecondsOn(own.ScaleOut), Unit: "core-hours", BestCost: best.GetCoreHours(),
	}
	sizeRatio := float64(best.GetNodes()) / float64(own.ScaleOut)
	if _, _, _, gpus := c.own.Stated(); gpus > 0 {
		out.Unit, out.BestCost = "gpu-hours", float64(gpus)*sizeRatio*best.GetRuntimeSeconds()/3600
	}
	out.Cost = out.BestCost / sizeRatio / out.TimeRatio
	return out
}

// String returns a sentence.
func (c *Comparison) String() string {
	own, unit := c.Configuration, "core hours"
	if !c.Measured {
		own += " (forecast)"
	}
	if c.Unit == "gpu-hours" {
		unit = "GPU hours"
	}
	return fmt.Sprintf("Against the script's own size, %s, the best one takes %.2f times as long, and uses %s instead of %s %s.",
		own, c.TimeRatio, report.CoreHours(c.BestCost), report.CoreHours(c.Cost), unit)
}

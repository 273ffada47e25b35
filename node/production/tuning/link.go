package tuning

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/harm"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/wire"
)

const memoryNote = "an executor ran out of memory"

// lostNode matches the reasons that cluster managers give for an executor whose node went away.
var lostNode = lazyregexp.New(`(?i)decommission|preempt|spot instance|\*lost\* node|worker lost|node shutdown|deleted by a user`)

// sparkContext is an imported run with its log, which may be empty.
type sparkContext struct {
	model.Run
	log *model.Execution
}

// contexts returns the last attempt of each application among stored runs, the longest first.
func (l *ledger) contexts(ctx context.Context, ids []string) (out []sparkContext, err error) {
	for _, r := range slices.Backward(l.runs) {
		if len(ids) == 0 || !slices.Contains(ids, r.ID()) {
			continue
		}
		x, err := l.execution(ctx, r.ID())
		if err != nil {
			return nil, err
		}
		if x.Attempt == "" || !slices.ContainsFunc(out, func(c sparkContext) bool { return c.log.ApplicationID == x.ApplicationID }) {
			out = append(out, sparkContext{r, x})
		}
	}
	slices.SortStableFunc(out, func(a, b sparkContext) int { return cmp.Compare(b.RuntimeSeconds, a.RuntimeSeconds) })
	return out, nil
}

// link takes an entry's measurements from its imported runs: the given ones and those it has.
func (l *ledger) link(ctx context.Context, e *karasuv1.TunedRun, ids ...string) error {
	if e.GetImported() {
		ids = slices.Concat(ids, e.GetOtherStoredRunIds(), []string{e.GetStoredRunId()})
	}
	all, err := l.contexts(ctx, ids)
	if err != nil || len(all) == 0 {
		return err
	}
	if !e.GetImported() {
		l.removeReport(e)
	}
	if e.ResultFromLog = e.GetResultFromLog() || unresolved(e); e.GetResultFromLog() {
		e.Result, e.Note, e.Incomplete = succeeded, "", false
	}
	wall, seconds, input := wallSeconds(e), 0.0, 0.0
	e.StoredRunId, e.OtherStoredRunIds = all[0].ID(), nil
	for i, c := range all {
		if seconds, input = seconds+c.RuntimeSeconds, input+c.Workload.InputBytes; i > 0 {
			e.OtherStoredRunIds = append(e.OtherStoredRunIds, c.ID())
		}
		if e.GetResultFromLog() { // the deadline counts from submission
			if wall = max(wall, c.Start.Add(c.Runtime()).Sub(jobs.Start(e)).Seconds()); c.Outcome != model.OK {
				e.Result = failed
			}
		}
		if c.Timing == model.TimingRestarted { // it reused a checkpoint
			e.Timing = karasuv1.Timing_TIMING_RESTARTED
		}
		diagnose(e, c.log)
	}
	if e.InputFromLog = e.GetInputFromLog() || e.GetInputBytes() == 0; e.GetInputFromLog() {
		e.InputBytes = input
	}
	if e.GetVerdict() == string(harm.Good) && e.GetImported() && seconds != e.GetRuntimeSeconds() {
		e.Verdict = string(harm.Pending) // it is judged again
	}
	e.Imported, e.RuntimeSeconds = true, cmp.Or(seconds, wall)
	if e.GetTiming() != karasuv1.Timing_TIMING_RESTARTED { // a log has its own clock, but covers only one attempt
		e.Timing = karasuv1.Timing_TIMING_UNSPECIFIED
	}
	e.OverheadSeconds = max(wall-e.GetRuntimeSeconds(), 0)
	return l.confirmSize(ctx, e, all)
}

// diagnose looks in a run's log for the cause of a failure or a miss.
func diagnose(e *karasuv1.TunedRun, x *model.Execution) {
	switch {
	case x.OOM.Total() > 0:
		e.OutOfMemory, e.Note = true, memoryNote
	case x.Cluster.DynamicAllocation && x.Tasks.Failed == 0: // it decommissions idle executors too
	case slices.ContainsFunc(x.Executors, func(x model.Executor) bool { return lostNode.MatchString(x.Reason) }):
		e.LostNode, e.Note = true, "a node was lost"
	}
}

// confirmSize compares the size that an entry was given with what its longest context had.
func (l *ledger) confirmSize(ctx context.Context, e *karasuv1.TunedRun, all []sparkContext) error {
	r, x := all[0], all[0].log
	observed, held := r.Configuration, r.HeldShare*float64(r.Configuration.ScaleOut)
	if shape, ok := x.Cluster.Shape(); ok && x.Cluster.MaxExecutors > 0 && x.Properties[naming.PropertyRun] != "" {
		// spark-submit sets executors, even if a naming rule stores the run in machines.
		observed = model.Configuration{MachineType: shape.MachineType(), ScaleOut: min(x.Cluster.MaxExecutors, model.MaxScaleOut)}
		if held = 0; x.Cluster.DynamicAllocation && e.GetRuntimeSeconds() > 0 {
			for _, c := range all {
				held += c.log.Cluster.CoreSeconds / float64(shape.Cores) / e.GetRuntimeSeconds()
			}
		}
		if e.GetOnBaseline() && r.HeldShare > 0 && r.Configuration.MachineType == observed.MachineType {
			var err error
			if observed, err = l.observed(ctx, &r.Run); err != nil {
				return err
			}
		}
		l.adoptExecutors(e, observed, x)
	}
	asked := jobs.Configuration(e.GetConfiguration())
	if asked.MachineType != observed.MachineType {
		if r.HeldShare > 0 && e.GetSizeIsCeiling() { // one executor per worker
			e.MeanScaleOut = min(held, float64(asked.ScaleOut))
		}
		return nil
	}
	e.MeanScaleOut, e.SizeUnconfirmed = held, e.GetSizeUnconfirmed() && observed != asked
	switch {
	case !e.GetOnBaseline() && observed.ScaleOut > asked.ScaleOut && observed.ScaleOut >= int(l.status.GetBaseline().GetScaleOut()) && !e.GetLostNode():
		e.PauseCause = fmt.Sprintf("the job ignored the size %d and used %d", asked.ScaleOut, observed.ScaleOut)
		e.Note = e.GetPauseCause() + ", so tuning was paused"
		l.assign(e, wire.FromConfiguration(observed), e.GetState())
		l.status.Paused = true
	case held == 0 && observed != asked && !e.GetLostNode(): // the cluster granted another number, which is what is billed
		e.MeanScaleOut = float64(observed.ScaleOut)
	}
	return nil
}

// adoptExecutors corrects what the wrapper derived from the command line with what the log shows.
func (l *ledger) adoptExecutors(e *karasuv1.TunedRun, observed model.Configuration, x *model.Execution) {
	c := wire.FromConfiguration(observed)
	if len(e.GetMemory()) > 0 { // these executors are not the user's
		if c.ScaleOut = e.GetConfiguration().GetScaleOut(); c.GetMachineType() == l.status.GetBaseline().GetMachineType() {
			l.assign(e, c, e.GetState())
			l.state.Settings.TuneMemory, e.Note = new(false), "the program sets its own executor memory, which is therefore not tuned"
		}
		e.Configuration = c
		return
	}
	own := e.GetConfiguration() == nil || e.GetOnBaseline() && !l.measured(e) && (x.Cluster.DynamicAllocation || !cluster.InExecutors(jobs.Configuration(l.state.GetSettings().GetBaseline())))
	if !own {
		c.ScaleOut = e.GetConfiguration().GetScaleOut()
	}
	if e.Configuration = c; e.GetGeneration() != l.state.GetGeneration() || e.GetResult() != succeeded {
		return
	}
	corrected := proto.CloneOf(c)
	if !own && l.status.GetBaseline() != nil {
		corrected.ScaleOut = l.status.GetBaseline().GetScaleOut()
	}
	l.correctBaseline(corrected)
}

package checkpoint

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stage"
	optimizer "github.com/karasu-project/karasu/optimizer/checkpoint"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// sessionVerdict replaces the advice for an application that [model.Execution.IsSession].
const sessionVerdict = "this is a server or an interactive session, which is not retried and runs other queries each time; checkpoints apply only to batch jobs"

// Advise says which stage outputs of a past or coming run to persist. Errors wrap
// [model.ErrInvalid], [private.ErrNoExecution], [ErrNoStages] or [ErrNoPredictor].
func (a *Advisor) Advise(ctx context.Context, req *karasuv1.AdviseCheckpointRequest) (*karasuv1.AdviseCheckpointResponse, error) {
	begin := time.Now()
	ix, err := a.executions(ctx)
	if err != nil {
		return nil, err
	}
	g, err := newGoal(req.GetGoal(), ix.exposure)
	if err != nil {
		return nil, err
	}
	e, job, basis, err := a.target(ctx, ix, g, req.GetTarget())
	if err != nil {
		return nil, err
	}
	record, err := a.failureRecord(ctx, ix.entries, e)
	if err != nil {
		return nil, err
	}
	if g, err = g.on(job.execution).given(record, job); err != nil {
		return nil, err
	}
	if job.price, err = a.priceOf(ctx, e); err != nil {
		return nil, err
	}
	out, err := g.advice(job, e.called())
	if err != nil {
		return nil, err
	}
	out.App, out.Origin, out.Job = e.application, e.origin, e.called()
	out.Basis = basis
	if fromOtherJobs(basis) {
		out.Worthwhile, out.Verdict = false, "no earlier run of this job was measured, and other jobs do not predict its sizes well enough; omit --predicted"
	}
	out.Milliseconds = float64(time.Since(begin).Microseconds()) / 1e3
	return out, nil
}

// advice describes the best plan for a job of some name. A session gets none.
func (g *goal) advice(job *jobGraph, name string) (*karasuv1.AdviseCheckpointResponse, error) {
	if job.execution.IsSession() {
		return &karasuv1.AdviseCheckpointResponse{
			Goal: g.message, Failures: g.failure.message(), JobSeconds: job.graph.Seconds(), OutputBytes: job.shuffleBytes(),
			ByteSeconds: job.graph.ByteSeconds(len(g.message.GetHotspots()) > 0), Stages: job.describe(nil), Verdict: sessionVerdict,
		}, nil
	}
	plan, err := g.bestPlan(job)
	if err != nil {
		return nil, err
	}
	return describe(g, plan, name)
}

// fromOtherJobs reports a prediction without an earlier run of the job, which is too rough to change its code for.
func fromOtherJobs(basis *karasuv1.CheckpointBasis) bool {
	return basis.GetSource() == fromOwn || basis.GetSource() == fromPeers
}

// target is the graph that is asked about.
func (a *Advisor) target(ctx context.Context, ix *index, g *goal, t *karasuv1.CheckpointTarget) (*entry, *jobGraph, *karasuv1.CheckpointBasis, error) {
	if (t.GetApp() == "") == (t.GetJob() == "") {
		return nil, nil, nil, badInput("target", "must be an application or a job, and not both")
	}
	if !(t.GetDataSize() >= 0 && t.GetDataSize() <= model.MaxInputBytes) {
		return nil, nil, nil, badInput("data size", "must be between 0 and 1 EiB: %g", t.GetDataSize())
	}
	if t.GetJob() != "" {
		if t.GetPredicted() {
			return nil, nil, nil, badInput("target", "is a job, whose next run is always predicted")
		}
		return a.next(ctx, ix, g, t)
	}
	e, err := ix.application(t.GetApp())
	if err != nil {
		return nil, nil, nil, err
	}
	x, err := a.load(ctx, e)
	if err != nil {
		return nil, nil, nil, err
	}
	if t.GetPredicted() {
		job, basis, err := a.predict(ctx, ix, g, e, x, t.GetDataSize(), e.start)
		return e, job, basis, err
	}
	if t.GetDataSize() > 0 {
		return nil, nil, nil, badInput("data size", "applies only to predictions; use --job or --predicted")
	}
	return g.past(e, x)
}

// past is the target for a run as it was measured.
func (g *goal) past(e *entry, x *model.Execution) (*entry, *jobGraph, *karasuv1.CheckpointBasis, error) {
	job, err := g.measured(x)
	if err != nil {
		return nil, nil, nil, err
	}
	basis := &karasuv1.CheckpointBasis{Source: fromMeasurement, Summary: "its measured stages", Assumptions: job.assumptions}
	if x.Outcome != model.OK {
		basis.Summary = "the stages that it completed"
	}
	return e, job, basis, nil
}

// next is the predicted next run of a job: it has the stages of the latest completed one
// that holds stages. If none completed, it is the longest recent run, as it was measured.
func (a *Advisor) next(ctx context.Context, ix *index, g *goal, t *karasuv1.CheckpointTarget) (*entry, *jobGraph, *karasuv1.CheckpointBasis, error) {
	runs, err := ix.runs(t.GetJob())
	if err != nil {
		return nil, nil, nil, err
	}
	var like, retry *entry
	var shape, retryShape *model.Execution
	for i := len(runs) - 1; i >= 0 && (like == nil || like.outcome != model.OK); i-- {
		if like != nil && runs[i].outcome != model.OK && (runs[i].seconds <= like.seconds || i < len(runs)-recentFailures) {
			continue
		}
		x, err := a.load(ctx, runs[i])
		if errors.Is(err, private.ErrNoRun) {
			continue // deleted since it was listed
		}
		if err != nil {
			return nil, nil, nil, err
		}
		if stage.Resumed(x) {
			retry, retryShape = cmp.Or(retry, runs[i]), cmp.Or(retryShape, x)
		} else if x.Graph != nil && len(x.Graph.Stages) > 0 {
			like, shape = runs[i], x
		}
	}
	// A retry that reused a checkpoint lacks stages, so it predicts nothing. Without a whole run, it shows the job's present code.
	hasWholeRun := like != nil && like.outcome == model.OK
	if retry != nil && !hasWholeRun {
		return g.past(retry, retryShape)
	}
	if like == nil {
		return nil, nil, nil, fmt.Errorf("%w: none of %s of job %q has stage data", ErrNoStages, english.Plural(len(runs), "stored run", ""), model.Clip(t.GetJob()))
	}
	if hasWholeRun {
		job, basis, err := a.predict(ctx, ix, g, like, shape, t.GetDataSize(), always())
		return like, job, basis, err
	}
	_, job, basis, err := g.past(like, shape)
	if err == nil && t.GetDataSize() > 0 {
		basis.Summary += "; --input is ignored because no run completed"
	}
	return like, job, basis, err
}

// predict makes the predicted graph of a run like x. dataSize 0 is that of x.
func (a *Advisor) predict(ctx context.Context, ix *index, g *goal, e *entry, x *model.Execution, dataSize float64, before time.Time) (*jobGraph, *karasuv1.CheckpointBasis, error) {
	job, err := jobOf(x)
	if err != nil {
		return nil, nil, err
	}
	var note string
	switch {
	case dataSize > 0 && job.DataSize == 0:
		note = "--input is ignored because the job's logs have no input size"
	case dataSize > 0:
		job.DataSize = dataSize
	}
	p, err := a.predictorFor(ctx, ix, e, before)
	if err != nil {
		return nil, nil, err
	}
	f, basis, err := p.predict(job, nil)
	if err != nil {
		return nil, nil, err
	}
	out, err := g.predicted(x, f)
	if err != nil {
		return nil, nil, err
	}
	if x.InputBytes > 0 {
		out.inputGrowth = job.DataSize / x.InputBytes
	}
	if note != "" {
		basis.Assumptions = append(basis.Assumptions, note)
	}
	basis.Assumptions = append(basis.Assumptions, fmt.Sprintf("predicted sizes are %.0fth percentiles", 100*optimizer.SizeQuantile))
	basis.Assumptions = append(basis.Assumptions, out.assumptions...)
	return out, basis, nil
}

// jobOf is [stage.FromExecution] with the error of this package.
func jobOf(x *model.Execution) (stage.Job, error) {
	job, err := stage.FromExecution(x)
	if errors.Is(err, stage.ErrInput) {
		return job, fmt.Errorf("%w: the record of %s has no stage data", ErrNoStages, x.Origin)
	}
	return job, err
}

// describe answers with a plan.
func describe(g *goal, plan judgedPlan, name string) (_ *karasuv1.AdviseCheckpointResponse, err error) {
	job, s, w := plan.job, plan.solution, plan.worth
	job.price.apply(w)
	hotspots := len(g.message.GetHotspots()) > 0
	out := &karasuv1.AdviseCheckpointResponse{
		Goal: g.message, Failures: g.failure.message(), JobSeconds: job.graph.Seconds(), OutputBytes: job.shuffleBytes(),
		ByteSeconds: job.graph.ByteSeconds(hotspots), Worth: w, Marginal: s.marginal, Exact: s.exact, Gap: s.gap, Method: s.method,
		Stages: job.describe(s.cuts),
	}
	for _, c := range s.cuts {
		out.Cuts = append(out.Cuts, fromCut(job.twins.restored(c)))
	}
	if len(s.cuts) == 0 {
		out.Verdict = whyNoCut(g, job)
		out.Notes = []string{out.GetVerdict()}
		out.Verdict += g.releaseAdvice(w, job) + job.libraryAdvice(g) + job.upgradeAdvice()
		return out, nil
	}
	out.Notes = notes(g, job, s)
	if repeated := job.repeatedSeconds(s.cuts); repeated > 0 {
		out.Notes = append(out.Notes, fmt.Sprintf("the write time includes %s to repeat stages that several checkpoints share", duration(repeated)))
	}
	out.Worthwhile, out.Verdict = g.verdict(w, job, s.cuts)
	out.Verdict += plan.fewerCutsAdvice() + g.releaseAdvice(w, job) + job.libraryAdvice(g) + job.upgradeAdvice()
	out.Code, err = job.code(g, name, s.cuts, out.GetStages())
	return out, err
}

// describe lists the stages with the cuts that they are before.
func (j *jobGraph) describe(cuts []optimizer.Cut) []*karasuv1.CheckpointStage {
	first, persist := make(map[int]int), make(map[int]bool)
	for k, c := range cuts {
		for _, id := range c.Before {
			if first[id] == 0 {
				first[id] = k + 1
			}
		}
		for _, id := range c.Persist {
			persist[id] = true
		}
	}
	out := make([]*karasuv1.CheckpointStage, 0, len(j.ids))
	for _, id := range j.ids {
		s, o := j.stages[id], j.separate[id]
		m := &karasuv1.CheckpointStage{
			Id: uint32(id), Name: s.Name, Operators: s.Operators, Parents: numbers(s.Parents), Bytes: o.Bytes,
			StartSeconds: o.Start, EndSeconds: o.End, Cut: uint32(first[j.twins.first(id)]), Persist: persist[id], Hotspot: o.Hotspot,
		}
		if p, ok := j.forecast[id]; ok && !j.fillsFrame(id) {
			m.BytesLow, m.BytesHigh = intervalOf(p)
		}
		if persist[j.twins.first(id)] {
			m.Kind = kindOf(j.execution.Framework, s)
			m.Columns, _ = j.columns(s)
		}
		out = append(out, m)
	}
	return out
}

// whyNoCut explains an answer without cuts.
func whyNoCut(g *goal, job *jobGraph) string {
	switch {
	case job.applied.any():
		return job.applied.String() + ", and no other one helps"
	case job.graph.Len() == 1:
		return "the job has only one stage"
	case job.graph.Bytes() == 0:
		return "no stage writes shuffle data, so there is nothing to persist"
	}
	budget := humanize.Bytes(uint64(min(g.budget(job.graph), model.MaxInputBytes)))
	if job.libraryShare() > 0 {
		return "no checkpoint in the job's own code helps within the write budget of " + budget
	}
	return "no checkpoint helps within the write budget of " + budget
}

// notes are the caveats of an answer with cuts.
func notes(g *goal, job *jobGraph, s *solution) (out []string) {
	language, note := g.language(job.execution)
	if note != "" {
		out = append(out, note)
	}
	if language != "" && g.message.GetDirectory() == "" {
		out = append(out, "the code writes to the cluster's default file system; on Kubernetes, or if retries get a new cluster, pass --checkpoint-dir with a bucket")
	}
	if s.omitsCuts {
		out = append(out, omittedCutsNote)
	}
	if job.applied.any() {
		out = append(out, "the estimates do not count what the existing checkpoints save")
	}
	for _, id := range job.persistedFrames(s.cuts) {
		if job.frames[id].sharesStage {
			out = append(out, fmt.Sprintf("stage %d also shuffles or writes the cached rows; a retry repeats that part, so it saves less than stated", id))
		}
	}
	persistsShuffle := slices.ContainsFunc(job.changes(g, s.cuts), func(c change) bool { return c.action == actionPersist && !job.fillsFrame(c.stage.ID) })
	if job.execution.Outcome != model.OK && language != "" && persistsShuffle {
		out = append(out, "this run did not finish, so its log lacks any later queries; keep the columns that they need too")
	}
	out = append(out, cmp.Or(job.price.basis, "the price of this job's cluster is unknown, so no cost is stated"))
	written := make(map[int]bool)
	twice := 0
	for _, c := range s.cuts {
		for _, id := range c.Persist {
			if written[id] {
				twice++
			}
			written[id] = true
		}
	}
	if twice > 0 {
		out = append(out, "the write size counts "+english.Plural(twice, "output", "")+" again for a later cut, but the code writes each only once")
	}
	return out
}

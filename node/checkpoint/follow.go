package checkpoint

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stage"
	optimizer "github.com/karasu-project/karasu/optimizer/checkpoint"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// Follow decides for an application that runs: it solves again with the true sizes of the
// stages that have finished and predictions of the others, and says to commit once the
// best cut holds only finished stages. What was committed to is the caller's to remember.
// A restart cut that is not worth it is not persisted, so it does not belong among the committed ones.
// Errors are those of [Advisor.Advise].
func (a *Advisor) Follow(ctx context.Context, req *karasuv1.FollowCheckpointRequest) (*karasuv1.FollowCheckpointResponse, error) {
	if req.GetExecution() == nil {
		return nil, badInput("execution", "is missing")
	}
	if !(req.GetDataSize() >= 0 && req.GetDataSize() <= model.MaxInputBytes) {
		return nil, badInput("data size", "must be between 0 and 1 EiB: %g", req.GetDataSize())
	}
	x, err := wire.ToExecution(req.GetExecution())
	if err != nil {
		return nil, err
	}
	if err := x.Validate(); err != nil {
		return nil, err
	}
	if s := req.GetExpectedSeconds(); !(s >= 0 && s <= model.MaxRuntime.Seconds()) {
		return nil, badInput("expected time", "must be between 0 and %s: %g s", model.MaxRuntime, s)
	}
	ix, err := a.executions(ctx)
	if err != nil {
		return nil, err
	}
	g, err := newGoal(req.GetGoal(), ix.exposure)
	if err != nil {
		return nil, err
	}
	if x.IsSession() {
		return &karasuv1.FollowCheckpointResponse{Verdict: sessionVerdict}, nil
	}
	running, err := a.running(ctx, ix, &x)
	if err != nil {
		return nil, err
	}
	if running.failures, err = a.failuresBefore(ctx, ix, g, running.entry, x.Start); err != nil {
		return nil, err
	}
	if req.GetDataSize() > 0 {
		running.job.DataSize = req.GetDataSize()
	}
	if running.like == nil {
		running.failures.failed = nil // their stages cannot be placed among those that are still unknown
		running.length = ix.length(&x, running.now(), req.GetExpectedSeconds())
		running.notes = append(running.notes, running.length.note)
	} else if req.GetExpectedSeconds() > 0 {
		running.notes = append(running.notes, "--expect is ignored because the job has earlier runs")
	}
	return running.decide(g.on(&x), req.GetCommitted())
}

// running is an application that runs, with the stages that are still expected.
type running struct {
	entry     *entry
	failures  *failureRecord
	execution *model.Execution
	stages    []model.Stage
	job       stage.Job
	finished  map[int]bool // of those that the log tells
	predictor *predictor
	// like is the latest earlier run; nil where there is none, and length says what is taken
	// of the time that the application will run.
	like   *model.Execution
	length *length
	notes  []string
}

// now is the last end of a finished stage, in seconds.
func (r *running) now() float64 {
	at := 0.0
	for _, s := range r.stages {
		if r.finished[s.ID] {
			at = max(at, s.EndSeconds)
		}
	}
	return at
}

// known is the last end of the stages that are known, in seconds.
func (r *running) known(g *optimizer.Graph) float64 {
	at := 0.0
	for _, s := range g.Stages() {
		if _, ok := r.finished[s.ID]; ok {
			at = max(at, s.End)
		}
	}
	return at
}

// running joins what a log tells so far with the stages that the latest run of the same
// job had beyond that.
func (a *Advisor) running(ctx context.Context, ix *index, x *model.Execution) (*running, error) {
	seen, err := stagesOf(x)
	if err != nil {
		return nil, err
	}
	e := &entry{framework: x.Framework, series: series(x), name: x.Name}
	if a.JobOf != nil {
		e.job = a.JobOf(*x)
	}
	if e.job != "" && !slices.ContainsFunc(ix.entries, func(o entry) bool { return o.sameJob(e) }) {
		e.job = "" // perhaps its earlier runs were stored before the rule was
	}
	r := &running{entry: e, execution: x, stages: seen, finished: make(map[int]bool)}
	for _, s := range seen {
		r.finished[s.ID] = s.Outcome == model.OK
	}
	if r.predictor, err = a.predictorFor(ctx, ix, e, x.Start); err != nil {
		return nil, err
	}
	if r.like, err = a.latest(ctx, ix, e, x); err != nil {
		return nil, err
	}
	if r.like != nil {
		r.expect(r.like)
	}
	// Only its shape counts, and the finished stages.
	x.Graph = &model.StageGraph{Stages: r.stages}
	if r.job, err = jobOf(x); err != nil {
		return nil, err
	}
	if r.like != nil {
		r.job.DataSize = r.like.InputBytes * r.growth(r.like)
	}
	return r, nil
}

// latest is the last completed run of the job that ended before an execution began; nil
// where there is none with stages.
func (a *Advisor) latest(ctx context.Context, ix *index, e *entry, x *model.Execution) (*model.Execution, error) {
	for i := len(ix.entries) - 1; i >= 0; i-- {
		o := &ix.entries[i]
		if o.outcome != model.OK || !o.sameJob(e) || o.end().After(x.Start) {
			continue
		}
		like, err := a.load(ctx, o)
		if errors.Is(err, private.ErrNoRun) {
			continue // deleted since it was listed
		}
		if err != nil {
			return nil, err
		}
		if like.Graph != nil && len(like.Graph.Stages) > 0 {
			return like, nil
		}
	}
	return nil, nil
}

// template names a stage by its call site, or else its operators, and the so-manyth of
// those it is.
type template struct {
	site   string
	number int
}

func templates(stages []model.Stage) []template {
	count := make(map[string]int)
	out := make([]template, len(stages))
	for i, s := range stages {
		site := s.Name
		if site == "" {
			site = fmt.Sprint(s.Operators)
		}
		out[i] = template{site, count[site]}
		count[site]++
	}
	return out
}

// expect adds the stages of an earlier run that have not been submitted. They keep their
// numbers, which they will mostly get again; where the log has given one to another stage,
// they get one above all.
func (r *running) expect(like *model.Execution) {
	known := make(map[template]int, len(r.stages)) // numbers of stages
	given := make(map[int]bool, len(r.stages))
	above := 0
	for i, t := range templates(r.stages) {
		known[t] = r.stages[i].ID
		given[r.stages[i].ID] = true
		above = max(above, r.stages[i].ID+1)
	}
	earlier := like.Graph.Collapse().Stages
	for _, s := range earlier {
		above = max(above, s.ID+1)
	}
	number := make(map[int]int, len(earlier)) // from the earlier run's to this one's
	names := templates(earlier)
	var missing []model.Stage
	for i, s := range earlier {
		if id, ok := known[names[i]]; ok {
			number[s.ID] = id
			continue
		}
		if number[s.ID] = s.ID; given[s.ID] {
			number[s.ID] = above
			above++
		}
		missing = append(missing, s)
	}
	for _, s := range missing {
		s.ID, s.Outcome = number[s.ID], 0
		parents := make([]int, 0, len(s.Parents))
		for _, p := range s.Parents {
			parents = append(parents, number[p])
		}
		slices.Sort(parents)
		s.Parents = slices.Compact(parents)
		r.stages = append(r.stages, s)
	}
	if len(missing) > 0 {
		r.notes = append(r.notes, english.Plural(len(missing), "stage", "")+" of the latest run of the job that the log does not show yet")
	}
}

// growth is how much more the finished stages read from storage than the same stages of an
// earlier run: what has been read so far says nothing of the whole. 1 before any has.
func (r *running) growth(like *model.Execution) float64 {
	earlier := like.Graph.Collapse().Stages
	read := make(map[template]float64, len(earlier))
	for i, t := range templates(earlier) {
		read[t] = earlier[i].InputBytes
	}
	var now, then float64
	for i, t := range templates(r.stages) {
		if s := r.stages[i]; r.finished[s.ID] && s.InputBytes > 0 && read[t] > 0 {
			now, then = now+s.InputBytes, then+read[t]
		}
	}
	if then == 0 {
		return 1
	}
	return now / then
}

// decide answers with what is best as of now.
func (r *running) decide(g *goal, committed []*karasuv1.CheckpointCut) (*karasuv1.FollowCheckpointResponse, error) {
	done := func(id int) bool { return r.finished[id] }
	awaited := awaitedOutputs(r.stages)
	r.job.Graph.Stages = withReader(r.stages, awaited)
	f, basis, err := r.predictor.predict(r.job, done)
	if err != nil {
		return nil, err
	}
	marks, notes, err := g.marks(r.execution, r.stages)
	if err != nil {
		return nil, err
	}
	l := &live{
		goal: g, execution: r.execution, failures: r.failures, stages: r.stages, twins: twinsOf(r.stages), marks: marks, done: done,
		awaited: awaited, until: r.length.seconds(),
	}
	if l.committed, err = r.cuts(g, committed, l.twins); err != nil {
		return nil, err
	}
	s, err := l.decide(f)
	if err != nil {
		return nil, err
	}
	g, job := s.goal, s.job
	out := &karasuv1.FollowCheckpointResponse{
		Basis: basis, Stages: uint32(len(r.stages)), JobSeconds: job.graph.Seconds(), Failures: g.failure.message(),
		NowSeconds: r.now(), Notes: slices.Concat(r.notes, notes, r.restartNotes(s)),
	}
	for id := range maps.Keys(r.finished) {
		if r.finished[id] {
			out.Finished++
		}
	}
	if s.cut == nil {
		return out, nil
	}
	out.Planned, out.Missing, out.Commit = fromCut(l.twins.restored(*s.cut)), numbers(s.missing), s.commit()
	if out.GetCommit() {
		further := l.cutsLeft()
		if l.until > 0 {
			if further, err = l.cutsToSpread(s, r.now()); err != nil {
				return nil, err
			}
		}
		out.Waits = r.length.waits(r.now(), r.known(job.graph), l.committed, further)
		out.Commit = out.GetWaits() == ""
	}
	v := newEvaluator(g, job.graph)
	if out.Worth, err = v.worth([]optimizer.Cut{v.cut(s.cut.Before)}); err != nil {
		return nil, err
	}
	durable := make(map[int]bool)
	for _, c := range l.committed {
		for _, id := range c.Persist {
			durable[id] = true
		}
	}
	for _, m := range job.describe([]optimizer.Cut{*s.cut}) {
		if m.GetPersist() && !durable[int(m.GetId())] {
			out.Persist = append(out.Persist, m)
		}
	}
	fresh := *s.cut
	fresh.Persist = slices.DeleteFunc(slices.Clone(fresh.Persist), func(id int) bool { return durable[id] })
	code, err := job.code(g, r.entry.called(), []optimizer.Cut{fresh}, out.GetPersist())
	if out.GetCommit() {
		out.Code = code
		out.Worthwhile, out.Verdict = l.verdict(s, out.GetWorth(), fresh)
	}
	return out, err
}

// restartNotes say why a plan for restarts has fewer cuts than are allowed, and where it can differ from advice.
func (r *running) restartNotes(s *step) (notes []string) {
	if s.goal.message.GetObjective() != Restart {
		return nil
	}
	if p := s.plan.solution; p != nil && p.omitsCuts {
		notes = append(notes, omittedCutsNote)
	}
	if slices.ContainsFunc(r.stages, func(s model.Stage) bool { return s.Cache == model.DataCache }) {
		notes = append(notes, "cached DataFrames are not considered while the job runs; checkpoint advise may choose one instead")
	}
	return notes
}

// cuts are those that were committed to, as they were answered before. The error wraps
// [model.ErrInvalid].
func (r *running) cuts(g *goal, committed []*karasuv1.CheckpointCut, t twins) ([]optimizer.Cut, error) {
	if len(committed) > int(g.message.GetCuts()) {
		return nil, badInput("committed", "has more cuts than the goal allows: %d of %d", len(committed), g.message.GetCuts())
	}
	var out []optimizer.Cut
	for _, m := range committed {
		c := optimizer.Cut{Seconds: m.GetSeconds(), DurableBytes: m.GetDurableBytes(), RestartSeconds: m.GetRestartSeconds()}
		if !(c.DurableBytes >= 0 && c.DurableBytes <= model.MaxInputBytes) || !(c.RestartSeconds >= 0) || !(c.Seconds >= 0) {
			return nil, badInput("committed", "has negative or NaN values")
		}
		if math.IsInf(c.Seconds, 1) || math.IsInf(c.RestartSeconds, 1) {
			return nil, badInput("committed", "has an infinite time")
		}
		for _, id := range m.GetBefore() {
			if !r.finished[int(id)] {
				return nil, badInput("committed", "contains stage %d, which has not finished", id)
			}
			c.Before = append(c.Before, int(id))
		}
		for _, id := range m.GetPersist() {
			c.Persist = append(c.Persist, int(id))
		}
		c.Before, c.Persist = t.firsts(c.Before), t.firsts(c.Persist)
		out = append(out, c)
	}
	return out, nil
}

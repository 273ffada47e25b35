package checkpoint

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stage"
	optimizer "github.com/karasu-project/karasu/optimizer/checkpoint"
)

// live is a job that runs: its stages, those that have finished as they were, and what it
// was decided to persist.
type live struct {
	goal      *goal
	execution *model.Execution
	failures  *failureRecord
	stages    []model.Stage
	twins     twins
	marks     optimizer.Marks
	done      func(id int) bool
	// awaited are the stages whose output has a reader that is not known yet.
	awaited []int
	// committed are the cuts so far, the earliest first; free those that were passed over
	// since nothing has to be persisted for them.
	committed, free []optimizer.Cut
	// until is when the job is taken to end at the earliest, in seconds; 0 is with the last
	// of its stages.
	until float64
}

// step is what is best as of now.
type step struct {
	// goal has the job's own failure rate.
	goal *goal
	// job has the stages as predicted, and the graph as seen from now.
	job *jobGraph
	// plan holds all cuts that are to follow the committed ones; it is zero if no more are allowed.
	plan judgedPlan
	// cut is the next one of the plan, which may be rejected; nil where there is none.
	cut *optimizer.Cut
	// missing are the stages before it that have not finished; without any, it is time to
	// commit.
	missing []int
}

// commit says that the best cut holds only finished stages.
func (s *step) commit() bool { return s.cut != nil && len(s.missing) == 0 }

// decide solves again with what is known now, which is up to the last end of a finished
// stage: their true sizes, the forecast of the others, and what of the budget and the cuts
// is left. Free cuts whose stages have finished are passed over.
func (l *live) decide(f *stage.Forecast) (*step, error) {
	stages := l.predicted(f)
	graph, err := l.now(stages)
	if err != nil {
		return nil, err
	}
	out := &step{}
	if out.job, err = newJobGraph(stages, l.stages, l.execution); err != nil {
		return nil, err
	}
	out.job.graph = graph
	if out.goal, err = l.goal.given(l.failures, out.job); err != nil {
		return nil, err
	}
	g, free := out.goal, l.nothing(graph)
	if l.cutsLeft() <= 0 {
		return out, nil
	}
	v := &solver{goal: g, graph: graph, problem: l.problem(graph)}
	out.plan, err = g.choose(l.cutsLeft(), func(a attempt) (judgedPlan, error) {
		s, err := v.paid(a, a.limit, free)
		if err != nil {
			return judgedPlan{}, err
		}
		s.cuts = slices.DeleteFunc(s.cuts, func(c optimizer.Cut) bool { return !l.adds(c, l.committed) })
		return g.judge(out.job, s, l.committed)
	})
	if err != nil {
		return nil, err
	}
	rejected := g.rejects(out.plan)
	if rejected && len(l.committed) > 0 {
		// The best plan ends with the committed cuts.
		out.plan.solution.omitsCuts = len(out.plan.solution.cuts) > 0
		return out, nil
	}
	for _, c := range slices.SortedStableFunc(slices.Values(out.plan.solution.cuts), func(a, b optimizer.Cut) int { return cmp.Compare(a.Seconds, b.Seconds) }) {
		if !l.adds(c, l.free) {
			continue
		}
		missing := slices.DeleteFunc(slices.Sorted(slices.Values(c.Before)), l.done)
		if len(missing) > 0 || !free(c) {
			out.cut, out.missing = &c, missing
			break
		}
		if !rejected {
			l.free = append(l.free, c)
		}
	}
	return out, nil
}

func (l *live) cutsLeft() int { return int(l.goal.message.GetCuts()) - len(l.committed) }

// problem is what remains of the goal after the committed cuts.
func (l *live) problem(graph *optimizer.Graph) optimizer.Problem {
	p := l.goal.problem(graph)
	if len(l.committed) == 0 {
		return p
	}
	p.Unlimited, p.Budget = false, l.goal.budget(graph)
	for _, c := range l.committed {
		p.Budget = max(0, p.Budget-c.DurableBytes)
		p.SecuredSeconds = max(p.SecuredSeconds, c.RestartSeconds)
	}
	p.HotspotsOnly = true // what is freed already is marked as none, see predicted
	return p
}

// cutsToSpread is the number of cuts to spread evenly over the rest of the expected runtime. The stages
// to come are unknown, so each cut is assumed to write as much as the next one, and to save all work before it.
func (l *live) cutsToSpread(s *step, now float64) (int, error) {
	last, budget := lastSeconds(l.committed), l.problem(s.job.graph).Budget
	if len(l.committed) == 0 {
		budget = l.goal.budget(s.job.graph)
	}
	plan, err := s.goal.choose(l.cutsLeft(), func(a attempt) (judgedPlan, error) {
		spread := &solution{}
		for i := 1; i <= a.limit && float64(i)*s.cut.DurableBytes <= budget; i++ {
			at := max(now, last+(l.until-last)*float64(i)/float64(a.limit+1))
			spread.cuts = append(spread.cuts, optimizer.Cut{Seconds: at, RestartSeconds: at, DurableBytes: s.cut.DurableBytes})
		}
		return s.goal.judge(s.job, spread, l.committed)
	})
	return plan.limit, err
}

// lastSeconds is the time of the last cut, or 0 without any.
func lastSeconds(cuts []optimizer.Cut) (last float64) {
	for _, c := range cuts {
		last = max(last, c.Seconds)
	}
	return last
}

// nothing says of cuts whether nothing has to be persisted for them, beside what is.
func (l *live) nothing(graph *optimizer.Graph) func(optimizer.Cut) bool {
	needless := make(map[int]bool)
	for _, s := range graph.Stages() {
		needless[s.ID] = s.Bytes == 0 // it is computed again
	}
	for _, c := range l.committed {
		for _, id := range c.Persist {
			needless[id] = true
		}
	}
	return func(c optimizer.Cut) bool {
		return !slices.ContainsFunc(c.Persist, func(id int) bool { return !needless[id] })
	}
}

// adds says whether a cut is worth something beside earlier ones: against failures where it
// goes on later, for storage where it holds more.
func (l *live) adds(c optimizer.Cut, earlier []optimizer.Cut) bool {
	for _, k := range earlier {
		if l.goal.message.GetObjective() == Restart && c.RestartSeconds <= k.RestartSeconds {
			return false
		}
		if len(c.Before) <= len(k.Before) {
			return false
		}
	}
	return true
}

// predicted returns the stages with the sizes and times of a forecast.
func (l *live) predicted(f *stage.Forecast) []optimizer.Stage {
	by := make(map[int]stage.Prediction, len(f.Stages))
	for _, p := range f.Stages {
		by[p.ID] = p
	}
	freed := make(map[int]bool)
	for _, c := range l.committed {
		for _, id := range c.Before {
			freed[id] = freed[id] || !slices.Contains(c.Persist, id)
		}
	}
	list := optimizerStages(l.stages, by, l.marks)
	if len(l.committed) > 0 {
		for i := range list {
			s := &list[i]
			s.Hotspot = (s.Hotspot || l.marks.Hotspot == nil) && !freed[l.twins.first(s.ID)]
		}
	}
	return list
}

// now is the graph as of now. A placeholder reads the awaited outputs when the job ends, so
// that a cut must persist them and cannot count them as freed.
func (l *live) now(stages []optimizer.Stage) (*optimizer.Graph, error) {
	list := l.twins.merged(slices.Clone(stages))
	if l.until > 0 {
		list = append(list, l.rest(list))
	}
	graph, err := l.fromNow(list)
	if err != nil || len(l.awaited) == 0 {
		return graph, err
	}
	end := graph.Seconds()
	reader := optimizer.Stage{ID: unusedID(l.stages) + 1, Parents: l.twins.firsts(l.awaited), Start: end, End: end}
	return l.fromNow(append(list, reader))
}

// fromNow moves the finished stages to now, and the others behind them.
func (l *live) fromNow(list []optimizer.Stage) (*optimizer.Graph, error) {
	planner, err := optimizer.NewPlanner(list, optimizer.Problem{Unlimited: true}, optimizer.Options{})
	if err != nil {
		return nil, err
	}
	for _, s := range list {
		if l.done(s.ID) {
			if err := planner.Finish(s.ID, s.Bytes, s.Start, s.End); err != nil {
				return nil, err
			}
		}
	}
	return planner.Graph()
}

// rest stands for the stages that nothing tells of: from now until the job is taken to end,
// without a size.
func (l *live) rest(list []optimizer.Stage) optimizer.Stage {
	out := optimizer.Stage{ID: unusedID(l.stages), End: l.until}
	for _, s := range list {
		if l.done(s.ID) {
			out.Start = max(out.Start, s.End)
		}
	}
	out.End = max(out.End, out.Start)
	return out
}

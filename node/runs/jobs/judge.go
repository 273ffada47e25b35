package jobs

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// Judge gives stored runs the verdicts of the sizing engine, for readers that do not assess the job themselves.
// It judges each workload by its own runs and its stored goal. It is safe for concurrent use.
type Judge struct {
	Loader  *Loader
	Catalog *catalog.Catalog
	Labels  sizing.Labels
}

// judgement has the verdicts of a workload's ignored runs by their IDs.
type judgement struct {
	// basis names all that the verdicts depend on.
	basis string
	// runs is the number of runs that were judged.
	runs    int
	ignored map[string]history.Verdict
}

// Counted returns those of some runs that count. It judges them among themselves, so they should be all or the
// latest of each of their workloads.
func (j Judge) Counted(ctx context.Context, runs []model.Run) ([]model.Run, error) {
	byWorkload, ignored := map[[5]string][]model.Run{}, map[string]history.Verdict{}
	for _, r := range runs {
		names := [5]string{r.Workload.Infrastructure, r.Workload.Framework, r.Workload.Algorithm, r.Workload.Job, r.Workload.Dataset}
		byWorkload[names] = append(byWorkload[names], r)
	}
	for _, ofWorkload := range byWorkload {
		if last, _ := j.remembered(ofWorkload[0].Workload); last != nil && last.runs == len(ofWorkload) {
			maps.Copy(ignored, last.ignored)
		} else if err := j.judge(ctx, ofWorkload, ignored); err != nil {
			return nil, err
		}
	}
	return without(runs, ignored), nil
}

// CountedUnder returns those runs of one workload that would count if labels were read in another way.
func (j Judge) CountedUnder(ctx context.Context, labels sizing.Labels, runs []model.Run) ([]model.Run, error) {
	if len(runs) == 0 {
		return nil, nil
	}
	j.Labels = labels
	ignored := map[string]history.Verdict{}
	err := j.judge(ctx, slices.Clone(runs), ignored)
	return without(runs, ignored), err
}

func without(runs []model.Run, ignored map[string]history.Verdict) []model.Run {
	return slices.DeleteFunc(slices.Clone(runs), func(r model.Run) bool { return len(ignored) > 0 && ignored[r.ID()] != history.Counts })
}

// Stored returns all runs of a workload, and those of them that count. Until the workload changes, no method judges them again.
func (j Judge) Stored(ctx context.Context, w model.Workload) (all, counted []model.Run, err error) {
	all, judged, err := j.read(ctx, w)
	if err != nil {
		return nil, nil, err
	}
	return all, without(all, judged.ignored), nil
}

// Verdicts returns one for each of some stored runs, among all runs of its workload.
func (j Judge) Verdicts(ctx context.Context, runs []model.Run) ([]history.Verdict, error) {
	verdicts, byWorkload := make([]history.Verdict, len(runs)), map[string]*judgement{}
	for i := range runs {
		id := runs[i].Workload.Identity()
		if byWorkload[id] == nil {
			judged, err := j.current(ctx, runs[i].Workload)
			if err != nil {
				return nil, err
			}
			byWorkload[id] = judged
		}
		verdicts[i] = byWorkload[id].ignored[runs[i].ID()]
	}
	return verdicts, nil
}

// remembered returns the latest judgement of a workload if that has not changed since, and otherwise nil. It also returns
// the basis of one that is made now, which is "" if the store cannot show a change.
func (j Judge) remembered(w model.Workload) (_ *judgement, basis string) {
	db, hasRevisions := j.Loader.from.(*private.DB)
	if !hasRevisions {
		return nil, ""
	}
	basis = fmt.Sprint(db.Revision(w), j.Catalog.Version())
	if last, found := j.Loader.judgements.Load(w.Identity()); found && last.(*judgement).basis == basis {
		return last.(*judgement), basis
	}
	return nil, basis
}

// current judges a workload, unless the store shows that it has not changed since the last time.
func (j Judge) current(ctx context.Context, w model.Workload) (*judgement, error) {
	if last, _ := j.remembered(w); last != nil {
		return last, nil
	}
	_, judged, err := j.read(ctx, w)
	return judged, err
}

// read returns the runs of a workload with their judgement.
func (j Judge) read(ctx context.Context, w model.Workload) ([]model.Run, *judgement, error) {
	_, basis := j.remembered(w) // first, so that a change during the reading outdates the result
	runs, err := j.Loader.from.Runs(ctx, private.Filter{Job: w.Job, Workload: &w})
	if err != nil {
		return nil, nil, err
	}
	if last, basisNow := j.remembered(w); last != nil && basisNow == basis && last.runs == len(runs) {
		return runs, last, nil
	}
	judged := &judgement{basis: basis, runs: len(runs), ignored: map[string]history.Verdict{}}
	if len(runs) > 0 {
		if err := j.judge(ctx, slices.Clone(runs), judged.ignored); err != nil {
			return nil, nil, err
		}
	}
	j.Loader.judgements.Store(w.Identity(), judged)
	return runs, judged, nil
}

// judge adds the verdicts of one workload's ignored runs by their IDs. It may overwrite runs.
func (j Judge) judge(ctx context.Context, runs []model.Run, ignored map[string]history.Verdict) error {
	w := runs[0].Workload
	search, err := j.Loader.Search(ctx, w)
	if err != nil {
		return err
	}
	exclude := func(verdict history.Verdict, applies func(model.Run) bool) {
		runs = slices.DeleteFunc(runs, func(r model.Run) bool {
			isExcluded := applies(r)
			if isExcluded {
				ignored[r.ID()] = verdict
			}
			return isExcluded
		})
	}
	whole, err := j.Loader.withState(ctx, runs)
	if err != nil {
		return err
	}
	standing := whole.standing()
	for _, verdict := range []history.Verdict{history.EarlierVersion, history.Replaced, history.Unchecked, history.SweepTask, history.Stray} {
		exclude(verdict, func(r model.Run) bool { return standing(&r) == verdict })
	}
	if check := search.GetCheck(); check.GetAwaited() != nil {
		exclude(history.Unchecked, func(r model.Run) bool { return r.Trial && wire.FromTime(r.Start) >= check.GetSinceUnixMillis() })
	}
	exclude(history.OtherWork, history.OtherWorkOf(runs, search.GetSettings().GetMinEfficiency() > 0, j.Labels.FrameworkOf(w.Topic()).Style))
	h, err := j.Loader.History(ctx, runs)
	if err != nil {
		return err
	}
	wanted := facts.Goal{Goal: goal.Resolve(goal.Goal{}, h.Goal).Goal}
	judged := sizing.Judge(sizing.Request{History: h, Goal: wanted, Machines: Machines(j.Catalog, w.Infrastructure), Labels: j.Labels})
	for i := range runs {
		if judged[i].Ignored() {
			ignored[runs[i].ID()] = judged[i].Verdict
		}
	}
	return nil
}

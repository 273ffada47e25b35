package importer

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
)

// A naming rule can join the names of a dump into one job. Its runs are then tasks of a sweep: they count for no
// size and are never published. The rules are the operator's, so they leave the jobs of a site's users alone.

// sweepOf returns the job that the rules give a name, or "".
func sweepOf(rules *naming.Rules, name string) string {
	if job := rules.SweepOf(name); users.Of(name) == users.Operator && users.Of(job) == users.Operator {
		return job
	}
	return ""
}

// JoinSweeps gives the rows of a dump the jobs that the rules name, and returns those by the names in the dump. A name that
// is already a stored job stays one until [Importer.ApplyRules] moves it, so that no run is stored twice.
func (im *Importer) JoinSweeps(ctx context.Context, in *private.Import) (joined map[string]string, _ error) {
	rules, joined, isDecided := im.rules.Load(), map[string]string{}, map[string]bool{}
	var failure error
	jobOf := func(name string) string {
		if name = model.NormalizeName(name); !isDecided[name] {
			isDecided[name] = true
			if job := sweepOf(rules, name); job != "" {
				stored, err := im.private.SelectWorkloads(ctx, private.Filter{Job: name})
				if failure = errors.Join(failure, err); len(stored) == 0 {
					joined[name] = presentName(im.private, job)
				}
			}
		}
		return joined[name]
	}
	for i := range in.Runs {
		if r := &in.Runs[i]; r.Allocation.FromDump && !r.Allocation.IsOfSweep() && jobOf(r.Workload.Job) != "" {
			r.Allocation.TaskName, r.Workload.Job = model.NormalizeName(r.Workload.Job), jobOf(r.Workload.Job)
		}
	}
	for i := range in.Interrupted {
		in.Interrupted[i].Job = cmp.Or(jobOf(in.Interrupted[i].Job), in.Interrupted[i].Job)
	}
	return joined, failure
}

// moveTasks gives the stored runs of dumps the jobs that the rules name now, and counts those that have moved.
func (im *Importer) moveTasks(ctx context.Context, rules *naming.Rules) (moved int, _ error) {
	jobs, err := im.private.Jobs(ctx)
	if err != nil {
		return 0, err
	}
	var replacements []private.Replacement
	for _, j := range jobs {
		if !im.private.JobRecord(j.Name).GetAllocated() || users.Of(j.Name) != users.Operator || im.hasOwnState(ctx, j.Name) {
			continue
		}
		runs, err := im.private.Runs(ctx, private.Filter{Job: j.Name})
		if err != nil {
			return 0, err
		}
		for _, r := range runs {
			if next := im.underRules(rules, r); r.Allocation.FromDump && next.Workload.Job != r.Workload.Job {
				replacements = append(replacements, private.Replacement{IDs: []string{r.ID()}, Runs: []model.Run{next}})
			}
		}
	}
	for batch := range slices.Chunk(replacements, private.MaxBatch/2) {
		if _, err := im.private.ReplaceRuns(ctx, batch); err != nil {
			return moved, err
		}
		moved += len(batch)
	}
	return moved, nil
}

// hasOwnState reports whether a job has a search or a tuning, which need its runs.
func (im *Importer) hasOwnState(ctx context.Context, job string) bool {
	_, ofSearch := im.private.GetSearch(ctx, job)
	_, ofTuning := im.private.GetTuning(ctx, job)
	return !errors.Is(ofSearch, private.ErrNotFound) || !errors.Is(ofTuning, private.ErrNotFound)
}

// underRules returns a run of a dump in the job that the rules give it. A task that no rule matches any more returns to
// its own name. It counts there, so it waits for approval.
func (im *Importer) underRules(rules *naming.Rules, r model.Run) model.Run {
	name := cmp.Or(r.Allocation.TaskName, r.Workload.Job)
	r.Allocation.RunID = ""
	switch job := sweepOf(rules, name); {
	case job != "":
		r.Workload.Job, r.Allocation.TaskName = presentName(im.private, job), name
	case r.Allocation.IsOfSweep() && users.Of(name) == users.Operator:
		r.Workload.Job, r.Allocation.TaskName = name, ""
		r.Doubts = r.Doubts.With(model.Doubt{Reason: model.DoubtAdoptedLabels})
	}
	return r
}

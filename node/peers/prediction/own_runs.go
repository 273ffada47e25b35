package prediction

import (
	"context"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	predict "github.com/karasu-project/karasu/model/runtime"
)

// keptPrograms bounds the programs whose runs stay in memory, each in at most a megabyte or two.
const keptPrograms = 64

// ownRuns are the runs of a scope, prepared for its models. They are read-only.
type ownRuns struct {
	// revision is that of [Sources.Revision] before they were read.
	revision uint64
	grouped  *predict.Grouped
	// workloads numbers the identities of the workloads from 1. The workload of each grouped run is in
	// workloadOf, and that of each run on a machine of the other kind in apart.
	workloads         map[string]int
	workloadOf, apart []int
	// jobs has the job of each workload, by its number.
	jobs map[int]string
}

// histories groups the organisation's runs of a scope by context; apart is how many were on machines of the other kind.
// Each job's prior omits that job's own runs, but the runs that are read are the same for all jobs of a program,
// so they are kept until their revision changes.
func (a *Models) histories(ctx context.Context, of Scope, revision uint64) (all []predict.History, skipped predict.Skipped, apart int, err error) {
	isPrior, program := of.IsPrior(), of
	program.Without, program.WithoutJobs = "", ""
	runs, isKept := a.own.programs.Get(program)
	if !isPrior || !isKept || runs.revision != revision {
		read, err := a.Runs(ctx, of)
		if err != nil {
			return nil, skipped, 0, err
		}
		runs = a.prepare(read, of)
		runs.revision = revision
	}
	limit := math.MaxInt
	if isPrior {
		a.own.programs.Add(program, runs)
		limit = MaxPriorContexts
	}
	all, skipped, apart = runs.histories(of, limit)
	return all, skipped, apart, nil
}

// groupRuns returns the histories of those of some runs that a scope includes.
func (a *Models) groupRuns(runs []model.Run, of Scope) []predict.History {
	all, _, _ := a.prepare(runs, of).histories(of, math.MaxInt)
	return all
}

// prepare groups the runs on a scope's kind of machine.
func (a *Models) prepare(runs []model.Run, of Scope) *ownRuns {
	// Many runs share a few machine types and workloads, which are slow to look up and to identify.
	type machine struct {
		resources model.Resources
		isKnown   bool
	}
	machines, numbers := map[[2]string]machine{}, map[[5]string]int{}
	lookup := func(infrastructure, name string) (model.Resources, bool) {
		m, isCached := machines[[2]string{infrastructure, name}]
		if !isCached {
			m.resources, _, m.isKnown = a.Lookup(infrastructure, name)
			machines[[2]string{infrastructure, name}] = m
		}
		return m.resources, m.isKnown
	}
	out, kept := &ownRuns{workloads: map[string]int{}, jobs: map[int]string{}}, make([]model.Run, 0, len(runs))
	for i := range runs {
		w := &runs[i].Workload
		names := [5]string{w.Infrastructure, w.Framework, w.Algorithm, w.Job, w.Dataset}
		if numbers[names] == 0 {
			numbers[names] = len(numbers) + 1
			out.workloads[w.Identity()], out.jobs[numbers[names]] = numbers[names], w.Job
		}
		if m, isKnown := lookup(w.Infrastructure, runs[i].Configuration.MachineType); isKnown && m.Accelerated != of.Accelerated {
			out.apart = append(out.apart, numbers[names])
			continue
		}
		kept, out.workloadOf = append(kept, runs[i]), append(out.workloadOf, numbers[names])
	}
	out.grouped = predict.Group(kept, lookup)
	return out
}

// histories returns at most a number of contexts, without the workloads that a scope omits.
func (r *ownRuns) histories(of Scope, contexts int) (all []predict.History, skipped predict.Skipped, apart int) {
	omitted := map[int]bool{r.workloads[of.Without]: true}
	if of.WithoutJobs != "" {
		for workload, job := range r.jobs {
			omitted[workload] = omitted[workload] || of.WithoutJobs.Has(job)
		}
	}
	isOmitted := func(workload int) bool { return omitted[workload] }
	all, skipped = r.grouped.Histories(func(run int) bool { return !isOmitted(r.workloadOf[run]) }, contexts)
	others := slices.DeleteFunc(slices.Clone(r.apart), isOmitted)
	return all, skipped, len(others)
}

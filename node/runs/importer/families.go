package importer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
)

// families keeps what [naming.Assign] needs of the stored runs, by [naming.Family]. The store is
// the only durable state: a family is read from it on first use.
type families struct {
	// mu is held from deciding jobs until their runs are stored.
	mu     sync.Mutex
	byName map[string]family
	// executions is the store's count after the last import. Another count means deletions.
	executions int
	// imports outlasts byName, because the store does not know which names are provisional.
	imports openImports
	// jobs holds, by origin, the job of each run whose log alone would name it otherwise.
	jobs sync.Map
}

// family holds members by origin.
type family map[string]*member

type member struct {
	*naming.Sighting
	// plain is the job that [naming.Rules.Run] returns.
	framework, plain string
	// placed is the job that the run is stored in.
	placed string
}

// sight returns nil unless an execution is named automatically. job is empty if it is in none of the jobs.
func (im *Importer) sight(s private.StoredExecution, job string, jobs []private.Job) *member {
	if _, err := strconv.Atoi(s.Execution.Attempt); err == nil && !s.Execution.Finished() {
		s.Execution.Outcome = model.Failed // what it is if a later attempt turns up
	}
	run, err := im.rules.Load().Run(s.Execution, naming.Hints(s.Hints), im.checkMachine)
	if err != nil || !run.AutoNamed {
		return nil
	}
	name, job := run.Workload.Job, nameInLogs(im.private, job)
	if e := s.Execution; e.Program != "" {
		// Earlier releases missed some programs. The jobs that they named continue.
		e.Program = ""
		if former := im.rules.Load().JobOf(e); former != name && (naming.SharedName(job) == former || job == "" && among(jobs, former) && !among(jobs, name)) {
			name = former
		}
	}
	m := &member{Sighting: naming.Sight(&s.Execution, name), framework: run.Workload.Framework, plain: run.Workload.Job, placed: job}
	m.Stored, m.Fixed = job, m.Fixed || s.Fixed && job == name
	return m
}

// read adds the runs of the selected jobs to their families.
func (im *Importer) read(ctx context.Context, jobs []private.Job, selected func(family string) bool) error {
	for _, j := range jobs {
		if selected(naming.Family(nameInLogs(im.private, j.Name))) {
			if err := im.private.EachExecutionOf(ctx, private.Filter{Job: j.Name}, im.remember(j.Name, jobs)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (im *Importer) remember(job string, jobs []private.Job) func(private.StoredExecution) error {
	return func(s private.StoredExecution) error {
		if m := im.sight(s, job, jobs); m != nil {
			im.families.of(m)[s.Execution.Origin] = m
		}
		return nil
	}
}

func among(jobs []private.Job, name string) bool {
	return slices.ContainsFunc(jobs, func(j private.Job) bool { return j.Name == name })
}

func (f *families) of(m *member) family {
	name := naming.Family(m.Name)
	if f.byName[name] == nil {
		f.byName[name] = family{}
	}
	return f.byName[name]
}

// regroupAll decides the job of every stored execution.
func (im *Importer) regroupAll(ctx context.Context) error {
	f := &im.families
	f.mu.Lock()
	defer f.mu.Unlock()
	f.byName = map[string]family{}
	// The families are read again on use, since the caller has yet to move their runs.
	defer func() { f.byName = nil }()
	jobs, err := im.private.Jobs(ctx)
	if err == nil {
		err = im.read(ctx, jobs, func(string) bool { return true })
	}
	if err == nil {
		err = im.private.EachUnmatched(ctx, im.remember("", jobs))
	}
	for _, members := range f.byName {
		if err == nil {
			_, err = im.assign(ctx, members)
		}
	}
	return err
}

// regroup decides the jobs of executions that are about to be stored, and returns the origins of
// the stored ones that must move. The caller holds families.mu.
func (im *Importer) regroup(ctx context.Context, executions []model.Execution, h naming.Hints, before earlierJobs) (moved []string, err error) {
	f := &im.families
	if n, _, err := im.private.CountExecutions(ctx); err != nil || n != f.executions || f.byName == nil {
		f.byName = map[string]family{}
	}
	jobs, err := im.private.Jobs(ctx)
	if err != nil {
		return nil, err
	}
	arrived, touched, unread := map[string]*member{}, map[string]bool{}, map[string]bool{}
	for _, e := range executions {
		run, err := im.private.GetRun(ctx, model.OriginID(e.Origin))
		if err != nil && !errors.Is(err, private.ErrNoRun) {
			return nil, err
		}
		// An unfinished copy does not replace the log of a stored run.
		if m := im.sight(private.StoredExecution{Execution: e, Hints: private.Hints(h)}, run.Workload.Job, jobs); m != nil && (e.Finished() || err != nil) {
			name := naming.Family(m.Name)
			arrived[e.Origin], touched[name] = m, true
			if f.byName[name] == nil {
				unread[name] = true
			}
		}
	}
	if len(unread) > 0 {
		if err := im.read(ctx, jobs, func(name string) bool { return unread[name] }); err != nil {
			return nil, err
		}
	}
	for origin, m := range arrived {
		if old := f.of(m)[origin]; old != nil {
			m.Fixed, m.placed = old.Fixed, old.placed
		}
		f.of(m)[origin] = m
	}
	for name := range touched {
		origins, err := im.assignProvisionally(ctx, f.byName[name], before)
		if err != nil {
			return nil, err
		}
		moved = append(moved, slices.DeleteFunc(origins, func(origin string) bool { return arrived[origin] != nil })...)
	}
	slices.Sort(moved)
	return moved, nil
}

// assignProvisionally is assign within an import. A run only has a claim to the job that it was in
// before the import, so names do not depend on how the logs are divided into requests.
func (im *Importer) assignProvisionally(ctx context.Context, members family, before earlierJobs) (moved []string, err error) {
	for origin, m := range members {
		m.Stored = m.placed
		if job, isProvisional := before[origin]; isProvisional {
			m.Stored = job
		}
	}
	moved, err = im.assign(ctx, members)
	for _, origin := range moved {
		before[origin] = members[origin].Stored
	}
	return moved, err
}

// assign decides the jobs and labels of a family, and returns the origins for which they changed.
func (im *Importer) assign(ctx context.Context, members family) (moved []string, err error) {
	f := &im.families
	sightings := make([]*naming.Sighting, 0, len(members))
	for _, m := range members {
		sightings = append(sightings, m.Sighting)
	}
	naming.Assign(sightings)
	labels, left := map[jobKey]string{}, map[jobKey]bool{}
	for _, m := range members {
		labels[jobKey{m.framework, m.Job}] = m.Algorithm
		if m.placed != m.Job {
			left[jobKey{m.framework, m.placed}] = true
		}
	}
	relabelled := map[jobKey]bool{}
	for key, algorithm := range labels {
		if relabelled[key], err = im.classes.refine(ctx, im.private, key, algorithm, left[key]); err != nil {
			return nil, err
		}
	}
	for origin, m := range members {
		if m.placed != m.Job || relabelled[jobKey{m.framework, m.Job}] {
			moved = append(moved, origin)
		}
		m.placed = m.Job
		if m.Job == m.plain {
			f.jobs.Delete(origin)
		} else {
			f.jobs.Store(origin, m.Job)
		}
	}
	return moved, nil
}

// move stores runs in the jobs that were decided for them.
func (im *Importer) move(ctx context.Context, origins []string) (out []*karasuv1.ImportedExecution, err error) {
	im.ruling.RLock()
	defer im.ruling.RUnlock()
	name := im.namer()
	err = im.private.RenameOrigins(ctx, origins, func(e model.Execution, h private.Hints) *model.Run {
		run := name(e, h)
		if run != nil {
			out = append(out, &karasuv1.ImportedExecution{Origin: e.Origin, Job: run.Workload.Job, Topic: run.Workload.Topic().String()})
		}
		return run
	})
	return out, err
}

// Split separates the programs and environments of a job that an earlier release stored.
func (im *Importer) Split(ctx context.Context, job string) (*karasuv1.ApplyRulesResponse, error) {
	var origins []string
	job = model.NormalizeName(job)
	err := im.private.EachExecutionOf(ctx, private.Filter{Job: job}, func(s private.StoredExecution) error {
		origins = append(origins, s.Execution.Origin)
		return nil
	})
	if err == nil && (job == "" || len(origins) == 0) {
		err = &model.FieldError{Field: "job", Problem: fmt.Sprintf("%q has no logs; karasu jobs lists the jobs", model.Clip(job))}
	}
	if err != nil {
		return nil, err
	}
	if err := im.private.Unfix(ctx, origins); err != nil {
		return nil, err
	}
	out, err := im.ApplyRules(ctx)
	if err != nil {
		return nil, err
	}
	into := map[string]bool{}
	for _, origin := range origins {
		if run, err := im.private.GetRun(ctx, model.OriginID(origin)); err == nil { // new rules may have removed it
			into[run.Workload.Job] = true
		}
	}
	out.SplitInto = slices.Sorted(maps.Keys(into))
	return out, nil
}

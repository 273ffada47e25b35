// Package importer stores runs and executions, names them by rules and watches folders.
//
// A more complete log of a stored application replaces its run, which keeps its ID. An equally complete log with
// another result does not. If reading a log again adds to what its job publishes, or corrects its cluster size, the
// job needs approval again. A corrected runtime or input size needs none.
package importer

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/watchdog"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

const (
	// MaxExecutions bounds the executions of one request.
	MaxExecutions = 1000
	// maxGroups bounds the groups of unmatched executions that are answered.
	maxGroups = 500
)

// Importer writes to the private store. It is safe for concurrent use.
type Importer struct {
	home    config.Home
	catalog *catalog.Catalog
	private *private.DB
	logger  *slog.Logger

	rules atomic.Pointer[naming.Rules]
	// ruling is held for reading while an execution is stored under its name, and for
	// writing while the rules change; renaming while all are named anew. So what is
	// stored goes by the newest rules.
	ruling   sync.RWMutex
	renaming sync.Mutex
	// settings describes the rules; renaming guards it.
	settings string
	classes  classes
	families families
	watched  []*watched
	// oneMeasure holds the jobs that are known to have no input size left to convert; families.mu guards it.
	oneMeasure map[string]bool
}

// New returns an importer with the rules and watched folders of a configuration.
func New(home config.Home, cfg config.Config, machines *catalog.Catalog, db *private.DB, logger *slog.Logger) (*Importer, error) {
	rules, err := cfg.Rules()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", config.ErrConfig, err)
	}
	im := &Importer{home: home, catalog: machines, private: db, logger: logger, watched: newWatched(home, cfg.Watches), oneMeasure: map[string]bool{}}
	im.setRules(cfg, rules)
	return im, nil
}

func (im *Importer) setRules(cfg config.Config, rules *naming.Rules) {
	im.settings = fmt.Sprintf("%#v %#v", cfg.Workloads, cfg.Naming)
	im.rules.Store(rules.WithResources(im.catalog.ResourcesOf))
}

// checkMachine returns the catalog's spelling of a machine type.
func (im *Importer) checkMachine(infrastructure, machineType string) (string, error) {
	m, err := im.catalog.Lookup(infrastructure, machineType)
	return m.Name, err
}

// Name makes the run of an execution by the current rules, and stores nothing.
func (im *Importer) Name(e model.Execution, h naming.Hints) (model.Run, error) {
	run, err := im.rules.Load().Run(e, h, im.checkMachine)
	return im.afterMoves(run, &e), err
}

// namer names executions by the rules as they are now. The classes must be loaded.
func (im *Importer) namer() private.Namer {
	rules := im.rules.Load()
	return func(e model.Execution, h private.Hints) *model.Run {
		run, err := rules.Run(e, naming.Hints(h), im.checkMachine)
		if err != nil {
			return nil
		}
		if run.AutoNamed {
			if job, ok := im.families.jobs.Load(e.Origin); ok {
				run.Workload.Job, _ = job.(string)
			}
			run.Workload.Algorithm = im.classes.of(run.Workload)
		}
		return new(im.afterMoves(run, &e))
	}
}

// rename names all stored executions again. Unless forced, it does nothing if the rules, the
// machine types and the program are those of the last complete pass.
func (im *Importer) rename(ctx context.Context, force bool) (private.Renamed, error) {
	settings := im.settings + im.catalog.Version()
	if !force && im.private.NamedBy(settings) {
		return private.Renamed{}, nil
	}
	// An interrupted pass leaves a mix of old and new names, so the next start has to repeat it.
	// After an upgrade it does so anyway, and must still see that it follows an upgrade.
	if !im.private.Upgraded() {
		if err := im.private.SetNamedBy(""); err != nil {
			return private.Renamed{}, err
		}
	}
	if err := im.classes.load(ctx, im.private); err != nil {
		return private.Renamed{}, err
	}
	if err := im.regroupAll(ctx); err != nil {
		return private.Renamed{}, err
	}
	done, err := im.private.Rename(ctx, im.namer())
	if err != nil {
		return done, err
	}
	return done, im.private.SetNamedBy(settings)
}

// putExecution stores an execution and names it, while the rules stay as they are.
func (im *Importer) putExecution(ctx context.Context, e model.Execution, h naming.Hints) (private.Put, error) {
	im.ruling.RLock()
	defer im.ruling.RUnlock()
	return im.private.PutExecution(ctx, e, private.Hints(h), im.namer())
}

// readRules reads the rules of the configuration file anew, once no execution is on its
// way into the database under a name by the ones before.
func (im *Importer) readRules() (*naming.Rules, error) {
	cfg, err := config.Load(im.home)
	if err != nil {
		return nil, err
	}
	rules, err := cfg.Rules()
	if err != nil {
		return nil, err
	}
	im.ruling.Lock()
	defer im.ruling.Unlock()
	im.setRules(cfg, rules)
	return rules, nil
}

// ImportExecutions stores executions, each beside the run that rules make of it, in the
// order given. Each is stored whole or not at all; those before one that cannot be
// stored stay.
func (im *Importer) ImportExecutions(ctx context.Context, executions []model.Execution, h naming.Hints) ([]*karasuv1.ImportedExecution, error) {
	out, err := im.ImportBatch(ctx, executions, h, Batch{})
	return out.GetExecutions(), err
}

// Batch places a request within an import of logs.
type Batch struct {
	// ImportID identifies the import, and may be empty.
	ImportID string
	// Continued is false for the first request.
	Continued bool
}

// ImportBatch is ImportExecutions for one request of an import, and also returns the earlier
// executions that it moved.
func (im *Importer) ImportBatch(ctx context.Context, executions []model.Execution, h naming.Hints, batch Batch) (_ *karasuv1.ImportExecutionsResponse, err error) {
	if len(executions) > MaxExecutions {
		return nil, &model.FieldError{Field: "executions", Problem: fmt.Sprintf("exceed the limit of %d per request: %d", MaxExecutions, len(executions))}
	}
	if err := h.Validate(); err != nil {
		return nil, err
	}
	given, executions := executions, slices.Clone(executions)
	for i, e := range given {
		if executions[i].Origin, err = im.storedOrigin(ctx, e.Origin); err != nil {
			return nil, fmt.Errorf("%q: %w", e.Origin, err)
		}
	}
	if err := im.labelGlueLogs(ctx, executions); err != nil {
		return nil, err
	}
	f := &im.families
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := im.classes.load(ctx, im.private); err != nil {
		return nil, err
	}
	defer func() {
		if f.executions, _, _ = im.private.CountExecutions(ctx); err != nil {
			f.byName = nil // some of their members are not stored
		}
	}()
	out := &karasuv1.ImportExecutionsResponse{}
	moved, err := im.regroup(ctx, executions, h, f.imports.enter(batch.ImportID, batch.Continued))
	if err == nil && len(moved) > 0 {
		out.Moved, err = im.move(context.WithoutCancel(ctx), moved)
	}
	if err != nil {
		return nil, err
	}
	changedJobs := map[string]bool{}
	for i, e := range executions {
		put, err := im.putExecution(ctx, e, h)
		if err != nil {
			return nil, fmt.Errorf("%q: %w", e.Origin, err)
		}
		m := &karasuv1.ImportedExecution{Origin: given[i].Origin, Name: e.Name, Dropped: put.Dropped, Result: karasuv1.ImportResult_IMPORT_RESULT_UNCHANGED}
		switch {
		case put.New:
			m.Result = karasuv1.ImportResult_IMPORT_RESULT_IMPORTED
		case put.Changed:
			m.Result = karasuv1.ImportResult_IMPORT_RESULT_UPDATED
		}
		if put.Run != nil {
			changedJobs[put.Run.Workload.Job] = true
			if needsConversion(&put.Execution) {
				delete(im.oneMeasure, put.Run.Workload.Job)
			}
			m.Correction = put.Correction
			m.RunId, m.Job, m.Topic = put.Run.ID(), put.Run.Workload.Job, put.Run.Workload.Topic().String()
			m.AutoNamed, m.Configuration = put.Run.AutoNamed, put.Run.Configuration.String()
			m.Warnings = im.rules.Load().Warnings(put.Execution, *put.Run)
			if put.Held {
				m.Warnings = append(m.Warnings, "the job would publish more than before the upgrade, so it waits for karasu share approve")
			}
		} else {
			reason, detail := im.reason(put.Execution, put.Hints)
			m.Reason, m.Detail = string(reason), detail
		}
		out.Executions = append(out.Executions, m)
	}
	for job := range changedJobs {
		if err := im.convertInputs(context.WithoutCancel(ctx), job); err != nil {
			return nil, fmt.Errorf("converting the input sizes of %q: %w", job, err)
		}
	}
	return out, nil
}

// reason says why an execution is no run.
func (im *Importer) reason(e model.Execution, h private.Hints) (naming.Reason, string) {
	_, err := im.rules.Load().Run(e, naming.Hints(h), im.checkMachine)
	if err == nil {
		return naming.NoRule, "its run was imported from a table, or the rules or catalog changed; run karasu jobs apply"
	}
	return naming.ReasonOf(err)
}

// Execution returns an execution with its stages, by origin or by the ID of its run.
func (im *Importer) Execution(ctx context.Context, origin, runID string) (*karasuv1.GetExecutionResponse, error) {
	switch {
	case (origin == "") == (runID == ""):
		return nil, &model.FieldError{Field: "execution", Problem: "must be identified by its origin or by the ID of its run"}
	case origin != "":
		stored, err := im.storedOrigin(ctx, origin)
		if err != nil {
			return nil, err
		}
		runID = model.OriginID(stored)
	}
	s, err := im.private.GetExecution(ctx, runID)
	if origin != "" && errors.Is(err, private.ErrNoRun) {
		return nil, fmt.Errorf("%w: %q", private.ErrNoExecution, origin)
	}
	if err != nil {
		return nil, err
	}
	m, _ := wire.FromExecution(s.Execution)
	return &karasuv1.GetExecutionResponse{
		Execution: m, Hints: &karasuv1.ExecutionHints{Infrastructure: s.Hints.Infrastructure, MachineType: s.Hints.MachineType},
	}, nil
}

// Unmatched groups the executions that are no runs and counts them.
func (im *Importer) Unmatched(ctx context.Context) ([]*karasuv1.UnmatchedGroup, int, error) {
	var unnamed []naming.Unnamed
	err := im.private.EachUnmatched(ctx, func(s private.StoredExecution) error {
		reason, detail := im.reason(s.Execution, s.Hints)
		s.Execution.Executors, s.Execution.Properties = nil, nil // thousands may come together
		unnamed = append(unnamed, naming.Unnamed{Execution: s.Execution, Hints: naming.Hints(s.Hints), Reason: reason, Detail: detail})
		return nil
	})
	if err != nil {
		return nil, 0, err
	}
	groups := naming.Groups(unnamed)
	var out []*karasuv1.UnmatchedGroup
	for _, g := range groups[:min(len(groups), maxGroups)] {
		out = append(out, &karasuv1.UnmatchedGroup{
			Reason: string(g.Reason), Detail: g.Detail, Executions: uint32(g.Executions), Example: g.Example.Name,
			Origin: g.Example.Origin, Id: model.OriginID(g.Example.Origin), Suggestion: g.Suggestion,
		})
	}
	return out, len(unnamed), nil
}

// ApplyRules reads the rules of the configuration file anew and names all executions and the runs of dumps by
// them, also where the context ends meanwhile. A file with a mistake changes nothing.
func (im *Importer) ApplyRules(ctx context.Context) (*karasuv1.ApplyRulesResponse, error) {
	im.renaming.Lock()
	defer im.renaming.Unlock()
	rules, err := im.readRules()
	if err != nil {
		return nil, err
	}
	done, err := im.rename(context.WithoutCancel(ctx), true)
	movedTasks := 0
	if err == nil {
		movedTasks, err = im.moveTasks(context.WithoutCancel(ctx), rules)
	}
	return &karasuv1.ApplyRulesResponse{
		MovedTasks: uint32(movedTasks),
		Rules:      uint32(rules.Len()), Executions: uint32(done.Executions), Runs: uint32(done.Runs),
		Added: uint32(done.Added), Changed: uint32(done.Changed), Removed: uint32(done.Removed),
	}, err
}

// AttachMetrics adds utilisation to stored runs, all or none.
func (im *Importer) AttachMetrics(ctx context.Context, runs []*karasuv1.RunMetrics) (updated, unchanged int, err error) {
	metrics := make(map[string]model.Metrics, len(runs))
	for _, r := range runs {
		if _, twice := metrics[r.GetRunId()]; twice {
			return 0, 0, &model.FieldError{Field: "run", Problem: fmt.Sprintf("is listed twice: %q", r.GetRunId())}
		}
		metrics[r.GetRunId()] = wire.ToMetrics(r.GetMetrics())
	}
	return im.private.AttachMetrics(ctx, metrics)
}

// Run names what is stored by the rules as they are at the start, then watches
// folders until the context ends.
func (im *Importer) Run(ctx context.Context) {
	begin := time.Now()
	upgraded := im.private.Upgraded()
	end := watchdog.Begin(ctx, "applying naming rules", "")
	im.renaming.Lock()
	done, err := im.rename(ctx, false)
	im.renaming.Unlock()
	end()
	if err != nil && ctx.Err() == nil {
		im.logger.ErrorContext(ctx, "background work failed", "work", "applying naming rules", "error", err)
	}
	if done.Added+done.Changed+done.Removed > 0 {
		im.logger.InfoContext(ctx, "naming rules reapplied", "runs", done.Runs, "added", done.Added, "changed", done.Changed,
			"removed", done.Removed, "took", time.Since(begin).Round(time.Millisecond).String())
	}
	if upgraded && done.Added+done.Changed > 0 {
		im.logger.InfoContext(ctx, "the upgrade changed stored runs; jobs that would publish more wait for karasu share approve")
	}
	im.watch(ctx)
}

// ImportRuns stores runs, all or none. The machine types must be in the catalog,
// and are stored under the catalog's spelling.
func (im *Importer) ImportRuns(ctx context.Context, runs []model.Run) (added, unchanged int, err error) {
	done, err := im.Import(ctx, private.Import{Runs: runs})
	return done.Added, done.Unchanged + len(done.Corrections), err
}

// spellMachineTypes gives the runs' machine types the catalog's spelling.
func (im *Importer) spellMachineTypes(runs []model.Run) error {
	for i := range runs {
		c := &runs[i].Configuration
		m, err := im.catalog.Lookup(runs[i].Workload.Infrastructure, c.MachineType)
		if err != nil {
			return fmt.Errorf("run %d of %d: %w", i+1, len(runs), err)
		}
		c.MachineType = m.Name
	}
	return nil
}

// JobOf returns the job of an execution, even if it is still running; empty is none.
func (im *Importer) JobOf(e model.Execution) string { return im.rules.Load().JobOf(e) }

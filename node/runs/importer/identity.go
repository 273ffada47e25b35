package importer

import (
	"context"
	"errors"
	"strings"
	"sync"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/flink"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
)

// classes keeps each automatically named job in the algorithm class of its first stored run.
// Otherwise a run that fails before its first join would split the job into two workloads, and
// an approved job could move to a topic that the user has not seen. Only refine changes it.
type classes struct {
	mu    sync.Mutex
	byJob map[jobKey]string // nil until loaded
}

type jobKey struct{ framework, job string }

// load reads the classes from the store on its first successful call.
func (c *classes) load(ctx context.Context, db *private.DB) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byJob != nil {
		return nil
	}
	workloads, err := db.Workloads(ctx)
	if err != nil {
		return err
	}
	c.byJob = make(map[jobKey]string)
	for _, w := range workloads {
		// Reported runs keep the coarse class when the job's logs get a finer label.
		key := jobKey{w.Workload.Framework, nameInLogs(db, w.Workload.Job)}
		if w.AutoNamed && !(naming.IsRecognised(c.byJob[key]) && model.IsFallbackAlgorithm(w.Workload.Algorithm)) {
			c.byJob[key] = w.Workload.Algorithm
		}
	}
	return nil
}

// unload makes [classes.load] read the store again.
func (c *classes) unload() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byJob = nil
}

// of returns the class of a workload's job. A new job takes the workload's own.
func (c *classes) of(w model.Workload) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	key := jobKey{w.Framework, w.Job}
	if c.byJob[key] == "" {
		c.byJob[key] = w.Algorithm
	}
	return c.byJob[key]
}

// refine gives a job a recognised algorithm, unless the user chose its label, and suspends its
// approval first. With forget, an algorithm that is no longer recognised is dropped.
func (c *classes) refine(ctx context.Context, db *private.DB, key jobKey, algorithm string, forget bool) (changed bool, err error) {
	c.mu.Lock()
	old := c.byJob[key]
	c.mu.Unlock() // the store calls [classes.of] while it holds its own lock
	recognised := naming.IsRecognised(old)
	if algorithm == old || algorithm == "" && !(forget && recognised) || !recognised && !model.IsFallbackAlgorithm(old) {
		return false, nil
	}
	if algorithm != "" {
		if err := db.SuspendApproval(ctx, presentName(db, key.job)); err != nil {
			return false, err
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byJob[key] = algorithm
	return true, nil
}

// storedOrigin returns the origin under which an execution is or will be stored. Earlier
// releases stored Flink jobs without their start, and those must not be imported twice.
func (im *Importer) storedOrigin(ctx context.Context, origin string) (string, error) {
	rest, isFlink := strings.CutPrefix(origin, "flink/")
	id, _, hasStart := strings.Cut(rest, "/")
	if !isFlink || !hasStart {
		return origin, nil
	}
	old, err := im.private.GetExecution(ctx, model.OriginID("flink/"+id))
	switch {
	case errors.Is(err, private.ErrNoRun), errors.Is(err, private.ErrNoExecution):
		return origin, nil
	case err != nil:
		return "", err
	case flink.Origin(id, old.Execution.Start) == origin:
		return old.Execution.Origin, nil
	}
	return origin, nil
}

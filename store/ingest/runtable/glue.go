package runtable

import (
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// useGlueWorkers takes the nodes from Glue's NumberOfWorkers if nothing else provides them.
func (p *plan) useGlueWorkers(excluded []string) {
	i := slices.IndexFunc(p.ignored, func(name string) bool {
		return delimited.Key(name) == "numberofworkers" && !slices.Contains(excluded, name)
	})
	if i >= 0 && !p.provides("nodes") {
		p.at["nodes"], p.guessed["nodes"] = p.raw[p.ignored[i]], p.ignored[i]
		p.ignored = slices.Delete(p.ignored, i, i+1)
	}
}

// convertGlueWorkers sizes a run on Glue's workers in executors, as its logs and its definition do. A
// worker type that the user's catalog defines stays a machine type.
func (t *Table) convertGlueWorkers(r *model.Run) error {
	infrastructure, size := r.Workload.Infrastructure, &r.Configuration
	if t.opts.NodeSize == nil || !strings.Contains(infrastructure, "glue") {
		return nil
	}
	shape, isWorker := catalog.GlueWorker(strings.ToUpper(size.MachineType))
	if !isWorker || t.opts.NodeSize(infrastructure, size.MachineType) != (NodeSize{}) {
		return nil
	}
	if size.ScaleOut < 2 {
		return &model.FieldError{Field: "nodes", Problem: "must be at least 2 on Glue, where one worker is the driver"}
	}
	size.MachineType, size.ScaleOut = shape.MachineType(), size.ScaleOut-1
	t.notes = appendNew(t.notes, []string{"one of Glue's workers is the driver; the others are stored as executors, such as exec-4c-16g for G.1X"})
	return nil
}

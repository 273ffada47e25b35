package runtable

import (
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// useGlueColumns reads the names of Glue's job runs where nothing else provides their columns.
func (p *plan) useGlueColumns(names, excluded []string) {
	use := func(key, column, unit string) {
		i := slices.IndexFunc(p.ignored, func(name string) bool {
			return delimited.Key(name) == key && !slices.Contains(excluded, name)
		})
		if i >= 0 && !p.provides(column) {
			p.at[column], p.units[column], p.guessed[column] = p.raw[p.ignored[i]], unit, p.ignored[i]
			p.ignored = slices.Delete(p.ignored, i, i+1)
		}
	}
	use("numberofworkers", "nodes", "")
	// A table whose runtimes come from elsewhere may be stored already, and a start would change its runs' IDs.
	isOfGlue := slices.ContainsFunc(names, func(name string) bool { return delimited.Key(name) == "jobrunstate" })
	if isOfGlue && delimited.Key(p.guessed["runtime_s"]) == "executiontime" && p.endAt == absent {
		p.units["runtime_s"] = "s"
		use("startedon", "start", unitDate)
	}
}

// glueExecutor extends [catalog.GlueWorker] to the type of streaming jobs, which has 2 vCPUs and 4 GB.
func glueExecutor(workerType string) (_ model.ExecutorShape, known bool) {
	if workerType == "G.025X" {
		return model.ExecutorShape{Cores: 2, MemoryGiB: 4}, true
	}
	return catalog.GlueWorker(workerType)
}

// convertGlueWorkers sizes a run on Glue's workers in executors, as its logs and its definition do. A
// worker type that the user's catalog defines stays a machine type.
func (t *Table) convertGlueWorkers(r *model.Run) error {
	infrastructure, size := r.Workload.Infrastructure, &r.Configuration
	if t.opts.NodeSize == nil || !strings.Contains(infrastructure, "glue") {
		return nil
	}
	shape, isWorker := glueExecutor(strings.ToUpper(size.MachineType))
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

package ingest

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// Releases up to 0.14.0 stored a dump's run on one GPU as a whole node. Beside a later dump that counts GPUs, such runs
// would tell peers that all GPUs of the node are no faster than one.

// gpuRows describes the rows of one job that count parts of nodes.
type gpuRows struct {
	// nodes has those whose GPUs the rows count.
	nodes       map[storedUnit]bool
	first, last time.Time
}

// jobsOnGPUParts has those of each job in a table.
type jobsOnGPUParts map[string]*gpuRows

func (jobs jobsOnGPUParts) add(row model.Run) {
	part, isPart := catalog.ParsePart(row.Configuration.MachineType)
	if !isPart {
		return
	}
	rows := jobs[row.Workload.Job]
	if rows == nil {
		rows = &gpuRows{nodes: map[storedUnit]bool{}, first: row.Start, last: row.Start}
		jobs[row.Workload.Job] = rows
	}
	if part.GPUs > 0 {
		rows.nodes[storedUnit{row.Workload.Infrastructure, part.Node}] = true
	}
	if row.Start.Before(rows.first) {
		rows.first = row.Start
	}
	if row.Start.After(rows.last) {
		rows.last = row.Start
	}
}

// holdBesideWholeNodes doubts the jobs that have such runs from another time, which this dump cannot correct.
// A run with a model of GPU comes from a release that counts them.
func (jobs jobsOnGPUParts) holdBesideWholeNodes(stored *storedUnits, prefix string, contradicted map[string]model.Doubt) {
	for _, job := range slices.Sorted(maps.Keys(jobs)) {
		rows := jobs[job]
		staysUncounted := func(message *karasuv1.Run) bool {
			run, err := wire.ToRun(message)
			isOfOtherTime := run.Start.Before(rows.first) || run.Start.After(rows.last)
			mayBeUncounted := rows.nodes[unitOf(message)] && run.GPUModel == ""
			return err == nil && run.Outcome == model.OK && mayBeUncounted && isOfOtherTime
		}
		if len(rows.nodes) > 0 && stored.machineType(job) != "" && slices.ContainsFunc(stored.recentRuns(job), staysUncounted) {
			contradicted[job] = cmp.Or(contradicted[job], model.Doubt{Reason: model.DoubtUncountedGPUs})
			stored.a.Note("%sthe job %q has runs on whole nodes that may have had only some of their GPUs, so its new runs are held; "+
				"import all of its dumps as one table, with --replace", prefix, report.Clean(job))
		}
	}
}

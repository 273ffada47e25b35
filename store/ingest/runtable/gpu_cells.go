package runtable

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

// Beside a machine type, a cell without a count may be one GPU or those of a whole node. The other rows of the job decide.

// cellRow is a row with a model of GPU and a machine type.
type cellRow struct {
	machineType string
	gpuCount
}

// omitsCountOfOne reports whether the counts say what the runs used. If each only repeats what its machine type has, and the
// cells without one are on other types, the column may just describe the machines.
func omitsCountOfOne(rows []cellRow) bool {
	hasBareCell := map[string]bool{}
	for _, row := range rows {
		if row.count == 0 {
			hasBareCell[row.machineType] = true
		}
	}
	return slices.ContainsFunc(rows, func(row cellRow) bool {
		describesNodes := row.count == row.nodeGPUs || row.count == row.nodeGPUs*row.nodes
		return row.count > 0 && (!describesNodes || hasBareCell[row.machineType])
	})
}

// chooseCellReadings fills [gpuColumn.omitsOne] and [gpuColumn.totals].
func (t *Table) chooseCellReadings(p *plan, s *sample) {
	c := p.gpus
	hasColumnOfModels, sizeCountsNodes := c != nil, p.counted == nil
	if !hasColumnOfModels || !sizeCountsNodes || !c.mayCountParts {
		return
	}
	byJob := map[string][]cellRow{}
	for _, record := range s.runRecords(p) {
		if gpus := c.gpusIn(record); namesSomeGPU(gpus.name) {
			machineType, job := p.get(record, "machine_type"), p.jobOfCells(record)
			nodes, _ := p.count(plainName(p.get(record, "nodes"))) // the row reports an invalid one
			byJob[job] = append(byJob[job], cellRow{lower(machineType), gpuCount{gpus.count, nodes, int(c.nodeSize(p.infrastructureOf(record), machineType).GPUs)}})
		}
	}
	c.omitsOne = map[string]bool{}
	var counts []gpuCount
	for job, rows := range byJob {
		c.omitsOne[job] = omitsCountOfOne(rows)
		for _, row := range rows {
			if assumesWholeNode := row.count == 0 && !c.omitsOne[job]; assumesWholeNode {
				t.account.AssumesOneNode = t.account.AssumesOneNode || t.account.SizeInGPUModel
			} else {
				counts = append(counts, gpuCount{max(row.count, 1), row.nodes, row.nodeGPUs})
			}
		}
	}
	c.totals = newGPUTotals(p.names[c.at], t.opts.GPUCounts, counts)
}

// holdRunWithoutGPU holds the job of a row that has no GPU although its machine type and the job's other rows have
// some. Such a row would be published as a run on all GPUs of its nodes.
func (t *Table) holdRunWithoutGPU(p *plan, record []string, r model.Run) {
	c := p.gpus
	if c == nil || t.opts.OnContradiction == nil {
		return
	}
	_, hasRowsOnGPUs := c.omitsOne[p.jobOfCells(record)]
	if hasRowsOnGPUs && c.nodeSize(r.Workload.Infrastructure, r.Configuration.MachineType).GPUs > 0 && isCPU(c.gpusIn(record).name) {
		t.opts.OnContradiction(r.Workload.Job, model.DoubtOf(model.DoubtRunWithoutGPU, p.names[c.at]))
		t.notes = appendNew(t.notes, []string{"a run without a GPU is on a machine type with GPUs, so its job is held; " +
			"delete the job's runs, and import the table without that row, or with a column machine_type"})
	}
}

// jobOfCells returns the key of a row's reading. A table without another size has one reading for all of its jobs.
func (p *plan) jobOfCells(record []string) string {
	if p.gpus.hasOnlyCounts {
		return ""
	}
	return p.jobWithoutSeries(record)
}

// countedGPUs is [gpuColumn.gpusIn] with the count of one that a row has omitted.
func (p *plan) countedGPUs(record []string) runGPUs {
	gpus := p.gpus.gpusIn(record)
	if p.gpus.omitsOne[p.jobOfCells(record)] && namesSomeGPU(gpus.name) {
		gpus.count = max(gpus.count, 1)
	}
	return gpus
}

// cpuBrand matches the start of a processor's name. A cell may name one after a GPU.
var cpuBrand = lazyregexp.New(`(?i)^((amd|intel(\(r\))?|aws|ibm) )?(epyc|xeon|ryzen|threadripper|opteron|graviton|power ?\d|core(\(tm\))? ?i\d|i[3579]-)`)

func isCPU(name string) bool { return namesCPU.MatchString(name) || cpuBrand.MatchString(name) }

// namesSomeGPU reports whether the name in a cell is that of a GPU, which may be unknown.
func namesSomeGPU(name string) bool {
	return !lacksGPU.MatchString(name) && !cpuBrand.MatchString(name)
}

// leavesCPUsToSeries reports whether a column has CPUs and GPUs for one stated machine type, in a table whose series are
// guessed. No size can tell such rows apart, but a series for each device can.
func (t *Table) leavesCPUsToSeries(p *plan, records [][]string, at int) bool {
	if !t.isIncomplete || !p.provides("machine_type") {
		return false
	}
	isOnGPU := map[string]bool{}
	for _, record := range records {
		machineType, hasGPU := lower(p.get(record, "machine_type")), namesSomeGPU(parseGPUs(plainName(value(record, at))).name)
		if earlier, isSeen := isOnGPU[machineType]; isSeen && earlier != hasGPU {
			return true
		}
		isOnGPU[machineType] = hasGPU
	}
	return false
}

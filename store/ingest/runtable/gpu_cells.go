package runtable

import (
	"fmt"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

// Beside a machine type, a cell such as "2x A100" leaves two things open: what a cell without a count means, and whether
// a count is that of each node. The other rows of the job decide both, so that one job is never read in two ways.

// cellRow is a row with a model of GPU and a machine type.
type cellRow struct {
	machineType string
	// count is 0 if the cell has none, and nodeGPUs if the catalog has none.
	count, nodes, nodeGPUs int
}

// cellReading is how the cells of one job are read.
type cellReading struct {
	// omitsOne is true if a cell without a count is one GPU. Otherwise it names the GPUs of a whole node.
	omitsOne bool
	// areTotals is true if a count is that of all nodes. If that is unclear, the counts are not used.
	areTotals, isUnclear bool
	hasSeveralNodes      bool
}

// readCells takes the one reading that fits all of a job's rows. If both do, only the counts of full nodes are clear.
func readCells(rows []cellRow) cellReading {
	r := cellReading{omitsOne: omitsCountOfOne(rows)}
	var counted []cellRow
	for _, row := range rows {
		if r.omitsOne {
			row.count = max(row.count, 1)
		}
		if row.count > 0 && row.nodes > 0 && row.nodeGPUs > 0 {
			counted = append(counted, row)
		}
	}
	if r.hasSeveralNodes = slices.ContainsFunc(counted, func(row cellRow) bool { return row.nodes > 1 }); !r.hasSeveralNodes {
		return r
	}
	fitEachNode, fitAllNodes, areFullNodes := true, true, true
	for _, row := range counted {
		fitEachNode = fitEachNode && row.count <= row.nodeGPUs
		fitAllNodes = fitAllNodes && row.count%row.nodes == 0 && row.count <= row.nodes*row.nodeGPUs
		areFullNodes = areFullNodes && row.count == row.nodeGPUs
	}
	r.areTotals, r.isUnclear = fitAllNodes && !fitEachNode, fitAllNodes == fitEachNode && !areFullNodes
	return r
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

// chooseCellReadings fills [gpuColumn.cellReadings], and says what it has chosen.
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
			byJob[job] = append(byJob[job], cellRow{lower(machineType), gpus.count, nodes, int(c.nodeSize(p.infrastructureOf(record), machineType).GPUs)})
		}
	}
	c.cellReadings = map[string]cellReading{}
	for _, job := range slices.Sorted(maps.Keys(byJob)) {
		r := readCells(byJob[job])
		c.cellReadings[job] = r
		hasBareCell := slices.ContainsFunc(byJob[job], func(row cellRow) bool { return row.count == 0 })
		if assumesWholeNode := hasBareCell && !r.omitsOne; assumesWholeNode && t.account.SizeInGPUModel {
			t.account.AssumesOneNode = true
		}
		if r.hasSeveralNodes {
			t.notes = appendNew(t.notes, []string{r.describe(job)})
		}
	}
}

// describe takes the key of the reading.
func (r cellReading) describe(job string) string {
	counts := "the counts of GPUs"
	if job != "" {
		counts += fmt.Sprintf(" in the job %q", model.Clip(job))
	}
	switch {
	case r.isUnclear:
		return counts + " may be those of each node or of all nodes, so the runs are stored on whole nodes and held; " +
			"delete them with karasu runs delete --job NAME, and import the totals in a column named gpus in place of the nodes"
	case r.areTotals:
		return "reading " + counts + " as those of all nodes together"
	}
	return "reading " + counts + " as those of each node"
}

// holdUnclearCells holds the job of a row whose counts allow both readings, or that has no GPU although its machine type
// and the job's other rows have some. Such a row would be published as a run on all GPUs of its nodes.
func (t *Table) holdUnclearCells(p *plan, record []string, r model.Run) {
	c := p.gpus
	if c == nil || t.opts.OnContradiction == nil {
		return
	}
	reading, hasRowsOnGPUs := p.readingOf(record)
	if !hasRowsOnGPUs {
		return
	}
	nodeHasGPUs := c.nodeSize(r.Workload.Infrastructure, r.Configuration.MachineType).GPUs > 0
	switch {
	case reading.isUnclear:
		t.opts.OnContradiction(r.Workload.Job, model.DoubtOf(model.DoubtGPUsPerNode, p.names[c.at]))
	case nodeHasGPUs && isCPU(c.gpusIn(record).name):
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

// readingOf returns that of a row's job.
func (p *plan) readingOf(record []string) (_ cellReading, found bool) {
	reading, found := p.gpus.cellReadings[p.jobOfCells(record)]
	return reading, found
}

// countedGPUs is [gpuColumn.gpusIn] with the count of one that a row has omitted, and without an unclear count.
func (p *plan) countedGPUs(record []string) runGPUs {
	gpus := p.gpus.gpusIn(record)
	switch reading, _ := p.readingOf(record); {
	case reading.isUnclear:
		gpus.count = 0
	case reading.omitsOne && namesSomeGPU(gpus.name):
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

package runtable

import (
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
	// areTotals is true if a count is that of all nodes. isUnclear is true if the rows do not show that.
	areTotals, isUnclear bool
	hasSeveralNodes      bool
}

// readCells decides the reading of a job's rows.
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
	exceedsNode, perNode := slices.ContainsFunc(counted, func(row cellRow) bool { return row.count > row.nodeGPUs }), showsCountPerNode(counted)
	r.areTotals = exceedsNode || !perNode && growsWithNodes(counted)
	r.isUnclear = r.areTotals == perNode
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

// showsCountPerNode reports whether the counts are all those of a node, or one cannot be shared by its nodes, or one stays the same on more nodes.
func showsCountPerNode(rows []cellRow) bool {
	nodesOfCount, areAllFull := map[cellRow]int{}, true
	for _, row := range rows {
		key := cellRow{machineType: row.machineType, count: row.count}
		if earlier, isSeen := nodesOfCount[key]; row.count%row.nodes != 0 || isSeen && earlier != row.nodes {
			return true
		}
		nodesOfCount[key], areAllFull = row.nodes, areAllFull && row.count == row.nodeGPUs
	}
	return areAllFull
}

// growsWithNodes reports whether the counts are proportional to several numbers of nodes.
func growsWithNodes(rows []cellRow) bool {
	first := rows[0]
	return slices.ContainsFunc(rows, func(row cellRow) bool { return row.nodes != first.nodes }) &&
		!slices.ContainsFunc(rows, func(row cellRow) bool { return row.count*first.nodes != first.count*row.nodes })
}

// chooseCellReadings fills [gpuColumn.cellReadings], and says what it has chosen.
func (t *Table) chooseCellReadings(p *plan, s *sample) {
	c := p.gpus
	if c == nil || c.isTRES || !c.mayCountParts || p.counted != nil {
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
		if hasWholeNode := !r.omitsOne && slices.ContainsFunc(byJob[job], func(row cellRow) bool { return row.count == 0 }); hasWholeNode && t.account.SizeInGPUModel {
			t.account.AssumesOneNode = true
		}
		if r.hasSeveralNodes {
			t.notes = appendNew(t.notes, []string{r.describe(model.Clip(p.names[c.at]))})
		}
	}
}

func (r cellReading) describe(column string) string {
	const remedy = "put the totals in a column named gpus in place of the nodes"
	switch {
	case r.isUnclear:
		return "the column " + column + " " + unclearCountClaim + ", so its job is held; " + remedy
	case r.areTotals:
		return "reading the counts in the column " + column + " as the GPUs of all nodes together; if that is wrong, " + remedy
	}
	return "reading the counts in the column " + column + " as the GPUs of each node; if that is wrong, " + remedy
}

// unclearCountClaim ends the doubt about such a job. It is stored.
const unclearCountClaim = "may count the GPUs of each node or of all nodes"

// holdUnclearCounts holds the job of a row if its counts allow both readings.
func (t *Table) holdUnclearCounts(p *plan, record []string, r model.Run) {
	if p.gpus != nil && t.opts.OnContradiction != nil && p.gpus.cellReadings[p.jobOfCells(record)].isUnclear {
		t.opts.OnContradiction(r.Workload.Job, doubtOf(p.names[p.gpus.at], unclearCountClaim))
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
	if namesSomeGPU(gpus.name) && p.gpus.cellReadings[p.jobOfCells(record)].omitsOne {
		gpus.count = max(gpus.count, 1)
	}
	return gpus
}

// cpuBrand matches the start of a processor's name. A cell may name one after a GPU.
var cpuBrand = lazyregexp.New(`(?i)^((amd|intel(\(r\))?|aws|ibm) )?(epyc|xeon|ryzen|threadripper|opteron|graviton|power ?\d|core(\(tm\))? ?i\d|i[3579]-)`)

// namesSomeGPU reports whether the name in a cell is that of a GPU, which may be unknown.
func namesSomeGPU(name string) bool {
	return !lacksGPU.MatchString(name) && !cpuBrand.MatchString(name)
}

// mixesCPUsWithGPUs reports whether a column has both for one stated machine type. No size can then tell its rows apart.
func (p *plan) mixesCPUsWithGPUs(records [][]string, at int) bool {
	if !p.provides("machine_type") {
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

package runtable

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/store/ingest/allocation"
)

// The columns in which an export has a run's [model.Use].
const cpuColumn, peakColumn, severalNodesColumn, partialColumn = "run_cpu_s", "run_peak_bytes", "run_several_nodes", "run_cpu_partial"

// sacctCPUKey and sacctPeakKey are those of a dump. Only steps have the second.
const sacctCPUKey, sacctPeakKey = "totalcpu", "maxrss"

// isReadOfSacct reports whether a column of sacct is used, although it has no documented name.
func isReadOfSacct(name string) bool {
	return slices.Contains([]string{sacctLimitKey, sacctCPUKey, sacctPeakKey}, name)
}

// exportedUse reads the columns of an export.
func (p *plan) exportedUse(record []string) (use model.Use, err error) {
	for _, c := range []struct {
		name   string
		figure *float64
	}{{cpuColumn, &use.CPUSeconds}, {peakColumn, &use.PeakBytes}} {
		if s := p.get(record, c.name); !units.IsNull(s) {
			if *c.figure, err = p.locale.Number(s); err != nil {
				return use, field(c.name, err)
			}
		}
	}
	for _, c := range []struct {
		name string
		fact *bool
	}{{severalNodesColumn, &use.HadSeveralNodes}, {partialColumn, &use.IsPartial}} {
		if s := p.get(record, c.name); !units.IsNull(s) {
			if *c.fact, err = parseBool(s); err != nil {
				return use, field(c.name, err)
			}
		}
	}
	return use, nil
}

// useInDump returns what a job's row and its steps show. A cell that sacct would not print is unknown, and no reason to refuse a run.
func (t *Table) useInDump(p *plan, record []string, place int, a model.Allocation) model.Use {
	ownPeak, _ := p.peakOfStep(record) // a row of a step may be imported by itself
	use := model.Use{CPUSeconds: parseCPUSeconds(p.cell(record, sacctCPUKey)), PeakBytes: max(t.steps.uses[place].peakBytes, ownPeak)}
	// Without its nodes, a job with several CPUs may have had any number.
	use.HadSeveralNodes = use.IsKnown() && a.Nodes != 1
	return use
}

// cell returns "" if the file lacks a column.
func (p *plan) cell(record []string, name string) string {
	if at, has := p.raw[name]; has {
		return value(record, at)
	}
	return ""
}

// cpuTime matches [[DD-]HH:]MM:SS[.mmm].
var cpuTime = lazyregexp.New(`^(?:(?:(\d{1,6})-)?(\d\d):)?(\d\d):(\d\d(?:\.\d{1,6})?)$`)

func parseCPUSeconds(cell string) (seconds float64) {
	parts := cpuTime.FindStringSubmatch(cell)
	if parts == nil {
		return 0
	}
	for i, unit := range []float64{24 * 3600, 3600, 60, 1} {
		n, _ := strconv.ParseFloat(parts[i+1], 64) // a part that is left out is 0
		seconds += n * unit
	}
	return seconds
}

var usedMemory = lazyregexp.New(`^(\d{1,13}(?:\.\d{1,6})?)([KMGT]?)$`)

// parseMemory reads an amount as sacct prints it, such as 2100K. A bare number has the given unit.
func parseMemory(cell, unit string) (bytes float64, isAmount bool) {
	parts := usedMemory.FindStringSubmatch(cell)
	if parts == nil {
		return 0, false
	}
	amount, _ := strconv.ParseFloat(parts[1], 64) // only digits
	const maxBytes = 1 << 50
	return min(amount*math.Pow(1024, float64(strings.Index("BKMGT", cmp.Or(parts[2], unit)))), maxBytes), true
}

// countIn returns 0 if a row lacks the column, or has no count in it.
func (p *plan) countIn(record []string, name string) int {
	n, _ := strconv.Atoi(p.cell(record, name))
	return min(max(n, 0), maxCount)
}

// tasksOfJob returns the most tasks of a job's launched steps, or 0 if a dump omits them. Its script alone is one task.
func (s *stepEndings) tasksOfJob(launched [][]string) int {
	most := 1
	for _, record := range launched {
		tasks := s.plan.countIn(record, "ntasks")
		if tasks == 0 {
			return 0
		}
		most = max(most, tasks)
	}
	return most
}

// peakOfStep returns the memory of a step on one node, or 0. MaxRSS is that of its largest task, so it says nothing of a
// step with several tasks on a node. isKnown is then false.
func (p *plan) peakOfStep(record []string) (bytes float64, isKnown bool) {
	bytes, isAmount := parseMemory(p.cell(record, sacctPeakKey), "B")
	if isAmount && p.countIn(record, "ntasks") > max(p.countIn(record, "nnodes"), 1) {
		return 0, false
	}
	return bytes, true
}

// peakOfJob returns the highest peak of a job's steps. It is 0 if that of one is unknown, or if two launched steps ran at the
// same time, because a dump does not show whether they shared a node.
func (s *stepEndings) peakOfJob(steps, launched [][]string) (bytes float64) {
	for _, record := range steps {
		peak, isKnown := s.plan.peakOfStep(record)
		if !isKnown {
			return 0
		}
		bytes = max(bytes, peak)
	}
	if bytes == 0 || len(launched) < 2 {
		return bytes
	}
	spans := make([]allocation.Span, len(launched))
	for i, record := range launched {
		spans[i] = s.spanOf(record)
	}
	slices.SortFunc(spans, func(a, b allocation.Span) int { return cmp.Or(a.End.Compare(b.End), cmp.Compare(b.Seconds, a.Seconds)) })
	for i, span := range spans[1:] {
		const rounding = 1 // sacct prints whole seconds
		if span.End.Sub(spans[i].End).Seconds()+rounding < span.Seconds {
			return 0
		}
	}
	return bytes
}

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
	use := model.Use{CPUSeconds: parseCPUSeconds(p.cell(record, sacctCPUKey)), PeakBytes: max(t.steps.peaks[place], ownPeak)}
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

// peakOfStep returns the memory of a step on one node, or 0. MaxRSS is that of its largest task, so it says nothing of a
// step with several tasks on a node. isKnown is then false.
func (p *plan) peakOfStep(record []string) (bytes float64, isKnown bool) {
	parts := usedMemory.FindStringSubmatch(p.cell(record, sacctPeakKey))
	if parts == nil {
		return 0, true
	}
	count := func(name string) uint64 {
		n, _ := strconv.ParseUint(p.cell(record, name), 10, 32) // 0 without the column
		return max(n, 1)
	}
	if count("ntasks") > count("nnodes") {
		return 0, false
	}
	amount, _ := strconv.ParseFloat(parts[1], 64) // only digits
	const maxBytes = 1 << 50
	return min(amount*math.Pow(1024, float64(strings.Index("BKMGT", cmp.Or(parts[2], "B")))), maxBytes), true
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

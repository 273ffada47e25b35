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
)

// The columns in which an export has a run's [model.Use].
const cpuColumn, peakColumn, severalNodesColumn = "run_cpu_s", "run_peak_bytes", "run_several_nodes"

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
	if s := p.get(record, severalNodesColumn); !units.IsNull(s) {
		if use.HadSeveralNodes, err = parseBool(s); err != nil {
			return use, field(severalNodesColumn, err)
		}
	}
	return use, nil
}

// useInDump returns what a job's row and its steps show. A cell that sacct would not print is unknown, and no reason to refuse a run.
func (t *Table) useInDump(p *plan, record []string, place int, a model.Allocation) model.Use {
	use := model.Use{CPUSeconds: parseCPUSeconds(p.cell(record, sacctCPUKey)), PeakBytes: max(t.steps.peaks[place], p.peakOfStep(record))}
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

// peakOfStep returns the memory of a step on one node, or 0. MaxRSS is that of its largest task, which stands for the others.
func (p *plan) peakOfStep(record []string) float64 {
	parts := usedMemory.FindStringSubmatch(p.cell(record, sacctPeakKey))
	if parts == nil {
		return 0
	}
	amount, _ := strconv.ParseFloat(parts[1], 64) // only digits
	count := func(name string) float64 {
		n, _ := strconv.ParseUint(p.cell(record, name), 10, 16) // 0 without the column
		return float64(max(n, 1))
	}
	const maxBytes = 1 << 50
	taskBytes := amount * math.Pow(1024, float64(strings.Index("BKMGT", cmp.Or(parts[2], "B"))))
	return min(taskBytes*math.Ceil(count("ntasks")/count("nnodes")), maxBytes)
}

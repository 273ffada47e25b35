package guess

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"gonum.org/v1/gonum/stat"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

const (
	// fallingExponent is that of a time which falls by 13% when the size doubles.
	fallingExponent = -0.2
	// fallingCorrelation keeps noise from passing for such a fall.
	fallingCorrelation = -0.7
	// maxTrendRows and maxTrendColumns bound the search for a fall among columns of unknown meaning.
	maxTrendRows, maxTrendColumns = 500, 30
	// workExponent is that of a time which grows too fast for a count of resources, as with the nodes of a graph.
	workExponent = 0.5
)

// Size says where a table has the size of its runs.
type Size struct {
	// Columns are multiplied, as nodes and GPUs per node are.
	Columns []string
	// Unit is "" if no name reveals it.
	Unit heading.Unit

	per       heading.Unit
	qualified bool
	values    numbers
}

// Shortens reports whether the times clearly fall as the size grows. Larger problems often run on larger sizes,
// so it compares only within the series that the other columns give.
func (s Size) Shortens(times []float64, columns []Column) bool {
	var runs []Run
	var rows []int
	var logSizes []float64
	for row := range min(len(s.values), len(times), maxTrendRows) {
		if s.values[row] > 0 && times[row] > 0 {
			runs = append(runs, Run{Size: int(s.values[row]), Seconds: times[row]})
			rows, logSizes = append(rows, row), append(logSizes, math.Log(s.values[row]))
		}
	}
	if len(runs) == 0 || !s.values.varies() {
		return false
	}
	split := newSplitter(runs, rowsOf(columns, rows))
	series := split.series(split.choose())
	x, y := series.deviations(logSizes), series.deviations(split.logSeconds)
	_, slope := stat.LinearRegression(x, y, nil, true)
	return slope <= fallingExponent && stat.Correlation(x, y, nil) <= fallingCorrelation
}

func rowsOf(columns []Column, rows []int) []Column {
	selected := make([]Column, len(columns))
	for i, c := range columns {
		selected[i].Name = c.Name
		for _, row := range rows {
			selected[i].Cells = append(selected[i].Cells, c.Cells[row])
		}
	}
	return selected
}

// isSweep reports whether a count varies as widely as in the smallest study, which has the sizes 1, 2 and 4.
func (s Size) isSweep() bool { return len(s.values.levels()) >= 3 && s.values.spread() >= 4 }

// unitOrder has the units in the order in which they are taken for the size.
var unitOrder = []heading.Unit{heading.Nodes, heading.GPUs, heading.Workers, heading.Cores, heading.Ranks, heading.Threads}

// SizeOf returns the largest unit whose count varies. times may be nil. Its error is an [*UndecidedError].
func SizeOf(columns []Column, times []float64) (Size, error) {
	counts := namedCounts(columns)
	varies := func(s Size) bool { return s.values.varies() }
	if !slices.ContainsFunc(counts, varies) {
		unnamed, err := unnamedSize(columns, times)
		if len(counts) == 0 || unnamed.isSweep() {
			return unnamed, err
		}
	}
	candidates := preferring(counts, varies)
	candidates = preferring(candidates, func(s Size) bool { return exponent(s.values, times) < workExponent })
	candidates = preferring(candidates, func(s Size) bool { return !s.qualified })
	candidates = preferring(candidates, func(s Size) bool { return s.per == "" })
	size := candidates[0]
	rivals := size.Columns
	for _, other := range candidates[1:] {
		if other.Unit == size.Unit && other.values.combine(size.values, quotient).varies() {
			rivals = slices.Concat(rivals, other.Columns)
		}
	}
	if len(rivals) > 1 {
		return Size{}, &UndecidedError{rivals}
	}
	for _, other := range counts {
		if other.totalsThreadsOf(size) {
			return other, nil
		}
		if other.offsets(size) {
			return Size{Columns: slices.Concat(size.Columns, other.Columns), Unit: other.Unit, values: size.values.combine(other.values, product)}, nil
		}
		if finer := other.total(counts); !other.qualified && finer.refines(size) {
			return finer, nil
		}
	}
	total := size.total(counts)
	if slices.ContainsFunc(counts, func(s Size) bool { return s.mayCountWorkItems() && slices.Contains(total.Columns, s.Columns[0]) }) && len(total.Columns) > 1 {
		return Size{}, &UndecidedError{[]string{strings.Join(size.Columns, "*"), strings.Join(total.Columns, "*")}}
	}
	return total, nil
}

// mayCountWorkItems reports whether a count is a constant with the bare name "tasks", which need not be ranks.
func (s Size) mayCountWorkItems() bool {
	return heading.Spaced(s.Columns[0]) == "tasks" && !s.values.varies()
}

// namedCounts returns the columns whose names and values both fit a size, in the order of [unitOrder].
func namedCounts(columns []Column) (counts []Size) {
	for _, c := range columns {
		count, isCount := heading.SizeOf(c.Name)
		if !isCount {
			continue
		}
		if values := c.counts(); values != nil {
			counts = append(counts, Size{Columns: []string{c.Name}, Unit: count.Unit, per: count.Per, qualified: count.Qualified, values: values})
		}
	}
	slices.SortStableFunc(counts, func(a, b Size) int {
		return cmp.Compare(slices.Index(unitOrder, a.Unit), slices.Index(unitOrder, b.Unit))
	})
	return counts
}

// processesPerNode matches the end of a count such as 2x36.
var processesPerNode = lazyregexp.New(` *[xX×] *\d+$`)

// counts returns nil unless a column holds whole numbers that can be sizes.
func (c Column) counts() numbers {
	locale, hasOtherNumbers := c.locale(), false
	values := c.parse(func(cell string) float64 {
		v, err := locale.Number(processesPerNode.ReplaceAllString(cell, ""))
		if err != nil {
			return 0
		}
		hasOtherNumbers = hasOtherNumbers || v != math.Trunc(v) || v > model.MaxScaleOut
		return v
	})
	if hasOtherNumbers {
		return nil
	}
	return values
}

// MayCountMachines reports whether a column may say how many GPUs or machines each row of a comparison had, and not only one.
func (c Column) MayCountMachines() bool {
	// A comparison has some run within one machine. Larger numbers are settings or specifications.
	const maxSmallest, maxLargest = 8, 1024
	locale := c.locale()
	levels := c.parse(func(cell string) float64 {
		v, _ := locale.Number(cell) // 0 is no value
		return v
	}).levels()
	isFraction := func(v float64) bool { return v > 1 && v != math.Trunc(v) }
	if len(levels) == 0 || slices.ContainsFunc(levels, isFraction) || !heading.MayCountMachines(c.Name) {
		return false
	}
	largest := levels[len(levels)-1]
	return largest > 1 && (levels[0] <= maxSmallest && largest <= maxLargest || heading.CountsParallelism(c.Name))
}

// Rises reports whether the times of some runs clearly grow with their size, as a speed does.
func Rises(runs []Run) bool {
	if !slices.ContainsFunc(runs, func(r Run) bool { return r.Size != runs[0].Size }) {
		return false
	}
	s := newSplitter(runs, nil)
	logSizes := make([]float64, len(runs))
	for i, r := range runs {
		logSizes[i] = math.Log(float64(r.Size))
	}
	_, slope := stat.LinearRegression(s.setups.deviations(logSizes), s.setups.deviations(s.logSeconds), nil, true)
	return slope >= -fallingExponent
}

// total multiplies a count per rank, worker or node by the number of those, if the table has more than one.
func (s Size) total(counts []Size) Size {
	for range unitOrder {
		at := slices.IndexFunc(counts, func(other Size) bool {
			return other.Unit == s.per && !other.qualified && !slices.Contains(s.Columns, other.Columns[0])
		})
		if at < 0 {
			break
		}
		outer := counts[at]
		if slices.Max(outer.values) > 1 {
			s.Columns, s.values = slices.Concat(outer.Columns, s.Columns), s.values.combine(outer.values, product)
		}
		s.per = outer.per
	}
	return s
}

// offsets reports whether a count falls as another rises, as the threads of each rank do among layouts of the same cores.
func (s Size) offsets(outer Size) bool {
	isPerOuter := s.per == outer.Unit || s.Unit == heading.Threads && s.per == ""
	if !isPerOuter || slices.Contains(s.values, 0) {
		return false
	}
	return s.values.varies() && !s.values.combine(outer.values, product).varies()
}

// totalsThreadsOf reports whether a study varies both the ranks and their threads, with one layout for each total.
func (s Size) totalsThreadsOf(ranks Size) bool {
	if ranks.Unit != heading.Ranks || !heading.IsTotalOfThreads(s.Columns[0]) {
		return false
	}
	return s.values.combine(ranks.values, quotient).varies() && ranks.values.isFactorOf(s.values)
}

// refines reports whether a count continues a coarser one downwards, as 8, 16, 32 and 64 cores do on 1, 1, 1 and 2 nodes.
func (s Size) refines(coarse Size) bool {
	var onOne, perUnit numbers
	for i, n := range coarse.values {
		switch {
		case s.values[i] == 0 && n > 0:
			return false
		case n == 1:
			onOne = append(onOne, s.values[i])
		case n > 1:
			perUnit = append(perUnit, s.values[i]/n)
		}
	}
	return onOne.varies() && len(perUnit) > 0 && !perUnit.varies() && slices.Max(onOne) <= perUnit[0]
}

// unnamedSize returns the only count with which the times fall.
func unnamedSize(columns []Column, times numbers) (Size, error) {
	var size Size
	var names []string
	columns = columns[:min(len(columns), maxTrendColumns)]
	for _, c := range columns {
		kind := heading.KindOf(c.Name)
		isResult := kind == heading.Incidental || kind == heading.Throughput || heading.TimerOf(c.Name) != heading.NoTime
		if isResult || heading.NumbersRuns(c.Name) || heading.CountsProgress(c.Name) {
			continue
		}
		if candidate := (Size{Columns: []string{c.Name}, values: c.counts()}); candidate.Shortens(times, columns) {
			size, names = candidate, append(names, c.Name)
		}
	}
	if len(names) != 1 {
		return Size{}, &UndecidedError{names}
	}
	return size, nil
}

package guess

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"gonum.org/v1/gonum/stat/distuv"

	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

const (
	// agreeingRatio is the typical ratio of two repeats up to which they agree.
	agreeingRatio = 1.1
	// noisyRatio is the most that noise explains. Below it, a factor must act in one direction.
	noisyRatio = 1.2
	// ClearRatio is the ratio from which two times cannot be repeats of one benchmark. It is several times the usual noise.
	ClearRatio = 1.5
	// significance is the chance, for all columns together, that one is taken to explain mere noise.
	significance = 0.01
	// maxFactors bounds the columns that are added to explain repeats, and maxCandidates those that are tried.
	maxFactors, maxCandidates = 6, 100
)

// Run is a completed run.
type Run struct {
	// Setup is equal for the runs that would be one curve without any series.
	Setup   string
	Size    int
	Seconds float64
}

// Split divides runs into series.
type Split struct {
	// Columns name the series, in the table's order. There are none if the runs are one series.
	Columns []string
	// Before and After are the typical ratios of times that should agree, without and with the split.
	Before, After float64
}

// IsClear reports whether the times alone prove the split: they clearly disagree, and it explains most of that.
func (s Split) IsClear() bool {
	return len(s.Columns) > 0 && s.Before >= ClearRatio && s.After <= math.Cbrt(s.Before)
}

// factor is a column that may separate series.
type factor struct {
	groups
	name     string
	position int
	// named is true if the name says that the column changes the work or the resources.
	named bool
}

// splitter holds the runs that [SeriesOf] divides.
type splitter struct {
	runs          []Run
	logSeconds    []float64
	setups, sizes groups
	candidates    []factor
}

// SeriesOf splits runs until their repeats agree. Each column has one cell per run.
func SeriesOf(runs []Run, columns []Column) Split {
	s := newSplitter(runs, columns)
	chosen := s.choose()
	split := Split{Before: s.repeats(s.setups).ratio(), After: s.repeats(s.series(chosen)).ratio()}
	slices.SortFunc(chosen, func(a, b factor) int { return cmp.Compare(a.position, b.position) })
	for _, f := range chosen {
		split.Columns, split.Before = append(split.Columns, f.name), max(split.Before, s.step(s.setups, f))
	}
	return split
}

// choose returns the factors that separate the series.
func (s *splitter) choose() []factor {
	// A program, a problem size or a layout of processes is another series even if its times are similar.
	var chosen []factor
	for _, f := range s.candidates {
		if f.named && s.yieldsCurves(s.series(chosen), f) {
			chosen = append(chosen, f)
		}
	}
	// One factor can hide another, so all are added before any is tested.
	for range maxFactors {
		f, found := s.bestAddition(chosen)
		if !found {
			break
		}
		chosen = append(chosen, f)
	}
	for i := len(chosen) - 1; i >= 0; i-- {
		if others := slices.Delete(slices.Clone(chosen), i, i+1); !s.needs(others, chosen[i]) {
			chosen = others
		}
	}
	// Series that share no size have no repeats. They show as a step in the curve.
	for _, f := range s.candidates {
		if series := s.series(chosen); s.yieldsCurves(series, f) && s.step(series, f) >= ClearRatio {
			chosen = append(chosen, f)
		}
	}
	return chosen
}

func newSplitter(runs []Run, columns []Column) *splitter {
	s := &splitter{
		runs:   runs,
		setups: groupBy(len(runs), func(row int) string { return runs[row].Setup }),
		sizes:  groupBy(len(runs), func(row int) int { return runs[row].Size }),
	}
	for _, r := range runs {
		s.logSeconds = append(s.logSeconds, math.Log(r.Seconds))
	}
	for position, c := range columns {
		levels := groupBy(len(runs), func(row int) string { return c.Cells[row] })
		valuesRecur := levels.count > 1 && 3*levels.count <= 2*len(runs)
		if valuesRecur && !c.followsFromRun() && len(s.candidates) < maxCandidates {
			s.candidates = append(s.candidates, factor{levels, c.Name, position, c.namesSeries()})
		}
	}
	return s
}

// followsFromRun reports whether a column numbers the runs or holds a result, and so cannot be a setting.
func (c Column) followsFromRun() bool {
	_, isRate := heading.RateOf(c.Name)
	isResult := isRate || heading.IsSpeedup(c.Name) || heading.TimerOf(c.Name) != heading.NoTime
	isPlainWord := func(cell string) bool { return cell != "" && !strings.ContainsAny(cell, "0123456789") }
	isCounter := heading.NumbersRuns(c.Name) && !slices.ContainsFunc(c.Cells, isPlainWord)
	return isCounter || isResult && c.Times() != nil
}

// IsFactorOfSize reports whether a column counts the ranks or the threads that make up a size in cores, with one
// layout for each size. Such runs are one curve.
func (c Column) IsFactorOfSize(runs []Run) bool {
	count, isCount := heading.SizeOf(c.Name)
	if !isCount || count.Unit != heading.Ranks && count.Unit != heading.Threads {
		return false
	}
	sizes := make(numbers, len(runs))
	for i, r := range runs {
		sizes[i] = float64(r.Size)
	}
	return c.counts().isFactorOf(sizes)
}

func (c Column) namesSeries() bool {
	kind := heading.KindOf(c.Name)
	isWeak := func(cell string) bool { return strings.EqualFold(cell, string(heading.WeakScaling)) }
	isProblemSize := kind == heading.Work && !heading.CountsProgress(c.Name) // a solver's iterations are a result
	return kind == heading.Program || kind == heading.Allocation || isProblemSize || slices.ContainsFunc(c.Cells, isWeak)
}

func (s *splitter) series(factors []factor) groups {
	series := s.setups
	for _, f := range factors {
		series = series.split(f.groups)
	}
	return series
}

// repeats returns the scatter of the runs that have one series and size.
func (s *splitter) repeats(series groups) scatter { return series.split(s.sizes).scatter(s.logSeconds) }

// yieldsCurves reports whether a factor divides some series, and leaves at least half of their runs on curves.
// A column that only follows the size, as the cores follow the nodes, leaves none.
func (s *splitter) yieldsCurves(series groups, f factor) bool {
	divided := series.split(f.groups)
	return divided.count > series.count && 2*s.runsOnCurves(divided) >= s.runsOnCurves(series)
}

// runsOnCurves counts the runs whose series has several sizes.
func (s *splitter) runsOnCurves(series groups) (runs int) {
	firstSize, isCurve := make([]int, series.count), make([]bool, series.count)
	for row, group := range series.of {
		firstSize[group] = cmp.Or(firstSize[group], s.runs[row].Size)
		isCurve[group] = isCurve[group] || firstSize[group] != s.runs[row].Size
	}
	for _, group := range series.of {
		if isCurve[group] {
			runs++
		}
	}
	return runs
}

// bestAddition returns the factor whose values are most consistently slow or fast on all sizes. Any column
// separates some repeats by chance, but only a real factor does so in the same direction each time.
func (s *splitter) bestAddition(chosen []factor) (best factor, found bool) {
	series := s.series(chosen)
	cells := series.split(s.sizes)
	before, deviations := cells.scatter(s.logSeconds), cells.deviations(s.logSeconds)
	if before.ratio() <= agreeingRatio {
		return best, false
	}
	lowest := math.Inf(1)
	for _, f := range s.candidates {
		divided := series.split(f.groups)
		left := divided.scatter(deviations)
		left.degreesOfFreedom = before.degreesOfFreedom - float64(divided.count-series.count)
		if left.variance() < lowest && s.yieldsCurves(series, f) && cells.split(f.groups).count > cells.count {
			best, found, lowest = f, true, left.variance()
		}
	}
	return best, found
}

// needs reports whether a factor explains a disagreement that the others leave.
func (s *splitter) needs(others []factor, f factor) bool {
	series := s.series(others)
	divided := series.split(f.groups)
	without, with := s.repeats(series), s.repeats(divided)
	separated := without.degreesOfFreedom - with.degreesOfFreedom
	switch {
	case f.named:
		return divided.count > series.count
	case separated == 0, without.ratio() <= agreeingRatio:
		return false
	case without.ratio() >= ClearRatio && with.ratio() <= agreeingRatio:
		return true
	case with.sumOfSquares == 0: // no repeats are left to show the noise
		inconsistent := divided.scatter(series.split(s.sizes).deviations(s.logSeconds))
		return without.ratio() > noisyRatio || inconsistent.sumOfSquares < without.sumOfSquares/2
	}
	// This is the F-test of an analysis of variance, with Bonferroni's correction.
	explained := max(without.sumOfSquares-with.sumOfSquares, 0) / separated
	chance := distuv.F{D1: separated, D2: with.degreesOfFreedom}.Survival(explained / with.variance())
	return chance*float64(len(s.candidates)) < significance
}

// step returns the largest ratio by which the time rises where one value of a factor gives way to the next.
// It is 1 unless each value has a range of sizes to itself, and the time falls again after the step.
func (s *splitter) step(series groups, f factor) float64 {
	cells := series.split(s.sizes)
	if cells.split(f.groups).count > cells.count {
		return 1
	}
	means, rows := cells.means(s.logSeconds), make([]int, cells.count)
	for row, cell := range cells.of {
		rows[cell] = row
	}
	slices.SortFunc(rows, func(a, b int) int {
		return cmp.Or(cmp.Compare(series.of[a], series.of[b]), cmp.Compare(s.runs[a].Size, s.runs[b].Size))
	})
	largest := 0.0
	for i := 2; i < len(rows); i++ {
		last, first, second := rows[i-2], rows[i-1], rows[i]
		beginsRange := series.of[last] == series.of[second] && f.of[last] != f.of[first] && f.of[first] == f.of[second]
		if beginsRange && means[cells.of[second]] < means[cells.of[first]] {
			largest = max(largest, means[cells.of[first]]-means[cells.of[last]])
		}
	}
	return math.Exp(largest)
}

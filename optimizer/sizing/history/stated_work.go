package history

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// This file separates runs by the input and the arguments that they state. Runs that state other work need
// no check: they can inform a forecast, but are no measurements of a curve.

// CurveSizes is the number of sizes from which runs are taken for a measured curve.
const CurveSizes = 3

// maxBenchmarkRepeats is the mean number of runs per size up to which they are taken for a benchmark.
const maxBenchmarkRepeats = 3

// InputRatio is 1 if either input is unknown.
func InputRatio(a, b model.Workload) float64 {
	if a.InputBytes == 0 || b.InputBytes == 0 {
		return 1
	}
	return a.InputBytes / b.InputBytes
}

// MayBeSame reports whether two workloads state no different argument, and no inputs beyond a factor apart.
func MayBeSame(a, b model.Workload, inputFactor float64) bool {
	differs := func(x model.Argument) bool {
		y, isStated := b.Arguments.Get(x.Name)
		return isStated && (x.Number != y.Number || x.Text != y.Text)
	}
	return max(InputRatio(a, b), InputRatio(b, a)) <= inputFactor && !slices.ContainsFunc(a.Arguments, differs)
}

// RunsForStudy returns the runs that a study may take for measurements: its own trials, which began no earlier than it did,
// and the others that state no other work.
func RunsForStudy(runs []model.Run, asked model.Workload, begun time.Time) []model.Run {
	isOwn := func(r model.Run) bool { return r.Trial && !r.Start.Before(begun) }
	statesOtherWork := func(r model.Run) bool { return !MayBeSame(r.Workload, asked, params.SameInput) }
	kept := slices.DeleteFunc(slices.Clone(runs), func(r model.Run) bool { return !isOwn(r) && statesOtherWork(r) })
	isOffCurve := offCurve(kept)
	return slices.DeleteFunc(kept, func(r model.Run) bool { return !isOwn(r) && isOffCurve(r) })
}

// WithWork returns the runs that have the arguments of a question and no other input, if they have a curve of their
// own. Otherwise it returns all, from which the curve can only be forecast.
func WithWork(runs []model.Run, asked model.Workload) []model.Run {
	matching := slices.DeleteFunc(slices.Clone(runs), func(r model.Run) bool {
		lacks := func(x model.Argument) bool { return !slices.Contains(r.Workload.Arguments, x) }
		return slices.ContainsFunc(asked.Arguments, lacks) || !MayBeSame(r.Workload, asked, params.SameInput)
	})
	completed := slices.DeleteFunc(slices.Clone(matching), func(r model.Run) bool { return r.Outcome != model.OK })
	hasOtherSize := func(r model.Run) bool { return r.Configuration != completed[0].Configuration }
	if !slices.ContainsFunc(completed, hasOtherSize) {
		return runs
	}
	return matching
}

// OneCurve returns a workload's runs without the curves that were measured with other work than its main one.
// A history of production is returned whole, since its runtimes are adjusted for their inputs, unless a search has outdated it.
func OneCurve(runs []model.Run) []model.Run {
	return slices.DeleteFunc(slices.Clone(runs), offCurve(runs))
}

// work is what a run states of its work. The arguments of a table's rows may describe their sizes, so only a trial's count.
type work struct {
	inputBytes float64
	arguments  string
}

func workOf(r *model.Run) work {
	if r.Trial {
		return work{r.Workload.InputBytes, r.Workload.Arguments.Key()}
	}
	return work{inputBytes: r.Workload.InputBytes}
}

// series is the completed runs that state the same work.
type series struct {
	work         work
	sizes        map[model.Configuration]bool
	runs, trials int
	latest       *model.Run
}

func (s *series) isCurve() bool {
	return len(s.sizes) > 1 && (s.trials > 1 || s.runs <= maxBenchmarkRepeats*len(s.sizes))
}

// outdates reports whether a search has measured the series after a run whose input is too different to be adjusted to it.
func (s *series) outdates(r model.Run) bool {
	input := model.Workload{InputBytes: s.work.inputBytes}
	return s.trials > 1 && r.Start.Before(s.latest.Start) && !MayBeSame(r.Workload, input, params.SimilarInput)
}

func byPreference(a, b *series) int {
	return cmp.Or(min(len(a.sizes), CurveSizes)-min(len(b.sizes), CurveSizes), a.latest.Start.Compare(b.latest.Start),
		len(a.sizes)-len(b.sizes), cmp.Compare(a.work.inputBytes, b.work.inputBytes), cmp.Compare(a.work.arguments, b.work.arguments))
}

// seriesIn groups the trials and the rows of tables that state their work.
func seriesIn(runs []model.Run) map[work]*series {
	all := map[work]*series{}
	for i := range runs {
		r := &runs[i]
		stated, isBenchmark := workOf(r), r.Trial || r.Origin == ""
		if r.Outcome != model.OK || !isBenchmark || stated == (work{}) {
			continue
		}
		s := all[stated]
		if s == nil {
			s = &series{work: stated, sizes: map[model.Configuration]bool{}, latest: r}
			all[stated] = s
		}
		s.sizes[r.Configuration] = true
		s.runs++
		if r.Trial {
			s.trials++
		}
		if r.Start.After(s.latest.Start) {
			s.latest = r
		}
	}
	return all
}

// offCurve returns a test for the runs that [OneCurve] omits.
func offCurve(runs []model.Run) func(model.Run) bool {
	all := seriesIn(runs)
	var curves []*series
	onCurves, elsewhere := 0, 0
	for _, s := range all {
		if s.isCurve() {
			curves, onCurves = append(curves, s), onCurves+s.runs
		} else {
			elsewhere += s.runs
		}
	}
	if len(curves) == 0 {
		return func(model.Run) bool { return false }
	}
	main := slices.MaxFunc(curves, byPreference)
	// If the input changes from run to run, a few equal ones are chance.
	if onCurves < CurveSizes*max(elsewhere, 1) {
		return main.outdates
	}
	// A grid of inputs over several machine types, or over the same sizes, favours no size with an easier input.
	hasOneType := !slices.ContainsFunc(runs, func(r model.Run) bool { return r.Configuration.MachineType != runs[0].Configuration.MachineType })
	return func(r model.Run) bool {
		stated, own := workOf(&r), all[workOf(&r)]
		if stated == main.work || MayBeSame(r.Workload, main.latest.Workload, params.SameInput) {
			return false
		}
		if r.Trial || main.outdates(r) {
			return true
		}
		isOtherCurve := own != nil && own.isCurve()
		return isOtherCurve && (main.trials > 0 || hasOneType && !maps.Equal(own.sizes, main.sizes))
	}
}

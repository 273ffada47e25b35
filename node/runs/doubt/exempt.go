package doubt

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// aboutAsFast is the factor by which the overhead of idle workers may separate two sizes of a job that does not scale.
const aboutAsFast = 1.5

// Exemptions are the sizes from which a job that seeks the lowest cost may move, although its runs are in doubt.
// Each is spelled as [model.Configuration.String] does.
type Exemptions struct {
	// AsFast have completed about as fast as the fastest size that is no larger. A hidden crash on a smaller
	// size would hardly take as long as the whole job, so the job is merely too large there.
	AsFast []string
	// Gradual are slower than smaller sizes only as communication can make them. Such a job
	// is truly faster on fewer nodes, and may need them to meet its deadline.
	Gradual []string
	// Tried have a run. A doubt about failures says nothing against the size that has completed, and a job
	// must not be kept on one that has failed.
	Tried []string
}

// ExemptionsOf returns those of a workload's runs. The points are its curve, with the names of its own machine types.
func ExemptionsOf(runs []model.Run, points []model.Point) (e Exemptions) {
	for i := range runs {
		if size := runs[i].Configuration.String(); !slices.Contains(e.Tried, size) {
			e.Tried = append(e.Tried, size)
		}
	}
	if slices.ContainsFunc(runs, mayMiscountWork) {
		return e
	}
	if AreTooShort(runs) {
		e.AsFast = e.Tried
		return e
	}
	e.Gradual = gradualSizes(points)
	completed := slices.DeleteFunc(slices.Clone(points), func(p model.Point) bool { return p.OK == 0 })
	cores := func(p model.Point) float64 { return float64(p.Configuration.ScaleOut) * max(p.Resources.VCPUs, 1) }
	seen := observe(runs)
	for _, p := range completed {
		isFarFaster := func(other model.Point) bool {
			isNoLarger := other.Configuration != p.Configuration && cores(other) <= cores(p)
			return isNoLarger && p.LogRuntime-other.LogRuntime > math.Log(aboutAsFast) && !seen.keepsUp(p.Configuration, other.Configuration)
		}
		if !slices.ContainsFunc(completed, isFarFaster) {
			e.AsFast = append(e.AsFast, p.Configuration.String())
		}
	}
	return e
}

// gradualSizes returns nil unless a job has one curve, on which no size is slower than the one before it by more than
// the ratio of their nodes. An early crash leaves a step instead. A wide gap could hide one, so the sizes end before it.
func gradualSizes(points []model.Point) (sizes []string) {
	curves := curvesOf(points)
	if len(curves) != 1 || len(curves[0]) != len(model.Runtimes(points)) {
		return nil
	}
	c, isPastGap := curves[0], false
	sizes = []string{c[0].Configuration.String()}
	for i := 1; i < len(c); i++ {
		slowdown := c.speedUp(i, i-1)
		if slowdown > max(c.growth(i-1, i), aboutAsFast) {
			return nil
		}
		if isPastGap = isPastGap || slowdown > minSlowdown; !isPastGap {
			sizes = append(sizes, c[i].Configuration.String())
		}
	}
	return sizes
}

// AreTooShort reports whether all runs took under a second. The start of a process varies by more than their sizes then do.
func AreTooShort(runs []model.Run) bool {
	return !slices.ContainsFunc(runs, func(r model.Run) bool { return r.RuntimeSeconds >= 1 })
}

// mayMiscountWork reports whether a run's work may have depended on its size, as with a batch for each GPU. Equal
// runtimes then do not show that a smaller size does the same.
func mayMiscountWork(r model.Run) bool {
	part, _ := catalog.ParsePart(r.Configuration.MachineType)
	mayTrain := part.GPUs > 0 || model.FrameworkOf(r.Workload.Framework).Training
	return mayTrain || r.Timing == model.TimingExtrapolated
}

// From returns the sizes that are exempt from a kind of doubt.
func (e Exemptions) From(k Kind) []string {
	switch k {
	case Flat:
		return slices.Compact(slices.Sorted(slices.Values(slices.Concat(e.AsFast, e.Gradual))))
	case Rising:
		return e.Gradual
	case OneSize, Unfinished:
		return e.Tried
	default:
		return nil
	}
}

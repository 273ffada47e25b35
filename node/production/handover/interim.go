package handover

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/doubt"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// A job in doubt must still start. If it has no size of its own, it gets an interim size until the doubt ends.

// farSlower is how many times as long as a size another must have taken, before that one may have ended early.
const farSlower = 3

// Completed is a size on which a job has completed.
type Completed struct {
	Size model.Configuration
	// NodeCores makes sizes on several machine types comparable. It is 0 if it is unknown.
	NodeCores float64
	// Seconds is its longest runtime, including those of runs that do not count. WholeSeconds is the same without short trials.
	Seconds, WholeSeconds float64
}

func (c Completed) cores() float64 { return float64(c.Size.ScaleOut) * max(c.NodeCores, 1) }

// CompletedAmong returns the sizes of some runs' completed ones, in the order of their first runs.
func CompletedAmong(runs []model.Run) (out []Completed) {
	for _, r := range runs {
		if r.Outcome != model.OK {
			continue
		}
		at := slices.IndexFunc(out, func(c Completed) bool { return c.Size == r.Configuration })
		if at < 0 {
			at, out = len(out), append(out, Completed{Size: r.Configuration})
		}
		out[at].Seconds = max(out[at].Seconds, r.RuntimeSeconds)
		if r.Timing != model.TimingExtrapolated {
			out[at].WholeSeconds = max(out[at].WholeSeconds, r.RuntimeSeconds)
		}
	}
	return out
}

// on is zero if the job has not completed on a size.
func on(completed []Completed, size *karasuv1.Configuration) Completed {
	if at := slices.IndexFunc(completed, func(c Completed) bool { return c.Size == jobs.Configuration(size) }); at >= 0 {
		return completed[at]
	}
	return Completed{}
}

// Interim chooses the size of a job in doubt that has none of its own. The move names the size that its runs suggest.
// The decision has no size only if that is nil. A target of 0 is none.
func Interim(doubts []*karasuv1.Doubt, m rationale.Move, completed []Completed, targetSeconds float64) Decision {
	size, origin := m.Named, rationale.Suggested
	if slower := FarSlowerSize(doubts, m, completed); slower != nil {
		size, origin = slower, rationale.FarSlower
	}
	// A run that does not count may be the only one that did all the work, as the first of a build with a cache.
	if hasMissedTarget := targetSeconds > 0 && on(completed, size).WholeSeconds > targetSeconds; hasMissedTarget {
		largest := slices.MaxFunc(completed, func(a, b Completed) int { return cmp.Compare(a.cores(), b.cores()) })
		size, origin = wire.FromConfiguration(largest.Size), rationale.LargestCompleted
	}
	return Decision{Baseline{Size: size, AwaitsSearch: true, IsInterim: size != nil}, origin, rationale.Doubtful}
}

// FarSlowerSize returns the slowest size that has completed, if a doubt about a move suspects an early crash and that size
// took far longer than the named one. It is the least likely to have crashed. Otherwise the result is nil.
func FarSlowerSize(doubts []*karasuv1.Doubt, m rationale.Move, completed []Completed) *karasuv1.Configuration {
	suspecting := slices.DeleteFunc(slices.Clone(doubts), func(d *karasuv1.Doubt) bool { return !doubt.Kind(d.GetKind()).SuspectsEarlyCrash() })
	if len(completed) == 0 || !rationale.InDoubt(suspecting, m) {
		return nil
	}
	bySeconds := func(a, b Completed) int { return cmp.Compare(a.Seconds, b.Seconds) }
	// An untried size has only a forecast, which is as doubtful as the fastest run behind it.
	slowest, fastSeconds := slices.MaxFunc(completed, bySeconds), cmp.Or(on(completed, m.Named).Seconds, slices.MinFunc(completed, bySeconds).Seconds)
	if slowest.Seconds < farSlower*fastSeconds {
		return nil
	}
	// For the lowest cost, the doubt is about the named size itself. For other goals, it is about the whole curve.
	if m.Goal != rationale.LowestCost && !hasStepAbove(completed, on(completed, m.Named)) {
		return nil
	}
	return wire.FromConfiguration(slowest.Size)
}

// hasStepAbove reports whether the runtimes from a size's upwards have a gap that no cores explain. An early crash leaves
// one. Without it, the sizes in between confirm the fast one, as 2,700 and 3,750 seconds do between 2,200 and 6,800.
func hasStepAbove(completed []Completed, fast Completed) bool {
	sorted := slices.SortedFunc(slices.Values(completed), func(a, b Completed) int { return cmp.Compare(a.Seconds, b.Seconds) })
	for _, slower := range sorted {
		if slower.Seconds <= fast.Seconds {
			continue
		}
		if slower.Seconds >= farSlower*max(fast.cores()/slower.cores(), 1)*fast.Seconds {
			return true
		}
		fast = slower
	}
	return false
}

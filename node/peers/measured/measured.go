// Package measured describes published scaling curves as they were measured, and chooses those that are shown beside an answer.
//
// They are evidence for the user, and decide no size. On public curves, the largest efficient size of one partner's
// similar problem was under 70% efficient for the next owner in a fifth of the cases.
package measured

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// UsualEfficiency is the minimum where no question states one.
	UsualEfficiency = 0.7
	// maxShown is the number of curves beside an answer.
	maxShown = 3
	// maxRead bounds the curves among which those are chosen, in a large community.
	maxRead = 256
	// similar is the largest [distance] of a similar input.
	similar = 1
	// roundingError keeps a size whose efficiency is exactly the minimum.
	roundingError = 1e-9
)

// Describe takes the completed points of one machine type, smallest first. The result lacks its organisation.
func Describe(s *model.Summary, points []model.Point, minEfficiency float64) *karasuv1.MeasuredCurve {
	first, last := points[0], points[len(points)-1]
	out := &karasuv1.MeasuredCurve{
		Vcpus: first.Resources.VCPUs, Gpus: uint32(first.Resources.Accelerators), InputBytes: s.InputBytes(), MinEfficiency: minEfficiency,
		InputIsRounded: s.ExactInputBytes == 0 && s.InputSizeLog2 > 0,
		SmallestNodes:  uint32(first.Configuration.ScaleOut), LargestNodes: uint32(last.Configuration.ScaleOut),
	}
	for _, p := range points {
		growth := float64(p.Configuration.ScaleOut) / float64(first.Configuration.ScaleOut)
		if efficiency := math.Exp(first.LogRuntime-p.LogRuntime) / growth; efficiency+roundingError >= minEfficiency {
			out.EfficientNodes, out.Efficiency = uint32(p.Configuration.ScaleOut), efficiency
		}
	}
	return out
}

// Question selects curves.
type Question struct {
	// InputBytes is 0 if it is unknown.
	InputBytes    float64
	MinEfficiency float64
	// Admits reports whether curves on a kind of node are comparable; nil admits all.
	Admits func(model.Resources) bool
}

// Nearest returns up to three curves of some jobs of one program. If any has a similar input, it returns only such curves.
// Among equally near ones, each organisation gets its first before any gets a second, and longer curves come first.
func (q Question) Nearest(jobs []search.Support) (shown []*karasuv1.MeasuredCurve) {
	candidates := q.candidates(jobs)
	if len(candidates) > 0 && candidates[0].GetSimilarInput() {
		candidates = slices.DeleteFunc(candidates, func(c candidate) bool { return !c.GetSimilarInput() })
	}
	shownOf := map[string]int{}
	for len(shown) < maxShown && len(candidates) > 0 {
		next := slices.MinFunc(candidates, func(a, b candidate) int {
			return cmp.Or(a.distance-b.distance, shownOf[a.GetOrganisationId()]-shownOf[b.GetOrganisationId()], b.sizes-a.sizes)
		})
		shown, candidates = append(shown, next.MeasuredCurve), slices.DeleteFunc(candidates, func(c candidate) bool { return c == next })
		shownOf[next.GetOrganisationId()]++
	}
	return shown
}

type candidate struct {
	*karasuv1.MeasuredCurve
	distance, sizes int
}

// candidates returns the curves of the jobs with the nearest inputs, nearest first.
func (q Question) candidates(jobs []search.Support) (out []candidate) {
	byDistance := map[int][]*search.Support{}
	for i := range jobs {
		if job := &jobs[i]; !job.GuessedSpread { // such runtimes are a reconstruction from a model
			d := distance(q.InputBytes, job.Summary.InputBytes())
			byDistance[d] = append(byDistance[d], job)
		}
	}
	for _, d := range slices.Sorted(maps.Keys(byDistance)) {
		for _, job := range byDistance[d] {
			if len(out) >= maxRead {
				return out
			}
			for _, points := range CurvesOf(job.Summary) {
				if len(points) > 1 && (q.Admits == nil || q.Admits(points[0].Resources)) {
					c := Describe(&job.Summary, points, q.MinEfficiency)
					c.Organisation, c.OrganisationId, c.SimilarInput = job.Organisation, job.OwnerID(), d <= similar
					out = append(out, candidate{c, d, len(points)})
				}
			}
		}
	}
	return out
}

// distance ranks a curve's input by its powers of two from that of a question, since inputs are published rounded.
// A smaller problem scales no further, so it comes before a larger one: for 8 GiB, the order is 8, 4, 16, 2, 32 and so on.
// An unknown input is last.
func distance(asked, theirs float64) int {
	if !(asked > 0 && theirs > 0) || math.IsInf(asked, 1) {
		return math.MaxInt16
	}
	doublings := int(math.Round(math.Log2(theirs)) - math.Round(math.Log2(asked)))
	if doublings < 0 {
		return -2*doublings - 1
	}
	return 2 * doublings
}

// CurvesOf splits the completed points of a summary by machine type. Each curve has its smallest size first, and the
// longest curves come first.
func CurvesOf(s model.Summary) [][]model.Point {
	byType := map[string][]model.Point{}
	for _, p := range s.Points {
		if p.Outcome() == model.OK {
			byType[p.Configuration.MachineType] = append(byType[p.Configuration.MachineType], p)
		}
	}
	for _, c := range byType {
		slices.SortFunc(c, func(a, b model.Point) int { return cmp.Compare(a.Configuration.ScaleOut, b.Configuration.ScaleOut) })
	}
	return slices.SortedFunc(maps.Values(byType), func(a, b []model.Point) int {
		return cmp.Or(cmp.Compare(len(b), len(a)), cmp.Compare(a[0].Configuration.MachineType, b[0].Configuration.MachineType))
	})
}

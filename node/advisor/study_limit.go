package advisor

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/study"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// justifiedSizes ranks a study's sizes, without those that are larger than any measurement justifies.
func (ev *evaluation) justifiedSizes(s study.Study, nodesAlone int) (sizes []model.Configuration, caveats []string) {
	all := s.Ranked()
	if len(all) == 0 {
		return nil, nil
	}
	upTo := func(nodes int) []model.Configuration {
		return slices.DeleteFunc(slices.Clone(all), func(c model.Configuration) bool { return c.ScaleOut > nodes })
	}
	var caveat string
	switch precedents := ev.precedents(); {
	case s.OwnCurve:
		sizes = upTo(s.Justified)
		caveat = fmt.Sprintf("the job's curve extends to %s, but its runs justify at most %d times its largest efficient size", all[0], study.MaxGrowth)
	case len(precedents) > 0:
		sizes = upTo(s.Vouched(precedents, nodesAlone))
		caveat = fmt.Sprintf("a fitted curve suggests that the program's other jobs scale to %s, but this problem may be smaller; a size above %s needs runs on two sizes, "+
			"or several organisations that measured it as efficient with no more than this job's --input", all[0], sizes[0])
	default:
		sizes = s.RankedNearby()
		caveat = fmt.Sprintf("a typical program scales to %s, but this problem may be smaller; a size above %s needs runs on two sizes", all[0], sizes[0])
	}
	if !slices.Contains(sizes, all[0]) {
		caveats = []string{caveat}
	}
	return sizes, caveats
}

// studyAlone returns a study's answer without other jobs, or nil if they do not limit it.
func (a *Advisor) studyAlone(ctx context.Context, q question, ev *evaluation, s study.Study) (*option, error) {
	if s.OwnCurve || q.settings.GetSolo() || len(ev.precedents()) == 0 {
		return nil, nil
	}
	q.firstOnly = false
	return a.soloAnswer(ctx, q, ev)
}

// precedents returns the measured curves of the other jobs with a study's label, on its kind of machine.
func (ev *evaluation) precedents() (out []study.Precedent) {
	p := ev.problem
	ours := p.Candidates[0].Resources
	for i := range p.Supports {
		other := &p.Supports[i]
		if other.Author == search.PredictionAuthor || !other.SameLabel(p.Topic) {
			continue
		}
		input := other.Summary.InputBytes()
		for _, c := range measuredCurves(other.Summary.Points) {
			if len(c.Curve) > 1 && c.resources.MayBeOfKind(ours.Accelerated) {
				out = append(out, study.Precedent{
					Owner: other.OwnerID(), Curve: c.Curve, Width: relativeWidth(c.resources, ours),
					ComparableInput: input > 0 && input < params.SimilarInput*p.InputBytes,
				})
			}
		}
	}
	return out
}

// measuredCurves groups the completed points of a summary by machine type. Their runtimes are relative.
func measuredCurves(points []model.Point) map[string]scalingCurve {
	curves := map[string]scalingCurve{}
	bySize := func(a, b model.Point) int { return cmp.Compare(a.Configuration.ScaleOut, b.Configuration.ScaleOut) }
	for _, q := range slices.SortedFunc(slices.Values(points), bySize) {
		if name := q.Configuration.MachineType; q.Outcome() == model.OK {
			size := study.Size{Nodes: q.Configuration.ScaleOut, Seconds: math.Exp(q.LogRuntime), Runs: q.OK}
			curves[name] = scalingCurve{Curve: append(curves[name].Curve, size), name: name, resources: q.Resources}
		}
	}
	return curves
}

// relativeWidth compares two nodes by their accelerators if both have some, and otherwise by their vCPUs.
func relativeWidth(theirs, ours model.Resources) float64 {
	if theirs.Accelerators > 0 && ours.Accelerators > 0 {
		return float64(theirs.Accelerators) / float64(ours.Accelerators)
	}
	return theirs.VCPUs / ours.VCPUs
}

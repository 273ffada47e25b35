package allocation

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// minDecidingShare is the share of a job from which runs on one part of a node decide its unit.
const minDecidingShare = 0.1

// Tally has the runs of one job by their shapes.
type Tally map[Shape][]period

// period is when a run was. The start is 0 if it is unknown.
type period struct {
	startUnixMillis int64
	seconds         float64
}

func periodOf(r *model.Run) period {
	if r.Start.IsZero() {
		return period{seconds: r.RuntimeSeconds}
	}
	return period{r.Start.UnixMilli(), r.RuntimeSeconds}
}

// Add counts a run.
func (t Tally) Add(r *model.Run) {
	shape := ShapeOf(r)
	t[shape] = append(t[shape], periodOf(r))
}

// Remove reverses [Tally.Add].
func (t Tally) Remove(r *model.Run) {
	shape := ShapeOf(r)
	if at := slices.Index(t[shape], periodOf(r)); at >= 0 {
		t[shape] = slices.Delete(t[shape], at, at+1)
	}
	if len(t[shape]) == 0 {
		delete(t, shape)
	}
}

// Clone returns a copy that shares nothing with the tally.
func (t Tally) Clone() Tally {
	clone := make(Tally, len(t))
	for shape, periods := range t {
		clone[shape] = slices.Clone(periods)
	}
	return clone
}

// With returns the runs of two tallies. A run of the second is left out if one of the first was at the same time, since
// a row and its stored run may differ in their shapes.
func (t Tally) With(rows Tally) Tally {
	all, isStored := t.Clone(), map[period]bool{}
	for _, periods := range t {
		for _, p := range periods {
			isStored[p] = true
		}
	}
	for shape, periods := range rows {
		all[shape] = append(all[shape], slices.DeleteFunc(slices.Clone(periods), func(p period) bool { return isStored[p] })...)
	}
	return all
}

// Runs returns their number.
func (t Tally) Runs() (n int) {
	for _, periods := range t {
		n += len(periods)
	}
	return n
}

// Has reports whether the allocation of any run passes a test.
func (t Tally) Has(test func(model.Allocation) bool) bool {
	for shape := range t {
		if test(shape.Allocation) {
			return true
		}
	}
	return false
}

// Placement is what a run's job decides about it.
type Placement struct {
	Size    model.Configuration
	IsStray bool
}

// Placements has one for each shape of a job that [IsDerived].
type Placements map[Shape]Placement

// Apply gives a run its placement, and reports whether that has changed it.
func (p Placements) Apply(r *model.Run) (isChanged bool) {
	shape := ShapeOf(r)
	placed, isDerived := p[shape]
	if isDerived {
		r.Configuration, r.Allocation.IsStray = placed.Size, placed.IsStray
	}
	return isDerived && placed != shape.placement()
}

// ChangeRuns reports whether any shape lacks its placement.
func (p Placements) ChangeRuns() bool {
	for shape, placed := range p {
		if placed != shape.placement() {
			return true
		}
	}
	return false
}

// AddStray reports whether a shape that counts is to become a stray one.
func (p Placements) AddStray() bool {
	for shape, placed := range p {
		if placed.IsStray && !shape.Allocation.IsStray {
			return true
		}
	}
	return false
}

func (s Shape) placement() Placement { return Placement{s.Size, s.Allocation.IsStray} }

// Place returns the [Sizes] of the runs beside the machine types that a search or a tuning states. A stray run has no
// part in the sizes of the others. It is one only if they are then all on whole nodes, and it would not be.
func (t Tally) Place(machines *catalog.Catalog, statedTypes ...string) Placements {
	shapes := slices.Collect(maps.Keys(t))
	infrastructures := map[string]bool{}
	for shape := range t {
		infrastructures[shape.Infrastructure] = true
	}
	for infrastructure := range infrastructures {
		for _, name := range statedTypes {
			shapes = append(shapes, Stating(infrastructure, name))
		}
	}
	sizes := Sizes(shapes, machines)
	var strays map[Shape]model.Configuration
	if countsParts(sizes, machines) {
		strays = t.fewSmallRuns(machines)
	}
	if len(strays) > 0 {
		others := slices.DeleteFunc(shapes, func(s Shape) bool { return strays[s].ScaleOut > 0 })
		if apart := Sizes(others, machines); countsParts(apart, machines) {
			strays = nil
		} else {
			sizes = apart
		}
	}
	placed := make(Placements, len(sizes)+len(strays))
	for shape, size := range sizes {
		placed[shape] = Placement{Size: size}
	}
	for shape, size := range strays {
		placed[shape] = Placement{Size: size, IsStray: true}
	}
	return placed
}

// isPartOfNode is false for a stand-in, of which nobody knows what fills it.
func isPartOfNode(s Shape, size model.Configuration, machines *catalog.Catalog) bool {
	node := NodeOf(s, machines)
	return node.VCPUs > 0 && catalog.IsPart(size.MachineType) && size.MachineType != node.Name
}

func countsParts(sizes map[Shape]model.Configuration, machines *catalog.Catalog) bool {
	for shape, size := range sizes {
		if isPartOfNode(shape, size, machines) {
			return true
		}
	}
	return false
}

// fewSmallRuns returns the size of the runs that do not fill their nodes, unless they may decide the job's unit. They may
// if they are a substantial part of it, as in a small study, have two sizes, as in a large one, or are its latest
// two runs, as after it was made smaller. They also count if they are all that is known of their type of node,
// if the user has asked for a unit, or if counts may be physical cores.
func (t Tally) fewSmallRuns(machines *catalog.Catalog) map[Shape]model.Configuration {
	small, hasWholeNodes := map[Shape]model.Configuration{}, map[string]bool{}
	var only model.Configuration
	var ofSmall, ofAll amount
	var latestOther int64
	for shape, periods := range t {
		if shape.Allocation.Unit != "" || shape.Allocation.MayBeCores {
			return nil
		}
		size := shape.Size
		if shape.Allocation.IsKnown() {
			size = Sizes([]Shape{shape}, machines)[shape]
		}
		machine, _ := machines.Lookup(shape.Infrastructure, size.MachineType) // an unknown type has no cores
		isSmall := shape.Allocation.IsKnown() && isPartOfNode(shape, size, machines)
		cores := machine.VCPUs * float64(size.ScaleOut)
		for _, p := range periods {
			if ofAll.add(p, cores); isSmall {
				ofSmall.add(p, cores)
			} else {
				latestOther = max(latestOther, p.startUnixMillis)
			}
		}
		if !isSmall {
			hasWholeNodes[NodeOf(shape, machines).Name] = true
			continue
		}
		if only = cmp.Or(only, size); only != size {
			return nil
		}
		small[shape] = size
	}
	laterStarts := map[int64]bool{} // the tasks of an array begin together
	for shape := range small {
		for _, p := range t[shape] {
			if p.startUnixMillis > latestOther {
				laterStarts[p.startUnixMillis] = true
			}
		}
	}
	if ofSmall.isSubstantialIn(ofAll) || len(laterStarts) >= 2 || !hasWholeNodes[catalog.NodeOf(only.MachineType)] {
		return nil
	}
	return small
}

// amount is the total of some runs. It has whole numbers, which have one sum in any order.
type amount struct{ runs, seconds, coreSeconds float64 }

func (a *amount) add(p period, cores float64) {
	a.runs, a.seconds, a.coreSeconds = a.runs+1, a.seconds+math.Ceil(p.seconds), a.coreSeconds+math.Ceil(p.seconds*cores)
}

// isSubstantialIn reports whether some runs hold a tenth of a job's core hours, or a tenth of both its runs and its time.
// The second is true of the smallest size in the study of a job that scales badly, which is the size that it should get.
func (a amount) isSubstantialIn(all amount) bool {
	inCoreHours := a.coreSeconds >= minDecidingShare*all.coreSeconds
	inRuns, inTime := a.runs >= minDecidingShare*all.runs, a.seconds >= minDecidingShare*all.seconds
	return inCoreHours || inRuns && inTime
}

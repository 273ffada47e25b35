package handover

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Measured is a size with the medians of its runs.
type Measured struct {
	Size *karasuv1.Configuration
	// Cost is in the unit that ranks the job's sizes.
	Seconds, Cost float64
}

// nearestPossible returns the smallest size from one on that the job's command can request, or else the largest.
func nearestPossible(size *karasuv1.Configuration, possible *karasuv1.PossibleSizes) *karasuv1.Configuration {
	if possible == nil || possible.GetMachineType() != size.GetMachineType() {
		return size
	}
	ascending := slices.Sorted(slices.Values(possible.GetScaleOuts()))
	at, _ := slices.BinarySearch(ascending, size.GetScaleOut())
	return &karasuv1.Configuration{MachineType: size.GetMachineType(), ScaleOut: ascending[min(at, len(ascending)-1)]}
}

// offerSameBaselines reports whether [nearestPossible] has the same choice in two lists, which may be nil.
func offerSameBaselines(a, b *karasuv1.PossibleSizes) bool {
	return a.GetMachineType() == b.GetMachineType() && slices.Equal(a.GetScaleOuts(), b.GetScaleOuts())
}

// inTime returns a size, unless its trials missed the target. It then returns the cheapest one
// that met the target, or else the fastest.
func (s *Search) inTime(size *karasuv1.Configuration) *karasuv1.Configuration {
	lateness := func(m Measured) float64 { return max(m.Seconds-s.TargetSeconds, 0) }
	isLate := slices.ContainsFunc(s.Measured, func(m Measured) bool { return proto.Equal(m.Size, size) && lateness(m) > 0 })
	if s.TargetSeconds == 0 || !isLate {
		return size
	}
	candidates := slices.DeleteFunc(slices.Clone(s.Measured), func(m Measured) bool {
		return m.Size.GetMachineType() == size.GetMachineType() && m.Size.GetScaleOut() < size.GetScaleOut()
	})
	return slices.MinFunc(candidates, func(a, b Measured) int {
		return cmp.Or(cmp.Compare(lateness(a), lateness(b)), cmp.Compare(a.Cost, b.Cost))
	}).Size
}

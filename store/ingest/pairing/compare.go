package pairing

import (
	"slices"
	"strconv"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

func startOf(r *model.Run) int64 { return r.Start.UnixMilli() }

// runtimeOf has the precision of a run's ID.
func runtimeOf(r *model.Run) string { return strconv.FormatFloat(r.RuntimeSeconds, 'g', 6, 64) }

// hasTimeOfDay is false for an unknown start and, in a table with dates, for midnight, which is how a date is stored.
func (t Table) hasTimeOfDay(start time.Time) bool {
	isMidnight := func(zone *time.Location) bool {
		year, month, day := start.In(zone).Date()
		return start.Equal(time.Date(year, month, day, 0, 0, 0, 0, zone))
	}
	return !start.IsZero() && (t.DateZone == nil || !isMidnight(t.DateZone) && !isMidnight(time.UTC))
}

// haveSameSize compares a row and a run in any unit. If only one of them says what it had on its nodes, their nodes decide.
func (p *pairing) haveSameSize(row, run int) bool {
	a, b := allocation.ShapeOf(&p.Rows[row]), allocation.ShapeOf(&p.Stored[run])
	isSame, isKnown := p.sameSizes[[2]allocation.Shape{a, b}]
	if !isKnown {
		hasSameCount := a.Size == b.Size && (!a.Allocation.IsKnown() || !b.Allocation.IsKnown() || a.Infrastructure != b.Infrastructure)
		isSame = hasSameCount || isOnNodesOf(a, b) || isOnNodesOf(b, a) || allocation.SameSize(a, b, p.machines)
		p.sameSizes[[2]allocation.Shape{a, b}] = isSame
	}
	return isSame
}

func isOnNodesOf(allocated, whole allocation.Shape) bool {
	nodes := model.Configuration{MachineType: catalog.NodeOf(allocated.Size.MachineType), ScaleOut: allocated.Allocation.Nodes}
	return !whole.Allocation.IsKnown() && whole.Size == nodes
}

// mayBeDuplicate reports whether a run may give way to a row that is stored already, as earlier imports may have left it.
// That needs [Table.Replaces], and spares the runs of another cluster or program.
func (p *pairing) mayBeDuplicate(row, run int) bool {
	return p.Replaces && (!p.counts(run) || p.Rows[row].Workload.Topic() == p.Stored[run].Workload.Topic())
}

// mayDoSameWork reports whether two runs agree in the dataset and the arguments that both state.
func mayDoSameWork(a, b *model.Run) bool {
	differs := func(x model.Argument) bool {
		y, isGiven := b.Workload.Arguments.Get(x.Name)
		return isGiven && x != y
	}
	return equalOrMissing(a.Workload.Dataset, b.Workload.Dataset) && !slices.ContainsFunc(a.Workload.Arguments, differs)
}

// agreeWhereStated also compares their labels and inputs.
func agreeWhereStated(a, b *model.Run) bool {
	return a.Workload.Topic() == b.Workload.Topic() && equalOrMissing(a.Workload.InputBytes, b.Workload.InputBytes) && mayDoSameWork(a, b)
}

func equalOrMissing[T comparable](a, b T) bool {
	var missing T
	return a == b || a == missing || b == missing
}

// hasOpenQuestion reports whether a run is in doubt until a flag or the catalog says how to read its table.
func hasOpenQuestion(r *model.Run) bool {
	column := r.Doubts.Find(model.DoubtUnequalWork).Subject
	hasUnusedCount := heading.CountOf(column) == heading.GPUs || heading.CountOf(column) == heading.Cores || heading.PerNodeOf(column) == heading.GPUs
	return hasUnusedCount || QuestionOf(r).Exists() || r.Doubts.Has(model.DoubtPhysicalCores, model.DoubtMixedGPUs, model.DoubtOtherGPU,
		model.DoubtMovedToOtherGPU, model.DoubtMergedGPUs, model.DoubtUncountedGPUs, model.DoubtGPUsPerNode)
}

// QuestionOf returns a run's doubt about which column of its table is the time or the size, if it has one.
func QuestionOf(r *model.Run) model.Doubt {
	return r.Doubts.Find(model.DoubtOtherRuntime, model.DoubtIncludedWait, model.DoubtOtherSize, model.DoubtTotalThreads)
}

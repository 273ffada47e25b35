package allocation

import (
	"cmp"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// Merge returns a stored run with what its row adds to it, and reports whether the row also contradicts it. With
// replace, the row's version of all that it states is taken instead. The run keeps its ID, and its size unless its node changes.
func Merge(stored, row model.Run, replace bool, machines *catalog.Catalog) (merged model.Run, isContradicted bool) {
	merged = stored
	merged.Allocation = joined(stored.Allocation, row.Allocation)
	merged.GPUModel, merged.TimeLimitSeconds = cmp.Or(stored.GPUModel, row.GPUModel), cmp.Or(stored.TimeLimitSeconds, row.TimeLimitSeconds)
	merged.LackedMemory = stored.LackedMemory || row.LackedMemory && stored.Outcome == model.Failed
	merged.Use = stored.Use.Or(row.Use)
	if row.Timing.Partial() && stored.Timing != model.TimingRestarted {
		merged.Timing = row.Timing
	}
	if stored.Start.IsZero() {
		merged.Start = row.Start
	}
	// The job's own row says COMPLETED if its script went on after a step had failed.
	if row.Allocation.Steps == model.StepFailed && stored.Allocation.Steps != model.StepFailed {
		merged.Outcome, merged.LackedMemory = row.Outcome, row.LackedMemory
	}

	// A row without labels says nothing about those that the run has been given since.
	lacksLabels := countLabels(row) < countLabels(stored)
	nodeOf := func(r model.Run) string {
		r.Allocation = merged.Allocation
		return strings.ToLower(NodeOf(ShapeOf(&r), machines).Name)
	}
	hasOtherLabels := !lacksLabels && (row.Workload.Topic() != stored.Workload.Topic() || nodeOf(row) != nodeOf(stored))
	takesLabels := hasOtherLabels && (replace || !stored.Workload.Topic().IsLabelled() || stored.Doubts.Has(model.DoubtAdoptedLabels))
	if takesLabels {
		w := &merged.Workload
		w.Infrastructure, w.Framework, w.Algorithm = row.Workload.Infrastructure, row.Workload.Framework, row.Workload.Algorithm
		merged.Configuration, merged.Allocation.Unit = row.Configuration, row.Allocation.Unit
	}

	hasOtherResult := !hasSameRuntime(&stored, &row) || row.Outcome != merged.Outcome || !row.Start.IsZero() && !row.Start.Equal(merged.Start)
	isContradicted = hasOtherResult || hasOtherWork(stored.Workload, row.Workload) ||
		contradicts(stored.Allocation, row.Allocation) || hasOtherLabels && !takesLabels

	if replace {
		merged = corrected(merged, row)
	}
	if !lacksLabels && (takesLabels || !hasOtherLabels) {
		merged.Doubts = mergedDoubts(stored, row, replace)
	}
	if id := stored.ID(); merged.ID() != id {
		merged.Allocation.RunID = id
	}
	return merged, isContradicted
}

// Adopt returns a stored run with the allocation of its table's row, unless it has one, or else with the GPUs
// that it lacks. It keeps its ID and its size.
func Adopt(stored, row model.Run) model.Run {
	if a := &stored.Allocation; !a.FromDump && addsGPUs(row.Allocation, *a) {
		a.GPUs, a.ListsGPUs, a.Part, a.MayBeCores = row.Allocation.GPUs, true, "", false
	}
	if stored.Allocation.IsKnown() || !row.Allocation.IsKnown() {
		return stored
	}
	a := row.Allocation
	a.RunID = stored.Allocation.RunID
	stored.Allocation = a
	return stored
}

// joined returns a stored allocation with the values that it lacks, and the unit that the user has asked for last.
func joined(a, row model.Allocation) model.Allocation {
	a.Nodes, a.CPUs, a.Unit = cmp.Or(a.Nodes, row.Nodes), cmp.Or(a.CPUs, row.CPUs), cmp.Or(row.Unit, a.Unit)
	if !a.ListsGPUs {
		a.GPUs, a.ListsGPUs = row.GPUs, row.ListsGPUs
	}
	if a.GPUs > 0 {
		a.GPUType = cmp.Or(a.GPUType, row.GPUType)
	}
	a.Part, a.MayBeCores = "", false // a dump has the CPUs themselves
	a.FromDump, a.JobID, a.Steps = true, cmp.Or(a.JobID, row.JobID), max(a.Steps, row.Steps)
	a.MemoryMiB, a.Tasks = cmp.Or(a.MemoryMiB, row.MemoryMiB), cmp.Or(a.Tasks, row.Tasks)
	return a
}

// hasOtherWork reports whether a row states a dataset, an input or arguments that its stored run does not have.
func hasOtherWork(stored, row model.Workload) bool {
	hasOtherArguments := len(row.Arguments) > 0 && !slices.Equal(row.Arguments, stored.Arguments)
	return hasOtherArguments || row.Dataset != "" && row.Dataset != stored.Dataset || row.InputBytes != 0 && row.InputBytes != stored.InputBytes
}

// corrected returns a run with the result, the work and the allocation of its row.
func corrected(r, row model.Run) model.Run {
	r.RuntimeSeconds, r.Outcome, r.LackedMemory, r.GPUModel = row.RuntimeSeconds, row.Outcome, row.LackedMemory, row.GPUModel
	r.TimeLimitSeconds, r.Use = cmp.Or(row.TimeLimitSeconds, r.TimeLimitSeconds), row.Use.Or(r.Use)
	if !row.Start.IsZero() {
		r.Start = row.Start
	}
	if r.Timing == model.TimingAmbiguous {
		r.Timing = row.Timing
	}
	w := &r.Workload
	w.Dataset, w.InputBytes = cmp.Or(row.Workload.Dataset, w.Dataset), cmp.Or(row.Workload.InputBytes, w.InputBytes)
	if len(row.Workload.Arguments) > 0 {
		w.Arguments = row.Workload.Arguments
	}
	row.Allocation.JobID, row.Allocation.RunID, row.Allocation.IsStray = r.Allocation.JobID, r.Allocation.RunID, r.Allocation.IsStray
	a := &row.Allocation
	a.MemoryMiB, a.Tasks, a.TaskName = cmp.Or(a.MemoryMiB, r.Allocation.MemoryMiB), cmp.Or(a.Tasks, r.Allocation.Tasks), r.Allocation.TaskName
	r.Allocation = row.Allocation
	return r
}

// mergedDoubts returns those of a run whose row has its labels.
func mergedDoubts(stored, row model.Run, replace bool) (doubts model.Doubts) {
	// A labelled run that had no allocation is in doubt because its size was guessed. The command that stored it
	// would now state a whole reading, but its user has confirmed nothing.
	hadGuessedSize := stored.Workload.Topic().IsLabelled() && (!stored.Allocation.FromDump || stored.Allocation.RunID != "")
	confirms := !row.Doubts.Has(model.DoubtGuessedReading) && (replace || row.Allocation.Unit != "" || !hadGuessedSize)
	for _, d := range stored.Doubts {
		switch d.Reason {
		case model.DoubtGuessedReading, model.DoubtAdoptedLabels:
			if confirms {
				continue
			}
		case model.DoubtUncountedGPUs: // the job's allocations now show whether its units differ
			if replace || row.Allocation.ListsGPUs {
				continue
			}
		case model.DoubtReplaced, model.DoubtEarlierVersion, model.DoubtJoinedVersions: // no row knows what was decided about its run
		default:
			if replace {
				continue
			}
		}
		doubts = append(doubts, d)
	}
	return doubts.With(row.Doubts.Without(model.DoubtGuessedReading).Without(model.DoubtEarlierVersion)...)
}

func countLabels(r model.Run) (n int) {
	for _, label := range []string{r.Workload.Infrastructure, r.Workload.Framework, r.Workload.Algorithm} {
		if label != model.Unlabelled {
			n++
		}
	}
	return n
}

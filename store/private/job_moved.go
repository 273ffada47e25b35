package private

import (
	"cmp"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/wire"
)

// Moved returns one of a job's runs as it is after a move.
func Moved(r model.Run, m *karasuv1.StoredMove) model.Run {
	before, size := r.Workload, r.Configuration
	r.Workload = movedWorkload(before, m)
	if before.Infrastructure == m.GetFrom().GetInfrastructure() {
		r.Configuration.MachineType = movedMachineType(size.MachineType, m)
		if named := m.GetNamedMachineType(); named != "" && r.Allocation.IsKnown() && isOnMovedNode(before, size, m) {
			r.Configuration.MachineType, r.Allocation.Unit = named, ""
			if catalog.IsPart(named) {
				r.Allocation.Unit = allocation.UnitOf(named)
			}
		}
	}
	// The new machine type may name no model.
	if catalog.IsStandInForGPU(before.Infrastructure, size.MachineType) && !catalog.IsStandInForGPU(r.Workload.Infrastructure, r.Configuration.MachineType) {
		r.GPUModel = catalog.ModelOfStandIn(size.MachineType)
	}
	switch {
	case m.GetContradiction() != "" && r.Configuration != size && !r.Allocation.FromDump:
		// Confirming a table's reading would replace the run, and so end the contradiction.
		r.Doubts = r.Doubts.Without(model.DoubtGuessedReading).With(model.ParseDoubt(m.GetContradiction()))
	case r.Workload.Topic() != before.Topic() && len(r.Doubts) == 0:
		r.Doubts = model.ParseDoubts(m.GetDoubt())
	}
	return r
}

// isOnMovedNode reports whether a run is on a stand-in, or on the node that a move replaces, in any unit.
func isOnMovedNode(w model.Workload, size model.Configuration, m *karasuv1.StoredMove) bool {
	return catalog.IsStandIn(w.Infrastructure, size.MachineType) || catalog.NodeOf(size.MachineType) == catalog.NodeOf(m.GetFrom().GetMachineType())
}

func replaced(value, from, to string) string {
	if value == from && to != "" {
		return to
	}
	return value
}

func movedMachineType(name string, m *karasuv1.StoredMove) string {
	return replaced(name, m.GetFrom().GetMachineType(), m.GetTo().GetMachineType())
}

func movedWorkload(w model.Workload, m *karasuv1.StoredMove) model.Workload {
	from, to, out := m.GetFrom(), m.GetTo(), w.WholeRun()
	out.Job = m.GetToJob()
	out.Infrastructure = replaced(w.Infrastructure, from.GetInfrastructure(), to.GetInfrastructure())
	out.Framework = replaced(w.Framework, from.GetFramework(), to.GetFramework())
	out.Algorithm = replaced(w.Algorithm, from.GetAlgorithm(), to.GetAlgorithm())
	out.Dataset = replaced(out.Dataset, from.GetDataset(), to.GetDataset())
	// The end of a dataset's name also says if its runtimes are only rates.
	switch {
	case w.IsPerStep():
		return out.PerStep()
	case w.IsPerUnit() && !out.IsPerUnit():
		return out.PerUnit()
	}
	return out
}

// moveMessage applies a move to all names, labels and machine types in a message of the job.
func moveMessage(message proto.Message, m *karasuv1.StoredMove) error {
	return protorange.Range(message.ProtoReflect(), func(path protopath.Values) error {
		if part, isMessage := path.Index(-1).Value.Interface().(protoreflect.Message); isMessage {
			moveFields(part.Interface(), m)
		}
		return nil
	})
}

func moveFields(message proto.Message, m *karasuv1.StoredMove) {
	moveAll := func(machineTypes []string) {
		for i, name := range machineTypes {
			machineTypes[i] = movedMachineType(name, m)
		}
	}
	switch x := message.(type) {
	case *karasuv1.Workload:
		w := movedWorkload(wire.ToLabels("", x), m)
		x.Job, x.Infrastructure, x.Framework, x.Algorithm, x.Dataset = w.Job, w.Infrastructure, w.Framework, w.Algorithm, w.Dataset
	case *karasuv1.JobLabels:
		w := movedWorkload(wire.ToLabels("", x), m)
		x.Infrastructure, x.Framework, x.Algorithm, x.Dataset = w.Infrastructure, w.Framework, w.Algorithm, w.Dataset
		x.MachineType = movedMachineType(x.GetMachineType(), m)
	case *karasuv1.BeginRunRequest:
		stated := model.Workload{Infrastructure: x.GetInfrastructure(), Framework: x.GetFramework(), Algorithm: x.GetAlgorithm()}
		w := movedWorkload(stated.Normalize(), m)
		x.Job, x.Infrastructure, x.Framework, x.Algorithm = w.Job, w.Infrastructure, w.Framework, w.Algorithm
	case *karasuv1.TuningStatus:
		x.Job = m.GetToJob()
	case *karasuv1.Configuration:
		x.MachineType = movedMachineType(x.GetMachineType(), m)
	case *karasuv1.SearchSettings:
		moveAll(x.GetMachineTypes())
	case *karasuv1.TuningBounds:
		moveAll(x.GetMachineTypes())
	}
}

// logMove is a move that also applies to logs.
type logMove struct {
	*karasuv1.StoredMove
	// nameFreed is when the job gave up the name that the move applies to, in Unix milliseconds, or +Inf.
	nameFreed float64
}

func indexLogMoves(records map[string]*karasuv1.StoredJob) map[string][]logMove {
	byName := map[string][]logMove{}
	for _, record := range records {
		nameFreed := math.Inf(1)
		for _, m := range slices.Backward(record.GetLogMoves()) {
			if m.GetFromJob() != m.GetToJob() {
				nameFreed = m.GetUnixMillis()
			}
			byName[m.GetFromJob()] = append(byName[m.GetFromJob()], logMove{m, nameFreed})
		}
	}
	for _, moves := range byName {
		slices.SortFunc(moves, func(a, b logMove) int { return cmp.Compare(a.GetUnixMillis(), b.GetUnixMillis()) })
	}
	return byName
}

// hasMoved reports whether a job of this name has ever been renamed or relabelled.
func (d *DB) hasMoved(job string) bool {
	d.jobs.mu.RLock()
	defer d.jobs.mu.RUnlock()
	return len(d.jobs.logMoves[job]) > 0
}

// AfterMoves returns the run of a log with the name and the labels that its job has been given since. namesItself is
// true if the log states its job. If it then began after that job was renamed, it belongs to a new job of that name.
// AfterMoves may be called by a [Namer].
func (d *DB) AfterMoves(r model.Run, namesItself bool) model.Run {
	d.jobs.mu.RLock()
	defer d.jobs.mu.RUnlock()
	latest := 0.0
	applies := func(m logMove) bool {
		reusesName := namesItself && wire.FromTime(r.Start) > m.nameFreed
		return m.GetUnixMillis() > latest && !reusesName
	}
	for { // each pass applies a later move
		moves := d.jobs.logMoves[r.Workload.Job]
		next := slices.IndexFunc(moves, applies)
		if next < 0 {
			return r
		}
		r, latest = Moved(r, moves[next].StoredMove), moves[next].GetUnixMillis()
	}
}

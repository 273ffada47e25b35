package ingest

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/wire"
)

// The daemon derives the size of a row that counts cores, ranks or GPUs. To describe such a row and to compare it with
// stored runs, the command applies the same rules. What is stored does not depend on that.

// jobShapes has the shapes of some runs of each job.
type jobShapes map[string]allocation.Tally

func (s jobShapes) add(r model.Run) {
	if s[r.Workload.Job] == nil {
		s[r.Workload.Job] = allocation.Tally{}
	}
	s[r.Workload.Job].Add(&r)
}

// sizedTable is a staged table whose rows have the sizes that they are stored with, or will be.
type sizedTable struct {
	*ingest.Staged
	machines *catalog.Catalog
	// derived has the rows whose sizes are derived, and stored the runs of their jobs once those have been read.
	derived, stored jobShapes
	// sizes has the results of [allocation.Tally.Place] for each job, and present those of [sizedTable.sizeOf].
	sizes   map[string]allocation.Placements
	present map[jobShape]model.Configuration
}

type jobShape struct {
	job   string
	shape allocation.Shape
}

func newSizedTable(machines *catalog.Catalog) *sizedTable {
	return &sizedTable{
		machines: machines, derived: jobShapes{}, stored: jobShapes{},
		sizes: map[string]allocation.Placements{}, present: map[jobShape]model.Configuration{},
	}
}

func (t *sizedTable) add(row model.Run) {
	if allocation.IsDerived(&row) {
		t.derived.add(row)
	}
}

// readStored makes the sizes those of the daemon's home, instead of an empty one. A token that cannot read runs still
// imports them, because the daemon derives the stored sizes.
func (t *sizedTable) readStored(a *cmdutil.App, hasJob func(string) bool) error {
	jobs := comparedJobs{names: map[string]bool{}}
	for job := range t.derived {
		if hasJob(job) {
			jobs.add(job)
		}
	}
	if len(jobs.names) == 0 {
		return nil
	}
	daemon, err := a.Client()
	if err != nil {
		return err
	}
	clear(t.stored)
	for run, err := range jobs.storedRuns(a.Ctx, daemon) {
		if lacksScope(err) {
			break
		}
		if err != nil {
			return err
		}
		if t.derived[run.Workload.Job] != nil {
			t.stored.add(run)
		}
	}
	clear(t.sizes)
	clear(t.present)
	return nil
}

// sizeOf prefers the present size of a stored run with the same resources, since the table may be about to change its unit.
func (t *sizedTable) sizeOf(job string, shape allocation.Shape) model.Configuration {
	if t.sizes[job] == nil {
		t.sizes[job] = t.stored[job].With(t.derived[job]).Place(t.machines)
	}
	if size, isKnown := t.present[jobShape{job, shape}]; isKnown {
		return size
	}
	size := cmp.Or(t.sizes[job][shape].Size, shape.Size)
	var same []model.Configuration
	for stored := range t.stored[job] {
		if mayBeItsRun := !stored.WasStarted || !shape.Allocation.IsKnown(); mayBeItsRun && allocation.SameSize(shape, stored, t.machines) {
			same = append(same, stored.Size)
		}
	}
	if len(same) > 0 && !slices.Contains(same, size) {
		size = slices.MinFunc(same, compareSizes)
	}
	t.present[jobShape{job, shape}] = size
	return size
}

// size returns that of any row.
func (t *sizedTable) size(row model.Run) model.Configuration {
	if !allocation.IsDerived(&row) {
		return row.Configuration
	}
	return t.sizeOf(row.Workload.Job, allocation.ShapeOf(&row))
}

// sized returns a row with its size, and the ID under which it is staged. The rows of a dump are compared without their sizes.
func (t *sizedTable) sized(row model.Run) model.Run {
	if row.Allocation.FromDump {
		return row
	}
	size := t.size(row)
	if size == row.Configuration {
		return row
	}
	if read := row.Configuration.MachineType; read != size.MachineType && catalog.IsStandInForGPU(row.Workload.Infrastructure, read) {
		row.GPUModel = catalog.ModelOfStandIn(read)
	}
	row.Allocation.RunID = row.ID()
	row.Configuration = size
	return row
}

func (t *sizedTable) rows() iter.Seq2[model.Run, error] {
	return func(yield func(model.Run, error) bool) {
		for m, err := range t.All() {
			var row model.Run
			if err == nil {
				row, err = wire.ToRun(m)
			}
			if !yield(t.sized(row), err) || err != nil {
				return
			}
		}
	}
}

// secondUnit returns the first job whose rows count parts of a node, and a size of its other imported runs on the whole node. The job is "" if there is none.
func (t *sizedTable) secondUnit() (job string, _ model.Configuration) {
	for _, job := range slices.Sorted(maps.Keys(t.stored)) {
		hasParts := map[string]bool{}
		for shape := range t.derived[job] {
			part, isPart := catalog.ParsePart(t.sizeOf(job, shape).MachineType)
			hasParts[part.Node] = isPart && !t.sizes[job][shape].IsStray
		}
		var onNodes []model.Configuration
		for stored := range t.stored[job] {
			if mayAdopt := !stored.Allocation.IsKnown() && !stored.IsReplaced && !stored.WasStarted; mayAdopt && hasParts[stored.Size.MachineType] {
				onNodes = append(onNodes, stored.Size)
			}
		}
		if len(onNodes) > 0 {
			return job, slices.MinFunc(onNodes, compareSizes)
		}
	}
	return "", model.Configuration{}
}

func compareSizes(a, b model.Configuration) int { return cmp.Compare(a.String(), b.String()) }

// noteSecondUnit says if a job is left with two units once the table is stored.
func (t *sizedTable) noteSecondUnit(a *cmdutil.App, hasJob func(string) bool) error {
	if job, _ := t.secondUnit(); job == "" {
		return nil
	}
	err := t.readStored(a, hasJob) // the table may have converted those runs
	if job, size := t.secondUnit(); job != "" && err == nil {
		a.Note("the job %q also has runs on whole nodes, such as %s, which are a separate curve; if they are from a table of cores, ranks or GPUs, import that again with --replace",
			report.Clean(model.Clip(job)), report.Clean(size.String()))
	}
	return err
}

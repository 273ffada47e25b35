package private

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/internal/kv"
)

// The sizes of some runs depend on all runs of their job, as [allocation.Sizes] describes. Whatever adds,
// replaces, relabels or deletes such a job's runs therefore ends with [DB.resize]. Like a move, a change of unit stores
// its intent first, and then takes steps that can each be repeated.

// sizer is locked from the reading of a job's runs until they have their sizes.
type sizer struct {
	sync.Mutex
	machines *catalog.Catalog
	isHeld   func(ctx context.Context, job string) (bool, error)
	// known has the shapes of recently imported jobs, so that each request of a long import need not read all runs.
	known map[string]knownShapes
}

type knownShapes struct {
	revision uint64
	shapes   shapeCounts
}

func newSizer() *sizer {
	return &sizer{known: map[string]knownShapes{}, isHeld: func(context.Context, string) (bool, error) { return false, nil }}
}

// catalog returns the machine types from which sizes are derived.
func (s *sizer) catalog() *catalog.Catalog {
	if s.machines == nil {
		return catalog.Builtin()
	}
	return s.machines
}

func (s *sizer) remember(job string, revision uint64, shapes shapeCounts) {
	const maxKnownJobs = 10_000
	if len(s.known) >= maxKnownJobs {
		clear(s.known)
	}
	s.known[job] = knownShapes{revision, shapes}
}

// UseCatalog names the machine types from which sizes are derived, in place of the built-in ones.
func (d *DB) UseCatalog(machines *catalog.Catalog) {
	d.sizing.Lock()
	defer d.sizing.Unlock()
	d.sizing.machines = machines
}

// InterpretHolds sets the test that says whether a job is held for a doubt about its curve. It must not change runs.
func (d *DB) InterpretHolds(isHeld func(ctx context.Context, job string) (bool, error)) {
	d.sizing.Lock()
	defer d.sizing.Unlock()
	d.sizing.isHeld = isHeld
}

// shapeCounts has the number of a job's runs with each shape.
type shapeCounts map[allocation.Shape]int

func (c shapeCounts) add(r *model.Run, n int) {
	shape := allocation.ShapeOf(r)
	if c[shape] += n; c[shape] <= 0 {
		delete(c, shape)
	}
}

func (c shapeCounts) some(isKnown bool) bool {
	for shape := range c {
		if shape.Allocation.IsKnown() == isKnown {
			return true
		}
	}
	return false
}

func (c shapeCounts) someHaveAllocation() bool { return c.some(true) }
func (c shapeCounts) someLackAllocation() bool { return c.some(false) }

// revisionOfJob changes whenever one of a job's runs does.
func (d *DB) revisionOfJob(job string) (sum uint64) {
	for _, e := range d.table.matching(Filter{Job: job}) {
		sum += e.revision
	}
	return sum
}

// shapesOf returns those of a job's stored runs. The caller may change the result.
func (d *DB) shapesOf(ctx context.Context, job string) (shapeCounts, error) {
	_, stored := d.sources(Filter{Job: job})
	known, counted := d.sizing.known[job], 0
	for _, n := range known.shapes {
		counted += n
	}
	if known.shapes != nil && known.revision == d.revisionOfJob(job) && counted == stored {
		return maps.Clone(known.shapes), nil
	}
	runs, err := d.Runs(ctx, Filter{Job: job})
	shapes := shapeCounts{}
	for i := range runs {
		shapes.add(&runs[i], 1)
	}
	return shapes, err
}

// sizesOf returns the sizes of a job that has some shapes and some further runs, beside its search and its tuning.
func (d *DB) sizesOf(job string, stored shapeCounts, further ...*model.Run) (map[allocation.Shape]model.Configuration, error) {
	all := maps.Clone(stored)
	for _, r := range further {
		all.add(r, 1)
	}
	stated, err := d.statedMachineTypes(job)
	infrastructures := map[string]bool{}
	for shape := range all {
		infrastructures[shape.Infrastructure] = true
	}
	for infrastructure := range infrastructures {
		for _, name := range stated {
			all[allocation.Stating(infrastructure, name)] = 1
		}
	}
	return allocation.Sizes(slices.Collect(maps.Keys(all)), d.sizing.catalog()), err
}

// statedMachineTypes returns those in which a job's search and tuning have stored sizes, which no change of unit converts.
func (d *DB) statedMachineTypes(job string) (names []string, _ error) {
	search, tuning := new(karasuv1.Search), new(karasuv1.StoredTuning)
	err := d.kv.View(func(t *kv.Txn) error {
		return errors.Join(readIfStored(t, searchKey(job), search), readIfStored(t, tuningKey(job), tuning))
	})
	names = slices.Clone(search.GetSettings().GetMachineTypes())
	sizes := append(slices.Clone(search.GetSettings().GetConfigurations()), search.GetResult().GetConfiguration(), tuning.GetStatus().GetBaseline())
	for _, size := range sizes {
		if size != nil {
			names = append(names, size.GetMachineType())
		}
	}
	return names, err
}

func readIfStored(t *kv.Txn, key []byte, message proto.Message) error {
	value, err := t.Get(key)
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := proto.Unmarshal(value, message); err != nil {
		return fmt.Errorf("%w: %q: %w", ErrCorrupt, key, err)
	}
	return nil
}

func changesUnit(sizes map[allocation.Shape]model.Configuration) bool {
	for shape, size := range sizes {
		if size != shape.Size {
			return true
		}
	}
	return false
}

// mayDeriveSizes reports whether a job has allocations, or runs that may be on stand-ins.
func (d *DB) mayDeriveSizes(job string) bool {
	isUnlabelled := func(e *workloadEntry) bool { return e.names.Infrastructure == model.Unlabelled }
	return d.jobs.get(job).GetAllocated() || slices.ContainsFunc(d.table.matching(Filter{Job: job}), isUnlabelled)
}

// resizeJobs is [DB.resize] for those of some jobs that need it. It takes the lock itself.
func (d *DB) resizeJobs(ctx context.Context, jobs ...string) (err error) {
	for _, job := range jobs {
		if d.mayDeriveSizes(job) {
			d.sizing.Lock()
			err = errors.Join(err, d.resize(ctx, job))
			d.sizing.Unlock()
		}
	}
	return err
}

// resize gives all runs of a job the sizes that follow from their allocations.
func (d *DB) resize(ctx context.Context, job string) error {
	ctx = context.WithoutCancel(ctx)
	shapes, err := d.shapesOf(ctx, job)
	if err != nil {
		return err
	}
	sizes, err := d.sizesOf(job, shapes)
	if err != nil || !changesUnit(sizes) && !d.jobs.get(job).GetPendingSizes() {
		return err
	}
	defer d.kv.Notify()
	err = d.step(ctx, func(t *indexTxn) error {
		record := t.editRecord(job)
		record.Allocated, record.PendingSizes = true, true
		respell(record, shapes, sizes)
		return nil
	})
	if err == nil && changesUnit(sizes) {
		err = d.eachBatch(ctx, job, func(t *indexTxn, runs []model.Run) error { return t.resizeRuns(job, runs, sizes) })
	}
	if err != nil {
		return err
	}
	return d.step(ctx, func(t *indexTxn) error {
		t.editRecord(job).PendingSizes = false
		return nil
	})
}

func (t *indexTxn) resizeRuns(job string, runs []model.Run, sizes map[allocation.Shape]model.Configuration) error {
	var revised []revision
	for _, r := range runs {
		if size, isDerived := sizes[allocation.ShapeOf(&r)]; isDerived && size != r.Configuration {
			resized := r
			if resized.Configuration = size; resized.ID() != r.ID() {
				resized.Allocation.RunID = r.ID()
			}
			revised = append(revised, revision{r, resized})
		}
	}
	return t.revise(job, revised)
}

// revise stores the next versions of some runs of a job, and lets all that refers to them follow. It skips a run
// that has been deleted meanwhile.
func (t *indexTxn) revise(job string, revised []revision) error {
	newIDs := map[string]string{}
	for _, r := range revised {
		oldID := r.before.ID()
		raw, _ := hex.DecodeString(oldID) // an ID has only hex digits
		old, err := storedRun(t.Txn, raw)
		if err != nil {
			return err
		}
		if old == nil {
			continue
		}
		if err := errors.Join(removeRun(t, raw, *old), t.follow(old.Workload, r.after.Workload), correctInSearch(t, r.after)); err != nil {
			return err
		}
		if _, err := insertRun(t, r.after); err != nil {
			return err
		}
		t.replaceMark(job, RunMark(old), RunMark(&r.after))
		if id := r.after.ID(); id != oldID {
			newIDs[oldID] = id
		}
	}
	return t.relinkTuning(job, newIDs)
}

// replaceMark keeps a run in its versions and its loan.
func (t *indexTxn) replaceMark(job string, old, next uint64) {
	if stored := t.record(job); old == next || len(stored.GetVersions())+len(stored.GetLoans()) == 0 {
		return
	}
	replace := func(sorted []uint64) []uint64 {
		_, hasOld := slices.BinarySearch(sorted, old)
		if at, hasNext := slices.BinarySearch(sorted, next); hasOld && !hasNext {
			return withoutMark(slices.Insert(sorted, at, next), old)
		}
		return sorted
	}
	record := t.editRecord(job)
	for _, version := range record.GetVersions() {
		version.EarlierRuns, version.SharedRuns = replace(version.GetEarlierRuns()), replace(version.GetSharedRuns())
	}
	for _, loan := range record.GetLoans() {
		loan.Runs = replace(loan.GetRuns())
	}
}

// respell remembers the first name of each size that only changes its unit, as from 1xampere to 4xampere-8cpu-1gpu.
// If the runs of one size part, each result is a new size with other runs, and has no earlier name.
func respell(record *karasuv1.StoredJob, shapes shapeCounts, sizes map[allocation.Shape]model.Configuration) {
	type sizeSet = map[model.Configuration]bool
	targets := map[model.Configuration]sizeSet{}
	for shape := range shapes {
		if targets[shape.Size] == nil {
			targets[shape.Size] = sizeSet{}
		}
		size, isDerived := sizes[shape]
		if !isDerived {
			size = shape.Size
		}
		targets[shape.Size][size] = true
	}
	first := firstSizes(record)
	for _, old := range slices.SortedFunc(maps.Keys(targets), compareSizes) {
		next := slices.Collect(maps.Keys(targets[old]))
		if _, isNamed := first[next[0]]; len(next) > 1 || next[0] == old || isNamed {
			continue
		}
		name, wasRespelled := first[old]
		if !wasRespelled {
			name = old
		}
		const maxRespellings = 2000
		if name != next[0] && len(record.GetRespellings()) < maxRespellings {
			first[next[0]] = name
			record.Respellings = append(record.Respellings, &karasuv1.StoredRespelling{
				MachineType: next[0].MachineType, ScaleOut: uint32(next[0].ScaleOut), FirstMachineType: name.MachineType, FirstScaleOut: uint32(name.ScaleOut),
			})
		}
	}
}

func compareSizes(a, b model.Configuration) int { return cmp.Compare(a.String(), b.String()) }

func firstSizes(record *karasuv1.StoredJob) map[model.Configuration]model.Configuration {
	first := map[model.Configuration]model.Configuration{}
	for _, m := range record.GetRespellings() {
		size := model.Configuration{MachineType: m.GetMachineType(), ScaleOut: int(m.GetScaleOut())}
		first[size] = model.Configuration{MachineType: m.GetFirstMachineType(), ScaleOut: int(m.GetFirstScaleOut())}
	}
	return first
}

// FirstSizes returns the name that each size of a job had before its first change of unit. Approvals and noise stay
// under those names. It has no entry for a size that has kept its name.
func (d *DB) FirstSizes(job string) map[model.Configuration]model.Configuration {
	return firstSizes(d.jobs.get(job))
}

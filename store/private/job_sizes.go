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
	"sync/atomic"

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
	// finished counts the changes of unit that have been completed.
	finished atomic.Uint64
}

type knownShapes struct {
	revision uint64
	shapes   allocation.Tally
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

func (s *sizer) remember(job string, revision uint64, shapes allocation.Tally) {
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

// revisionOfJob changes whenever one of a job's runs does.
func (d *DB) revisionOfJob(job string) (sum uint64) {
	for _, e := range d.table.matching(Filter{Job: job}) {
		sum += e.revision
	}
	return sum
}

// shapesOf returns those of a job's stored runs. The caller may change the result.
func (d *DB) shapesOf(ctx context.Context, job string) (allocation.Tally, error) {
	_, stored := d.sources(Filter{Job: job})
	known, isKnown := d.sizing.known[job]
	if isCurrent := known.revision == d.revisionOfJob(job) && known.shapes.Runs() == stored; isKnown && isCurrent {
		return known.shapes.Clone(), nil
	}
	runs, err := d.Runs(ctx, Filter{Job: job})
	shapes := allocation.Tally{}
	for i := range runs {
		shapes.Add(&runs[i])
	}
	return shapes, err
}

// sizesOf returns the sizes of a job that has some shapes and some further runs, beside its search and its tuning.
func (d *DB) sizesOf(job string, shapes allocation.Tally, further ...*model.Run) (allocation.Placements, error) {
	if len(further) > 0 {
		shapes = shapes.Clone()
	}
	for _, r := range further {
		shapes.Add(r)
	}
	stated, err := d.statedMachineTypes(job)
	return shapes.Place(d.sizing.catalog(), stated...), err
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

// mayDeriveSizes reports whether a job has allocations, or runs that may be on stand-ins.
func (d *DB) mayDeriveSizes(job string) bool {
	isUnlabelled := func(e *workloadEntry) bool { return e.names.Infrastructure == model.Unlabelled }
	record := d.jobs.get(job)
	return record.GetAllocated() || awaitsSizes(record) || slices.ContainsFunc(d.table.matching(Filter{Job: job}), isUnlabelled)
}

func awaitsSizes(record *karasuv1.StoredJob) bool {
	return record.GetPendingSizes() || record.GetUncheckedSizes()
}

// updateUnchecked is [DB.update] for a change after which the other runs of a job may need another unit. That duty is
// stored with the change, so that it outlasts a crash. It returns the jobs for [DB.resizeJobs].
func (d *DB) updateUnchecked(change func(*indexTxn) error) (jobs []string, _ error) {
	err := d.update(func(t *indexTxn) error {
		if err := change(t); err != nil {
			return err
		}
		jobs = nil
		for _, e := range slices.Collect(maps.Values(t.changed)) {
			job := e.names.Job
			mayDeriveSizes := t.record(job).GetAllocated() || e.names.Infrastructure == model.Unlabelled || d.mayDeriveSizes(job)
			if mayDeriveSizes && !slices.Contains(jobs, job) {
				jobs, t.editRecord(job).UncheckedSizes = append(jobs, job), true
			}
		}
		return nil
	})
	return jobs, err
}

// FinishSizes completes the changes of unit that an error has interrupted, such as a full disk.
func (d *DB) FinishSizes(ctx context.Context) (err error) {
	for _, record := range d.jobs.unfinished() {
		if !isChanging(record) {
			err = errors.Join(err, d.resizeJobs(ctx, record.GetJob()))
		}
	}
	return err
}

// ReadInOneUnit calls a function that reads a job's runs, and again if they were changing their unit meanwhile.
// It completes such a change first, or fails.
func (d *DB) ReadInOneUnit(ctx context.Context, job string, read func() error) error {
	job = model.NormalizeName(job)
	finished := d.sizing.finished.Load()
	if err := read(); err != nil {
		return err
	}
	isSettled := !awaitsSizes(d.jobs.get(job)) && d.sizing.finished.Load() == finished
	if isSettled || isChanging(d.jobs.get(job)) { // a move ends with the sizes
		return nil
	}
	if err := d.resizeJobs(ctx, job); err != nil {
		return fmt.Errorf("the runs of %q are changing their unit: %w", model.Clip(job), err)
	}
	return read()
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
	if err != nil {
		return err
	}
	if sizes.ChangeRuns() {
		defer d.kv.Notify()
		err = d.step(ctx, func(t *indexTxn) error {
			record := t.editRecord(job)
			record.Allocated, record.PendingSizes = true, true
			respell(record, shapes, sizes)
			return nil
		})
		if err == nil {
			err = d.eachBatch(ctx, job, func(t *indexTxn, runs []model.Run) error { return t.resizeRuns(job, runs, sizes) })
		}
	}
	if err != nil || !awaitsSizes(d.jobs.get(job)) {
		return err
	}
	if d.jobs.get(job).GetPendingSizes() {
		d.sizing.finished.Add(1)
		defer d.kv.Notify()
	}
	return d.step(ctx, func(t *indexTxn) error {
		record := t.editRecord(job)
		record.PendingSizes, record.UncheckedSizes = false, false
		return nil
	})
}

func (t *indexTxn) resizeRuns(job string, runs []model.Run, sizes allocation.Placements) error {
	var revised []revision
	for _, r := range runs {
		if resized := r; sizes.Apply(&resized) {
			if resized.ID() != r.ID() {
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
func respell(record *karasuv1.StoredJob, shapes allocation.Tally, sizes allocation.Placements) {
	type sizeSet = map[model.Configuration]bool
	targets := map[model.Configuration]sizeSet{}
	for shape := range shapes {
		if targets[shape.Size] == nil {
			targets[shape.Size] = sizeSet{}
		}
		targets[shape.Size][cmp.Or(sizes[shape].Size, shape.Size)] = true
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

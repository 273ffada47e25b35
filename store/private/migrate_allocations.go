package private

import (
	"context"
	"errors"
	"maps"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/internal/kv"
)

// sizeWithoutGPUsField is the field of a run in which release 0.15.0 stored a second size, such as 64xcore, if the run
// was of a dump without labels and counted GPUs.
const sizeWithoutGPUsField = 181

// MigrateSizesWithoutGPUs turns the two sizes of such a run into its allocation. The run keeps its ID and its size.
// A job is left alone if those allocations lack what made it count GPUs, since its next import would change its unit.
func (d *DB) MigrateSizesWithoutGPUs(ctx context.Context, progress func(done, total int)) error {
	shapes, allocations := map[string]allocation.Tally{}, map[string][]model.Allocation{}
	err := d.kv.View(func(t *kv.Txn) error {
		return t.Each([]byte{runPrefix}, func(key, value []byte) error {
			r, isConverted := withAllocation(key, value)
			job := r.Workload.Job
			if shapes[job] == nil {
				shapes[job] = allocation.Tally{}
			}
			shapes[job].Add(&r)
			if isConverted {
				allocations[job] = append(allocations[job], r.Allocation)
			}
			return ctx.Err()
		})
	})
	if err != nil {
		return err
	}
	for i, job := range slices.Sorted(maps.Keys(allocations)) {
		sizes, err := d.sizesOf(job, shapes[job])
		if err == nil && !sizes.ChangeRuns() {
			err = d.storeAllocations(ctx, job, allocations[job])
		}
		if err != nil {
			return err
		}
		progress(i+1, len(allocations))
	}
	return nil
}

// storeAllocations gives each allocation to the run whose ID it has.
func (d *DB) storeAllocations(ctx context.Context, job string, allocations []model.Allocation) error {
	for batch := range slices.Chunk(allocations, indexBatch) {
		err := d.step(ctx, func(t *indexTxn) (err error) {
			t.editRecord(job).Allocated = true
			for _, a := range batch {
				err = errors.Join(err, amendRun(t, a.RunID, func(r *model.Run) { r.Allocation = a }))
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// withAllocation decodes a stored run, and reports whether its second size has given it an allocation.
func withAllocation(key, value []byte) (_ model.Run, isConverted bool) {
	r, other := withSecondSize(key, value)
	if other == nil || r.Allocation.IsKnown() {
		return r, false
	}
	converted := r
	if converted.Allocation = allocationOf(r, other); converted.Allocation.IsKnown() && converted.Validate() == nil {
		return converted, true
	}
	return r, false
}

// withSecondSize decodes a stored run. The size is nil if it has none, or is unreadable, which fsck reports.
func withSecondSize(key, value []byte) (model.Run, *karasuv1.Configuration) {
	r, err := decodeRun(key, value)
	if err != nil {
		return r, nil
	}
	for rest := value; len(rest) > 0; { // decoding has validated the fields
		number, kind, tagLength := protowire.ConsumeTag(rest)
		rest = rest[tagLength:]
		if number == sizeWithoutGPUsField && kind == protowire.BytesType {
			encoded, _ := protowire.ConsumeBytes(rest)
			if size := new(karasuv1.Configuration); proto.Unmarshal(encoded, size) == nil {
				return r, size
			}
		}
		rest = rest[protowire.ConsumeFieldValue(number, kind, rest):]
	}
	return r, nil
}

// allocationOf returns what a run on some GPUs had, if its second size counts cores or nodes. Ranks state neither.
func allocationOf(r model.Run, other *karasuv1.Configuration) model.Allocation {
	a := model.Allocation{GPUs: r.Configuration.ScaleOut, ListsGPUs: true, GPUType: catalog.ModelOfStandIn(r.Configuration.MachineType), FromDump: true, RunID: r.ID()}
	countsGPUs := r.Workload.Infrastructure == model.Unlabelled && (a.GPUType != "" || r.Configuration.MachineType == "gpu")
	switch unit := other.GetMachineType(); {
	case countsGPUs && unit == "core":
		a.CPUs = int(other.GetScaleOut())
	case countsGPUs && unit == model.NodeUnit:
		a.Nodes = int(other.GetScaleOut())
	default:
		return r.Allocation
	}
	return a
}

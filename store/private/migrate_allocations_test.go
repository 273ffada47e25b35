package private

import (
	"encoding/hex"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/internal/kv"
	"github.com/karasu-project/karasu/store/wire"
)

// storeWithSecondSize stores a run of a dump without labels as release 0.15.0 did.
func storeWithSecondSize(t *testing.T, db *DB, job string, day int, size, second string) model.Run {
	t.Helper()
	parse := func(text string) model.Configuration {
		c, err := model.ParseConfiguration(text)
		must(t, err)
		return c
	}
	r := model.Run{
		Workload:      model.Workload{Infrastructure: model.Unlabelled, Framework: model.Unlabelled, Algorithm: model.Unlabelled, Job: job},
		Configuration: parse(size), RuntimeSeconds: float64(1000 + day), Outcome: model.OK, Start: time.Date(2026, 3, day, 10, 0, 0, 0, time.UTC),
	}
	_, _, err := db.AddRuns(t.Context(), []model.Run{r})
	must(t, err)
	id, err := hex.DecodeString(r.ID())
	must(t, err)
	value, err := marshal(wire.FromRun(r))
	must(t, err)
	field, err := proto.Marshal(wire.FromConfiguration(parse(second)))
	must(t, err)
	value = protowire.AppendBytes(protowire.AppendTag(value, sizeWithoutGPUsField, protowire.BytesType), field)
	must(t, db.kv.Update(func(txn *kv.Txn) error { return txn.Set(append([]byte{runPrefix}, id...), value) }))
	return r
}

func TestUnlabelledGPURunsGetTheirCPUsBack(t *testing.T) {
	dir := t.TempDir()
	db, err := Open(dir, Options{})
	must(t, err)
	cases := []struct {
		job, size, second string
		want              string
	}{
		{"train", "1xa100", "8xcore", "cpus=8&gpu_type=a100&gpus=1&job_id="},
		{"train", "2xa100", "16xcore", "cpus=16&gpu_type=a100&gpus=2&job_id="},
		{"train", "1xv100", "8xcore", "cpus=8&gpu_type=v100&gpus=1&job_id="},
		{"any", "1xgpu", "1xnode", "gpus=1&job_id=&nodes=1"},
		{"any", "4xgpu", "1xnode", "gpus=4&job_id=&nodes=1"},
		// With these allocations, the job would count cores.
		{"constant", "2xa100", "8xcore", ""},
		{"constant", "2xa100", "16xcore", ""},
	}
	want := map[string]int{}
	for i, c := range cases {
		want[storeWithSecondSize(t, db, c.job, i+1, c.size, c.second).ID()] = i
	}
	for range 2 {
		must(t, db.MigrateSizesWithoutGPUs(t.Context(), func(int, int) {}))
	}
	must(t, db.resizeJobs(t.Context(), "train", "any", "constant"))
	runs, err := db.Runs(t.Context(), Filter{})
	must(t, err)
	if len(runs) != len(cases) {
		t.Fatalf("%d runs are left of %d", len(runs), len(cases))
	}
	for _, r := range runs {
		i, isKept := want[r.ID()]
		if c := cases[i]; !isKept || r.Configuration.String() != c.size || r.Allocation.String() != c.want {
			t.Errorf("the run on %s with %q should be %+v; it has kept its ID: %t", r.Configuration, r.Allocation, c, isKept)
		}
		if r.Configuration.MachineType != "v100" {
			continue
		}
		row := r
		row.Allocation = model.Allocation{Nodes: 1, CPUs: 8, GPUs: 1, ListsGPUs: true, GPUType: "tesla_v100", FromDump: true, JobID: "3"}
		_, isContradicted := allocation.Merge(r, row, false, catalog.Builtin())
		if allocation.Match([]model.Run{row}, []model.Run{r}, catalog.Builtin())[0] == allocation.NoMatch || isContradicted {
			t.Error("the dump's own spelling of the GPU makes its row another run")
		}
	}
	must(t, db.Close())
	checkSound(t, dir)
}

package runtable_test

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

// deriveSizes gives the runs of a table the sizes that an empty home stores, if its catalog has the nodes of the options.
func deriveSizes(t testing.TB, runs []model.Run, o runtable.Options) {
	t.Helper()
	shapes, ownNodes := map[string][]allocation.Shape{}, map[string]bool{}
	for _, r := range runs {
		if r.Allocation.FromDump || !r.Allocation.IsKnown() {
			continue
		}
		shapes[r.Workload.Job] = append(shapes[r.Workload.Job], allocation.ShapeOf(&r))
		infrastructure, name := r.Workload.Infrastructure, catalog.NodeOf(r.Configuration.MachineType)
		if _, err := catalog.Builtin().Lookup(infrastructure, name); err != nil {
			node := o.NodeSize(infrastructure, name)
			ownNodes[fmt.Sprintf("%s,%s,%g,256,%g\n", infrastructure, name, node.Cores, node.GPUs)] = true
		}
	}
	machines := catalog.Builtin()
	if len(ownNodes) > 0 {
		path := filepath.Join(t.TempDir(), "machines.csv")
		err := os.WriteFile(path, []byte("cloud,machine_type,vcpus,memory_gib,gpus\n"+strings.Join(slices.Sorted(maps.Keys(ownNodes)), "")), 0o600)
		if err == nil {
			machines, err = catalog.Load(machines, path)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	sizes := map[string]map[allocation.Shape]model.Configuration{}
	for job, own := range shapes {
		sizes[job] = allocation.Sizes(own, machines)
	}
	for i := range runs {
		runs[i].Configuration = cmp.Or(sizes[runs[i].Workload.Job][allocation.ShapeOf(&runs[i])], runs[i].Configuration)
	}
}

package advisor_test

import (
	"slices"
	"testing"

	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Whatever limits a job's size, a late job ends on the largest possible one, and no command names an impossible one.
func TestALateJobGetsOnlySizesThatItsClusterCanRun(t *testing.T) {
	for _, c := range []struct {
		minNodes, maxNodes uint32
		possible           []uint32
	}{{1, 7, nil}, {1, 8, nil}, {3, 11, nil}, {1, 64, []uint32{1, 2, 3, 4, 7}}} {
		partition := catalog.Partition{Name: "batch", VCPUs: 8, MemoryGiB: 32, MinNodes: int(c.minNodes), MaxNodes: int(c.maxNodes)}
		f := world{}.open(t, func(o *advisor.Options) {
			o.Catalog = succeeded(o.Catalog.WithCluster("sinfo", catalog.Cluster{Infrastructure: "uni", Partitions: []catalog.Partition{partition}}))
		})
		stated := &karasuv1.BeginRunRequest{
			Infrastructure: "uni", Framework: "mpi", Algorithm: "gromacs", TargetSeconds: 3000,
			Baseline: &karasuv1.Configuration{MachineType: "batch", ScaleOut: 4},
		}
		largest := c.maxNodes
		if c.possible != nil {
			stated.PossibleSizes, largest = &karasuv1.PossibleSizes{MachineType: "batch", ScaleOuts: c.possible}, slices.Max(c.possible)
		}
		job := func(nodes float64) float64 { return 100 + 2400/nodes }
		nodes := nodesOfRuns(f.produce(t, stated, 8, job))
		stated.TargetSeconds = 1.04 * job(float64(largest))
		nodes = append(nodes, nodesOfRuns(f.produce(t, stated, 10, job))...)
		if last := nodes[len(nodes)-1]; job(float64(last)) > 1.1*stated.GetTargetSeconds() {
			t.Errorf("%+v: the job stays late on %v nodes", c, nodes)
		}
		nodes = append(nodes, firstOf(f.recommend(t, storedJob())).GetConfiguration().GetScaleOut(), f.analysis(t, "new").GetAdvice().GetProposed().GetScaleOut())
		if slices.Min(nodes) < c.minNodes || slices.Max(nodes) > largest {
			t.Errorf("%+v: the runs, recommend and analyze have %v nodes", c, nodes)
		}
	}
}

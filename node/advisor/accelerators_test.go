package advisor_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/api/sharing"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// site is an organisation whose only machine type has a name of its own.
type site struct {
	vcpus float64
	gpus  int
}

func (s site) catalog(t *testing.T) *catalog.Catalog {
	t.Helper()
	path := filepath.Join(t.TempDir(), "machines.csv")
	text := fmt.Sprintf("cloud,machine_type,vcpus,memory_gib,gpus,usd_per_hour\nsite,box,%g,512,%d,2\n", s.vcpus, s.gpus)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return succeeded(catalog.Load(catalog.Builtin(), path))
}

func (s site) open(t *testing.T, records peers) fixture {
	t.Helper()
	machines := s.catalog(t)
	return newFixture(t, func(o *advisor.Options) {
		o.Catalog, o.Lookup, o.Commons = machines, sharing.MachineLookup(machines), records
	})
}

var boxStudy = model.Workload{Infrastructure: "site", Framework: "mpi", Algorithm: "gromacs", Job: "md"}

func boxRuns(seconds map[int]float64) (runs []model.Run) {
	for _, nodes := range slices.Sorted(maps.Keys(seconds)) {
		for day := range 3 {
			on := model.Configuration{MachineType: "box", ScaleOut: nodes}
			runs = append(runs, model.Run{Workload: boxStudy, Configuration: on, Outcome: model.OK, RuntimeSeconds: seconds[nodes], Start: worldDay(day)})
		}
	}
	return runs
}

// threeOf returns the records of three organisations that have measured one curve.
func (s site) threeOf(t *testing.T, policy share.Policy, seconds map[int]float64) peers {
	t.Helper()
	c := &community{}
	for i := range 3 {
		c.publishAs(fmt.Sprint("org", i), boxRuns(seconds), policy, sharing.MachineLookup(s.catalog(t)))
	}
	return c.records
}

var linearCurve = map[int]float64{1: 8000, 2: 4000, 4: 2000, 8: 1000, 16: 500}

func TestPeersAreUsedIfTheirMachinesMayBeOfTheSameKind(t *testing.T) {
	for _, c := range []struct {
		name        string
		own, theirs int
		mode        share.Mode
		stated      bool
		used        bool
	}{
		{"no GPUs", 0, 0, share.Both, true, true},
		{"GPUs on both sides", 4, 4, share.Both, true, true},
		{"GPUs in support models", 4, 4, share.Models, true, true},
		{"only the peers have GPUs", 0, 4, share.Both, true, false},
		{"only the peers' models have GPUs", 0, 4, share.Models, true, false},
		{"only the job has GPUs", 4, 0, share.Both, true, false},
		{"a released node's record, for GPUs", 4, 4, share.Both, false, true},
		{"a released node's record, for CPUs", 0, 0, share.Both, false, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			policy := share.Policy{Mode: c.mode, MinimumRuns: 3, Accelerators: c.stated}
			f := site{64, c.own}.open(t, site{64, c.theirs}.threeOf(t, policy, linearCurve))
			first := f.recommend(t, &karasuv1.SearchSettings{Workload: wire.FromWorkload(boxStudy), MachineTypes: []string{"box"}})
			if used := first.GetSources().GetJobs() == 3; used != c.used {
				t.Errorf("the first answer has the sources %v", first.GetSources())
			}
			if isAssumed := strings.Contains(fmt.Sprint(first.GetNotes()), "do not state whether the machines have GPUs"); isAssumed == c.stated {
				t.Errorf("the notes are %q", first.GetNotes())
			}
			f.add(t, boxRuns(map[int]float64{1: 8000}))
			seconds := f.predictOn(t, "md", model.Configuration{MachineType: "box", ScaleOut: 16}).GetRuntimeSeconds()
			if followsPeers := seconds < 800; followsPeers != c.used {
				t.Errorf("16 nodes are predicted to take %.0f s; the peers took 500", seconds)
			}
		})
	}
}

func TestGPUMachinesAreComparedByTheirGPUs(t *testing.T) {
	saturating := map[int]float64{1: 8000, 2: 4000, 4: 2000, 8: 1900, 16: 1850}
	records := site{224, 8}.threeOf(t, share.Policy{Mode: share.Both, MinimumRuns: 3, Accelerators: true}, saturating)
	f := site{56, 8}.open(t, records)
	f.add(t, boxRuns(map[int]float64{1: 8000}))
	if seconds := f.predictOn(t, "md", model.Configuration{MachineType: "box", ScaleOut: 16}).GetRuntimeSeconds(); seconds < 1600 {
		t.Errorf("16 nodes are predicted to take %.0f s; with as many GPUs, the peers took 1850", seconds)
	}
}

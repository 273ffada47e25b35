package advisor_test

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

// measuredTable reads a public table, with the catalog file beside it if there is one.
func measuredTable(t *testing.T, pattern string) (runs []model.Run, machines *catalog.Catalog) {
	t.Helper()
	dir := modeltest.Data(t, filepath.Dir(pattern))
	machines = catalog.Builtin()
	for _, path := range succeeded(filepath.Glob(filepath.Join(dir, "catalog.csv"))) {
		machines = succeeded(catalog.Load(machines, path))
	}
	for _, path := range succeeded(filepath.Glob(filepath.Join(dir, filepath.Base(pattern)))) {
		options := runtable.Options{Name: path}
		if filepath.Base(path) == "hpc.csv" {
			options.Defaults = map[string]string{"infrastructure": "hpc", "framework": "mpi", "job": "study"}
			machines = catalogOfStudy(t, path)
		}
		runs = append(runs, succeeded(ingest.Collect(t.Context(), runtable.Open(path, options))).Runs...)
	}
	if len(runs) == 0 {
		t.Fatalf("%s has no runs", pattern)
	}
	return runs, machines
}

// catalogOfStudy lists the machine types that the second to fourth columns of a table describe.
func catalogOfStudy(t *testing.T, path string) *catalog.Catalog {
	t.Helper()
	var rows []string
	for _, line := range strings.Fields(string(succeeded(os.ReadFile(path))))[1:] {
		rows = append(rows, "hpc,"+strings.Join(strings.Split(line, ",")[1:4], ","))
	}
	slices.Sort(rows)
	return catalogOf(t, "cloud,machine_type,vcpus,memory_gib\n"+strings.Join(slices.Compact(rows), "\n"))
}

// A search sees only a few of a job's runs, so random subsets are examined as well as whole tables.
func TestFewMeasuredRunsAreImplausible(t *testing.T) {
	const maxShare, subsets = 0.005, 200
	for _, table := range []string{"scout/scout.csv", "cherrypick/runs.csv", "flora/runs.csv", "multicloud/runs.csv", "c3o/*.tsv", "institutions/hpc.csv"} {
		runs, machines := measuredTable(t, table)
		resources := func(machineType string) model.Resources {
			m, _ := machines.Lookup(runs[0].Workload.Infrastructure, machineType)
			return m.Resources
		}
		random := rand.New(rand.NewPCG(1, 2))
		for _, size := range []int{2, 3, 5, 10, len(runs)} {
			doubted, examined := 0, 0
			for _, g := range share.GroupRuns(runs) {
				for range max(1, subsets/size) {
					random.Shuffle(len(g.Runs), func(i, k int) { g.Runs[i], g.Runs[k] = g.Runs[k], g.Runs[i] })
					for _, doubt := range model.Implausibilities(g.Runs[:min(size, len(g.Runs))], resources) {
						if examined++; doubt != model.Plausible {
							doubted++
						}
					}
				}
			}
			t.Logf("%s, up to %d runs of a job: %d of %d are doubted", table, size, doubted, examined)
			if float64(doubted) > maxShare*float64(examined) {
				t.Errorf("%s, up to %d runs of a job: over %g%% are doubted", table, size, 100*maxShare)
			}
		}
	}
}

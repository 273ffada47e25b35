package advisor_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
)

// BenchmarkCompareHome times what karasu topics adds for a home with 2,000 jobs of five programs.
func BenchmarkCompareHome(b *testing.B) {
	random := rand.New(rand.NewPCG(1, 0))
	studies := func(prefix string, jobs int) (runs []model.Run) {
		for i := range jobs {
			w := model.Workload{
				Infrastructure: "aws-ec2", Framework: "mpi", Algorithm: []string{"gromacs", "namd", "lammps", "wrf", "cp2k"}[i%5],
				Job: fmt.Sprint(prefix, i), InputBytes: 1e9 * float64(1+random.IntN(50)),
			}
			serial := 0.02 + random.Float64()/10
			for nodes := 1; nodes <= 16; nodes *= 2 {
				size := model.Configuration{MachineType: "c5.xlarge", ScaleOut: nodes}
				runs = append(runs, model.Run{Workload: w, Configuration: size, Outcome: model.OK, RuntimeSeconds: 4000 * (serial + (1-serial)/float64(nodes))})
			}
		}
		return runs
	}
	f := newFixture(b, func(o *advisor.Options) { o.Commons = sharedBy("globex", studies("peer", 30)) })
	for batch := range slices.Chunk(studies("own", 2000), 2000) {
		if _, _, err := f.runs.AddRuns(b.Context(), batch); err != nil {
			b.Fatal(err)
		}
	}
	for b.Loop() {
		if comparison, _, err := f.CompareHome(b.Context()); err != nil || comparison.GetJobs() == 0 {
			b.Fatal(comparison, err)
		}
	}
}

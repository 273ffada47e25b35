package consortium

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const gpuPrices = "machine_type,usd_per_hour,notes\nt4,1,16 GB; 2018; list\nv100,1,16 GB; 2017\nl40s,1,48 GB; 2023\nh100,,\n"

// gpuRuns has four owners of a program that is fastest on a V100, against the specifications.
func gpuRuns() string {
	table := strings.Join(GPURunColumns, ",") + ",source_machine\n"
	for _, owner := range []string{"a", "b", "c", "d"} {
		for i, gpu := range []string{"v100", "l40s", "t4"} {
			for _, count := range []int{1, 2} {
				table += fmt.Sprintf("%s,mpi,openmm,md,%s,%d,%.0f,ok,%[1]s%[5]d\n", owner, gpu, count, 1000*math.Pow(2, float64(i))/math.Sqrt(float64(count)), i)
			}
		}
	}
	return table
}

func TestGPULosses(t *testing.T) {
	small, large, failing := gpuSize{"t4", 1}, gpuSize{"t4", 2}, gpuSize{"p4", 1}
	q := gpuQuestion{
		gpuJob:  &gpuJob{seconds: map[gpuSize]float64{small: 100, large: 60, failing: 0}},
		offered: []gpuSize{failing, small, large}, usdPerHour: map[string]float64{"t4": 1, "p4": 0.5},
	}
	for name, c := range map[string]struct {
		deadline float64
		answer   gpuAnswer
		want     gpuLoss
	}{
		"found":   {0, gpuAnswer{large, []gpuSize{large, failing, small}, small}, gpuLoss{0.2, 0.26, 0.026, 3}},
		"late":    {80, gpuAnswer{first: small, result: small}, gpuLoss{2, 100.0 / 120, 100.0 / 120, 0}},
		"gave up": {0, gpuAnswer{first: failing, trials: []gpuSize{failing}}, gpuLoss{2, 2.04, 2.004, 1}},
	} {
		q.deadline = c.deadline
		isNear := cmp.Comparer(func(a, b float64) bool { return math.Abs(a-b) < 1e-9 })
		if diff := cmp.Diff(c.want, q.loss(c.answer), cmp.AllowUnexported(gpuLoss{}), isNear); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestPeersLowerTheCostOfAFirstGPU(t *testing.T) {
	table := must(ReadGPUs(strings.NewReader(gpuRuns())))
	if err := table.ReadPrices(strings.NewReader(gpuPrices)); err != nil {
		t.Fatal(err)
	}
	first := map[string]float64{}
	for _, row := range must(GPUChoice{Table: table, Rounds: 1, Seed: 1}.Run(t.Context())).Methods {
		if !row.Deadline {
			first[row.Method] = row.First.Mean
		}
	}
	for _, method := range []string{karasuJoined, "regression on peers", "median of peers' ratios"} {
		if loss, isRated := first[method]; !isRated || loss > 0.1 || first[karasuAlone] < 0.5 || first["newest GPU"] < 0.5 {
			t.Errorf("%s has not learned from the peers: %v", method, first)
		}
	}
}

func TestBadGPUTablesAreRefused(t *testing.T) {
	for change, want := range map[[2]string]string{{",ok,", ",killed,"}: "ok or OUT_OF_MEMORY", {"v100,2,", "v100,1,"}: "no other row", {"a,mpi", ",mpi"}: "a name"} {
		if _, err := ReadGPUs(strings.NewReader(strings.Replace(gpuRuns(), change[0], change[1], 1))); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", change, err, want)
		}
	}
	if err := must(ReadGPUs(strings.NewReader(gpuRuns()))).ReadPrices(strings.NewReader("machine_type,usd_per_hour\nt4,1\n")); err == nil {
		t.Error("a table without a choice is accepted")
	}
}

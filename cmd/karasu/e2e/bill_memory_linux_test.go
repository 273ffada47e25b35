package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// installMemoryJob returns a job that counts cores, and whose memory is billed like a quarter of one.
// A run is billed 3.85 hours on its own eight cores, 3.02 on four, and 2.75 on two.
func installMemoryJob(t *testing.T) *billedJob {
	j := &billedJob{unit: "core", gib: 1, inputMB: 4000, partitions: []billedPartition{{name: "main", speed: 200, cpu: 4, gib: 1}}}
	j.install(t, newLocalHome(t, "uni", ""))
	return j
}

// lastHours returns what Slurm has billed for the latest run.
func (j *billedJob) lastHours() float64 {
	var partition string
	var billing, seconds float64
	all := j.billed()
	if _, err := fmt.Sscan(all[len(all)-1], &partition, &billing, &seconds); err != nil {
		j.t.Fatal(err)
	}
	return billing * seconds / 3600
}

func TestALaterTargetLeadsToTheLowestBillDespiteBilledMemory(t *testing.T) {
	t.Parallel()
	j := installMemoryJob(t)
	if got := resultIn(j.search("--target 8m --unit core --nodes 2,4,8")); got != "8xmain-1cpu" {
		t.Fatalf("the search has found %q", got)
	}
	for range 6 {
		j.decide("run --job md --target 40m")
	}
	if hours := j.lastHours(); hours > 3.1 {
		t.Errorf("production is still billed %.2f hours:\n%s", hours, j.billed())
	}
	if answer := j.line("recommend --job md"); strings.Contains(strings.SplitN(answer, "\n", 2)[0], "8xmain") {
		t.Errorf("recommend keeps the dearer size:\n%s", answer)
	}
}

func TestASearchStatesItsPayoffInBillingHoursDespiteBilledMemory(t *testing.T) {
	t.Parallel()
	j := installMemoryJob(t)
	const want = "Against 8xmain-1cpu at 3.85 billing hours"
	if output := j.search("--unit core --nodes 2,8 --repeats 2"); !strings.Contains(output, want) || !strings.Contains(output, "each run saves 1.1 billing hours (29%)") {
		t.Errorf("the search does not say %q, with the saving:\n%s", want, output)
	}
}

func TestAJobKeepsItsUnitWhenItsMemoryIsNoLongerBilled(t *testing.T) {
	t.Parallel()
	j := &billedJob{unit: "core", gib: 16, inputMB: 4000, partitions: []billedPartition{{name: "main", speed: 200, cpu: 1, gib: 1}}}
	j.install(t, newLocalHome(t, "uni", ""))
	j.search("--unit core --nodes 4,8")
	j.night()
	j.partitions[0].gib, j.nightsBeforeEdit = 0, 1
	j.writeWeights()
	j.night()
	j.savings()
	j.texts()
	if status := j.line("search status --job md"); !strings.Contains(status, "were billed at other rates") {
		t.Errorf("nothing explains why the runs do not add up to the search's cost:\n%s", status)
	}
}

func TestARunNamesAMeasuredTypeThatHasBecomeCheaper(t *testing.T) {
	t.Parallel()
	j := &billedJob{unit: "gpu", gib: 4, inputMB: 2000, partitions: []billedPartition{
		{name: "volta", model: "v100", speed: 200, cpu: 1, gpu: 20}, {name: "ampere", model: "a100", speed: 400, cpu: 1, gpu: 70},
	}}
	j.install(t, newLocalHome(t, "uni", ""))
	j.search("--min-runs 6")
	j.decide("run --job md")
	j.partitions[0].gpu = 80
	j.writeWeights()
	j.decide("run --job md")
	if output := j.decide("run --job md"); !strings.Contains(output, "1xampere-4cpu-1gpu would be billed less") || !strings.Contains(output, "--vary-machine-type") {
		t.Errorf("the run names no remedy:\n%s", output)
	}
	if j.decide("run --job md --vary-machine-type"); !strings.HasPrefix(j.billed()[len(j.billed())-1], "ampere") {
		t.Errorf("the remedy has not moved the job:\n%s", j.billed())
	}
}

func TestAnExtendedStudyKeepsItsUnit(t *testing.T) {
	t.Parallel()
	j := installMemoryJob(t)
	for _, sizes := range []string{"2,4", "2,4,8"} {
		if output := j.decide("search run --job md --algorithm gromacs --solo --efficiency 50% --unit core --nodes " + sizes); !strings.Contains(output, "BILLING HOURS") {
			t.Errorf("with the sizes %s, the study has another unit:\n%s", sizes, output)
		}
	}
}

func TestASearchRanksItsTrialsByThePresentWeights(t *testing.T) {
	t.Parallel()
	j := &billedJob{unit: "gpu", gib: 4, inputMB: 2000, partitions: []billedPartition{
		{name: "volta", model: "v100", speed: 200, cpu: 1, gpu: 20}, {name: "ampere", model: "a100", speed: 400, cpu: 1, gpu: 70},
	}}
	j.install(t, newLocalHome(t, "uni", ""))
	j.search("--min-runs 6")
	j.types("search status --job md", "", 0, "Result: 1xvolta")
	j.partitions[0].gpu = 80
	j.writeWeights()
	j.decide("run --job md")
	j.types("search status --job md", "", 0, "Result: 1xampere")
}

// A trial on two cores gets only their share of the memory, so Slurm bills it less than any larger size. Production keeps all of it.
func TestASearchRanksBySlurmsBillForProductionAndNotForItsTrials(t *testing.T) {
	t.Parallel()
	j := &billedJob{unit: "core", gib: 16, inputMB: 4000, partitions: []billedPartition{{name: "main", speed: 200, cpu: 1, gib: 1}}}
	j.install(t, newLocalHome(t, "uni", ""))
	j.editScript("--mem=16384M", "--mem-per-cpu=2048M")
	if got := resultIn(j.search("--unit core --nodes 2,8 --min-runs 2")); got != "8xmain-1cpu" || j.lastHours() > 2 {
		t.Errorf("the search has found %q after these bills:\n%s", got, j.billed())
	}
	j.types("search status --job md", "", 0, "Result: 8xmain-1cpu")
}

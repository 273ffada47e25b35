package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// A limit of one trial ends the search on the cheaper machine type, before it has run on the baseline.
func TestProductionKeepsAnUncomparedBaseline(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		trialSeconds, baselineSeconds int
		target                        string
		isResultBetter                bool
	}{
		"the result is better":   {1, 2, "", true},
		"the baseline is better": {4, 1, "", false},
		"there is no result":     {400, 1, " --target 5m", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := newLocalHome(t, "lab", "[catalog]\nfile = 'machines.csv'\n")
			writeFile(t, o.home, "machines.csv", "cloud,machine_type,vcpus,memory_gib,usd_per_hour\nlab,new,4,16,1\nlab,old,4,16,1.02\n")
			o.start()
			const seconds = `case $1${KARASU_TRIAL:+-trial} in new-trial) seconds=%d ;; old*) seconds=%d ;; *) seconds=1 ;; esac; `
			script := writeFile(t, t.TempDir(), "job.sh", fmt.Sprintf(seconds, c.trialSeconds, c.baselineSeconds)+statesSeconds)
			user, command := person{organisation: o}, " -- sh "+script+" {machine_type} {nodes}"
			search := "search run --job etl --infrastructure lab --framework mpi --algorithm flow --nodes 1 --baseline 1xold --max-runs 1" + c.target + command
			if hasNoResult := c.target != ""; hasNoResult {
				user.types(search, "", 1, "before it could measure its baseline")
			} else {
				user.types(search, "", 0, "Result: 1xnew", "keep the job's baseline, 1xold", "no trial starts after $50.00")
			}
			if out := user.types("recommend --job etl", "", 0, "Keep 1xold, because"); strings.Contains(out, "result comes first") {
				t.Errorf("the baseline comes first, but the answer says otherwise:\n%s", out)
			}
			user.types("recommend --job etl --format env", "", 0, "KARASU_MACHINE_TYPE=old")
			out := user.types("run --job etl"+command, "", 0, "etl on 1xold")
			if namesMove := strings.Contains(out, "karasu run --job etl --baseline 1xnew -- sh "); namesMove != c.isResultBetter {
				t.Errorf("that the run names the move should be %t:\n%s", c.isResultBetter, out)
			}
			if !c.isResultBetter {
				user.types("run --job etl"+command, "", 0, "etl on 1xold")
			}
			user.types("run --job etl --baseline 1xnew"+command, "", 0, "etl on 1xnew")
		})
	}
}

// The search prints the command with which a run of the baseline under other labels counts.
func TestASearchNamesTheRunsThatItIgnores(t *testing.T) {
	t.Parallel()
	o := newLocalHome(t, "lab", "[catalog]\nfile = 'machines.csv'\n")
	writeFile(t, o.home, "machines.csv", "cloud,machine_type,vcpus,memory_gib,usd_per_hour\nlab,new,4,16,1\nlab,old,4,16,1.02\n")
	o.start()
	script := writeFile(t, t.TempDir(), "job.sh", `case $1 in new) seconds=1 ;; old) seconds=2 ;; esac; `+statesSeconds)
	user, command := person{organisation: o}, " -- sh "+script+" {machine_type} {nodes}"
	const labels = " --infrastructure lab --framework mpi --algorithm flow"
	search := "search run --job etl" + labels + " --nodes 1 --baseline 1xold --max-runs 1" + command
	user.types("run --job etl --infrastructure lab --baseline 1xold"+command, "", 0, "etl on 1xold")
	user.types(search, "", 0, "does not use them", "karasu jobs set etl"+labels)
	user.types("jobs set etl"+labels, "", 0)
	user.types(search, "", 0, "Against 1xold", "measured once")
}

package e2e

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

var (
	adviceCount = flag.Uint64("advice-journeys", 3, "number of generated users who paste the advice on memory and time")
	adviceSeed  = flag.Uint64("advice-seed", 0, "seed of the first of those")
)

// The stand-in's nodes have 32000 MiB, of which advice uses 90%.
const advisableMiB = 28800

// advisedJob runs its program with srun, at a site with cgroups. Its user pastes every advice that karasu run prints.
type advisedJob struct {
	*workplace
	tasks int
	// recovers is true if the script completes after its step has been killed.
	recovers                 bool
	mib, minutes, maxMinutes int
}

// TestJourneysOfAdvice checks these laws for inputs that vary and grow:
//
//  1. After a kill or a timeout, the advice is above that limit, or says that the partition allows no more.
//  2. The advice stays within the partition's limits, and within the largest request until a run is lost.
//  3. An input that is at most 15% above an earlier one is not lost, unless it exceeds the largest request.
//  4. The job keeps its node, since it has no target and its memory is measured.
func TestJourneysOfAdvice(t *testing.T) {
	t.Parallel()
	for i := range *adviceCount {
		seed := *adviceSeed + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, 6))
			j := &advisedJob{tasks: 1 + 7*random.IntN(2), recovers: random.IntN(2) == 0, mib: 4000 + random.IntN(24000), minutes: 60 + random.IntN(500)}
			j.maxMinutes = []int{j.minutes, j.minutes * 3 / 2, 1400}[random.IntN(3)]
			j.workplace = newWorkplace(t, newLocalHome(t, "uni", ""), "")
			writeFile(t, j.slurm, "sacct", "#!/bin/sh\ncat \"${0%/*}/steps\"")
			j.journey(random)
		})
	}
}

// produce runs an input with the present request, and returns what karasu run prints.
func (j *advisedJob) produce(mib, seconds int) string {
	job, step, wantCode := "COMPLETED", "0:0|||COMPLETED", 0
	switch {
	case mib > j.mib: // between two samples
		mib, seconds, step = 100, 60, "0:125|||OUT_OF_MEMORY"
		if !j.recovers {
			job, wantCode = "FAILED", 1
		}
	case seconds > 60*j.minutes:
		step, wantCode = "0:15|||CANCELLED", 1
	}
	writeFile(j.t, j.slurm, "steps", fmt.Sprintf("7.0|00:01:00|1|1|%s|||%dM|n1\n", step, mib))
	writeFile(j.t, j.slurm, "scontrol", fmt.Sprintf("#!/bin/sh\necho ClusterName = centre; echo PartitionName=main MaxTime=%d:00 TimeLimit=%d:00", j.maxMinutes, j.minutes))
	writeFile(j.t, j.folder, "input", fmt.Sprintln(seconds, job))
	writeFile(j.t, j.folder, "md.sh", fmt.Sprintf("#!/bin/bash\n#SBATCH --nodes=1 --ntasks-per-node=%d --mem=%dM --time=%d\ncp input $ELAPSED\n", j.tasks, j.mib, j.minutes))
	out := j.types("run --job md --framework mpi --algorithm flow"+submitMD, "", wantCode, "md on 1x")
	j.t.Log(out)
	return out
}

func (j *advisedJob) journey(random *rand.Rand) {
	// The needs of the first input, whose size is 1.
	firstMiB, firstSeconds := float64(j.mib)*(0.1+0.5*random.Float64()), 60*float64(j.minutes)*(0.1+0.5*random.Float64())
	ownMiB, ownMinutes := j.mib, j.minutes
	size, largestCompleted, hasLostRun := 1.0, 0.0, false
	for range 8 {
		mib, seconds := int(size*firstMiB), int(size*firstSeconds)
		wasKilled, timedOut := mib > j.mib, mib <= j.mib && seconds > 60*j.minutes
		out := j.produce(mib, seconds)
		options := advisedOptions(out)
		advisedMiB, advisedMinutes := firstNumber(`--mem=(\d+)M`, options)+1024*firstNumber(`--mem=(\d+)G`, options), firstNumber(`--time=(\d+)`, options)

		isLost := wasKilled || timedOut
		hasLostRun = hasLostRun || isLost
		namesFullNode := options == "" && j.mib >= advisableMiB-1 && strings.Contains(out, "has little more")
		namesLongestTime := options == "" && j.minutes == j.maxMinutes && strings.Contains(out, "allows no more")
		wasForeseeable := size <= 1.15*largestCompleted && mib <= ownMiB && seconds <= 60*ownMinutes
		switch {
		case wasKilled && advisedMiB <= j.mib && !namesFullNode:
			j.t.Fatalf("after a kill at %d MiB, the advice is %q", j.mib, options)
		case timedOut && advisedMinutes <= j.minutes && !namesLongestTime:
			j.t.Fatalf("after a timeout at %d minutes, the advice is %q", j.minutes, options)
		case advisedMiB > advisableMiB || advisedMinutes > j.maxMinutes:
			j.t.Fatalf("the partition does not allow %q", options)
		case !hasLostRun && (advisedMiB > ownMiB || advisedMinutes > ownMinutes):
			j.t.Fatalf("%q exceeds the largest request", options)
		case isLost && wasForeseeable:
			j.t.Fatalf("an input of the size %.2f was lost after one of %.2f", size, largestCompleted)
		}

		j.mib, j.minutes = cmp.Or(advisedMiB, j.mib), cmp.Or(advisedMinutes, j.minutes)
		if !isLost {
			largestCompleted = max(largestCompleted, size)
		}
		size *= []float64{0.6, 1, 1.14, 1.14, 1.14, 2.5}[random.IntN(6)]
	}
}

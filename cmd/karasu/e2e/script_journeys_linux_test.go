package e2e

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var (
	scriptCount = flag.Uint64("script-journeys", 2, "number of generated users who edit a script that is never searched")
	scriptSeed  = flag.Uint64("script-seed", 0, "seed of the first of those")
)

// editedScript is a Slurm job that is never searched. Its user edits its request, and pastes each advice on memory.
type editedScript struct {
	*workplace
	// statesNode is true if the script has --nodes=1.
	statesNode       bool
	partition        string
	tasks, cpus, mib int
	highestPeakMiB   int
}

// TestJourneysOfAScript checks these laws for inputs that vary fivefold:
//
//  1. Slurm grants what the script states, under karasu run and with the options of recommend.
//  2. No advice lies below a peak that the job has had, so no input is killed after the largest one has completed.
func TestJourneysOfAScript(t *testing.T) {
	t.Parallel()
	for i := range *scriptCount {
		seed := *scriptSeed + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			s := &editedScript{statesNode: seed%2 == 0, partition: "main", tasks: 1, cpus: 2, mib: 24000}
			s.workplace = newWorkplace(t, newLocalHome(t, "uni", ""), "")
			writeFile(t, s.slurm, "sacct", "#!/bin/sh\ncat \"${0%/*}/steps\"")
			s.journey(rand.New(rand.NewPCG(seed, 7)))
		})
	}
}

func (s *editedScript) journey(random *rand.Rand) {
	largestMiB := 3000 + random.IntN(9000)
	for run := range 7 {
		peakMiB := largestMiB
		if run > 0 && random.IntN(4) > 0 {
			peakMiB /= 5
		}
		s.write()
		if run > 0 {
			if options := s.line(optionsOfMD + []string{"", " --objective runtime"}[random.IntN(2)]); options != "" {
				s.t.Errorf("recommend overrides the script with %s", options)
			}
		}
		s.produce(peakMiB)
		advisedMiB := firstNumber(`"memory_mib":\s*(\d+)`, s.line("tune status --job md --json"))
		if advisedMiB > 0 && advisedMiB < s.highestPeakMiB {
			s.t.Fatalf("the advice is %d MiB after a peak of %d", advisedMiB, s.highestPeakMiB)
		}
		s.mib = cmp.Or(advisedMiB, s.mib)
		s.edit(random)
	}
}

// edit keeps a script with --nodes=1 to one task, since tuning may give more nodes to one with several.
func (s *editedScript) edit(random *rand.Rand) {
	switch random.IntN(4) {
	case 0:
		s.partition = map[string]string{"main": "gpu", "gpu": "main"}[s.partition]
	case 1:
		s.statesNode, s.tasks = false, 1+random.IntN(2)
	default:
		s.cpus = 1 + random.IntN(4)
	}
}

func (s *editedScript) write() {
	request := fmt.Sprintf("--partition=%s --ntasks=%d --cpus-per-task=%d --mem=%dM", s.partition, s.tasks, s.cpus, s.mib)
	if s.statesNode {
		request += " --nodes=1"
	}
	s.t.Log(request)
	writeFile(s.t, s.folder, "md.sh", "#!/bin/bash\n#SBATCH "+request+"\necho $((600 + 3000 / SLURM_CPUS_PER_TASK)) >$ELAPSED\n")
}

// produce runs an input, and checks what the job has got.
func (s *editedScript) produce(peakMiB int) {
	s.highestPeakMiB = max(s.highestPeakMiB, peakMiB)
	writeFile(s.t, s.slurm, "steps", fmt.Sprintf("7.0|00:01:00|1|1|0:0|||COMPLETED|||%dM|n1\n", peakMiB))
	s.types("run --job md --framework mpi --algorithm flow"+submitMD, "", 0, "run succeeded")
	record, _ := os.ReadFile(filepath.Join(s.slurm, "state"))
	job, want := s.submitted()[0], fmt.Sprintf("nodes=1 tasks=%d threads=%d ", s.tasks, s.cpus)
	hasRest := strings.Contains(string(record), "|"+s.partition+"|") && strings.Contains(string(record), fmt.Sprintf("mem=%dM", s.mib))
	if !strings.HasPrefix(job, want) || !hasRest {
		s.t.Fatalf("the job was submitted with %s, and Slurm recorded %s", job, record)
	}
}

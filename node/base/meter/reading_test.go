package meter

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyOtherWorkOnTheTrialsCoresDisturbsIt(t *testing.T) {
	// Each trial takes ten seconds.
	for name, c := range map[string]struct {
		reading Reading
		want    bool
	}{
		"an idle machine":                     {Reading{CPUSeconds: 19.5, WaitSeconds: 0.3, OtherSeconds: 0.4, CPUs: 2, Cores: 2}, false},
		"a rival on the spare core":           {Reading{CPUSeconds: 9.9, WaitSeconds: 0.1, OtherSeconds: 10, CPUs: 2, Cores: 2}, false},
		"a rival on one of its two cores":     {Reading{CPUSeconds: 13, WaitSeconds: 7, OtherSeconds: 7, CPUs: 2, Cores: 2}, true},
		"a crowded machine":                   {Reading{CPUSeconds: 2, WaitSeconds: 8, OtherSeconds: 18, CPUs: 2, Cores: 2}, true},
		"eight threads on two idle cores":     {Reading{CPUSeconds: 19.8, WaitSeconds: 60, OtherSeconds: 0.2, CPUs: 2, Cores: 2}, false},
		"eight threads for half of the time":  {Reading{CPUSeconds: 15, WaitSeconds: 30, OtherSeconds: 0.5, CPUs: 2, Cores: 2}, false},
		"its quota, on a host with much work": {Reading{CPUSeconds: 15, WaitSeconds: 25, OtherSeconds: 300, CPUs: 64, Cores: 2}, false},
		"a notebook under the same quota":     {Reading{CPUSeconds: 20, WaitSeconds: 20, OtherSeconds: 20, OtherSecondsUnderQuota: 20, CPUs: 64, Cores: 4}, true},
		"a moment of work":                    {Reading{CPUSeconds: 0.5, WaitSeconds: 9, OtherSeconds: 19, CPUs: 2, Cores: 2}, false},
		"a system that shows no waits":        {Reading{CPUSeconds: 5}, false},
	} {
		if got := c.reading.WasDisturbed(10); got != c.want {
			t.Errorf("%s: it is disturbed: %t", name, got)
		}
	}
}

func TestWhereAJobWasDone(t *testing.T) {
	for name, c := range map[string]struct {
		reading Reading
		seconds float64
		want    Place
	}{
		"a serial program":           {Reading{CPUSeconds: 9.9}, 10, Here},
		"one on a crowded machine":   {Reading{CPUSeconds: 1, WaitSeconds: 9}, 10, Here},
		"a client":                   {Reading{CPUSeconds: 0.03}, 14, Elsewhere},
		"one that prepares its job":  {Reading{CPUSeconds: 3, WaitSeconds: 2}, 15, Elsewhere},
		"a stated runtime":           {Reading{CPUSeconds: 0.002}, 1260, Elsewhere},
		"the first ranks of several": {Reading{CPUSeconds: 20, HasOtherHosts: true}, 10, Elsewhere},
		"a command that has no job":  {Reading{CPUSeconds: 0.001}, 0.002, Unknown},
	} {
		if got := c.reading.PlaceOf(c.seconds); got != c.want {
			t.Errorf("%s: its place is %d, want %d", name, got, c.want)
		}
	}
}

func TestAnMPILauncherHasOtherHostsInItsOptionsOrItsAllocation(t *testing.T) {
	dir := t.TempDir()
	own, _ := os.Hostname()
	for name, text := range map[string]string{"one": "# ours\n" + own + " slots=4\nlocalhost\n", "two": own + "\nother-node slots=4\n", "solver": ""} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for line, want := range map[string]bool{
		"mpirun -np 4 ./solver":                                   false,
		"mpirun -np 4 ./solver -f two":                            false,
		"mpirun -H localhost:4 -np 4 ./solver":                    false,
		"mpirun -np 4 --host localhost,other-node:4 ./solver":     true,
		"mpirun --mca btl self --hostfile two ./solver":           true,
		"/opt/bin/mpiexec.hydra -f one ./solver":                  false,
		"mpirun -genv OMP_NUM_THREADS 1 -f two -n 4 ./solver":     true,
		"mpirun -env A=1 -f two ./solver":                         true,
		"mpirun -genv A=1 solver -f two":                          false,
		"mpirun -n 4 --oversubscribe ./solver -f two":             false,
		"mpiexec -launcher-exec ./solver -f two ./solver":         true,
		"mpiexec --machinefile=two ./solver":                      true,
		"SLURM_JOB_NUM_NODES=1 mpirun ./solver":                   false,
		"SLURM_JOB_NUM_NODES=4 mpirun ./solver":                   true,
		"SLURM_JOB_NUM_NODES=4 mpirun -H localhost ./solver":      false,
		"SLURM_JOB_NUM_NODES=4 gmx mdrun -nt 4":                   false,
		"PBS_NODEFILE=" + filepath.Join(dir, "two") + " mpirun x": true,
	} {
		words := strings.Fields(line)
		getenv := func(name string) string {
			if value, found := strings.CutPrefix(words[0], name+"="); found {
				return value
			}
			return ""
		}
		if got := HasOtherHosts(words, getenv, dir); got != want {
			t.Errorf("%s has other hosts: %t", line, got)
		}
	}
}

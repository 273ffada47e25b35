package batch

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestOwnError(t *testing.T) {
	for _, c := range []struct{ stderr, log, want string }{
		{"Traceback:\n  raise ValueError(x)\nValueError: no GPU 3\nChildFailedError: \n====\nrank: 3\n", "", "ValueError: no GPU 3"},
		{"MPI_ABORT was invoked\nExit code: 1\n", "[0] --> FOAM FATAL ERROR: \r\n[0] \r\n[0] 2 domains, 4 ranks\r\n", "[0] --> FOAM FATAL ERROR: [0] 2 domains, 4 ranks"},
		{"the ranks must be even\nsrun: error: n1: task 0: Exited with exit code 1\n", "step 1\n", "the ranks must be even"},
		{"", "step 1\n", ""},
		{"job.sh: line 4: srun: command not found\n", "", "job.sh: line 4: srun: command not found"},
		{"job.sh: line 4: /opt/srun: No such file or directory\n", "", "job.sh: line 4: /opt/srun: No such file or directory"},
	} {
		s := newSite(t, map[string]string{"err": c.stderr, "log": c.log})
		if got := OwnError(s.fill("@/err"), s.fill("@/missing"), s.fill("@/log")); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestSlurmMayInterruptAnErrorAnywhere(t *testing.T) {
	const own = "cp: error writing 'state': No space left on device"
	for _, message := range []string{
		"srun: error: n1: task 0: Exited with exit code 1\n",
		"srun: Terminating StepId=7.0\n",
		"slurmstepd-n1: error: *** STEP 7.0 ON n1 CANCELLED ***\n",
		"[2026-03-01T10:00:00.123] error: *** STEP 7.0 ON n1 CANCELLED ***\n",
	} {
		for at := range len(own) + 1 {
			output := own[:at] + message + own[at:] + "\n"
			s := newSite(t, map[string]string{"err": output})
			if got := OwnError(s.fill("@/err")); got != own {
				t.Fatalf("got %q from %q", got, output)
			}
		}
	}
}

func TestOnlyASureSignOfACrashIsQuotedFromASuccessfulJob(t *testing.T) {
	for line, isCrash := range map[string]bool{
		"torch.OutOfMemoryError: CUDA out of memory.": true,
		"ValueError: batch size must be positive":     true,
		"job.sh: line 4: gmx: command not found":      true,
		"Aborted (core dumped)":                       true,
		"Aborted":                                     true,
		"job.sh: line 4: 712 Aborted ./solver in.txt": true,
		"Bus error (core dumped)":                     true,
		"Aborted transactions: 0":                     false,
		"Error: 0.0031":                               false,
		"mean squared error: 0.2":                     false,
		"Estimated error (kJ/mol): 4":                 false,
	} {
		path := filepath.Join(t.TempDir(), "job.out")
		if err := os.WriteFile(path, []byte("step 1\n"+line+"\ndone\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := slices.Collect(maps.Values(FinalCrashLines(path))); slices.Contains(got, line) != isCrash {
			t.Errorf("%q is quoted as %q", line, got)
		}
	}
}

func TestOnlyANamedExceptionMayBeSurvived(t *testing.T) {
	for line, want := range map[string]bool{
		"ChildProcessError: [Errno 10] No child processes":      false,
		"requests.ConnectionError: retrying in 5 s":             false,
		"MemoryError: Unable to allocate 8.00 GiB for an array": true,
		"RuntimeError: std::bad_alloc":                          true,
		"RuntimeError: a worker died of a segmentation fault":   true,
		"Fatal error: too many warnings":                        true,
		"job.sh: line 4: gmx: command not found":                true,
	} {
		if got := IsGrave(line); got != want {
			t.Errorf("%q is grave: %t, want %t", line, got, want)
		}
	}
}

func TestAnErrorIsRecognisedOnAnotherSize(t *testing.T) {
	s := newSite(t, map[string]string{
		"small": "/spool/job7/slurm_script: line 4: module: command not found\nrank 0: out of memory\n",
		"large": "/spool/job12/slurm_script: line 4: module: command not found\n" + strings.Repeat("step done\n", 4000),
	})
	final := FinalCrashLines(s.fill("@/small"))
	all, _ := CrashLines(s.fill("@/large"))
	maps.DeleteFunc(final, func(hash, _ string) bool { return all[hash] != "" })
	if got := slices.Collect(maps.Values(final)); !slices.Equal(got, []string{"rank 0: out of memory"}) {
		t.Errorf("only the small size has printed %q", got)
	}
}

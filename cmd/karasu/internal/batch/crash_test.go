package batch

import (
	"os"
	"path/filepath"
	"testing"
)

func TestOwnError(t *testing.T) {
	for _, c := range []struct{ stderr, log, want string }{
		{"Traceback:\n  raise ValueError(x)\nValueError: no GPU 3\nChildFailedError: \n====\nrank: 3\n", "", "ValueError: no GPU 3"},
		{"MPI_ABORT was invoked\nExit code: 1\n", "[0] --> FOAM FATAL ERROR: \r\n[0] \r\n[0] 2 domains, 4 ranks\r\n", "[0] --> FOAM FATAL ERROR: [0] 2 domains, 4 ranks"},
		{"the ranks must be even\nsrun: error: n1: task 0: Exited with exit code 1\n", "step 1\n", "the ranks must be even"},
		{"", "step 1\n", ""},
	} {
		s := newSite(t, map[string]string{"err": c.stderr, "log": c.log})
		if got := OwnError(s.fill("@/err"), s.fill("@/missing"), s.fill("@/log")); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestOnlyASureSignOfACrashIsQuotedFromASuccessfulJob(t *testing.T) {
	for line, isCrash := range map[string]bool{
		"torch.OutOfMemoryError: CUDA out of memory.": true,
		"ValueError: batch size must be positive":     true,
		"job.sh: line 4: gmx: command not found":      true,
		"Error: 0.0031":                               false,
		"mean squared error: 0.2":                     false,
		"Estimated error (kJ/mol): 4":                 false,
	} {
		path := filepath.Join(t.TempDir(), "job.out")
		if err := os.WriteFile(path, []byte("step 1\n"+line+"\ndone\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := HiddenCrash(path); (got == line) != isCrash {
			t.Errorf("%q is quoted as %q", line, got)
		}
	}
}

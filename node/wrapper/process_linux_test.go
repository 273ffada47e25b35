package wrapper

import (
	"os"
	"path/filepath"
	"testing"
)

func TestOnlyTextRunsAsAScriptWithoutAnInterpreter(t *testing.T) {
	for content, want := range map[string]int{"exit 3": 3, "\x7fELF\x02\x01\x01\x00(": exitCannotRun} {
		j := &Job{dir: t.TempDir(), Note: t.Logf}
		if err := os.WriteFile(filepath.Join(j.dir, "job"), []byte(content), 0o700); err != nil {
			t.Fatal(err)
		}
		if got := j.launch(t.Context(), []string{"./job"}, nil, nil, nil).code; got != want {
			t.Errorf("%q exits with %d, want %d", content, got, want)
		}
	}
}

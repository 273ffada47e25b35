package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReleasedUnfinishedTrial(t *testing.T) { sinceRelease(t, "0.5.0", testUnfinishedTrial) }

// testUnfinishedTrial upgrades while a trial is still running under the release's supervisor.
func testUnfinishedTrial(t *testing.T, _ release, o *organisation) {
	const flags = "--job unfinished --max-runs 1"
	dir := t.TempDir()
	o.start()
	killed := o.searchScript(flags, gated, dir)
	killed.await("started\n", 1)
	_ = killed.Process.Kill()
	_ = killed.Wait()
	o.stop()

	o.program = binary
	o.start()
	resumed := o.searchScript(flags, gated, dir)
	resumed.await("which is still running", 1)
	if err := os.Mkdir(filepath.Join(dir, "go"), 0o700); err != nil {
		t.Fatal(err)
	}
	resumed.end(0)
	if runs, claims := o.searched("unfinished"); len(runs) != 1 || !strings.HasSuffix(runs[0], "_OK") || claims > 0 {
		t.Errorf("the search has the runs %v and %d claims, want one completed run", runs, claims)
	}
}

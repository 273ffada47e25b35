package e2e

import (
	"os"
	"path/filepath"
	"testing"
)

func TestAPersonalHomeIsRestoredToItsDefaultFolders(t *testing.T) {
	t.Parallel()
	_, ada, _, _ := withRetractedJob(t)
	file := filepath.Join(t.TempDir(), "home.tar.gz")
	ada.must("backup", file)
	want := ada.must("export")
	ada.must("daemon", "--stop")
	ada.types("restore "+file, "", 1, "is not empty")

	moved := ada.host.person("moved")
	moved.must("restore", file)
	data, _ := filepath.Glob(filepath.Join(ada.home, "scratch/karasu/*.json*"))
	if len(data) == 0 {
		t.Fatal("the home has no files beside its databases")
	}
	for _, path := range data {
		if _, err := os.Stat(filepath.Join(moved.dataDir(), filepath.Base(path))); err != nil {
			t.Error(err)
		}
	}
	if got := moved.must("export"); got != want {
		t.Errorf("the restored runs are\n%swant\n%s", got, want)
	}
	moved.types("share publish", "", 1, "share resume")
}

func TestARunOutwaitsTheLeaseOfADaemonThatDiedElsewhere(t *testing.T) {
	t.Parallel()
	p := newNamespace(t).person("ada")
	p.must("init", "--personal")
	writeFile(t, p.dataDir(), "daemon.lease", `{"Host": "gone", "Token": "a", "LockScope": "another host"}`)
	p.types("run --job j --baseline 2xm5.xlarge -- echo on {nodes}", "", 0, "on 2", "(baseline)")
}

// A migration needs space. Without that, the home stays as its release can read it.
func TestReleasedHomeOnAFullDisk(t *testing.T) {
	withMigratedReleases(t, "0.7.0", func(t *testing.T, _ release, o *organisation) {
		p := onSmallDisk(t)
		p.program = o.program
		p.types("import csv -", kmeansRuns("j"), 0)
		p.must("daemon", "--stop")
		p.leaveFree(30 << 10)
		p.program = binary
		p.types("recommend --job j", "", 3, "no space left")
		p.leaveFree(120 << 10)
		for _, p.program = range []string{o.program, binary} {
			p.types("recommend --job j", "", 0, "Based on 4 own runs")
			p.must("daemon", "--stop")
		}
	})
}

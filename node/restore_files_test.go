package node_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/config"
)

const ownMachines = "cloud,machine_type,vcpus,memory_gib\nmy-cluster,batch,128,240\n"

func writeFile(t *testing.T, path, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

// runningHome starts a node whose configuration names no file yet.
func runningHome(t *testing.T) (config.Home, *node.App) {
	t.Helper()
	home := oneFolder(filepath.Join(t.TempDir(), "home"))
	if err := home.Init("acme", config.InitOptions{}); err != nil {
		t.Fatal(err)
	}
	app := startAt(t, home)
	t.Cleanup(func() { mustStop(t, app) })
	return home, app
}

func nameCatalog(t *testing.T, home config.Home, file string) {
	t.Helper()
	writeFile(t, home.ConfigFile(), fmt.Sprintf("organisation = \"acme\"\n[catalog]\nfile = %q\n", file))
}

// Whatever a file of the home is called, a backup that verifies starts with it.
func TestBackupHasTheFilesThatTheConfigurationNames(t *testing.T) {
	home, app := runningHome(t)
	mounted := filepath.Join(t.TempDir(), "mounted.csv")
	writeFile(t, mounted, ownMachines)
	if err := os.Symlink(mounted, filepath.Join(home.ConfigDir, "link.csv")); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"machines.csv", "./site/2026/Größen und Preise.csv", "link.csv"} {
		writeFile(t, filepath.Join(home.ConfigDir, name), ownMachines)
		nameCatalog(t, home, name)
		file, last := takeBackup(t, app)
		if len(last.GetLeftOut()) > 0 {
			t.Errorf("%s: left out %q", name, last.GetLeftOut())
		}
		if _, _, err := config.TryRestore(t.Context(), bytes.NewReader(file)); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		restored := oneFolder(filepath.Join(t.TempDir(), "restored"))
		if _, err := restored.Restore(t.Context(), bytes.NewReader(file)); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		mustStop(t, startAt(t, restored))
		if _, err := os.Stat(filepath.Join(restored.ConfigDir, "machines.csv")); err == nil && name != "machines.csv" {
			t.Errorf("%s: the backup has a table that the configuration does not name", name)
		}
	}
}

// Earlier releases wrote backups without the catalog. They still restore, but do not verify.
func TestBackupThatCannotStartDoesNotVerify(t *testing.T) {
	home, app := runningHome(t)
	writeFile(t, filepath.Join(home.ConfigDir, "broken.csv"), "no,catalog\n1,2\n")
	for _, name := range []string{"missing.csv", "broken.csv"} {
		nameCatalog(t, home, name)
		file, _ := takeBackup(t, app)
		if _, _, err := config.TryRestore(t.Context(), bytes.NewReader(file)); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: verified with error %v", name, err)
		}
		restored := oneFolder(filepath.Join(t.TempDir(), "restored"))
		if _, err := restored.Restore(t.Context(), bytes.NewReader(file)); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if warnings := strings.Join(restored.RestoreWarnings(), "\n"); !strings.Contains(warnings, name) {
			t.Errorf("%s: the warnings are %q", name, warnings)
		}
	}
}

func TestBackupNamesFilesOutsideTheHome(t *testing.T) {
	home, app := runningHome(t)
	outside := filepath.Join(filepath.Dir(home.ConfigDir), "machines.csv")
	writeFile(t, outside, ownMachines)
	for _, name := range []string{outside, "../machines.csv"} {
		nameCatalog(t, home, name)
		file, last := takeBackup(t, app)
		if !slices.Equal(last.GetLeftOut(), []string{name}) {
			t.Errorf("%s: left out %q", name, last.GetLeftOut())
		}
		if _, _, err := config.TryRestore(t.Context(), bytes.NewReader(file)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestBackupHasAFileOfTheHomeWithAnAbsolutePath(t *testing.T) {
	home, app := runningHome(t)
	path := filepath.Join(home.ConfigDir, "site", "machines.csv")
	writeFile(t, path, ownMachines)
	nameCatalog(t, home, path)
	file, _ := takeBackup(t, app)
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	restored := oneFolder(filepath.Join(t.TempDir(), "restored"))
	if _, err := restored.Restore(t.Context(), bytes.NewReader(file)); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(filepath.Join(restored.ConfigDir, "site", "machines.csv")); err != nil || string(got) != ownMachines {
		t.Errorf("restored %q, error %v", got, err)
	}
	if warnings := strings.Join(restored.RestoreWarnings(), "\n"); !strings.Contains(warnings, path) {
		t.Errorf("the warnings do not name the path that the configuration still has: %q", warnings)
	}
}
